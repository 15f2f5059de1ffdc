"""Client: blocking access to a registry, with the calls that users of kazoo and zc.zk know."""

from __future__ import annotations

import contextlib
import inspect
import weakref
from collections import deque
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, MutableMapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Generic, NamedTuple, TypeVar, overload

import quorate

from . import _failures, _native, _properties, _retry
from ._paths import trimmed

_T = TypeVar("_T")
_F = TypeVar("_F", bound=Callable[..., object])
_RAISE = object()  # marks a default that was not given


@dataclass(frozen=True, slots=True)
class Stat:
    """A node's metadata. The fields hold the results of the Node methods of the same names."""

    version: int
    created_ms: int
    changed_ms: int
    created_at: int
    changed_at: int
    ephemeral: bool


class _WatchedEvent(NamedTuple):
    """The cause of a callback, with kazoo's fields and values."""

    type: str
    state: str
    path: str


def _event(path: str, existed: bool, exists: object, change: str = "CHANGED") -> _WatchedEvent:
    return _WatchedEvent("DELETED" if not exists else change if existed else "CREATED", "CONNECTED", trimmed(path))


def _wants_event(function: Callable[..., object]) -> bool:
    """Returns whether a DataWatch function takes the event as a third positional parameter.

    A parameter with a default other than None does not count, as in `lambda data, stat, path=path: ...`.
    """
    try:
        third = list(inspect.signature(function).parameters.values())[2]
    except (IndexError, ValueError):  # some built-in functions have no signature
        return False
    is_positional = third.kind in (third.POSITIONAL_ONLY, third.POSITIONAL_OR_KEYWORD)
    return is_positional and (third.default is None or third.default is third.empty)


def _error(code: str, message: str) -> quorate.Error:
    return quorate.Error(quorate.ErrorCode(code), message)


def _results(done: quorate.RequestDone) -> list[quorate.PartDone]:
    if not done.parts:  # A retry has no results if this member received the original change only as part of a snapshot.
        raise _error("unknown_outcome", "the change was applied, but its result is no longer known: read the registry")
    return done.parts


def _is_closed_presence(kept: object) -> bool:
    return isinstance(kept, quorate.Presence) and _native.has_ended(kept)


def _has_node(registry: quorate.Registry, path: str) -> bool:
    return _native.changed_at(registry, path) is not None


def _no_node(path: str) -> quorate.Error:
    return _error("no_node", f"{path}: there is no such node")


class _ChildNames:
    """Lists a node's children. While they are unchanged, it returns the same tuple without listing them again."""

    def __init__(self, registry: quorate.Registry) -> None:
        self._registry = registry
        self._known: tuple[object, tuple[str, ...] | None] = None, None

    def of(self, path: str) -> tuple[str, ...] | None:
        """Returns the sorted names, or None if there is no node at `path`."""
        if (stamp := _native.children_stamp(self._registry, path)) is None:
            return None
        # The names may be newer than the stamp. That is harmless, because such a stamp never recurs.
        if (known := self._known)[0] != (path, stamp):
            names = _native.child_names(self._registry, path)
            known = self._known = (path, stamp), None if names is None else tuple(names)
        return known[1]


class Client:
    """Blocking access to a group's registry. Any thread may make any call.

    A call waits up to `timeout` seconds for the group, also across elections, and raises Error if it fails. A change is
    never applied twice; after unknown_outcome it may or may not have been applied. A read sees every change that was
    completed before it began. As in kazoo, a trailing slash in a path is ignored, except by a sequential create().

    Callbacks run one at a time on the dispatching thread, and may use the Client. Their exceptions are logged. Watches
    and registrations last until close().
    """

    def __init__(self, group: str | quorate.Group, timeout: float = 15.0, **options: Any) -> None:
        """Joins the group "TYPE.INSTANCE" with a background Coordinator of its own, or uses an existing Group.

        With a name, `options` are `component` and the keywords of Coordinator.join_group(), such as `size`. The
        constructor does not wait for the other members.
        """
        self.timeout = timeout
        self._owns_coordinator = isinstance(group, str)
        if isinstance(group, str):
            group = self._join(group, **options)
        elif not isinstance(group, quorate.Group):
            raise TypeError(f"group must be a name or a Group, not {type(group).__name__}")
        elif options:
            raise TypeError(f"cannot set {', '.join(options)} for a group that is already joined")
        self.group = group
        self.registry = group.registry()
        self._dispatcher = group._coordinator._dispatcher
        self._kept: set[quorate.View | quorate.Presence | _Subscription[Any]] = set()
        # The views of collected live objects. A finalizer cannot close one, because that may wait for a handler.
        self._unused: deque[quorate.View] = deque()
        self._listeners: dict[object, list[quorate.View]] = {}
        self._one_time_watches: dict[Hashable, object] = {}

    @staticmethod
    def _join(name: str, component: str = "", **options: Any) -> quorate.Group:
        type_, dot, instance = name.partition(".")
        if not dot or ":" in name:
            raise _error("bad_argument", f'invalid group name "{name}": expected TYPE.INSTANCE, such as "plant.A"')
        coordinator = quorate.Coordinator(component=component, background=True)
        try:
            return coordinator.join_group(type_, instance, **options)
        except BaseException:
            coordinator.close()
            raise

    def close(self) -> None:
        """Ends the watches and registrations. Also leaves the group, if the constructor joined it."""
        if self._owns_coordinator:
            self._dispatcher.close()  # first, because only this works in a greenlet hub while a handler is suspended
        while self._kept:
            self._kept.pop().close()
        self._listeners.clear()
        self._one_time_watches.clear()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    # ---- changes ----

    def create(self, path: str, value: bytes | str = b"", *, sequence: bool = False, makepath: bool = False,
               **options: Any) -> str:
        """Creates a node and returns its path. `options` are the fields of NodeOptions, such as `ephemeral`."""
        options = {"sequential": sequence, "make_parents": makepath, **options}
        path = path if options["sequential"] else trimmed(path)
        done = self._change(partial(self.registry.create, path, value, **options))
        return _results(done)[0].path if done.parts or options["sequential"] else path

    def ensure_path(self, path: str) -> str | bool:
        """Creates the node and its missing parents, and returns its path. Returns True if the node exists."""
        try:
            return bool(self.exists(path)) or self.create(path, makepath=True)
        except quorate.Error as error:
            if error.code != "node_exists":
                raise
            return True

    def set(self, path: str, value: bytes | str, version: int = -1) -> int:
        """Replaces a node's data and returns its new version. A `version` other than -1 must match the node's."""
        done = self._change(partial(self.registry.set, trimmed(path), value, version))
        return _results(done)[0].version if done.parts or version == -1 else version + 1

    def delete(self, path: str, version: int = -1, recursive: bool = False) -> bool:
        """Removes a node and returns True.

        With `recursive`, it first removes the descendants, which is not atomic, and a missing node is not an error.
        """
        path = trimmed(path)
        if not recursive:
            self._change(partial(self.registry.remove, path, version))
            return True
        try:
            if version != -1:
                self.commit(quorate.Transaction().check(path, version))
            self._sync()
            self._dispatcher.check_can_wait()
            quorate.remove_all(self.registry, path).wait(self.timeout)
        except quorate.Error as error:
            if error.code != "no_node":
                raise
        return True

    def commit(self, transaction: quorate.Transaction) -> list[quorate.PartDone]:
        """Applies all of the transaction's operations and returns their results, or applies none and raises Error."""
        return self._change(partial(self.registry.commit, transaction)).parts

    # ---- reads ----

    def exists(self, path: str, watch: Callable[[quorate.Node], object] | None = None) -> Stat | None:
        """Returns the node's metadata, or None. `watch` is called once, when the node is created, set or removed."""
        self._sync_to_read(path)
        stat = self._stat(path)
        if watch is not None:
            self._watch_once(path, partial(self._stat, path), stat, watch)
        return stat

    def get(self, path: str, watch: Callable[[quorate.Node], object] | None = None) -> tuple[bytes, Stat]:
        """Returns the node's data and metadata. `watch` is called once, when the node is set or removed."""
        self._sync_to_read(path)
        found: tuple[bytes, Stat] | None = _native.data_and_stat(self.registry, trimmed(path))
        if not found:
            raise _no_node(path)
        if watch is not None:
            self._watch_once(path, partial(self._stat, path), found[1], watch)
        return found

    def get_children(self, path: str, watch: Callable[[quorate.Node], object] | None = None) -> list[str]:
        """Returns the children's sorted names. `watch` is called once, when they change or the node is removed."""
        self._sync_to_read(path)
        read = partial(_ChildNames(self.registry).of, trimmed(path))
        if (names := read()) is None:
            raise _no_node(path)
        if watch is not None:
            self._watch_once(path, read, names, watch, "CHILD")
        return list(names)

    # ---- watches ----

    @property
    def state(self) -> quorate.Session:
        """The state of the session: connected, suspended or lost. It is `lost` once the Coordinator is closed."""
        return quorate.Session("lost") if self._dispatcher.has_ended() else self.registry.session()

    def add_listener(self, listener: Callable[[quorate.Session], object]) -> None:
        """Calls `listener` with each state of the session, until it returns True. Adding it again has no effect.

        The first call reports the current state, unless that is `lost`.
        """

        def notify(state: quorate.Session) -> None:
            if listener in self._listeners and listener(state) is True:
                self.remove_listener(listener)

        _check_callback(listener)
        jobs = self._dispatcher.jobs
        # Register the listener before creating its watch, which another thread may dispatch at once.
        views: list[quorate.View] = []
        if self._listeners.setdefault(listener, views) is views:
            views.append(self.registry.watch_session(lambda state: jobs.append(partial(notify, state))))
            self._kept.update(views)

    def remove_listener(self, listener: Callable[[quorate.Session], object]) -> None:
        """Stops reporting new states to `listener`. Does nothing if it was not added."""
        for view in self._listeners.pop(listener, []):
            self._drop(view)

    @overload
    def DataWatch(self, path: str) -> Callable[[_F], _F]:
        ...

    @overload
    def DataWatch(self, path: str, func: _F) -> _F:
        ...

    def DataWatch(self, path: str, func: Callable[..., object] | None = None) -> Any:
        """Calls func(data, stat) now and after each change, until it returns False. Without `func`, it is a decorator.

        Both arguments are None while the node does not exist. A third parameter receives an event with kazoo's `type`,
        `state` and `path`, or None in the first call.
        """

        last: tuple[bytes | None, Stat | None] = None, None

        def read() -> tuple[bytes | None, Stat | None]:
            nonlocal last
            if self._stat(path) != last[1]:  # a change to a child must not copy the data
                last = _native.data_and_stat(self.registry, trimmed(path)) or (None, None)
            return last

        if func is None:
            return partial(self.DataWatch, path)
        _check_callback(func)
        function, wants_event = func, _wants_event(func)
        existed: bool | None = None

        def notify(value: tuple[bytes | None, Stat | None]) -> object:
            nonlocal existed
            event = None if existed is None else _event(path, existed, value[1])
            existed = value[1] is not None
            return function(*value, event) if wants_event else function(*value)

        return self._subscribe(path, read, func, notify)

    @overload
    def ChildrenWatch(self, path: str) -> Callable[[_F], _F]:
        ...

    @overload
    def ChildrenWatch(self, path: str, func: _F) -> _F:
        ...

    def ChildrenWatch(self, path: str, func: Callable[..., object] | None = None) -> Any:
        """Calls func(names) now and after each change, until it returns False. Without `func`, it is a decorator."""

        children = _ChildNames(self.registry)

        def read() -> tuple[str, ...]:
            return children.of(trimmed(path)) or ()

        if func is None:
            return partial(self.ChildrenWatch, path)
        function = func  # mypy does not narrow `func` inside a lambda
        return self._subscribe(path, read, func, lambda names: function(list(names)))

    def Lock(self, path: str, name: str = "", **options: Any) -> quorate.BlockingLock:
        """Returns a lock with a blocking acquire(), or for `with`. `options` are the fields of LockOptions."""
        return quorate.BlockingLock(self, trimmed(path), quorate.LockOptions(name=name, **options))

    # ---- services ----

    def register_server(self, path: str, address: tuple[str, int] | str, /, **properties: Any) -> quorate.Presence:
        """Registers a server as quorate.register_server() does, and waits until its node exists.

        Raises node_exists if another member still occupies the address after `timeout`. Closing the returned Presence
        ends the registration.
        """
        self._sync()
        self._dispatcher.check_can_wait()
        reports: list[quorate.PartDone] = []
        is_waiting = True
        source = self.group._outcomes.source("register_server")

        # C++ may hold this function beyond close(), so it must not refer to the Client. `kept` holds the Presence.
        def receive(report: quorate.PartDone, kept: object = self._kept) -> None:
            if is_waiting:
                reports.append(report)
            elif report.error:
                _failures.log(source, report.error)

        def is_decided() -> bool:
            error = reports[-1].error if reports else None
            return presence.exists() or bool(error and error.code not in ("node_exists", *_retry.TRANSIENT))

        presence = quorate.register_server(self.registry, trimmed(path), address, properties, receive)
        try:
            self._dispatcher.until(is_decided, self.timeout, self.group)
            if not presence.exists():
                raise reports and reports[-1].error or self._timed_out()
        except BaseException:
            presence.close()
            raise
        is_waiting = False
        self._kept.difference_update([each for each in self._kept.copy() if _is_closed_presence(each)])
        self._kept.add(presence)
        return presence

    def children(self, path: str) -> Children:
        """Returns the live names of the node's children. `path` may contain symbolic links."""
        return Children(self, path)

    def properties(self, path: str) -> Properties:
        """Returns the node's live properties. `path` may contain symbolic links."""
        return Properties(self, path)

    def resolve(self, path: str) -> str:
        """Follows the symbolic links in `path`, and returns the path of the node. Raises no_node if there is none."""
        self._sync_to_read(path)
        if not (target := quorate.resolve(self.registry, path)):
            raise _no_node(path)
        return target

    def walk(self, path: str = "/") -> Iterator[str]:
        """Yields `path` and the paths of all its descendants, parents first."""

        def below(path: str) -> Iterator[str]:
            yield path
            for name in _native.child_names(self.registry, path) or ():
                yield from below(f"{path.rstrip('/')}/{name}")

        if not self.exists(path):
            raise _no_node(path)
        return below(trimmed(path))

    # ---- implementation ----

    def _drop(self, view: quorate.View) -> None:
        self._kept.discard(view)
        view.close()

    def _timed_out(self) -> quorate.Error:
        if self.group.has_quorum():
            return _error("timeout", f"group {self.group.name()} did not respond within {self.timeout} s")
        return _error("no_quorum", f"group {self.group.name()} had no quorum within {self.timeout} s: a majority of "
                                   f"its {self.group.spec().size} members must be running and reach each other")

    def _await_quorum(self, deadline: float) -> bool:
        """Returns whether the member has a session and a quorum by `deadline`. It works inside a handler too."""
        while self.registry.session() != "connected":
            if problem := self.registry.problem() or self.group._outcomes.refusal:
                raise problem
            if not self.group._coordinator.get_group(*self.group.name().split(".")):
                raise _error("left", f"this member has left {self.group.name()}")
            if self._dispatcher.now() >= deadline:
                return False
            self._dispatcher.sleep(_retry.PAUSE / 4)
        return True

    def _change(self, submit: Callable[[], quorate.Request], is_idempotent: bool = False) -> quorate.RequestDone:
        """Submits a request until it has a definite outcome or `timeout` has passed."""
        deadline = self._dispatcher.now() + self.timeout
        if done := _retry.until_known(self.group, submit, deadline, self._await_quorum, is_idempotent):
            return done
        raise self._timed_out()

    def _sync(self) -> None:
        self._change(self.group.sync, is_idempotent=True)

    def _sync_to_read(self, path: str) -> None:
        """Waits until the local registry is current. Rejects an invalid `path` without waiting for the group."""
        if not _has_node(self.registry, trimmed(path)):
            self.registry.find(path)  # raises bad_argument
        self._sync()

    def _stat(self, path: str) -> Stat | None:
        stat: Stat | None = _native.stat(self.registry, trimmed(path))
        return stat

    def _watch_once(self, path: str, read: Callable[[], _T | None], value: _T | None,
                    function: Callable[[quorate.Node], object], change: str = "CHANGED") -> None:
        """Calls `function` when read() first differs from `value`. None stands for a missing node.

        As in kazoo, a function that already waits for the same change is not added again.
        """

        def notify(_: object) -> bool:
            subscription.close()
            self._one_time_watches.pop(key, None)
            node = self.registry.find(path)
            vars(node).update(_event(path, value is not None, node, change)._asdict())
            function(node)
            return False

        _check_callback(function)
        key = trimmed(path), value, _identity(function)
        subscription = _Subscription(self, path, read, value, notify)
        if self._one_time_watches.setdefault(key, subscription) is subscription:
            subscription.start()

    def _subscribe(self, path: str, read: Callable[[], _T], function: _F, notify: Callable[[_T], object]) -> _F:
        _check_callback(function)
        self._sync_to_read(path)
        value = read()
        if notify(value) is not False:
            _Subscription(self, path, read, value, notify).start()
        return function


def _identity(function: object) -> Hashable:
    """Returns a dictionary key for `function`. id() alone would differ for each access to a bound method."""
    try:
        hash(function)
    except TypeError:
        return id(function)
    return function


def _check_callback(function: object) -> None:
    if not callable(function) or inspect.iscoroutinefunction(function):
        raise TypeError(f"a callback must be a regular function, not {function!r}")


class _Subscription(Generic[_T]):
    """Calls notify(value) whenever the result of read() changes, until `notify` returns False.

    It runs as a job of the Dispatcher, not as a handler, so that `notify` may wait and sees its own changes.
    read() also runs after changes that do not affect its result, and should then return the same object cheaply.
    uses_links() returns whether that result may depend on other nodes at the moment.
    """

    def __init__(self, client: Client, path: str, read: Callable[[], _T], value: _T,
                 notify: Callable[[_T], object], uses_links: Callable[[], bool] = lambda: False) -> None:
        self._client, self._path, self._read, self._value, self._notify = client, trimmed(path), read, value, notify
        self._uses_links = uses_links
        self._views: dict[str, quorate.View] = {}
        self._is_due = self._is_closed = False

    def start(self) -> None:
        self._client._kept.add(self)
        self._views["node"] = _native.notify_of_changes(self._client.registry, self._path, False, self._schedule)
        if self._is_closed:  # another thread has already run the last callback
            self.close()

    def close(self) -> None:
        self._is_closed = True
        self._client._kept.discard(self)
        with contextlib.suppress(KeyError):
            while True:
                self._views.popitem()[1].close()

    def _schedule(self) -> None:
        if not self._is_due:
            self._is_due = True
            self._client._dispatcher.jobs.append(self._check)

    def _check(self) -> None:
        self._is_due = False
        if self._is_closed:
            return
        self._follow_links()
        former, value = self._value, self._read()
        self._value = value
        if value is not former and value != former and self._notify(value) is False:
            self.close()

    def _follow_links(self) -> None:
        """Watches the whole registry while the value may depend on other nodes, because views do not follow links."""
        if not self._uses_links():
            if view := self._views.pop("tree", None):
                view.close()
        elif "tree" not in self._views:
            self._views["tree"] = _native.notify_of_changes(self._client.registry, "/", True, self._schedule)


_LiveT = TypeVar("_LiveT", bound="_Live")


class _Live:
    """A value that is read from the local registry at each access. It is empty while its node is missing."""

    def __init__(self, client: Client, path: str) -> None:
        self._client, self.path = client, path
        # The local copy advances in dispatch(), and only a watched change triggers a dispatch at once.
        view = _native.notify_of_changes(client.registry, client.resolve(path), False, lambda: None)
        client._kept.add(view)
        weakref.finalize(self, client._unused.append, view)
        with contextlib.suppress(IndexError):
            while True:
                client._drop(client._unused.popleft())

    def _state(self) -> object:
        """Returns a value that changes whenever this object's content does."""
        raise NotImplementedError

    def _uses_links(self) -> bool:
        return not _has_node(self._client.registry, trimmed(self.path))

    def __call__(self: _LiveT, function: Callable[[_LiveT], object]) -> _LiveT:
        """Calls function(self) now and after each change, until it returns False. Returns this object."""
        _check_callback(function)
        state = self._state()
        if function(self) is not False:
            _Subscription(self._client, self.path, self._state, state, lambda _: function(self),
                          self._uses_links).start()
        return self


class Children(_Live, Collection[str]):
    """The live, sorted names of a node's children (see Client.children()). It can decorate a callback."""

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self._names = _ChildNames(client.registry)

    def _target(self) -> str:
        return quorate.resolve(self._client.registry, self.path)

    def _state(self) -> tuple[str, ...]:
        return self._names.of(self._target()) or ()

    def __iter__(self) -> Iterator[str]:
        return iter(self._state())

    def __len__(self) -> int:
        return _native.child_count(self._client.registry, self._target()) or 0

    def __contains__(self, name: object) -> bool:
        target = self._target()
        if not (target and isinstance(name, str) and name and "/" not in name):
            return False
        try:
            return _has_node(self._client.registry, f"{target.rstrip('/')}/{name}")
        except UnicodeEncodeError:  # a lone surrogate
            return False

    def __repr__(self) -> str:
        names = "" if self._client._dispatcher.has_ended() else f": {list(self._state())}"
        return f"<quorate.Children of {self.path}{names}>"


def _without(stored: dict[str, Any], name: str) -> dict[str, Any]:
    """Returns `stored` without the property `name` or its link. Raises KeyError if it has neither."""
    rest = {each: value for each, value in stored.items() if each not in (name, name + _properties.LINK)}
    if len(rest) == len(stored):
        raise KeyError(name)
    return rest


class Properties(_native.CachedItems, _Live, MutableMapping[str, Any]):
    """A node's live properties, with their JSON types (see Client.properties()). It can decorate a callback.

    Each change is atomic, and blocks until it is committed. Modifying a nested list or dict changes only a copy.
    """

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self._reader = _properties.Reader(client.registry, path)

    def copy(self) -> dict[str, Any]:
        """Returns the properties as they are now."""
        return _properties.copy_of(self._items())

    def __copy__(self) -> Properties:
        return self

    def _items(self) -> dict[str, Any]:
        """Like copy(), but the caller must not modify the result."""
        items: dict[str, Any] = _native.cached_items(self, self._client.registry, self._reader.shared)
        return items

    def _uses_links(self) -> bool:
        return super()._uses_links() or self._reader.has_links()

    def _state(self) -> str:
        return self._reader.json()  # unlike ==, JSON text distinguishes 1 from true

    def _read_item(self, name: str) -> Any:
        """Implements `self[name]`, unless CachedItems has the value."""
        return self._reader.get(name)

    def __iter__(self) -> Iterator[str]:
        return iter(self._items())

    def __len__(self) -> int:
        return len(self._items())

    # The inherited versions read once for each name, and would fail if a name disappeared in between.
    def items(self) -> Any:
        """Returns the names and values as they are now."""
        return self.copy().items()

    def values(self) -> Any:
        """Returns the values as they are now."""
        return self.copy().values()

    def __repr__(self) -> str:
        return f"<quorate.Properties of {self.path}>"

    def __setitem__(self, name: str, value: Any) -> None:
        self.update({name: value})

    def __delitem__(self, name: str) -> None:
        self._edit(lambda stored: _without(stored, name))

    def update(self, data: Mapping[str, Any] | Iterable[tuple[str, Any]] = (), /,  # type: ignore[override]
               **values: Any) -> None:
        """Sets the given properties and keeps the others, including those that another member sets concurrently."""
        given = _properties.parse(_properties.encode(dict(data, **values))) or {}
        self._edit(lambda stored: stored | given)

    def set(self, data: Mapping[str, Any] | Iterable[tuple[str, Any]] = (), /, **values: Any) -> None:
        """Replaces all properties."""
        self._client.set(self._client.resolve(self.path), _properties.encode(dict(data, **values)))

    # The inherited versions would decide from this member's copy, which may be old, and would not be atomic.
    def setdefault(self, key: str, default: Any = None) -> Any:
        """Returns the property, after setting it to `default` if the group's node lacks it."""
        given = _properties.parse(_properties.encode({key: default})) or {}
        result = None

        def add(stored: dict[str, Any]) -> dict[str, Any] | None:
            nonlocal result
            try:
                result = self[key]
            except KeyError:
                (result,) = given.values()
                return stored | given
            return None

        self._edit(add)
        return result

    def pop(self, key: str, default: Any = _RAISE) -> Any:
        """Removes the property and returns its value. If the node lacks it, returns `default` or raises KeyError."""
        result = None

        def remove(stored: dict[str, Any]) -> dict[str, Any]:
            nonlocal result
            result = self[key]
            return _without(stored, key)

        try:
            self._edit(remove)
        except KeyError:
            if default is _RAISE:
                raise
            return default
        return result

    def popitem(self) -> tuple[str, Any]:
        """Removes any property, and returns its name and value. Raises KeyError if there is none."""
        while True:
            self._client._sync()
            if not (names := list(self)):
                raise KeyError("popitem(): the node has no properties")
            with contextlib.suppress(KeyError):  # another member has removed it first
                return names[0], self.pop(names[0])

    def clear(self) -> None:
        """Removes all properties."""
        self.set()

    def _edit(self, edit: Callable[[dict[str, Any]], dict[str, Any] | None]) -> None:
        """Applies `edit` to the group's current properties by compare-and-set. A result of None changes nothing."""
        client = self._client
        deadline = client._dispatcher.now() + client.timeout
        while client._dispatcher.now() < deadline:
            target = client.resolve(self.path)
            node = client.registry.find(target)
            stored = _properties.parse(node.data() or b"{}")
            if stored is None:
                raise _error("bad_argument", f"{target}: the data is not a JSON object: use set() to replace it")
            if (edited := edit(stored)) is None:
                return
            try:
                # A lone surrogate in a stored value was read from an escape, and must be written back as one.
                client.set(target, _properties.encode(edited, "backslashreplace"), node.version())
                return
            except quorate.Error as error:
                # A view's handler keeps reading the state that it was called for, so another attempt would fail too.
                is_stale = _native.is_in_handler(client.group) and client.registry.find(target) == node
                if error.code != "bad_version" or is_stale:
                    raise
        raise _error("timeout", f"{self.path}: other members kept changing the node for {client.timeout} s")
