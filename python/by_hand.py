"""Quorate embeds Raft-based coordination in a program: group membership, leader election, votes and timed actions.

    with quorate.Coordinator(component="relay-7") as me:
        feeder = me.join_group("feeder", "A", size=3)
        feeder.on_vote_request(lambda asked: feeder.send_vote(asked.poll, True))
        while running:
            me.dispatch(0.01)

Names match the C++ API, except that `await` is `wait` and `from` is `from_`. Times are in seconds. Data and topics are
returned as bytes. Failures raise Error. The fields of an options object may be passed as keyword arguments. Any thread
may make any call, except from an actuator (see Group.set_actuator()).
"""

# This file is a template and is never imported. python/generate produces quorate/__init__.py from it by adding the
# public headers' declarations, except those defined here or excluded in generate/table.py. A function without a
# docstring gets the header's comment. `_native.CLASS_FUNCTION` calls the C++ function CLASS::FUNCTION.

from __future__ import annotations

import inspect
import math
import os
import threading
import time
import weakref
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import StrEnum
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Final, NoReturn, Optional, TypeAlias, TypeVar, Union, overload

from . import _native

if TYPE_CHECKING:
    from _typeshed import ReadableBuffer, WriteableBuffer

__version__: str = _native.version

_T = TypeVar("_T")
_ObjectT = TypeVar("_ObjectT", bound="_Object")
_IdT = TypeVar("_IdT", bound="Id")

# The longest single sleep, in seconds. It bounds the time to notice that another thread has closed the Coordinator.
_LONGEST_SLEEP = 0.1
# The polling interval, in seconds, for waits that the Coordinator's descriptor cannot signal.
_SHORT_SLEEP = 0.005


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


async def _readable(descriptor: int, longest: float) -> None:
    import asyncio  # imported lazily: it is the slowest import here, and most programs do not need it

    loop = asyncio.get_running_loop()
    woken = asyncio.Event()
    # Use a duplicate: the Coordinator may be closed during the wait, and another task may wait on the same descriptor.
    own = os.dup(descriptor)
    timer = loop.call_later(longest, woken.set)
    try:
        loop.add_reader(own, woken.set)
        await woken.wait()
    finally:
        timer.cancel()
        loop.remove_reader(own)
        os.close(own)


class Error(Exception):
    """A failed operation, with a stable `code` for programs and a `message` for people."""

    def __init__(self, code: ErrorCode, message: str) -> None:
        super().__init__(code, message)

    @property
    def code(self) -> ErrorCode:
        """The error code. It compares equal to its name as a string, such as "no_leader"."""
        return ErrorCode(self.args[0])

    @property
    def message(self) -> str:
        """A human-readable description of the problem, often with advice on how to fix it."""
        return str(self.args[1])

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class Request(int):
    """The id of an accepted request. RequestDone reports the same id, and Group.wait() waits for the outcome."""

    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)


class Id(str):
    """A random 128-bit id, as 32 hexadecimal digits. The null id is the empty string, and so is false."""

    __slots__ = ()

    def hex(self) -> str:
        """Returns the id as 32 lower-case hexadecimal digits, all zero for the null id."""
        return str(self) or "0" * 32

    @classmethod
    def from_hex(cls: type[_IdT], text: str) -> _IdT | None:
        """Parses the output of hex(). Returns None unless `text` is exactly 32 hexadecimal digits."""
        if len(text) != 32 or text.strip("0123456789abcdefABCDEF"):
            return None
        return cls(text.lower() if text.strip("0") else "")


def to_string(value: StrEnum) -> str:
    """Returns the enumerator's name, the same as str(value)."""
    return str(value)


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


class Coordinator(_Closing):
    """A component's entry point. It owns one Group for each joined group, and runs their handlers in dispatch().

    Closing the Coordinator leaves all its groups and closes every object that depends on them. It is closed by close(),
    at the end of a `with` block, and at interpreter exit.
    """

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
        """Joins the group TYPE.INSTANCE and returns it, or returns the existing Group if already joined.

        The call returns within milliseconds, unless it must resolve a host name in `listen` or read `data_dir`. Events
        report further progress. Keyword arguments set the fields of GroupSpec (size=3) and of MemberOptions
        (data_dir="/var/lib/relay"). MemberOptions fields override the Coordinator's options for this group.

        Errors: bad_argument, cannot_bind, left (the component is still leaving this group), not_permitted,
        unusable_data.
        """
        agreed = {name: fields.pop(name) for name in list(fields) if name in GroupSpec.__dataclass_fields__}
        options = _with(MemberOptions, options or self._member, fields)
        joined: Group = _native.Coordinator_join_group_2(self, type, instance, _with(GroupSpec, spec, agreed), options)
        joined._coordinator = self
        joined._name = f"{type}.{instance}"
        if options.component_timeout:
            # Each wake-up of dispatch() resets the component timeout, so wake up well before it expires.
            self._longest_sleep = min(self._longest_sleep, options.component_timeout / 4)
        joined = self._groups.setdefault(joined._name, joined)
        joined._received_left = False
        return joined

    def get_group(self, type: str, instance: str) -> Group | None:
        return _native.Coordinator_get_group(self, type, instance) and self._groups.get(f"{type}.{instance}")

    def dispatch(self, timeout: float = 0.0, max_events: int | None = None) -> int:
        """Runs the handlers of at most `max_events` pending events. If none are pending, waits up to `timeout` seconds.

        Returns the number of events handled, plus the number of registry callbacks, which `max_events` does not limit.
        Returns 0 on timeout and if called from a handler. The wait ends early after a signal, when the Coordinator is
        closed, or if a group that uses pull_events() has pending events. An exception from a handler propagates to the
        caller, and the remaining events stay queued for the next call. Each call outside a handler resets the
        component_timeout watchdog.
        """
        return _native.dispatch(self, timeout, max_events, self._longest_sleep, bool(self._pulled))

    async def dispatch_forever(self) -> None:
        """Runs the handlers on the asyncio event loop until the Coordinator is closed."""
        import asyncio

        while not _native.has_ended(self):
            await _readable(self.descriptor(), self._longest_sleep)
            if not _native.has_ended(self) and not self.dispatch() and self._pulled:
                await asyncio.sleep(_SHORT_SLEEP)  # the descriptor stays readable until the program pulls the events

    def _dispatch_until(self, condition: Callable[[], object], wait: float) -> bool:
        deadline = time.monotonic() + wait
        while not condition():
            if _native.is_in_handler(self):
                raise Error(ErrorCode.bad_argument, "cannot wait inside a handler: it would block event dispatch")
            left = deadline - time.monotonic()
            # Sleep only briefly, because another thread may dispatch the event that makes the condition true.
            _native.dispatch(self, min(left, _SHORT_SLEEP), None, self._longest_sleep, True)
            if left <= 0:
                return bool(condition())
        return True


class Group(_Object):
    """A component's handle to one group, created by Coordinator.join_group().

    A request method returns the request's id immediately, or raises Error: would_block (too many requests are
    outstanding; dispatch and retry), too_large, bad_argument or left. The outcome arrives as a RequestDone within 5 s,
    or for ask() within its own timeout. It is passed to the `done` callback and the on_request_done() handler, or
    returned by wait(). Receive events through handlers or with `async for event in group`.
    """

    _coordinator: Coordinator
    _name: str
    _received_left: bool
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
        """Blocks until `request` completes, and returns its outcome. This is await() in the C++ API.

        Raises the request's error if it failed, or unknown_outcome after `timeout` seconds. Other events stay queued
        for dispatch(), but state machines and the handlers of a Replicated do run. The request's `done` callback is
        called only if a dispatch() delivers the outcome first.
        """
        if getattr(request, "_asked", self) is not self:
            raise Error(ErrorCode.bad_argument, f"request {request} belongs to another group, not to {self._name}")
        return _native.wait(self, request, timeout)

    def set_actuator(self, actuator: Callable[[ActionDue], object] | None) -> None:
        """Sets the function that runs at the scheduled time of an agreed action, even if no thread is dispatching.

        The actuator runs on the group's action thread as soon as that thread acquires the GIL. It should return
        quickly, and may call only the group's send and query methods. Its exceptions go to sys.unraisablehook.
        """
        if inspect.iscoroutinefunction(actuator):
            raise TypeError("the actuator cannot be a coroutine function, because it is never awaited")
        _native.Group_set_actuator(self, actuator)

    def pull_events(self) -> None:
        _native.Group_pull_events(self)
        self._coordinator._pulled.add(self._name)

    def __aiter__(self) -> AsyncIterator[Event]:
        """Iterates over this group's events. Iteration ends after the Left event or when the Coordinator is closed."""
        self.pull_events()
        return _Events(self)


class _Events(AsyncIterator["Event"]):
    """Iterates over a group's events.

    This is not an async generator, because cancelling one wait (on a timeout, for example) would end a generator
    permanently.
    """

    def __init__(self, group: Group) -> None:
        self._group = group
        self._in_a_row = 0

    async def __anext__(self) -> Event:
        group = self._group
        while not _native.has_ended(group) and not group._received_left:
            if self._in_a_row == 0:
                _native.deliver_log(group)
            self._in_a_row += 1
            # After 255 events in a row, fall through to the `await` below, so that other asyncio tasks can run.
            if self._in_a_row < 256 and (event := group.next_event()):
                group._received_left = isinstance(event, Left)
                return event
            self._in_a_row = 0
            await _readable(group.descriptor(), _LONGEST_SLEEP)
        raise StopAsyncIteration


class Registry(_Object):
    _group: Group

    def find(self, path: str) -> Node:
        """Returns the node at `path` from this member's local copy. The result is false if the node does not exist.

        The copy includes this member's own changes once their outcome has been reported. It may lag slightly behind
        other members' changes; to be sure of seeing them, wait for Group.sync() first.
        """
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
    """A registry node. The object is false if the node does not exist.

    The data and metadata are a snapshot taken when the node was found. children(), child() and below() read the current
    registry on each call.
    """

    _read: dict[str, Any]
    _registry: Registry | None = None
    _path = ""

    def __init__(self) -> None:
        """Creates a Node that represents a missing node."""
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
        """Returns the node's children, sorted by name."""
        if self._registry is None:
            return []
        found: list[Node] = _native.children(self._registry, self._path)
        return [each._at(self._registry, f"{self._path.rstrip('/')}/{each.name()}") for each in found]

    def child(self, name: str) -> Node:
        """Returns the child called `name`. The result is false if there is no such child."""
        return self.below(name) if name and "/" not in name else Node()

    def below(self, path: str) -> Node:
        if self._registry is None or not path:
            return self
        return self._registry.find(f"{self._path.rstrip('/')}/{path.removesuffix('/')}")


class Queue(_Closing):
    def __init__(self, registry: Registry, path: str) -> None:
        _native.Queue_Queue(self, registry, path)
        self._group = registry._group  # lets Group.wait() check that a request of this queue belongs to the group


class DurationHistogram(_Object):
    def __iter__(self) -> Iterator[int]:
        """Iterates over the sample count of each bucket."""
        return (self.in_range(index) for index in range(self.ranges))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, DurationHistogram) and (self.sum(), *self) == (other.sum(), *other)

    def __repr__(self) -> str:
        return f"<quorate.DurationHistogram of {self.count()} samples, total {self.sum():.6f} s>"

    def __deepcopy__(self, memo: object) -> DurationHistogram:
        return _native.copy_histogram(self)

    def in_range(self, i: int) -> int:
        return _native.DurationHistogram_in_range(self, range(self.ranges)[i])


class Lock(_Closing):
    """A distributed lock. Components queue at a path in their group's registry, and are granted the lock in order.

    The lock is exclusive unless `shared` is set or `holders` exceeds 1. acquire() returns immediately, and the
    on_granted() handler runs when the lock is granted. `with lock:` dispatches until the lock is held, and releases it
    at the end of the block. Several threads may use `with` on one Lock; they enter the block one at a time.

    A holder that stays paused or partitioned loses the lock. Check held() just before acting, or guard registry changes
    with Transaction.held(lock).
    """

    _refused: Callable[[Error], object] | None = None

    def __init__(self, registry: Registry, path: str, options: LockOptions | None = None, **fields: Any) -> None:
        _native.Lock_Lock(self, registry, path, _with(LockOptions, options, fields))
        self._group, self._path = registry._group, path
        # "thread" maps to the id of the thread inside the `with` block. A dict is used because setdefault() is atomic.
        self._inside: dict[str, int] = {}

    def on_refused(self, handler: Callable[[Error], object] | None) -> None:
        _native.Lock_on_refused(self, handler)
        self._refused = handler

    def __enter__(self) -> Lock:
        me = threading.get_ident()
        if self._inside.get("thread") == me:
            raise Error(ErrorCode.bad_argument, f"{self._path}: this thread is already inside the lock's `with` block")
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
            raise Error(
                ErrorCode.bad_argument,
                f"{self._path}: cannot wait for a lock because group {name} uses pull_events(): use on_granted()",
            )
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
                raise Error(ErrorCode.timeout, f"{self._path}: could not acquire the lock within {wait} s")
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
    """Dispatches until the lock is held, for at most `wait` seconds, and returns the Lock.

    Use the result in a `with` statement to release it at the end of the block.

    Errors: timeout, left, any error reported by Lock.on_refused(), and bad_argument if called from a handler, if the
    group uses pull_events(), or if `dispatcher` is not the registry's Coordinator.
    """
    if dispatcher is not registry._group._coordinator:
        raise Error(ErrorCode.bad_argument, "the registry belongs to a different Coordinator than `dispatcher`")
    return Lock(registry, path, options, **fields)._within(wait)


class StateMachine(ABC):
    """The state that a Replicated replicates. Derive from this class and define its three methods.

    All replicas must be constructed in the same state, and only apply() and restore() may change it. The methods run
    inside dispatch(), wait() and next_event(), and must not call those functions. A returned str is encoded as UTF-8.

    If a method raises an exception or returns another type, the replica reports machine_failed, and the traceback goes
    to the logger "quorate". KeyboardInterrupt and SystemExit also count as failures, but propagate to the caller.
    """

    @abstractmethod
    def apply(self, command: bytes, info: CommandInfo) -> bytes | str | None:
        """Applies a command and returns the reply for its submitter. None is an empty reply.

        The new state may depend only on the old state, `command` and `info`: not on a clock, a random number, hash()
        or the order of a set. Reject an invalid command through the reply. After an exception, the replica is not
        current until it has been compared with the others.
        """

    @abstractmethod
    def snapshot(self) -> bytes | str:
        """Returns the whole state. Equal states must give equal bytes, unless compare_snapshots is False."""

    @abstractmethod
    def restore(self, snapshot: bytes) -> None:
        """Replaces the whole state with a result of snapshot(). Raises an exception to reject the snapshot."""


def _call_machine(reference: weakref.ref[StateMachine], name: str, method: str, *arguments: object) -> bytes | str:
    """Calls a state machine's method. Returns its result as bytes, or a description of its failure as str."""
    machine = reference()
    if machine is None:  # A Replicated that is collected during a dispatch runs until that dispatch ends.
        return "the Replicated has been garbage-collected"
    try:
        result = getattr(machine, method)(*arguments)
        if result is None and method != "snapshot":
            return b""
        if isinstance(result, (str, bytes, bytearray, memoryview)) and method != "restore":
            return result.encode(errors="surrogateescape") if isinstance(result, str) else bytes(result)
        wanted = {"apply": "bytes, str or None", "snapshot": "bytes or str", "restore": "None"}[method]
        raise TypeError(f"{type(machine).__name__}.{method}() must return {wanted}, not {type(result).__name__}")
    except Exception as error:
        import logging  # imported lazily, to keep `import quorate` fast
        import traceback

        logging.getLogger("quorate").exception('state machine "%s": %s() failed', name, method)
        return "".join(traceback.format_exception_only(type(error), error)).strip()


class Replicated(_Closing):
    """This member's replica of a named StateMachine. Members that use the same name share one state.

    The machine and the handlers run on the thread that calls dispatch(), wait() or next_event(). submit(), retry(),
    sync() and is_current() never block. Closing the Replicated stops this replica; the group keeps the state.
    """

    def __init__(
        self, group: Group, name: str, machine: StateMachine, options: ReplicatedOptions | None = None, **fields: Any
    ) -> None:
        """Starts the replica in the next dispatch, and keeps a reference to `machine`.

        `name` must consist of 1 to 64 letters, digits, '_' or '-'. If the name or an option's value is invalid,
        problem() returns the reason. Keyword arguments set the fields of ReplicatedOptions.
        """
        if not isinstance(machine, StateMachine):
            raise TypeError(f"machine must be an instance of a StateMachine subclass, not {type(machine).__name__}")
        self._group, self._machine = group, machine
        # The garbage collector cannot see references from C++. With a weak one, a machine may own its Replicated.
        call = partial(_call_machine, weakref.ref(machine), name)
        _native.replicate(self, group, name, call, _with(ReplicatedOptions, options, fields))


class Mirror(_Closing):
    """This member's copy of a named block of state, which the lease holder publishes to the other members.

    Blocks bypass the log and arrive without dispatch(). They are not acknowledged or stored on disk, and a slow
    receiver skips blocks. Use Replicated for changes that must not be lost. publish(), read() and info() do not wait
    for a handler that runs on another thread.
    """

    @overload
    def read(self) -> bytes | None:
        """Returns a copy of the newest block, or None if this member has no block yet."""

    @overload
    def read(self, into: WriteableBuffer) -> MirrorInfo | None:
        """Copies the newest block to the start of `into`. Returns None if there is no block, or if it does not fit."""

    def read(self, into: WriteableBuffer | None = None) -> bytes | MirrorInfo | None:
        """Reads the newest block, which may be this member's own. Returns None if this member has no block yet.

        read() returns the block as bytes. read(into) copies it to the start of a writable buffer and returns its
        MirrorInfo, or returns None if it does not fit.
        """
        if into is not None:
            return _native.Mirror_read(self, into)
        while newest := self.info():  # repeats if a longer block arrives between the two calls
            buffer = bytearray(newest.size)
            if copied := self.read(buffer):
                return bytes(buffer[: copied.size])
        return None


@overload
def discover(group: Group, /, name: str) -> Advert | None:
    """Returns the advert called `name`, or None if this member knows of none."""


@overload
def discover(coordinator: Coordinator, group: Group, /, name: str, wait: float) -> Advert | None:
    """Dispatches until the advert exists and returns it, or returns None on timeout. Do not call it from a handler."""


def discover(*given: Any, **named: Any) -> Advert | None:
    """Returns the advert called `name`, or None if this member knows of none.

    discover(group, name) returns immediately. discover(coordinator, group, name, wait) first dispatches until the
    advert exists, for at most `wait` seconds.
    """

    def at_once(group: Group, name: str) -> Advert | None:
        return _native.discover_1(group, name)

    def waiting(coordinator: Coordinator, group: Group, name: str, wait: float) -> Advert | None:
        coordinator._dispatch_until(lambda: discover(group, name), wait)
        return discover(group, name)

    return waiting(*given, **named) if given and isinstance(given[0], Coordinator) else at_once(*given, **named)
