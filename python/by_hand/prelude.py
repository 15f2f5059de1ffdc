"""Quorate embeds Raft-based coordination in a program: group membership, leader election, votes and timed actions.

    with quorate.Coordinator(component="relay-7") as me:
        feeder = me.join_group("feeder", "A", size=3)
        feeder.on_vote_request(lambda asked: feeder.send_vote(asked.poll, True))
        while running:
            me.dispatch(0.01)

Names match the C++ API, except that `await` is `wait` and `from` is `from_`. Times are in seconds. Data and topics are
returned as bytes. Failures raise Error. The fields of an options object may be passed as keyword arguments. Any thread
may make any call, except from an actuator (see Group.set_actuator()).

Coordinator(background=True) dispatches on a thread of its own. With asyncio, `await` a request, and use `async with` on
a Lock and `async for` on a group or a watch. Client offers the registry with blocking calls, as kazoo and zc.zk do.
"""

# The files in this folder are fragments of quorate/__init__.py, and are never imported. This one comes first, and holds
# the imports and helpers that the fragments share. python/generate concatenates them, and adds the public headers'
# declarations, except those defined in this folder or excluded in generate/table.py. A function without a docstring
# gets the header's comment.
# `_native.CLASS_FUNCTION` calls the C++ function CLASS::FUNCTION.

from __future__ import annotations

import contextlib
import copy
import inspect
import math
import os
import sys
import weakref
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import AsyncIterator, Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Final, Generic, NoReturn, Optional, TypeAlias, TypeVar, Union, overload

from . import _native
from . import _exit, _failures, _green, _properties
from ._client import Children as Children, Client as Client, Properties as Properties, Stat as Stat
from ._dispatcher import SHORT_SLEEP, Dispatcher, supervise
from ._events import Events
from ._paths import trimmed as _trimmed
from ._values import predicate as _predicate
from ._watch import Watch as Watch, merge_changes

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

__version__: str = _native.version

_T = TypeVar("_T")
_ObjectT = TypeVar("_ObjectT", bound="_Object")
_IdT = TypeVar("_IdT", bound="Id")

_OMITTED: Any = object()  # the default of an argument for which None is an error


def _with(kind: Callable[..., _T], given: _T | None, fields: dict[str, Any]) -> _T:
    if given is None:
        return kind(**fields)
    return replace(given, **fields) if fields else given


def _call_overload(functions: Sequence[Callable[..., Any]], given: Sequence[Any], named: dict[str, Any]) -> Any:
    """Calls each C++ overload in turn, and returns the result of the first that accepts the arguments.

    No overloaded function runs a handler, so a TypeError always means that the arguments do not match.
    """
    problems = []
    for function in functions:
        try:
            return function(*given, **named)
        except TypeError as problem:
            problems.append(str(problem))
    raise TypeError("the arguments match no overload of this function: " + "; ".join(problems))


def _check_function(function: object, name: str) -> None:
    """Raises TypeError unless `function` is callable or None. C++ cannot check a handler that Python has wrapped."""
    if function is not None and not callable(function):
        raise TypeError(f"{name} must be a function, not {type(function).__name__}")


def _check_type(value: object, kind: type, name: str) -> None:
    if not isinstance(value, kind):
        raise TypeError(f"{name} must be {kind.__name__}, not {type(value).__name__}")


def _check_path(path: str) -> None:
    """Raises bad_argument if no node can have `path`. Tolerates a trailing slash."""
    text = os.fsdecode(path)
    if problem := Transaction().check(_trimmed(text)).problem():
        raise Error(problem.code, f'"{text}": {problem.message}')


async def _until_async(group: Group, condition: Callable[[], _T | None]) -> _T:
    from ._asyncio import until  # imported lazily: asyncio is slow to import, and most programs do not need it

    return await until(group._coordinator._dispatcher, condition)


class _Object:
    """Base class of the Python objects that wrap a C++ object."""

    _handle: object

    def __init__(self) -> None:
        raise TypeError(f"cannot construct a {type(self).__name__} directly: only the library creates these objects")

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"cannot copy or pickle a {type(self).__name__}")


class _Closing(_Object):
    def close(self) -> None:
        """Destroys the underlying C++ object.

        Leaving a `with` block calls close(), except on a Lock, which is only released. Garbage collection also destroys
        the C++ object, once no other object depends on it.
        """
        _native.close(self)

    def __enter__(self: _ObjectT) -> _ObjectT:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
