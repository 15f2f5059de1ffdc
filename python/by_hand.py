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

# This file is a template and is never imported. python/generate produces quorate/__init__.py from it by adding the
# public headers' declarations, except those defined here or excluded in generate/table.py. A function without a
# docstring gets the header's comment. `_native.CLASS_FUNCTION` calls the C++ function CLASS::FUNCTION.

from __future__ import annotations

import contextlib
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
    """Rejects a handler that is wrapped before C++ sees it. None is accepted."""
    if function is not None and not callable(function):
        raise TypeError(f"{name} must be a function, not {type(function).__name__}")


def _check_type(value: object, kind: type, name: str) -> None:
    if not isinstance(value, kind):
        raise TypeError(f"{name} must be {kind.__name__}, not {type(value).__name__}")


def _check_path(path: str) -> None:
    """Raises bad_argument if no node can have `path`. As in C++, reads tolerate a trailing slash."""
    text = os.fsdecode(path)
    if problem := Transaction().check(text if text == "/" else text.removesuffix("/")).problem():
        raise Error(problem.code, f'"{text}": {problem.message}')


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

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Error) and self.args == other.args

    def __hash__(self) -> int:
        return hash(self.args)


class Request(int):
    """The id of an accepted request. RequestDone reports the same id.

    `await request` and Group.wait() return the RequestDone, or raise the request's error. Cancelling the wait does not
    cancel the request, which can be awaited again. A failure that the program never receives is logged.
    """

    _group: Group
    _vote_results: list[VoteResult] | None = None  # for a vote or an action: empty until the result has arrived
    _departure = 0  # for leave_group() and stop_group(): the value of Outcomes.departures once the member has left

    def __await__(self) -> Generator[Any, None, RequestDone]:
        return self._outcome().__await__()

    async def _outcome(self) -> RequestDone:
        dispatcher = self._group._coordinator._dispatcher
        if self._departure:  # This request has no callback in C++, and cannot fail.
            await dispatcher.until_async(lambda: self._group._outcomes.departures >= self._departure)
            return RequestDone(int(self))
        finished = self._group._outcomes.finished
        outcome: RequestDone = await dispatcher.until_async(
            lambda: finished.get(int(self)) or _native.known_outcome(self))
        if outcome.error:
            raise outcome.error
        return outcome

    async def result(self) -> VoteResult:
        """Waits until the vote of this request_vote() or request_action() has ended, and returns its result.

        Raises Error if the request fails, or if this member leaves before the vote ends.
        """
        if (results := self._vote_results) is None:
            raise TypeError("only request_vote() and request_action() have a result: use `await request`")
        await self
        result = (await self._group._coordinator._dispatcher.until_async(lambda: results))[0]
        if result.error:
            raise result.error
        return result

    def __eq__(self, other: object) -> bool:
        # Each group numbers its own requests, and asyncio.gather() awaits equal arguments only once.
        own, others = getattr(self, "_group", None), getattr(other, "_group", None)
        if own and others and own is not others:
            return False
        return int(self) == other

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(int(self))

    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)


class Pending(Generic[_T]):
    """The outcome of update(), add() or remove_all(). Use `await` or wait(). An unread failure is logged."""

    def __init__(self, registry: Registry, function: str, done: Callable[[Any], object] | None) -> None:
        _check_type(registry, Registry, "registry")
        _check_function(done, "done")
        self._group, self._dispatcher = registry._group, registry._group._coordinator._dispatcher
        source = registry._group._outcomes.source(function)
        # Empty, or one tuple of the value, the error and the report of that error.
        self._outcome: list[tuple[Any, Exception | None, _failures.Unread | None]] = []
        outcome = self._outcome

        def complete(value: Any) -> object:  # C++ holds this function, so it must not refer to the Coordinator
            error = value if isinstance(value, Error) else getattr(value, "error", None)
            outcome.append((value, error, _failures.Unread(source, error) if error and not done else None))
            return done(value) if done else None

        self._complete = complete

    def __await__(self) -> Generator[Any, None, _T]:
        yield from self._dispatcher.until_async(lambda: self._outcome).__await__()
        return self.wait(0)

    def wait(self, timeout: float = math.inf) -> _T:
        """Dispatches until the outcome is known, and returns it. Raises its error, or unknown_outcome on timeout."""
        if not self._dispatcher.until(lambda: self._outcome, timeout, self._group):
            raise Error(ErrorCode.unknown_outcome, f"no outcome within {timeout} s: the change may still be applied")
        value, error, report = self._outcome[0]
        if report:
            report.cancel()
        if error:
            raise error
        return value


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
    at the end of a `with` block, and at interpreter exit, after all atexit functions.
    """

    _dispatcher: Dispatcher
    _groups: dict[str, Group]
    _prepared: set[str]

    def __init__(self, options: CoordinatorOptions | None = None, *, background: bool = False, **fields: Any) -> None:
        """Creates a Coordinator. Keyword arguments set the fields of CoordinatorOptions.

        `background` has the effect of dispatch_in_background(). Without it, the program must dispatch: a RuntimeWarning
        is issued once if events wait for seconds.
        """
        if not getattr(sys, "_is_gil_enabled", lambda: True)():
            raise Error(ErrorCode.not_permitted, "quorate needs the GIL: do not set PYTHON_GIL=0 or -X gil=0")
        options = _with(CoordinatorOptions, options, fields)
        _native.Coordinator_Coordinator(self, options)
        self._set_up(options)
        supervise(self._dispatcher)
        if background:
            self.dispatch_in_background()

    def _set_up(self, options: CoordinatorOptions) -> None:
        self._member = options.member()
        self._groups, self._prepared = {}, set()
        self._dispatcher = Dispatcher(self)

    def close(self) -> None:
        """Leaves all groups, and closes every object that depends on them.

        First waits up to 1 s for registry writes that are outstanding and have no callback, and logs those that fail.
        """
        self._dispatcher.close()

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
        spec, dispatcher = _with(GroupSpec, spec, agreed), self._dispatcher
        name = f"{type}.{instance}"
        is_prepared = name in self._prepared
        with contextlib.nullcontext() if self.get_group(type, instance) else dispatcher.joining(not is_prepared):
            if is_prepared:
                joined = self._groups[name]
                _native.join_prepared(self, type, instance, spec, options)
            else:
                made: Group = _native.Coordinator_join_group_2(self, type, instance, spec, options)
                joined = self._register(made, name, options)
            joined._events.received_left, joined._outcomes.refusal = False, None
            joined._events.capacity = options.mailbox_events
            if options.component_timeout:
                # Each wake-up of dispatch() resets the component timeout, so wake up well before it expires.
                dispatcher.longest_sleep = min(dispatcher.longest_sleep, options.component_timeout / 4)
        return joined

    def prepare_group(self, type: str, instance: str) -> Group:
        """Returns the Group that join_group() will return, without joining it, so that handlers can be set first.

        Other threads keep dispatching while a prepared group is being joined.
        """
        made: Group = _native.Coordinator_prepare_group(self, type, instance)
        group = self._register(made, f"{type}.{instance}", self._member)
        self._prepared.add(group._name)
        return group

    def _register(self, made: Group, name: str, options: MemberOptions) -> Group:
        """Returns the only Group object for `name`, which is `made` if there was none."""
        made._set_up(self, name, options)
        group = self._groups.setdefault(name, made)
        if group is made:
            group.on_refused(None)
            group.on_left(None)
        return group

    def leave_group(self, group: Group) -> Request:
        return _leave(lambda: _native.Coordinator_leave_group(self, group), group)

    def stop_group(self, group: Group) -> Request:
        return _leave(lambda: _native.Coordinator_stop_group(self, group), group)

    def get_group(self, type: str, instance: str) -> Group | None:
        return _native.Coordinator_get_group(self, type, instance) and self._groups.get(f"{type}.{instance}")

    def dispatch(self, timeout: float = 0.0, max_events: int | None = None) -> int:
        """Runs the handlers of at most `max_events` pending events. If none are pending, waits up to `timeout` seconds.

        Returns the number of events handled, plus the number of registry callbacks, which `max_events` does not limit.
        Returns 0 on timeout and if called from a handler. The wait ends early after a signal or a Client's callback,
        when the Coordinator is closed, or if a group that uses pull_events() has pending events. An exception from a
        handler propagates to the caller, and the remaining events stay queued for the next call. Each call outside a
        handler resets the component_timeout watchdog.
        """
        dispatcher = self._dispatcher
        if "greenlet" in sys.modules or dispatcher.jobs:
            return dispatcher.dispatch(timeout, max_events)
        try:  # the rest of Dispatcher.dispatch(), inlined: a control loop would pay for the call in every cycle
            return _native.dispatch(self, timeout, max_events, dispatcher.longest_sleep, dispatcher.pulled)
        finally:
            dispatcher.is_attended = True
            if dispatcher.listeners or dispatcher.jobs:
                dispatcher.after_dispatch()

    def dispatch_in_background(self) -> None:
        """Runs the handlers on a daemon thread until the Coordinator is closed. Their exceptions are logged.

        An event without a handler is dropped, so the thread pauses for 50 ms after joining a group. To be certain of
        receiving a group's first events, call this function only after setting the handlers.
        """
        self.descriptor()  # raises Error if the Coordinator is closed
        self._dispatcher.start_thread()

    async def dispatch_forever(self) -> None:
        """Runs the handlers on the asyncio event loop until the Coordinator is closed."""
        import asyncio  # imported lazily: it is the slowest import here, and most programs do not need it

        from ._asyncio import readable

        dispatcher = self._dispatcher
        dispatcher.forever_tasks += 1
        try:
            while not dispatcher.has_ended():
                await readable(self.descriptor(), dispatcher.longest_sleep)
                if not dispatcher.has_ended() and not self.dispatch() and dispatcher.pulled:
                    await asyncio.sleep(SHORT_SLEEP)  # the descriptor stays readable until the events are pulled
        finally:
            dispatcher.forever_tasks -= 1


def _leave(submit: Callable[[], Request], group: Group) -> Request:
    _check_type(group, Group, "group")
    departure = group._outcomes.departures + 1
    request = submit()
    request._group, request._departure = group, departure
    return request


class Group(_Object):
    """A component's handle to one group, created by Coordinator.join_group().

    A request method returns the request's id immediately, or raises Error: would_block (too many requests are
    outstanding; dispatch and retry), too_large, bad_argument or left. The outcome arrives as a RequestDone within 5 s,
    or for ask() within its own timeout. It is passed to the `done` callback and the on_request_done() handler, or
    returned by wait() or `await`. Receive events through handlers or with `async for event in group`.
    """

    _coordinator: Coordinator
    _name: str
    _events: Events
    _outcomes: _failures.Outcomes
    _registry: Registry | None = None

    def _set_up(self, coordinator: Coordinator, name: str, options: MemberOptions) -> None:
        self._coordinator, self._name = coordinator, name
        self._group = self  # every object that submits requests has this attribute
        self._events = Events(self, lambda: _native.Group_next_event(self), options.mailbox_events)
        self._outcomes = _failures.Outcomes(name)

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
        if getattr(request, "_group", self) is not self:
            raise Error(ErrorCode.bad_argument, f"request {request} belongs to another group, not to {self._name}")
        try:
            if _green.is_active():
                return self._wait_cooperatively(request, timeout)
            return self._coordinator._dispatcher.wait(self, request, timeout)
        except Error as error:
            if not _failures.is_already_delivered(error):
                raise
            if getattr(request, "_departure", 0):
                return RequestDone(int(request))
            if not (outcome := self._outcomes.finished.get(int(request))):
                raise
            if outcome.error:
                raise outcome.error from None
            return outcome
        finally:
            if _failures.deferred:
                _failures.flush()

    def _wait_cooperatively(self, request: int, timeout: float) -> RequestDone:
        dispatcher = self._coordinator._dispatcher
        deadline = dispatcher.now() + timeout
        while not (outcome := _native.poll_outcome(self, request)):
            if not dispatcher.now() < deadline:
                return _native.wait(self, request, 0)  # raises the error for a timeout
            dispatcher.sleep(_green.PAUSE)
        if outcome.error:
            raise outcome.error
        return outcome

    def request_vote(
        self,
        topic: bytes | str,
        options: VoteOptions | None = None,
        done: Callable[[RequestDone], object] | None = None,
        on_result: Callable[[VoteResult], object] | None = None,
        **fields: Any,
    ) -> Request:
        options = _with(VoteOptions, options, fields)
        return self._vote(lambda *calls: _native.Group_request_vote(self, topic, options, *calls), done, on_result)

    def request_action(
        self,
        topic: bytes | str,
        at: float,
        options: ActionOptions | None = None,
        done: Callable[[RequestDone], object] | None = None,
        on_result: Callable[[VoteResult], object] | None = None,
        **fields: Any,
    ) -> Request:
        given = _with(ActionOptions, options, fields)
        return self._vote(lambda *calls: _native.Group_request_action(self, topic, at, given, *calls), done, on_result)

    def request_action_in(
        self,
        topic: bytes | str,
        delay: float,
        options: ActionOptions | None = None,
        done: Callable[[RequestDone], object] | None = None,
        on_result: Callable[[VoteResult], object] | None = None,
        **fields: Any,
    ) -> Request:
        given = _with(ActionOptions, options, fields)
        return self._vote(
            lambda *calls: _native.Group_request_action_in(self, topic, delay, given, *calls), done, on_result
        )

    def _vote(
        self,
        submit: Callable[..., Request],
        done: Callable[[RequestDone], object] | None,
        on_result: Callable[[VoteResult], object] | None,
    ) -> Request:
        _check_function(on_result, "on_result")
        if on_result and done is None:
            done = id  # `on_result` receives a failure, so any callback will do to keep it out of the log
        results: list[VoteResult] = []
        request = submit(done, self._events.votes.callback(results, on_result))
        request._vote_results = results
        return request

    def on_vote_result(self, handler: Callable[[VoteResult], object] | None) -> None:
        _check_function(handler, "handler")
        _native.Group_on_vote_result(self, None if handler is None else self._events.votes.filtering(handler))

    def on_request_done(self, handler: Callable[[RequestDone], object] | None) -> None:
        _native.Group_on_request_done(self, handler)
        self._outcomes.has_handler = handler is not None

    def on_left(self, handler: Callable[[Left], object] | None) -> None:
        _check_function(handler, "handler")
        _native.Group_on_left(self, partial(self._outcomes.on_left, handler))

    def on_refused(self, handler: Callable[[Refused], object] | None) -> None:
        _native.Group_on_refused(self, self._outcomes.on_refused if handler is None else handler)

    def set_actuator(self, actuator: Callable[[ActionDue], object] | None) -> None:
        """Sets the function that runs at the scheduled time of an agreed action, even if no thread is dispatching.

        The actuator runs on the group's action thread as soon as that thread acquires the GIL. It should return
        quickly, and may call only the group's send and query methods. Its exceptions go to sys.unraisablehook.
        """
        if inspect.iscoroutinefunction(actuator):
            raise TypeError("the actuator cannot be a coroutine function, because it is never awaited")
        if callable(actuator):
            actuator = self._coordinator._dispatcher.wrap_actuator(actuator)
        _native.Group_set_actuator(self, actuator)

    def pull_events(self) -> None:
        _native.Group_pull_events(self)
        self._coordinator._dispatcher.pulled[self._name] = self
        self._outcomes.are_pulled = True

    def next_event(self) -> Event | None:
        return self._events.next()

    def __aiter__(self) -> AsyncIterator[Event]:
        """Iterates over this group's events. Iteration ends after the Left event or when the Coordinator is closed."""
        self.pull_events()
        return self._events


class Registry(_Object):
    _group: Group

    def find(self, path: str) -> Node:
        """Returns the node at `path` from this member's local copy. The result is false if the node does not exist.

        The copy includes this member's own changes once their outcome has been reported. It may lag slightly behind
        other members' changes; to be sure of seeing them, wait for Group.sync() first. Raises bad_argument if `path` is
        invalid, for example if it lacks the leading slash.
        """
        node = self._find(path)
        if not node:
            _check_path(path)
        return node

    def _find(self, path: str) -> Node:
        node: Node = _native.Registry_find(self, path)
        return node._at(self, path)

    @overload
    def watch(self, path: str) -> Watch[Change]:
        """Returns a Watch, for use with `async for` or as a decorator."""

    @overload
    def watch(self, path: str, changed: Callable[[Change], object]) -> View:
        ...

    def watch(self, path: str, changed: Callable[[Change], object] = _OMITTED) -> View | Watch[Change]:
        _check_path(path)
        if changed is _OMITTED:
            return Watch(self._group, lambda f: self.watch(path, f), merge_changes)
        return _native.Registry_watch(self, path, self._placing(changed))

    @overload
    def watch_tree(self, path: str) -> Watch[Change]:
        """Returns a Watch, for use with `async for` or as a decorator."""

    @overload
    def watch_tree(self, path: str, changed: Callable[[Change], object]) -> View:
        ...

    def watch_tree(self, path: str, changed: Callable[[Change], object] = _OMITTED) -> View | Watch[Change]:
        _check_path(path)
        if changed is _OMITTED:
            return Watch(self._group, lambda f: self.watch_tree(path, f), merge_changes)
        return _native.Registry_watch_tree(self, path, self._placing(changed))

    @overload
    def watch_session(self) -> Watch[Session]:
        """Returns a Watch, for use with `async for` or as a decorator."""

    @overload
    def watch_session(self, handler: Callable[[Session], object]) -> View:
        ...

    def watch_session(self, handler: Callable[[Session], object] = _OMITTED) -> View | Watch[Session]:
        if handler is _OMITTED:
            return Watch(self._group, self.watch_session)
        return _native.Registry_watch_session(self, handler)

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
    registry on each call. Nodes are immutable, and equal if their path and snapshot are. Pickling keeps only the
    snapshot, so an unpickled Node cannot read its children.
    """

    _read: dict[str, Any]
    _registry: Registry | None = None
    _path = ""

    def __init__(self) -> None:
        """Creates a Node that represents a missing node."""
        self._read = _native.absent_node()._read

    def _at(self, registry: Registry, path: str) -> Node:
        if self:
            self._registry, self._path = registry, path
        return self

    def __bool__(self) -> bool:
        return self._read["exists"]

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Node) and (self._path, self._read) == (other._path, other._read)

    def __hash__(self) -> int:
        return hash((self._path, self.changed_at()))

    def __copy__(self) -> Node:
        return self

    def __deepcopy__(self, memo: object) -> Node:
        return self

    def __reduce__(self) -> Any:
        return Node, (), {"_read": self._read, "_path": self._path}

    def __repr__(self) -> str:
        return f"<quorate.Node {self._path} {self.data()[:40]!r}>" if self else "<quorate.Node, absent>"

    def _source(self) -> Registry:
        if self._registry is None:
            raise Error(ErrorCode.bad_argument, f"{self._path}: an unpickled Node has no registry: use Registry.find()")
        return self._registry

    def children(self) -> list[Node]:
        """Returns the node's children, sorted by name."""
        found: list[Node] = _native.children(self._source(), self._path) if self else []
        return [each._at(self._source(), f"{self._path.rstrip('/')}/{each.name()}") for each in found]

    def child(self, name: str) -> Node:
        """Returns the child called `name`. The result is false if there is no such child."""
        return self.below(name) if name and "/" not in name else Node()

    def below(self, path: str) -> Node:
        if path.startswith("/"):
            raise Error(ErrorCode.bad_argument, f'"{path}": expected a relative path, without the leading /')
        if not path or not self:
            return self
        return self._source()._find(f"{self._path.rstrip('/')}/{path.removesuffix('/')}")


class Lease(_Object):
    def __copy__(self) -> Lease:
        return self

    def __deepcopy__(self, memo: object) -> Lease:
        return self

    def __repr__(self) -> str:
        return f"<quorate.Lease with token {self.token()}, {self.left():.3f} s left>"


class Queue(_Closing):
    def __init__(self, registry: Registry, path: str) -> None:
        _native.Queue_Queue(self, registry, path)
        self._group = registry._group
        self.on_refused(None)  # installs the handler that logs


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
    at the end of the block. In a coroutine, use `async with lock:`, which can be cancelled. Several threads or tasks
    may share one Lock; they enter the block one at a time, in order of arrival.

    A holder that stays paused or partitioned loses the lock. Check held() just before acting, or guard registry changes
    with Transaction.held(lock).
    """

    _refused: Callable[[Error], object] | None = None
    # The Locks that have been used in a `with` statement, keyed by id(). Unlike a WeakSet, it can be listed atomically.
    _in_use: ClassVar[weakref.WeakValueDictionary[int, Lock]] = weakref.WeakValueDictionary()

    def __init__(self, registry: Registry, path: str, options: LockOptions | None = None, **fields: Any) -> None:
        options = _with(LockOptions, options, fields)
        _native.Lock_Lock(self, registry, path, options)
        self._group, self._path, self._shared, self._holders = registry._group, path, options.shared, options.holders
        self._dispatcher = registry._group._coordinator._dispatcher
        # The thread and asyncio task of each `with` statement. Only the first may contend for the lock or hold it.
        self._users: deque[tuple[int, object]] = deque()
        self.on_refused(None)

    def on_refused(self, handler: Callable[[Error], object] | None) -> None:
        _native.Lock_on_refused(self, _failures.or_log(handler, "Lock"))
        self._refused = handler

    def __enter__(self) -> Lock:
        self._check_loop_can_block()
        with self._queueing() as is_first:
            self._dispatcher.until(is_first)
            return self._within(math.inf)

    async def __aenter__(self) -> Lock:
        with self._queueing() as is_first:
            await self._dispatcher.until_async(is_first)
            try:
                with self._acquiring() as is_held:
                    await self._dispatcher.until_async(is_held)
            except BaseException:
                from ._asyncio import dispatch_earlier_writes

                # If the contender's node is still being created, only a later dispatch removes it.
                dispatch_earlier_writes(self._group.registry())
                raise
        return self

    def __exit__(self, *exception: object) -> None:
        try:
            if not _native.has_ended(self):
                self._withdraw()
        finally:
            if self._users:
                self._users.popleft()
            self._dispatcher.notify()

    async def __aexit__(self, *exception: object) -> None:
        self.__exit__()

    def _contend(self) -> None:
        self.acquire()

    def _withdraw(self) -> None:
        self.release()

    @contextlib.contextmanager
    def _queueing(self) -> Iterator[Callable[[], bool]]:
        """Appends the caller to `_users`, and removes it on an exception. Yields a test of whether it is first."""
        me = _green.get_ident(), _current_task()
        if me in self._users.copy():
            raise Error(ErrorCode.bad_argument, f"{self._path}: the caller already holds this Lock, or waits for it")
        self._in_use[id(self)] = self
        try:
            self._users.append(me)
            yield lambda: self._users[0] is me
        except BaseException:
            with contextlib.suppress(ValueError):
                self._users.remove(me)
            self._dispatcher.notify()
            raise

    @contextlib.contextmanager
    def _acquiring(self) -> Iterator[Callable[[], bool]]:
        """Contends for the lock, and stops on an exception. Yields a test of whether it is held, which may raise."""
        refusals: list[Error] = []

        def is_held() -> bool:
            if refusals:
                raise refusals[0]
            if not self._group._coordinator.get_group(*self._group._name.split(".")):
                raise Error(ErrorCode.left, f"{self._path}: this member has left {self._group._name}")
            if _native.has_ended(self):
                raise Error(ErrorCode.bad_argument, f"{self._path}: the Lock was closed during the wait")
            return self.held()

        _native.Lock_on_refused(self, refusals.append)
        try:
            self._contend()
            yield is_held
        except BaseException:
            if not _native.has_ended(self):
                self._withdraw()
            raise
        finally:
            if not _native.has_ended(self):
                self.on_refused(self._refused)

    def _check_not_pulled(self) -> None:
        if (name := self._group._name) in self._dispatcher.pulled:
            raise Error(
                ErrorCode.bad_argument,
                f"{self._path}: cannot wait for a lock because group {name} uses pull_events(): use on_granted() or "
                "`async with`",
            )

    def _within(self, wait: float) -> Lock:
        self._check_not_pulled()
        with self._acquiring() as is_held:
            if not self._dispatcher.until(is_held, wait):
                raise Error(ErrorCode.timeout, f"{self._path}: could not acquire the lock within {wait} s")
        return self

    def _check_loop_can_block(self) -> None:
        """Raises bad_argument if the caller would wait for another task of its own event loop, which cannot run."""
        if not (task := _current_task()):
            return
        thread, incarnation = _green.get_ident(), self._group.status().incarnation

        def is_rival(other: Lock) -> bool:
            users = list(other._users.copy())[: None if other is self else 1]
            if not any(user[0] == thread and user[1] is not task for user in users) or _native.has_ended(other):
                return False
            same = other._path == self._path and other._group.status().incarnation == incarnation
            return other is self or (same and not (self._shared and other._shared))

        rivals = [other for each in self._in_use.valuerefs() if (other := each()) and is_rival(other)]
        if self in rivals or len(rivals) >= (1 if self._shared else self._holders):
            raise Error(
                ErrorCode.bad_argument,
                f"{self._path}: `with` would block the event loop, on which the lock's holder runs: use `async with`",
            )


class BlockingLock(Lock):
    """A Lock whose acquire() waits, as in kazoo. Client.Lock() creates it.

    acquire() and `with` raise no_quorum if the member is without a quorum for longer than the Client's timeout.
    """

    def __init__(self, client: Client, path: str, options: LockOptions) -> None:
        super().__init__(client.registry, path, options)
        self._client = client

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> Any:  # a bool, unlike in Lock
        """Waits until the lock is held, and returns True. Raises the error `timeout` after `timeout` seconds.

        Without `blocking`, returns False instead of waiting for another contender. A `timeout` of 0 likewise waits only
        for the group. The lock is held until release() or the member's departure, even without a reference to it.
        """
        self._check_loop_can_block()
        self._check_not_pulled()
        client, dispatcher = self._client, self._dispatcher
        connected_at = dispatcher.now()
        deadline = connected_at + (timeout if timeout and timeout > 0 else math.inf)
        may_queue = blocking and (timeout is None or timeout > 0)
        timed_out = Error(ErrorCode.timeout, f"{self._path}: could not acquire the lock within {timeout} s")

        def wait_for(is_ready: Callable[[], bool], is_blocked: Callable[[], bool]) -> None:
            def is_decided() -> bool:
                nonlocal connected_at
                if is_ready():
                    return True
                if client.registry.session() == "connected":
                    connected_at = dispatcher.now()
                elif dispatcher.now() - connected_at >= client.timeout:
                    raise client._timed_out()
                if not may_queue and is_blocked():
                    raise BlockingIOError
                return False

            if not dispatcher.until(is_decided, deadline - dispatcher.now()):
                raise timed_out

        try:
            if self._users and not may_queue:
                raise BlockingIOError
            with self._queueing() as is_first:
                wait_for(is_first, lambda: True)
                with self._acquiring() as is_held:
                    wait_for(is_held, self.is_blocked)
        except BlockingIOError:
            if blocking:
                raise timed_out from None
            return False
        dispatcher.acquired_locks.add(self)
        return True

    def release(self) -> None:
        """Releases the lock, if acquire() or a `with` statement has acquired it."""
        if self in self._dispatcher.acquired_locks:
            self._dispatcher.acquired_locks.discard(self)
            super().__exit__()

    def close(self) -> None:
        """Releases the lock, and destroys the underlying C++ object."""
        super().close()
        self._dispatcher.acquired_locks.discard(self)

    def __enter__(self) -> BlockingLock:
        self.acquire()
        return self

    async def __aenter__(self) -> BlockingLock:
        await super().__aenter__()
        self._dispatcher.acquired_locks.add(self)
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()

    def _contend(self) -> None:
        super().acquire()

    def _withdraw(self) -> None:
        super().release()


def _current_task() -> object:
    """Returns the calling asyncio task, or None."""
    with contextlib.suppress(KeyError, RuntimeError):  # asyncio is not imported, or no event loop is running
        return sys.modules["asyncio"].current_task()
    return None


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


def _call_machine(reference: weakref.ref[StateMachine], name: str, propagated: tuple[type[Exception], ...],
                  method: str, *arguments: object) -> bytes | str:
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
    except propagated:
        raise
    except Exception as error:
        import traceback  # imported lazily, to keep `import quorate` fast

        _failures.log_exception(error, 'state machine "%s": %s() failed', name, method)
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
        _check_type(group, Group, "group")
        self._group, self._machine = group, machine
        # The garbage collector cannot see references from C++. With a weak one, a machine may own its Replicated.
        call = partial(_call_machine, weakref.ref(machine), name, group._coordinator._dispatcher.test_failures)
        _native.replicate(self, group, name, call, _with(ReplicatedOptions, options, fields))
        self.on_error(None)  # installs the handler that logs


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
        coordinator._dispatcher.until(lambda: discover(group, name), wait)
        return discover(group, name)

    return waiting(*given, **named) if given and isinstance(given[0], Coordinator) else at_once(*given, **named)


@overload
def advertise(group: Group, name: str) -> str:
    """Chooses an address with a free port, advertises it, and returns it. Start listening on the port immediately."""


@overload
def advertise(group: Group, name: str, address: str, options: AdvertOptions | None = None, **fields: Any) -> Request:
    """Advertises `address` under `name`. An empty address withdraws the advert."""


def advertise(
    group: Group, name: str, address: str = _OMITTED, options: AdvertOptions | None = None, **fields: Any
) -> Request | str:
    # The C++ function takes no callback, without which its request could be neither awaited nor logged.
    _check_type(group, Group, "group")
    options, name = _with(AdvertOptions, options, fields), os.fsdecode(name)
    if options.fail_if_exists and (known := discover(group, name)):
        raise Error(ErrorCode.node_exists, f"{name} is already advertised at {known.address}")
    if address is not _OMITTED:
        return group.set_property(f"advert:{name}", address)
    chosen: str = group.registry().host_address(group.status().endpoint.removeprefix("tcp://").rpartition(":")[0])
    advertise(group, name, chosen)
    return chosen


def contenders(registry: Registry, path: str, holders: int = 1) -> list[Contender]:
    if not (found := _native.contenders(registry, path, holders)):
        _check_path(path)
    return found


def _edited_bytes(result: Any) -> bytes | None:
    """Converts the result of an edit as C++ would, but raises where the caller can observe that."""
    result = result.__fspath__() if hasattr(result, "__fspath__") else result
    if isinstance(result, str):
        return result.encode(errors="surrogateescape")
    try:
        return None if result is None else bytes(memoryview(result))
    except TypeError:
        raise TypeError(f"edit must return bytes, str or None, not {type(result).__name__}") from None


def update(
    registry: Registry,
    path: str,
    edit: Callable[[bytes], bytes | str | None],
    done: Callable[[RequestDone], object] | None = None,
) -> Pending[RequestDone]:
    pending: Pending[RequestDone] = Pending(registry, "update", done)
    if not callable(edit):
        raise TypeError(f"edit must be a function, not {type(edit).__name__}")
    outcome = pending._outcome

    def edit_or_fail(data: bytes) -> object:
        try:
            return _edited_bytes(edit(data))
        except Exception as error:  # C++ abandons the update without reporting an outcome
            outcome.append((None, error, None))
            raise

    _native.update(registry, path, edit_or_fail, pending._complete)
    return pending


def add(
    registry: Registry, path: str, amount: int, done: Callable[[int | Error], object] | None = None
) -> Pending[int]:
    pending: Pending[int] = Pending(registry, "add", done)
    _native.add(registry, path, amount, pending._complete)
    return pending


def remove_all(
    registry: Registry, path: str, done: Callable[[RequestDone], object] | None = None
) -> Pending[RequestDone]:
    pending: Pending[RequestDone] = Pending(registry, "remove_all", done)
    _native.remove_all(registry, path, pending._complete)
    return pending


_registration_hook: Callable[[Registration], object] | None = None


def on_registration(add: Callable[[Registration], object] | None) -> None:
    global _registration_hook
    _check_function(add, "add")
    _registration_hook = add


def register_server(
    registry: Registry,
    path: str,
    address: str | tuple[str, int],
    properties: Mapping[str, Any] | None = None,
    told: Callable[[PartDone], object] | None = None,
    **values: Any,
) -> Presence:
    """Registers a server under `path` for as long as the returned Presence exists. The program must dispatch.

    `address` is "HOST:PORT" or (HOST, PORT), and an empty host stands for this machine. `properties` and the keyword
    arguments may be any JSON values; the process id is added as `pid`. Anyone may read the server's node, but only this
    component may change it. `told` is called as for Registry.announce().
    """
    _check_type(registry, Registry, "registry")
    if isinstance(address, (tuple, list)):
        if len(address) != 2:
            raise ValueError(f"address must be (HOST, PORT), not {address!r}")
        host, port = address
        address = f"[{host}]:{port}" if ":" in host and not host.startswith("[") else f"{host}:{port}"
    if (address := os.fsdecode(address)).startswith(":"):
        with contextlib.suppress(Error):
            address = registry.host_address(address)
    given = {os.fsdecode(name): value for name, value in dict(properties or {}).items()}
    server = Registration(f"{os.fsdecode(path)}/{address}", given | values)
    node = server.path
    if hook := _registration_hook:
        hook(server)
    data = _properties.encode({**server.properties, "pid": registry.process_id()})
    access = [Access("world:anyone", read=True), Access("session:own", write=True)]
    return registry.announce(node, data, told=_failures.or_log(told, "register_server()"), access=access)


@overload
def properties_of(server: Node) -> dict[str, str]:
    """Returns the node's properties, as they were when the Node was found."""


@overload
def properties_of(registry: Registry, path: str) -> dict[str, str]:
    """Returns the properties of the node that `path` resolves to, with property links replaced by their values."""


def properties_of(*given: Any, **named: Any) -> dict[str, str]:
    """Like typed_properties_of(), but returns each value that is not a string as JSON text."""
    typed = sorted(typed_properties_of(*given, **named).items())
    return {name: value if isinstance(value, str) else _properties.to_json(value) for name, value in typed}


@overload
def typed_properties_of(server: Node) -> dict[str, Any]:
    """Returns the node's properties, as they were when the Node was found."""


@overload
def typed_properties_of(registry: Registry, path: str) -> dict[str, Any]:
    """Returns the properties of the node that `path` resolves to, with property links replaced by their values."""


def typed_properties_of(*given: Any, **named: Any) -> dict[str, Any]:
    """Returns the fields of the JSON object in a node's data, with their types. Any other data gives an empty dict.

    typed_properties_of(node) reads a Node. typed_properties_of(registry, path) follows symbolic links and property
    links; a dangling or circular property link is returned unchanged.
    """

    def of_node(server: Node) -> dict[str, Any]:
        _check_type(server, Node, "server")
        return _properties.parse(server.data()) or {}

    return _call_overload((of_node, _properties.resolved), given, named)
