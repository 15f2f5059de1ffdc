"""The Component base class, and the component lifecycle from start() to stop()."""

import atexit
import hashlib
import logging
import sys
import uuid
from abc import ABCMeta
from collections.abc import Callable, Mapping
from typing import Any

import quorate
from quorate import _exit, _fork

from . import settings
from .coordinator import Coordinator, _Parent
from .errors import BuildError
from .group import Group, GroupHandlers
from .loop import Loop, endings
from .ports import Application, Publisher, Subscriber, Timer

# The id of this actor. In RIAPS, an actor is one process.
_actor = uuid.uuid4()
_running: set[Loop] = set()


class _Logger(logging.Logger):
    """A Python logger with the spdlog methods that RIAPS components call."""

    def __init__(self, name: str) -> None:
        super().__init__(name, logging.INFO)
        self.parent = logging.getLogger(__package__)
        if not self.parent.hasHandlers():
            lines = logging.StreamHandler(sys.stdout)
            lines.setFormatter(logging.Formatter("%(asctime)s %(levelname)s %(name)s: %(message)s"))
            self.addHandler(lines)

    def isEnabledFor(self, level: int) -> bool:
        # Bypass the level cache: `logging` invalidates it only for loggers created by getLogger().
        return level >= self.level

    def set_level(self, level: int) -> None:
        self.setLevel(max(1, 10 * int(level)))  # spdlog levels run from 0 (trace) to 6 (off)

    def set_pattern(self, pattern: str) -> None:
        """Does nothing. The formatters of the `logging` module determine the format."""

    def flush(self) -> None:
        """Does nothing, because every line is already flushed."""


class _Threaded(ABCMeta):
    """Starts a component's thread only after __init__ returns, so that no handler sees a partly constructed object."""

    def __call__(cls, *arguments: Any, **keywords: Any) -> Any:
        component: Any = object.__new__(cls)  # type: ignore[arg-type]
        try:
            component.__init__(*arguments, **keywords)
        except BaseException:
            if hasattr(component, "_riaps"):
                component._riaps.loop.close()
            raise
        if not hasattr(component, "_riaps"):
            raise BuildError(f"{cls.__name__}.__init__ must call super().__init__()")
        _running.add(component._riaps.loop)
        component._riaps.loop.thread.start()
        return component


class _Runtime:
    """A component's internal state. It is stored in a single attribute to avoid name clashes with subclasses."""

    def __init__(self, component: "Component") -> None:
        self.component = component
        self.settings = settings.current
        self.name = self.settings.name or type(component).__name__
        self.active = False
        whole_name = f"{self.settings.actor}.{self.name}"
        # The library allows 64 characters, and a mere prefix could merge two applications.
        app = self.settings.app
        if len(app) > 64:
            app = hashlib.sha256(app.encode()).hexdigest()
        # clock_error defaults to 0: RIAPS does not check clocks before an action vote, and no actuator runs here.
        options = {"component": whole_name[-64:], "clock_error": 0.0, "application": app, **self.settings.options}
        self.loop = Loop(options, _Logger(whole_name), self.end)
        self.groups: dict[str, Group] = {}  # keyed by TYPE.INSTANCE

    def activate(self, timers: Mapping[str, float | None], publishes: Mapping[str, str],
                 subscribes: Mapping[str, str]) -> None:
        component = self.component
        handlers: dict[str, Callable[[], None]] = {}
        for name in [*timers, *subscribes]:
            if not hasattr(component, f"on_{name}"):
                raise BuildError(f"{type(component).__name__} has no method on_{name}")
            handlers[name] = getattr(component, f"on_{name}")
        if publishes or subscribes or self.settings.app:
            spec = quorate.GroupSpec(size=1000, kind=quorate.Kind.membership,
                                     timing=self.settings.timing or quorate.Timing())
            with self.loop.lock:
                core = self.loop.join("riaps", component.getAppName(), spec)
                application = Application(self.loop, core, component.getUUID(), publishes.values(),
                                          component.handlePeerStateChange)
            for name, message_type in publishes.items():
                setattr(component, name, Publisher(application, message_type))
            for name, message_type in subscribes.items():
                setattr(component, name, Subscriber(application, message_type, handlers[name]))
        for name, period in timers.items():
            setattr(component, name, Timer(self.loop, handlers[name], period))
        component.handleActivate()
        self.active = True

    def end(self) -> None:
        if self.active:
            self.loop.call(self.component.handleDeactivate)
        self.loop.call(self.component.__destroy__)
        for group in () if self.loop.stays_joined else self.groups.values():
            # Only mark the group as left. Loop.close() then leaves all groups together by closing the coordinator.
            group._retire()
        _running.discard(self.loop)


class Component(_Parent, GroupHandlers, metaclass=_Threaded):
    """The base class of components. Each component has its own thread, which runs one handler at a time until stop().

    A message handler or vote request handler reads the payload with group.recv() or group.recv_pyobj().
    """

    GROUP_PRIORITY_MAX = 0
    GROUP_PRIORITY_MIN = 256

    def __init__(self) -> None:
        self._riaps: _Runtime = _Runtime(self)
        self.logger = self._riaps.loop.logger
        self.coord: Coordinator = Coordinator(self)

    def getName(self) -> str:
        return self._riaps.name

    def getTypeName(self) -> str:
        return type(self).__name__

    def getActorName(self) -> str:
        return self._riaps.settings.actor

    def getAppName(self) -> str:
        return self._riaps.settings.app or "app"

    def getLocalID(self) -> int:
        """Returns an id for this component that is unique within this process."""
        return id(self)

    def getActorID(self) -> bytes:
        """Returns an 8-byte id that is unique to this process."""
        return _actor.bytes[8:]

    def getUUID(self) -> str:
        """Returns an id of 32 hexadecimal digits that is unique to this process."""
        return _actor.hex.upper()

    def joinGroup(self, groupName: str, instName: str, groupMinSize: int = 2,
                  groupPriority: int = GROUP_PRIORITY_MIN) -> Group:
        """Joins the group groupName.instName and returns it, or returns the existing Group if already joined.

        configure() sets the group's size. On the loopback, it defaults to max(3, groupMinSize). `groupPriority` has no
        effect.
        """
        return Coordinator(self).joinGroup(None, groupName, instName, self.getLocalID(), groupMinSize)

    def leaveGroup(self, group: Group) -> bool:
        """Leaves `group` and returns True. No handler is called for it afterwards, unless a call is already underway.

        Blocks until this member has left, which takes at most about 5 s. Leaving can be immediate, for example if the
        group has not formed yet or can no longer reach a quorum.
        """
        Coordinator(self).leaveGroup(group)
        return True

    def handleActivate(self) -> None:
        """Called after start() has created the timers and ports. Join groups here."""

    def handleDeactivate(self) -> None:
        """Called when a started component stops, before it leaves its groups."""

    def __destroy__(self) -> None:
        """Called last when the component stops."""

    def handlePeerStateChange(self, state: str, uuid: str) -> None:
        """Called when another process of the application appears (`state` is "on") or disappears ("off").

        It is called only if the component has a pub or sub port, or if an application name is configured.
        """


def start(component: Component, *, timers: Mapping[str, float | None] | None = None,
          publishes: Mapping[str, str] | None = None, subscribes: Mapping[str, str] | None = None) -> None:
    """Creates the component's ports, then runs handleActivate() and waits for it. If that raises, stops the component.

    The keys of each mapping are port names. `timers` maps them to periods in seconds, or to None for a sporadic timer.
    `publishes` and `subscribes` map them to message types.
    """
    _fork.check()
    life = component._riaps
    if life.active:
        raise BuildError("the component has already been started")
    try:
        life.loop.do(lambda: life.activate(timers or {}, publishes or {}, subscribes or {}))
    except BaseException:
        stop(component)
        raise


def stop(component: Component) -> None:
    """Calls handleDeactivate() if the component was started, then calls __destroy__() and leaves all groups.

    Blocks until the component has stopped, unless it is called from a handler of this or any other component.
    """
    _fork.check()
    component._riaps.loop.stop()


def wait(*components: Component) -> None:
    """Waits until any of the components stops or until Ctrl-C, then stops them all.

    Raises BuildError if a group refused to admit one of the components.
    """
    _fork.check()
    loops = [component._riaps.loop for component in components]
    try:
        with endings:
            endings.wait_for(lambda: not loops or any(loop.ended for loop in loops))
    except KeyboardInterrupt:
        pass
    finally:
        for loop in loops:
            loop.stop()
    for loop in loops:
        if loop.failure:
            raise loop.failure


def run(component: Component, *, timers: Mapping[str, float | None] | None = None,
        publishes: Mapping[str, str] | None = None, subscribes: Mapping[str, str] | None = None) -> None:
    """Calls start() and then wait()."""
    start(component, timers=timers, publishes=publishes, subscribes=subscribes)
    wait(component)


def _stop_all() -> None:
    _fork.check()
    for loop in list(_running):
        loop.stays_joined = True
        loop.stop()


def _reset_in_child() -> None:
    global _actor
    _actor = uuid.uuid4()
    while _running:
        _running.pop().leave_to_parent()


atexit.register(_stop_all)  # before the logging module shuts down, because the last handlers may log
_exit.register(_stop_all)  # for a process that skips atexit
_fork.register(_reset_in_child)
