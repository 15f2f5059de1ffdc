"""Decides who dispatches a Coordinator's events: the program, a background thread, or a caller that waits."""

from __future__ import annotations

import _thread
import contextlib
import math
import os
import sys
import threading
import time
import types
import warnings
import weakref
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any

import quorate

from . import _exit, _failures, _green, _native

# The longest single sleep, in seconds. It bounds the time to notice that another thread has closed the Coordinator.
LONGEST_SLEEP = 0.1
# The polling interval, in seconds, for waits that the Coordinator's descriptor cannot signal.
SHORT_SLEEP = 0.005
# How long the background thread pauses after join_group(), in seconds, so that the caller can set its handlers.
_PAUSE_AFTER_JOIN = 0.05
# How long close() waits for outstanding registry writes, in seconds.
_LAST_WRITES = 1.0


def _can_run_threads() -> bool:
    """Returns False in uWSGI without --enable-threads, where a thread stalls and can deadlock the forked workers."""
    return bool(getattr(sys.modules.get("uwsgi"), "has_threads", True))


def _is_uwsgi_master() -> bool:
    """Returns whether uWSGI may fork this process. It forks without the GIL, so any thread can deadlock the workers."""
    worker_id = getattr(sys.modules.get("uwsgi"), "worker_id", None)
    return worker_id is not None and worker_id() == 0


class Dispatcher:
    """The dispatching of one Coordinator. Any thread may call its methods."""

    # The clock and the waits of blocking calls. A test cluster replaces them with virtual ones.
    now: Callable[[], float] = staticmethod(time.monotonic)
    sleep: Callable[[float], None] = staticmethod(_green.sleep_anywhere)
    wait: Callable[[quorate.Group, int, float], quorate.RequestDone] = staticmethod(_native.wait)
    # The exceptions of a state machine that propagate to the caller instead of being logged.
    test_failures: tuple[type[Exception], ...] = ()

    def __init__(self, coordinator: quorate.Coordinator) -> None:
        self.coordinator = coordinator
        self.longest_sleep = LONGEST_SLEEP
        self.descriptor = -1  # the Coordinator's descriptor, once it has joined a group
        self.pulled: dict[str, quorate.Group] = {}  # the groups that use pull_events()
        # Set by each dispatch, and cleared by the check for undispatched events.
        self.is_attended = False
        # Called after each dispatch, on the dispatching thread. They wake up waiters, or log deferred failures.
        self.listeners: set[Callable[[], object]] = set()
        # Run in order after the current dispatch. Unlike a handler, a job may wait and sees the current registry.
        self.jobs: deque[Callable[[], object]] = deque()
        # As in kazoo, a lock stays held even if the program keeps no reference to it.
        self.acquired_locks: set[quorate.BlockingLock] = set()
        self.forever_tasks = 0  # the number of running dispatch_forever() calls
        self.waiters: dict[object, Any] = {}  # the _asyncio.Waiters of each event loop
        self._runs_jobs = _thread.allocate_lock()
        self._waiting: list[int] = []  # the threads that dispatch inside until()
        self._wants_thread = False
        self._thread: threading.Thread | None = None
        self._paused_until = 0.0

    def has_ended(self) -> bool:
        return bool(_native.has_ended(self.coordinator))

    def wrap_actuator(self, actuator: Callable[..., object]) -> Callable[..., object]:
        """Returns the function to install for `actuator`. A test cluster adds its exception handling."""
        return actuator

    def check_can_wait(self) -> None:
        """Raises Error if the Coordinator is closed, or if the caller is one of its handlers."""
        if self.has_ended():
            self.coordinator.descriptor()  # raises the error that names the cause
        if _native.is_in_handler(self.coordinator):
            raise quorate.Error(quorate.ErrorCode.bad_argument,
                                "cannot wait inside a handler: it would block event dispatch")
        self._paused_until = 0.0

    def dispatch(self, timeout: float = 0.0, max_events: int | None = None, until_woken: bool = False) -> int:
        """Implements Coordinator.dispatch(). With `until_woken`, any wake-up ends the wait, even without a handler."""
        until_woken = until_woken or bool(self.pulled)
        if timeout and self.jobs and self._finish_jobs():
            timeout = 0.0
        if timeout and _green.is_active():
            return self._dispatch_cooperatively(timeout, max_events, until_woken)
        try:
            handled: int = _native.dispatch(self.coordinator, timeout, max_events, self.longest_sleep, until_woken)
            return handled
        finally:
            self.is_attended = True
            if self.listeners or self.jobs:
                self.after_dispatch()

    def _finish_jobs(self) -> bool:
        """Runs the jobs that until() has left, which would not end a wait. Returns whether all of them have run."""
        self.after_dispatch()
        return not self.jobs

    def _dispatch_cooperatively(self, timeout: float, max_events: int | None, until_woken: bool) -> int:
        deadline = time.monotonic() + timeout
        is_last = max_events == 0 or _native.is_in_handler(self.coordinator)
        _green.sleep(0)  # a steady stream of events must not starve the other greenlets
        while not (handled := self.dispatch(0.0, max_events)) and not is_last and not self.has_ended():
            if not (left := deadline - time.monotonic()) > 0:
                break
            readable = _green.wait_readable([self.coordinator.descriptor()], min(left, self.longest_sleep))
            if self.has_ended():
                break
            is_last = bool(readable) and until_woken
        return handled

    def notify(self) -> None:
        for listener in list(self.listeners):
            listener()

    def after_dispatch(self) -> None:
        self.notify()
        if self.jobs and _green.get_ident() in self._waiting:
            return  # a job might wait for the lock that its own thread is queued for
        while self.jobs and not _native.is_in_handler(self.coordinator) and self._runs_jobs.acquire(False):
            try:
                if self._thread:
                    # The job may block the background thread, so wake the waiters to dispatch in its place.
                    self.notify()
                with self.logging_exceptions():
                    if self.jobs and not self.has_ended():
                        self.jobs.popleft()()
                    elif self.jobs:
                        self.jobs.clear()
            finally:
                self._runs_jobs.release()

    @contextlib.contextmanager
    def logging_exceptions(self) -> Iterator[None]:
        """Logs the exception of a handler that has no caller to receive it."""
        try:
            yield
        except Exception as error:
            if not (self.has_ended() and isinstance(error, (quorate.Error, OSError))):
                _failures.logger().exception("a handler raised an exception")

    @contextlib.contextmanager
    def listening(self, listener: Callable[[], object]) -> Iterator[None]:
        self.listeners.add(listener)
        try:
            yield
        finally:
            self.listeners.discard(listener)

    def until(self, condition: Callable[[], object], timeout: float = math.inf,
              group: quorate.Group | None = None) -> bool:
        """Blocks until `condition` is true, and dispatches unless the background thread does. False on timeout.

        If `group` uses pull_events(), its events are buffered meanwhile, so that its callbacks run.
        """
        deadline = self.now() + timeout
        # Unlocked after a dispatch. An Event could deadlock if a signal handler closes the Coordinator.
        dispatched = _thread.allocate_lock()

        def wake_up() -> None:
            with contextlib.suppress(RuntimeError):  # it is already unlocked
                dispatched.release()

        with self.listening(wake_up):
            while not condition():
                self.check_can_wait()
                left = max(0.0, deadline - self.now())
                pulled = group and self.pulled.get(group._name)
                if pulled or self._thread in (None, threading.current_thread()):
                    self._dispatch_while_waiting(left, pulled)
                elif self.is_thread_in_job():
                    self.dispatch_beside_job()
                    _green.sleep(min(left, SHORT_SLEEP))
                elif _green.is_active():
                    _green.sleep(min(left, SHORT_SLEEP))
                else:
                    dispatched.acquire(timeout=min(left, LONGEST_SLEEP))
                if left <= 0:
                    return bool(condition())
        return True

    def _dispatch_while_waiting(self, timeout: float, pulled: quorate.Group | None) -> None:
        # Sleep only briefly, because another thread may dispatch the event that the caller waits for.
        timeout = min(timeout, SHORT_SLEEP)
        with self._without_jobs():
            if self._thread in (None, threading.current_thread()):
                self.dispatch(timeout, until_woken=True)
            else:
                self.sleep(timeout)
            if pulled and not self.has_ended():
                pulled._events.buffer()

    def is_thread_in_job(self) -> bool:
        """Returns whether a job keeps the background thread from dispatching. The job may be waiting for the caller."""
        return self._thread is not None and self._runs_jobs.locked()

    def dispatch_beside_job(self) -> None:
        """Dispatches once in place of the background thread, and leaves all jobs to that thread."""
        with self._without_jobs(), self.logging_exceptions():
            self.dispatch()

    @contextlib.contextmanager
    def _without_jobs(self) -> Iterator[None]:
        self._waiting.append(me := _green.get_ident())
        try:
            yield
        finally:
            self._waiting.remove(me)

    def check_can_await(self) -> None:
        """Raises an exception if asyncio tasks cannot wait for this Coordinator, as in a test cluster."""

    # ---- the background thread ----

    def has_owner(self) -> bool:
        """Returns whether the background thread or dispatch_forever() dispatches, so that a waiter need not."""
        return self._thread is not None or self.forever_tasks > 0

    def start_thread(self) -> None:
        """Starts the background thread, or defers that until the first group has been joined."""
        if not _can_run_threads():
            raise quorate.Error(quorate.ErrorCode.not_permitted,
                                "cannot dispatch in the background: start uWSGI with --enable-threads")
        self._wants_thread = True
        if self.descriptor >= 0 and not self._thread:
            thread = self._thread = threading.Thread(target=self._run, name="quorate.dispatch", daemon=True)
            try:
                thread.start()
            except BaseException:
                self._thread = None
                raise

    @contextlib.contextmanager
    def joining(self, pauses: bool) -> Iterator[None]:
        """Wraps a call that joins a group. If `pauses`, the background thread pauses so that handlers can be set."""
        _green.is_active()  # C++ must know of greenlets before any handler runs
        with self._pausing() if pauses else contextlib.nullcontext():
            yield
            self.descriptor = self.coordinator.descriptor()
        if self._wants_thread:
            self.start_thread()

    @contextlib.contextmanager
    def _pausing(self) -> Iterator[None]:
        # A failure must not extend the pause, because a retry may depend on the thread's dispatch of Left.
        paused_until = min(self._paused_until, time.monotonic() + _PAUSE_AFTER_JOIN)
        self._paused_until = math.inf
        try:
            yield
            paused_until = time.monotonic() + _PAUSE_AFTER_JOIN if self._wants_thread else 0.0
        finally:
            self._paused_until = paused_until

    def _run(self) -> None:
        try:
            while not self.has_ended():
                try:
                    with self.logging_exceptions():
                        self._run_once()
                except BaseException as error:  # such as gevent.Timeout or asyncio.CancelledError
                    if isinstance(error, SystemExit) or _green.is_kill(error):
                        raise
                    _failures.logger().exception("a handler raised an exception")
        except SystemExit:
            if not self.has_ended():
                _failures.logger().error("a handler called sys.exit(), which ends only the background thread")
        finally:
            self._thread = None

    def _run_once(self) -> None:
        try:
            _green.wait_readable([self.descriptor], self.longest_sleep)
        except OSError:  # a greenlet's wait needs a free descriptor, so poll until there is one
            _green.sleep(SHORT_SLEEP)
        # The descriptor stays readable during the pause, and until the program pulls the events of a pulled group.
        if time.monotonic() < self._paused_until or (not self.dispatch() and self.pulled):
            _green.sleep(SHORT_SLEEP)

    # ---- closing ----

    def finish_writes(self) -> None:
        deadline = self.now() + _LAST_WRITES
        with contextlib.suppress(quorate.Error):  # the Coordinator is closed, or the caller is an actuator
            for group in list(self.coordinator._groups.values()):
                group._outcomes.finish_writes(group, deadline)

    def close(self) -> None:
        thread = None if self.has_ended() or _native.is_in_handler(self.coordinator) else self._thread
        try:
            self.finish_writes()
        finally:
            # The hub cannot wait for a suspended handler. The Coordinator is marked as closed all the same, and its
            # objects are destroyed when that handler returns.
            with contextlib.suppress(quorate.Error):
                _native.close(self.coordinator)
            self.notify()
        # The thread needs at most LONGEST_SLEEP, unless a job waits for the caller. A greenlet is not joined, because
        # the caller may be a signal handler in the hub, which cannot wait.
        if thread and thread.is_alive() and thread is not threading.current_thread() and not _green.is_active():
            thread.join(10 * LONGEST_SLEEP)


class _Watchdog:
    """Warns once for each Coordinator whose events wait without being dispatched."""

    _PERIOD = 1.0
    # The number of consecutive checks that must find the events waiting. A program that has dispatched before is more
    # likely to be busy than to have forgotten.
    _CHECKS_AT_START = 3
    _CHECKS_LATER = 10

    def __init__(self) -> None:
        self._checks_left: weakref.WeakKeyDictionary[Dispatcher, int] = weakref.WeakKeyDictionary()
        self._threads: dict[int, object] = {}  # keyed by process id, because a forked child has no thread

    def add(self, dispatcher: Dispatcher) -> None:
        self._checks_left[dispatcher] = self._CHECKS_AT_START
        if _can_run_threads() and not _is_uwsgi_master() and self._claim_thread():
            import signal  # imported lazily, to keep `import quorate` fast

            faults = {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGTRAP, signal.SIGSYS}
            starting = _thread.allocate_lock()
            starting.acquire()
            mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
            try:
                # The thread inherits this mask, so it cannot take a signal that the program collects with sigwait().
                signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals() - faults)
                # Not a threading.Thread: some programs join every thread in threading.enumerate().
                _thread.start_new_thread(self._run, (starting,))
            except RuntimeError:  # the interpreter is exiting, or the process has no threads left
                del self._threads[os.getpid()]
                return
            finally:
                signal.pthread_sigmask(signal.SIG_SETMASK, mask)
            # Python 3.11 crashes if a thread first runs while the interpreter exits. A patched function starts a
            # greenlet, which is safe, and for which a caller in the hub could not wait.
            if isinstance(_thread.start_new_thread, types.BuiltinFunctionType):
                starting.acquire(timeout=10)

    def _claim_thread(self) -> bool:
        """Returns True if this process has no watchdog thread, in which case the caller must provide it."""
        claim = object()
        return self._threads.setdefault(os.getpid(), claim) is claim

    def _run(self, starting: _thread.LockType) -> None:
        starting.release()
        process = os.getpid()
        while True:
            _green.sleep_as_daemon(self._PERIOD)
            if process != os.getpid():  # unlike a thread, a greenlet survives fork()
                return
            for reference in self._checks_left.keyrefs():
                self._check(reference())
            if not self._checks_left:
                del self._threads[process]
                if not (self._checks_left and self._claim_thread()):  # add() may have run in between
                    return

    def _check(self, dispatcher: Dispatcher | None) -> None:
        if not dispatcher:
            return
        if dispatcher.has_ended():
            del self._checks_left[dispatcher]
        elif dispatcher.is_attended:
            dispatcher.is_attended = False
            self._checks_left[dispatcher] = self._CHECKS_LATER
        elif self._has_events(dispatcher):
            self._checks_left[dispatcher] -= 1
            if not self._checks_left[dispatcher]:
                del self._checks_left[dispatcher]
                self._warn(", ".join(dispatcher.coordinator._groups))

    @staticmethod
    def _has_events(dispatcher: Dispatcher) -> bool:
        with contextlib.suppress(OSError, quorate.Error):  # the Coordinator has just been closed
            # The descriptor also becomes readable to probe a silent component. Unlike other calls, metrics() is no sign
            # of life, so this check cannot hide a hang.
            return (dispatcher.descriptor >= 0 and bool(_green.wait_readable([dispatcher.descriptor], 0)) and
                    any(group.metrics().events_waiting for group in list(dispatcher.coordinator._groups.values())))
        return False

    @staticmethod
    def _warn(groups: str) -> None:
        message = (f"events of {groups} are waiting, but the program does not dispatch them, so handlers, watches, "
                   "locks and registrations make no progress: call dispatch() regularly, run "
                   "dispatch_forever() as a task, or use Coordinator(background=True)")
        try:
            warnings.warn_explicit(message, RuntimeWarning, "quorate", 0, "quorate")
        except RuntimeWarning:  # warnings are errors, but this thread has no caller to receive one
            _failures.logger().error("%s", message)


_watchdog = _Watchdog()


def supervise(dispatcher: Dispatcher) -> None:
    """Subjects a new Coordinator to the check for undispatched events, and to the closing at exit."""
    _exit.arm()
    _failures.arm()
    _failures.coordinators[id(dispatcher.coordinator)] = dispatcher.coordinator
    _watchdog.add(dispatcher)
