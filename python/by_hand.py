"""Quorate puts a quorum inside a program: it joins named groups, and knows who is there, who leads, what the group
decided and when to act.

    with quorate.Coordinator(component="relay-7") as me:
        feeder = me.join_group("feeder", "A", size=3)
        feeder.on_vote_request(lambda asked: feeder.send_vote(asked.poll, True))
        while running:
            me.dispatch(0.01)

Names are those of C++. Times are seconds. Data and topics come back as bytes. Errors are raised as Error. The fields
of options may be given as keywords. Any thread may call anything.
"""

# This file is not imported. python/generate adds to it all that the headers declare and that is not here, and so makes
# quorate/__init__.py. A function without a docstring gets the header's comment. `_native.CLASS_FUNCTION` is C++'s own.

from __future__ import annotations

import inspect
import math
import os
import threading
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Any, ClassVar, Final, NoReturn, Optional, TypeAlias, TypeVar, Union, overload

from . import _native

__version__: str = _native.version

_T = TypeVar("_T")
_ObjectT = TypeVar("_ObjectT", bound="_Object")
_IdT = TypeVar("_IdT", bound="Id")

# No sleep lasts longer: so long may it take to notice that another thread has closed the Coordinator.
_LONGEST_SLEEP = 0.1
# Where the descriptor can't tell when to look again.
_SHORT_SLEEP = 0.005


def _with(kind: Callable[..., _T], given: _T | None, fields: dict[str, Any]) -> _T:
    if given is None:
        return kind(**fields)
    return replace(given, **fields) if fields else given


def _first_that_fits(functions: Sequence[Callable[..., Any]], given: Sequence[Any], named: dict[str, Any]) -> Any:
    """For C++'s overloads. None of them runs a handler, so a TypeError is always one of the arguments."""
    problems = []
    for function in functions:
        try:
            return function(*given, **named)
        except TypeError as problem:
            problems.append(str(problem))
    raise TypeError("the arguments fit no form of this function: " + "; ".join(problems))


async def _readable(descriptor: int, longest: float) -> None:
    import asyncio  # it takes longer than all else here, and most programs don't need it

    loop = asyncio.get_running_loop()
    woken = asyncio.Event()
    own = os.dup(descriptor)  # the Coordinator may be closed meanwhile, and another task may wait for it, too
    timer = loop.call_later(longest, woken.set)
    try:
        loop.add_reader(own, woken.set)
        await woken.wait()
    finally:
        timer.cancel()
        loop.remove_reader(own)
        os.close(own)


class Error(Exception):
    """Why something was not done: a stable code for programs, and a sentence for people."""

    def __init__(self, code: ErrorCode, message: str) -> None:
        super().__init__(code, message)

    @property
    def code(self) -> ErrorCode:
        """It equals its word: "no_leader"."""
        return ErrorCode(self.args[0])

    @property
    def message(self) -> str:
        """One sentence that says what to do."""
        return str(self.args[1])

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class Request(int):
    """The number of a request that was taken. It comes back in RequestDone. Group.wait() waits for its outcome."""

    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)


class Id(str):
    """128 random bits, as 32 hexadecimal digits. The id that names nothing is empty, and so it is false."""

    __slots__ = ()

    def hex(self) -> str:
        """32 lower-case hexadecimal digits."""
        return str(self) or "0" * 32

    @classmethod
    def from_hex(cls: type[_IdT], text: str) -> _IdT | None:
        """The inverse of hex(); None unless `text` is exactly 32 hexadecimal digits."""
        if len(text) != 32 or text.strip("0123456789abcdefABCDEF"):
            return None
        return cls(text.lower() if text.strip("0") else "")


def to_string(value: StrEnum) -> str:
    """The word for an enumerator, as str() gives it."""
    return str(value)


class _Object:
    """Stands for an object of C++."""

    _handle: object

    def __init__(self) -> None:
        raise TypeError(f"the library makes each {type(self).__name__}; programs don't")

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"a {type(self).__name__} can't be copied, nor be given to another process")


class _Closing(_Object):
    def close(self) -> None:
        """Ends it, as C++'s destructor does. So do the end of a `with`, and its being collected as garbage."""
        _native.close(self)

    def __enter__(self: _ObjectT) -> _ObjectT:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()


class Coordinator(_Closing):
    """One for each component. It makes each group once, and runs their handlers in dispatch().

    close(), the end of a `with` and the interpreter's exit leave all groups, and end all that stands on them."""

    def __init__(self, options: CoordinatorOptions | None = None, **fields: Any) -> None:
        options = _with(CoordinatorOptions, options, fields)
        _native.Coordinator_Coordinator(self, options)
        self._member = options.member()
        self._groups: dict[str, Group] = {}
        self._pulled: set[str] = set()
        self._longest_sleep = _LONGEST_SLEEP

    def join_group(
        self,
        type: str,
        instance: str,
        spec: GroupSpec | None = None,
        options: MemberOptions | None = None,
        **fields: Any,
    ) -> Group:
        """Makes this component a member of TYPE.INSTANCE, or returns the group if it is a member already.

        It returns in milliseconds; events tell of all else. Keywords are the fields of GroupSpec (size=3), and those of
        MemberOptions, which replace the Coordinator's for this group (data_dir="/var/lib/relay").
        Errors: bad_argument, cannot_bind, left (it is being left), not_permitted, unusable_data."""
        agreed = {name: fields.pop(name) for name in list(fields) if name in GroupSpec.__dataclass_fields__}
        options = _with(MemberOptions, options or self._member, fields)
        joined: Group = _native.Coordinator_join_group_2(self, type, instance, _with(GroupSpec, spec, agreed), options)
        joined._coordinator = self
        joined._name = f"{type}.{instance}"
        if options.component_timeout:
            # Each time that dispatch() wakes up is a sign of life.
            self._longest_sleep = min(self._longest_sleep, options.component_timeout / 4)
        joined = self._groups.setdefault(joined._name, joined)
        joined._was_told_left = False
        return joined

    def get_group(self, type: str, instance: str) -> Group | None:
        return _native.Coordinator_get_group(self, type, instance) and self._groups.get(f"{type}.{instance}")

    def dispatch(self, timeout: float = 0.0, max_events: int | None = None) -> int:
        """Runs the handlers of the events that wait, at most `max_events`. If none wait, it waits up to `timeout`.

        Returns how many events were handled: 0 after the timeout, after a signal, when events of a pulled group wait,
        and when a handler calls it. A handler's exception is raised here; the other events wait for the next call.
        It is the component's sign of life (component_timeout)."""
        return _native.dispatch(self, timeout, max_events, self._longest_sleep, bool(self._pulled))

    async def dispatch_forever(self) -> None:
        """Runs the handlers in asyncio's loop, until the Coordinator is closed."""
        import asyncio

        while not _native.has_ended(self):
            await _readable(self.descriptor(), self._longest_sleep)
            if not _native.has_ended(self) and not self.dispatch() and self._pulled:
                await asyncio.sleep(_SHORT_SLEEP)  # the descriptor is readable until those events are pulled

    def _dispatch_until(self, condition: Callable[[], object], wait: float) -> bool:
        deadline = time.monotonic() + wait
        while not condition():
            if _native.is_in_handler(self):
                raise Error(ErrorCode.bad_argument, "a handler can't wait for this: nothing is dispatched meanwhile")
            left = deadline - time.monotonic()
            # Not for long: another thread may dispatch what this one waits for.
            _native.dispatch(self, min(left, _SHORT_SLEEP), None, self._longest_sleep, True)
            if left <= 0:
                return bool(condition())
        return True


class Group(_Object):
    """A component's handle on one group. Coordinator.join_group() makes it.

    A request returns at once, with its number, or raises Error: would_block (too many are outstanding: dispatch, then
    try again), too_large, bad_argument, left. Its outcome comes within 5 s, as a RequestDone: to `done` and to
    on_request_done(), or to wait(). Events come to the handlers, or by `async for event in group`."""

    _coordinator: Coordinator
    _name: str
    _was_told_left: bool
    _registry: Registry | None = None

    def __repr__(self) -> str:
        return f"<quorate.Group {self._name}>"

    def name(self) -> str:
        return self._name

    def registry(self) -> Registry:
        if self._registry is None:
            made: Registry = _native.Group_registry(self)
            made._group = self
            self._registry = self._registry or made
        return self._registry

    def wait(self, request: int, timeout: float = 6.0) -> RequestDone:
        """Waits for a request's outcome, and returns it. This is C++'s await().

        Raises the request's error; unknown_outcome when `timeout` has passed. It runs no handlers: the other events
        wait for dispatch(). The request's `done` is not called, unless the outcome was dispatched meanwhile."""
        if getattr(request, "_asked", self) is not self:
            raise Error(ErrorCode.bad_argument, "this request was made in another group")
        return _native.wait(self, request, timeout)

    def set_actuator(self, actuator: Callable[[ActionDue], object] | None) -> None:
        """Sets the function that acts at the moment of an agreed action, whether or not anybody dispatches.

        It runs on the group's action thread, as soon as that gets the interpreter's lock. It should act and return, and
        may only send and ask the group's queries. Its exception goes to sys.unraisablehook."""
        if inspect.iscoroutinefunction(actuator):
            raise TypeError("nobody awaits an actuator: it can't be a coroutine")
        _native.Group_set_actuator(self, actuator)

    def pull_events(self) -> None:
        _native.Group_pull_events(self)
        self._coordinator._pulled.add(self._name)

    def __aiter__(self) -> AsyncIterator[Event]:
        """Pulls this group's events, up to Left, or until the Coordinator is closed."""
        self.pull_events()
        return _Events(self)


class _Events(AsyncIterator["Event"]):
    """No generator: that would end for good when a wait for it is cancelled, as by a timeout."""

    def __init__(self, group: Group) -> None:
        self._group = group
        self._in_a_row = 0

    async def __anext__(self) -> Event:
        group = self._group
        while not _native.has_ended(group) and not group._was_told_left:
            if self._in_a_row == 0:
                _native.tell_log(group)
            self._in_a_row += 1
            # After so many, other tasks have their turn.
            if self._in_a_row < 256 and (event := group.next_event()):
                group._was_told_left = isinstance(event, Left)
                return event
            self._in_a_row = 0
            await _readable(group.descriptor(), _LONGEST_SLEEP)
        raise StopAsyncIteration


class Registry(_Object):
    _group: Group

    def find(self, path: str) -> Node:
        """The node as this member knows it; false if there is none. It asks no other member.

        It shows this member's own changes once their outcome was told, and those of others after the next dispatch(),
        or after Group.sync()."""
        node: Node = _native.Registry_find(self, path)
        return node._at(self, path)

    def watch(self, path: str, changed: Callable[[Change], object]) -> View:
        return _native.Registry_watch(self, path, self._placing(changed))

    def watch_tree(self, path: str, changed: Callable[[Change], object]) -> View:
        return _native.Registry_watch_tree(self, path, self._placing(changed))

    def _placing(self, changed: Callable[[Change], object]) -> Callable[[Change], object]:
        if not callable(changed):
            raise TypeError(f"changed must be a function, not {type(changed).__name__}")

        def tell(change: Change) -> object:
            change.node._at(self, change.path)
            return changed(change)

        return tell


class Node(_Object):
    """A node of the registry; false if there is none.

    Its data and its numbers stay as they were when it was found. children(), child() and below() read the registry as
    it is when they are called."""

    _read: dict[str, Any]
    _registry: Registry | None = None
    _path = ""

    def __init__(self) -> None:
        """A node that is absent."""
        self._read = _native.absent_node()._read

    def _at(self, registry: Registry, path: str) -> Node:
        if self:
            self._registry, self._handle, self._path = registry, registry._handle, path
        return self

    def __bool__(self) -> bool:
        return self.exists()

    def __repr__(self) -> str:
        return f"<quorate.Node {self._path} {self.data()[:40]!r}>" if self else "<quorate.Node, absent>"

    def children(self) -> list[Node]:
        """Sorted by name."""
        if self._registry is None:
            return []
        found: list[Node] = _native.children(self._registry, self._path)
        return [each._at(self._registry, f"{self._path.rstrip('/')}/{each.name()}") for each in found]

    def child(self, name: str) -> Node:
        """The child of that name."""
        return self.below(name) if name and "/" not in name else Node()

    def below(self, path: str) -> Node:
        if self._registry is None or not path:
            return self
        return self._registry.find(f"{self._path.rstrip('/')}/{path.removesuffix('/')}")


class Queue(_Closing):
    def __init__(self, registry: Registry, path: str) -> None:
        _native.Queue_Queue(self, registry, path)
        self._group = registry._group  # of its requests


class DurationHistogram(_Object):
    def __iter__(self) -> Iterator[int]:
        """The count of each range."""
        return (self.in_range(index) for index in range(self.ranges))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, DurationHistogram) and (self.sum(), *self) == (other.sum(), *other)

    def __repr__(self) -> str:
        return f"<quorate.DurationHistogram of {self.count()}, in all {self.sum():.6f} s>"

    def __deepcopy__(self, memo: object) -> DurationHistogram:
        return _native.copy_histogram(self)

    def in_range(self, i: int) -> int:
        return _native.DurationHistogram_in_range(self, range(self.ranges)[i])


class Lock(_Closing):
    """Components take turns: they queue for a path of their group's registry, and one holds the lock at a time.

    acquire() returns at once, and on_granted() tells when it is held. `with lock:` dispatches until it is held, and
    releases it at the end; threads may share one lock so. A holder that is stopped or cut off loses the lock: ask
    held() just before you act, or change the registry by a Transaction that is held(lock)."""

    _refused: Callable[[Error], object] | None = None

    def __init__(self, registry: Registry, path: str, options: LockOptions | None = None, **fields: Any) -> None:
        _native.Lock_Lock(self, registry, path, _with(LockOptions, options, fields))
        self._group, self._path = registry._group, path
        self._inside: dict[str, int] = {}  # the thread that is in its `with`; setdefault() is atomic

    def on_refused(self, handler: Callable[[Error], object] | None) -> None:
        _native.Lock_on_refused(self, handler)
        self._refused = handler

    def __enter__(self) -> Lock:
        me = threading.get_ident()
        if self._inside.get("thread") == me:
            raise Error(ErrorCode.bad_argument, f"{self._path}: this thread is in the lock's `with` already")
        try:
            self._group._coordinator._dispatch_until(lambda: self._inside.setdefault("thread", me) == me, math.inf)
            return self._within(math.inf)
        except BaseException:
            if self._inside.get("thread") == me:
                self._inside.clear()
            raise

    def __exit__(self, *exception: object) -> None:
        try:
            if not _native.has_ended(self):
                self.release()
        finally:
            self._inside.clear()

    def _within(self, wait: float) -> Lock:
        coordinator, name = self._group._coordinator, self._group._name
        if name in coordinator._pulled:
            raise Error(ErrorCode.bad_argument, "dispatch() tells a pulled group's locks nothing: use on_granted()")
        refusals: list[Error] = []

        def is_held() -> bool:
            if refusals:
                raise refusals[0]
            if coordinator.get_group(*name.split(".")) is None:
                raise Error(ErrorCode.left, f"{self._path}: this member has left {name}")
            return self.held()

        _native.Lock_on_refused(self, refusals.append)
        try:
            self.acquire()
            if not coordinator._dispatch_until(is_held, wait):
                raise Error(ErrorCode.timeout, f"{self._path}: this lock wasn't free in time")
        except BaseException:
            if not _native.has_ended(self):
                self.release()
            raise
        finally:
            if not _native.has_ended(self):
                self.on_refused(self._refused)
        return self


def lock_within(
    dispatcher: Coordinator,
    registry: Registry,
    path: str,
    wait: float,
    options: LockOptions | None = None,
    **fields: Any,
) -> Lock:
    """Dispatches until the lock is held, but no longer than `wait`. A `with` on the result releases it at its end.

    Errors: timeout, left, those of Lock.on_refused(); bad_argument in a handler, or if the events are pulled."""
    if dispatcher is not registry._group._coordinator:
        raise Error(ErrorCode.bad_argument, "the registry is another Coordinator's")
    return Lock(registry, path, options, **fields)._within(wait)


@overload
def discover(group: Group, /, name: str) -> Advert | None:
    """The advert of that name, if this member knows one."""


@overload
def discover(coordinator: Coordinator, group: Group, /, name: str, wait: float) -> Advert | None:
    """Dispatches until the advert is there. None: it didn't come in time. Not for handlers."""


def discover(*given: Any, **named: Any) -> Advert | None:
    """discover(group, name): the advert of that name, if this member knows one.

    discover(coordinator, group, name, wait): dispatches until it is there, but no longer than `wait`."""

    def at_once(group: Group, name: str) -> Advert | None:
        return _native.discover_1(group, name)

    def waiting(coordinator: Coordinator, group: Group, name: str, wait: float) -> Advert | None:
        coordinator._dispatch_until(lambda: discover(group, name), wait)
        return discover(group, name)

    return waiting(*given, **named) if given and isinstance(given[0], Coordinator) else at_once(*given, **named)
