"""A component's event loop. Its thread runs all of the component's handlers, one at a time."""

import logging
import os
import re
import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any

import quorate
from quorate import _green
from quorate._dispatcher import LONGEST_SLEEP, SHORT_SLEEP

from .errors import BuildError, PortError

# The maximum number of consecutive events handled for one group before timers and other groups are served.
BATCH = 64

# Notified when a loop has ended.
endings = threading.Condition()


def _with_size_advice(problem: str, group: str) -> str:
    return f"{problem} (set the size with --size {group}=N)" if re.search(r"\b(size|full)\b", problem) else problem


class _Thread(threading.Thread):
    """Marks a thread as a component thread, so that stop() can detect a call from a handler."""


class Loop:
    """The event loop of one component. Any thread may call its methods."""

    def __init__(self, options: dict[str, Any], logger: logging.Logger, last: Callable[[], None]) -> None:
        self.coordinator = quorate.Coordinator(**options)
        self.logger = logger
        # Guards `groups`, the timers' due times and the closing of the loop. It is held while an event is fetched from
        # a group, but never while a handler runs.
        self.lock = threading.RLock()
        self.groups: dict[quorate.Group, Callable[[quorate.Event], None]] = {}
        # The one of `groups` that carries the ports. Its events run no handlers, and any thread may take them, so they
        # are handled with the lock held.
        self.port_group: quorate.Group | None = None
        # Each iteration calls all tasks. A task runs the handlers that are due, and returns the time.monotonic() at
        # which it needs the next call, or None if only new input can give it work.
        self.tasks: list[Callable[[], float | None]] = []
        self.descriptors: list[int] = []  # the loop also iterates when one of these is readable
        self.failure: BaseException | None = None
        self.is_stopping = False
        self.ended = False
        self.stays_joined = False  # set at exit: the groups outlive the loop, so that exit functions can still send
        self._last = last
        self._dispatch_at = 0.0  # the time.monotonic() from which an iteration must call dispatch()
        self._jobs: deque[tuple[Callable[[], None], Future[None]]] = deque()
        self._longest_sleep = (options.get("component_timeout") or 0) / 4 or 3600.0
        self._wakeup = open(os.eventfd(0, os.EFD_CLOEXEC), "r+b", buffering=0)  # type: ignore[attr-defined]
        self.thread = _Thread(target=self._run, name=logger.name, daemon=True)

    def join(self, type_: str, instance: str, spec: quorate.GroupSpec, **options: Any) -> quorate.Group:
        """Joins a group and returns it. The caller must hold the lock until it has added the group to `groups`."""
        try:
            group = self.coordinator.join_group(type_, instance, spec, **options)
        except quorate.Error as error:
            name = f"{type_}.{instance}"
            raise BuildError(f"cannot join {name}: {_with_size_advice(error.message, name)}") from error
        group.pull_events()
        return group

    def leave(self, group: quorate.Group) -> None:
        """Leaves `group`, and blocks until it can be joined again. Its remaining events are discarded."""
        with self.lock:
            if self.groups.pop(group, None) is None:
                return
            try:
                self.coordinator.leave_group(group)
            except quorate.Error:
                pass  # The member is already leaving, because the group refused to admit it.
            while not isinstance(event := group.next_event(), quorate.Left):
                if event is None:
                    with group._events.descriptors() as descriptors:
                        _green.wait_readable(descriptors, min(self._longest_sleep, LONGEST_SLEEP))

    def call(self, handler: Callable[..., object], *arguments: object) -> bool:
        """Calls `handler`. Logs any exception and returns False then. As in RIAPS, the component keeps running."""
        try:
            handler(*arguments)
        except Exception as error:
            if not (self.is_stopping and isinstance(error, PortError) and error.errno == PortError.ETERM):
                self.logger.exception("a handler raised an exception")
            return False
        return True

    def take_port_events(self, timeout: float) -> None:
        """Waits up to `timeout` seconds for events of `port_group`, and handles them. A handler may call this."""
        if self.port_group and _green.wait_readable([self.port_group.descriptor()], timeout):
            with self.lock:
                self._handle_port_events()
            self.wake()  # the events may have given work to a task that has already run in this iteration

    def submit(self, job: Callable[[], None]) -> Future[None]:
        """Makes the component's thread run `job`, and returns its outcome. On that thread, the job runs at once."""
        outcome: Future[None] = Future()
        with self.lock:
            if self.is_stopping:
                raise BuildError("the component has stopped")
            self._jobs.append((job, outcome))
        if threading.current_thread() is self.thread:
            self._do_jobs()
        self.wake()
        return outcome

    def wake(self) -> None:
        with self.lock:
            if not self._wakeup.closed:
                self._wakeup.write((1).to_bytes(8, sys.byteorder))

    def stop(self) -> None:
        """Stops the loop and waits for it to end.

        A call from any component's handler does not wait, because two components that stop each other would deadlock.
        """
        self.is_stopping = True
        self.wake()
        if self.thread.is_alive() and not isinstance(threading.current_thread(), _Thread):
            with endings:  # Avoid Thread.join(): if Ctrl-C interrupts it, Python wrongly marks the thread as finished.
                endings.wait_for(lambda: self.ended)

    def close(self) -> None:
        with self.lock:
            self.is_stopping = True
            self.groups.clear()
            self._wakeup.close()
            for _, outcome in self._jobs:
                outcome.set_exception(BuildError("the component has stopped"))
        if not self.stays_joined:
            self.coordinator.close()
        with endings:
            self.ended = True
            endings.notify_all()

    def leave_to_parent(self) -> None:
        """Marks the loop as ended in a forked child. Replaces the lock, which may have been held during the fork."""
        self.lock = threading.RLock()
        self.is_stopping = self.ended = True
        self._wakeup.close()

    def _run(self) -> None:
        self.descriptors += [self.coordinator.descriptor(), wakeup := self._wakeup.fileno()]
        try:
            while not self.is_stopping:
                if self._jobs:
                    self._do_jobs()
                self._handle_events()
                sleep = self._longest_sleep
                for task in self.tasks:
                    if not self.is_stopping and (moment := task()) is not None:
                        sleep = min(sleep, moment - time.monotonic())
                if wakeup in _green.wait_readable(self.descriptors, max(0.0, sleep)):
                    self._wakeup.read(8)
        except SystemExit as end:  # from a handler
            self.failure = end if end.code else None
        finally:
            self.call(self._last)
            self.close()

    def _do_jobs(self) -> None:
        while self._jobs:
            job, outcome = self._jobs.popleft()
            try:
                job()
                outcome.set_result(None)
            except BaseException as error:
                outcome.set_exception(error)

    def _handle_events(self) -> None:
        with self.lock:
            has_port_events = self._handle_port_events()
            # The rest would add to the latency of every request, so it runs only so often while those keep arriving.
            if has_port_events and len(self.groups) == 1 and time.monotonic() < self._dispatch_at:
                return
            self._dispatch_at = time.monotonic() + min(SHORT_SLEEP, self._longest_sleep)
            # Reset the component_timeout watchdog. The groups use pull_events(), so this call consumes no events.
            self.coordinator.dispatch(0)
            groups = [group for group in self.groups if group is not self.port_group]
        for group in groups:
            for _ in range(BATCH):
                with self.lock:
                    handle = self.groups.get(group)
                    if self.is_stopping or handle is None or (event := group.next_event()) is None:
                        break
                    if isinstance(event, quorate.Left):
                        del self.groups[group]
                self._report(group, event)
                self.call(handle, event)

    def _handle_port_events(self) -> bool:
        """Handles some events of `port_group`, and returns whether there were any. The caller holds the lock."""
        if not (group := self.port_group) or not (handle := self.groups.get(group)):
            return False
        for count in range(BATCH):
            if self.is_stopping or (event := group.next_event()) is None:
                return count > 0
            if not (type(event) is quorate.Question or (type(event) is quorate.RequestDone and not event.error)):
                self._report(group, event)
            self.call(handle, event)
            if type(event) is quorate.Left:
                del self.groups[group]
                break
        return True

    def _report(self, group: quorate.Group, event: quorate.Event) -> None:
        """Logs refusals, security notices, losses and failed requests. A refusal also stops the loop."""
        match event:
            case quorate.Refused():
                self.failure = BuildError(f"group {group.name()} refused this component: "
                                          f"{_with_size_advice(event.reason, group.name())}")
                self.logger.error("%s", self.failure)
                self.stop()
            case quorate.SecurityNotice():
                self.logger.warning("%s: %s", group.name(), event.sentence)
            case quorate.EventsLost() | quorate.MessagesLost():
                self.logger.warning("%s: %d messages or events were lost", group.name(), event.count)
            case quorate.RequestDone() if event.error is not None:
                # too_late is routine: it occurs whenever a majority decides before this member's vote arrives.
                level = logging.DEBUG if event.error.code == "too_late" else logging.WARNING
                self.logger.log(level, "%s: request failed: %s", group.name(), event.error.message)
