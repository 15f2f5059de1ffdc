"""The Component base class, and the component lifecycle from start() to stop()."""

import atexit
import hashlib
import os
import time
import uuid
from abc import ABCMeta
from collections.abc import Callable, Mapping, Sequence
from functools import cached_property, partial
from typing import Any, Final

import quorate
from quorate import _exit, _fork
from quorate._dispatcher import SHORT_SLEEP

from . import logs, settings
from .application import Application, Publisher, Subscriber
from .coordinator import Coordinator, _Parent
from .errors import BuildError
from .group import Group, GroupHandlers
from .inside import Inside
from .loop import Loop, endings
from .ports import Port, Ports, Receiver, Timer
from .requests import Client, Exchange, Server

# How long the start of an actor waits for its client ports to find its own server ports, in seconds.
_CONNECT_TIMEOUT: Final = 10.0
# The id of this actor. In RIAPS, an actor is one process.
_actor = uuid.uuid4()
_running: set[Loop] = set()


class _Threaded(ABCMeta):
    """Starts a component's thread only after __init__ returns, so that no handler sees a partly constructed object."""

    def __init__(cls, *arguments: Any, **keywords: Any) -> None:
        super().__init__(*arguments, **keywords)
        # RIAPS's Component is a plain class, so an abstract method does not prevent the creation of an instance.
        cls.__abstractmethods__ = frozenset()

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
        if data_dir := self.settings.options.get("data_dir"):
            options["data_dir"] = os.path.join(os.fsdecode(data_dir), whole_name)
        self.loop = Loop(options, logs.get_logger(whole_name) or logs.Logger(whole_name), self.end)
        self.loop.tasks.append(self._check_sizes)
        self.groups: dict[str, Group] = {}  # keyed by TYPE.INSTANCE
        self.ports: dict[str, Port] = {}
        self.application: Application | None = None

    def open(self, described: Ports, seeds: Sequence[str]) -> None:
        """Creates the ports. Their handlers do not run before activate(). `seeds` are the actor's other components."""
        names = [*described.timers, *described.subscribes, *described.servers]
        handlers = {name: self._handler(name, described.needs_handlers) for name in names}
        ports = self.ports
        if described.publishes or described.subscribes or described.clients or described.servers or self.settings.app:
            with self.loop.lock:
                application = self.application = self._join_application(seeds)
            exchange = Exchange(application)
            for name, channel in described.publishes.items():
                ports[name] = Publisher(application, channel)
            for name, channel in described.subscribes.items():
                ports[name] = Subscriber(application, channel, handlers[name])
            for name, (kind, channel) in described.clients.items():
                handler = None if kind == "clt" else getattr(self.component, f"on_{name}", None)
                ports[name] = Client(exchange, kind, channel, handler)
            for name, (kind, _) in described.servers.items():
                ports[name] = Server(exchange, kind, handlers[name])
            application.announce(described.publishes.values(), (channel for _, channel in described.servers.values()))
        for name in described.insides:
            ports[name] = Inside(self.loop, getattr(self.component, f"on_{name}", None))
        for name, period in described.timers.items():
            ports[name] = Timer(self.loop, handlers[name], period)
        for name, port in ports.items():
            setattr(self.component, name, port)

    def activate(self) -> None:
        if self.application:
            self.loop.tasks.append(self.application.run_handlers)
        for port in self.ports.values():
            port.activate()
            if isinstance(port, (Receiver, Timer)):
                self.loop.tasks.append(port.run_handlers)
        self.component.handleActivate()
        self.active = True

    def _handler(self, port: str, is_required: bool) -> Callable[[], None]:
        handler: Callable[[], None] | None = getattr(self.component, f"on_{port}", None)
        if handler is None:
            problem = f"{type(self.component).__name__} has no method on_{port}"
            if is_required:
                raise BuildError(problem)
            self.loop.logger.warning("%s, so it ignores that port", problem)
        return handler or (lambda: None)

    def _join_application(self, seeds: Sequence[str]) -> Application:
        spec = quorate.GroupSpec(size=1000, kind=quorate.Kind.membership,
                                 timing=self.settings.timing or quorate.Timing())
        # Ports need a full member that answers by itself, whatever part the component takes in its own groups.
        core = self.loop.join("riaps", self.component.getAppName(), spec, role=quorate.Role.member, tie_breaker=False,
                              autoreply=False, seeds=[*self.settings.options.get("seeds", ()), *seeds])
        return Application(self.loop, core, self.component.getUUID(), self.component.handlePeerStateChange)

    def _check_sizes(self) -> float | None:
        if not self.groups:
            return None
        with self.loop.lock:
            return min(filter(None, map(Group._check_size, self.groups.values())), default=None)

    def end(self) -> None:
        if self.active:
            self.loop.call(self.component.handleDeactivate)
        for port in self.ports.values():
            self.loop.call(port.deactivate)
        self.loop.call(self.component.__destroy__)
        for port in self.ports.values():
            self.loop.call(port.terminate)
            port._close()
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

    @cached_property
    def owner(self) -> "Component":
        """Substitutes for the RIAPS object that holds a component, and that has the same getters."""
        return self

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

        It is called only if the component has a port that sends messages, or if an application name is configured.
        """


def start(component: Component, *, timers: Mapping[str, float | None] | None = None,
          publishes: Mapping[str, str] | None = None, subscribes: Mapping[str, str] | None = None) -> None:
    """Creates the component's ports, then runs handleActivate() and waits for it. If that raises, stops the component.

    The keys of each mapping are port names. `timers` maps them to periods in seconds, or to None for a sporadic timer.
    `publishes` and `subscribes` map them to message types.
    """
    start_together([(component, Ports(dict(timers or {}), dict(publishes or {}), dict(subscribes or {})))])


def start_together(actor: Sequence[tuple[Component, Ports]]) -> None:
    """Starts the components of one actor. As in RIAPS, their request ports are connected before any is activated."""
    _fork.check()
    lives = [component._riaps for component, _ in actor]
    if any(life.active for life in lives):
        raise BuildError("the component has already been started")
    try:
        seeds: list[str] = []  # so that the components find each other at once, and without a beacon
        for life, (_, ports) in zip(lives, actor):
            life.loop.submit(partial(life.open, ports, seeds)).result()
            seeds += [life.application.core.status().endpoint] if life.application and len(lives) > 1 else []
        served = {channel for _, ports in actor for _, channel in ports.servers.values()}
        deadline = time.monotonic() + _CONNECT_TIMEOUT
        for life, (_, ports) in zip(lives, actor):
            for channel in served.intersection(channel for _, channel in ports.clients.values()):
                while life.application and not life.application.servers(channel) and time.monotonic() < deadline:
                    time.sleep(SHORT_SLEEP)
        # Activate them concurrently, because one handleActivate may wait for the reply of another component.
        for outcome in [life.loop.submit(life.activate) for life in lives]:
            outcome.result()
    except BaseException:
        for component, _ in actor:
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

    Raises BuildError if a group refused to admit one of the components, or the SystemExit of a handler that has called
    sys.exit() with an error.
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


def stop_all() -> None:
    """Stops all components, but leaves their groups only at exit, so that exit functions can still use them."""
    _fork.check()
    for loop in list(_running):
        loop.stays_joined = True
        loop.stop()


def _reset_in_child() -> None:
    global _actor
    _actor = uuid.uuid4()
    while _running:
        _running.pop().leave_to_parent()


atexit.register(stop_all)  # before the logging module shuts down, because the last handlers may log
_exit.register(stop_all)  # for a process that skips atexit
_fork.register(_reset_in_child)
