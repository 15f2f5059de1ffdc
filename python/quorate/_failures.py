"""Logs the failures that the program does not receive, to the logger "quorate"."""

from __future__ import annotations

import atexit
import os
import sys
import time
import weakref
from collections import deque
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import quorate

from . import _exit, _fork, _green, _native

if TYPE_CHECKING:
    import logging

# Each source logs at most _BURST failures in _PERIOD seconds, because a control loop may fail in every cycle.
_BURST = 20
_PERIOD = 10.0
_periods: dict[str, tuple[float, int]] = {}  # for each source: the end of its period, and its failures in that period

# The Coordinators that are not simulated, keyed by id().
coordinators: weakref.WeakValueDictionary[int, quorate.Coordinator] = weakref.WeakValueDictionary()
# The lines that flush() has yet to log: the exception of an error or None for a warning, the format, and its arguments.
deferred: deque[tuple[Any, ...]] = deque()
_armed_process = 0
_last_handler: logging.Handler | None = None  # exists once the interpreter exits
_logging_has_ended = False


def logger() -> logging.Logger:
    import logging  # imported lazily, to keep `import quorate` fast

    return logging.getLogger("quorate")


def reaches_only_stderr(target: logging.Logger) -> bool:
    """Returns whether `target` writes only to standard error, where it would repeat a warning of the C++ library."""
    import logging

    current: logging.Logger | None = target
    while current:
        if not all(isinstance(each, logging.StreamHandler) and each.stream is sys.__stderr__
                   for each in current.handlers):
            return False
        current = current.parent if current.propagate else None
    return sys.stderr is sys.__stderr__


def log(source: str, problem: object) -> None:
    now = time.monotonic()
    end, count = _periods.get(source, (now, 0))
    if now >= end:
        end, count = now + _PERIOD, 0
    _periods[source] = end, count + 1
    if count < _BURST:
        deferred.append((None, "%s failed: %s", source, problem))
    elif count == _BURST:
        deferred.append((None, "%s keeps failing: its failures are not logged for %.0f s", source, end - now))
    if deferred:
        flush()


def log_exception(error: Exception, message: str, *arguments: object) -> None:
    """Logs an error with its traceback. Unlike logger().exception(), it is safe under a Coordinator's lock."""
    deferred.append((error, message, *arguments))
    flush()


def _all_coordinators() -> list[quorate.Coordinator]:
    return [each for reference in coordinators.valuerefs() if (each := reference())]


def flush() -> None:
    """Logs the deferred lines, or does so after the dispatch if the caller holds a Coordinator's lock.

    Another thread may be waiting for that lock inside a logging handler, and so hold the handler's lock.
    """
    everyone = [each._dispatcher for each in _all_coordinators()]
    for each in everyone:
        if _native.is_in_handler(each.coordinator):
            each.listeners.add(flush)
            return
    for each in everyone:
        each.listeners.discard(flush)
    while True:
        try:
            error, message, *arguments = deferred.popleft()
        except IndexError:
            return
        if _logging_has_ended:
            _log_to_last_resort(message % tuple(arguments) + ("" if error is None else f": {error!r}"))
        elif error is not None:
            logger().error(message, *arguments, exc_info=error)
        else:
            logger().warning(message, *arguments)


def _log_to_last_resort(message: str) -> None:
    import logging

    if logging.lastResort and logger().isEnabledFor(logging.WARNING):
        logging.lastResort.handle(logger().makeRecord("quorate", logging.WARNING, __file__, 0, message, (), None))


def or_log(handler: Callable[[Any], object] | None, source: str) -> Callable[[Any], object]:
    """Returns `handler`, or for None a handler that logs an Error, or the error of an outcome."""

    def log_failure(outcome: Any) -> None:
        if error := outcome if isinstance(outcome, quorate.Error) else outcome.error:
            log(source, error)

    return log_failure if handler is None else handler


class Unread:
    """A failure that the program may still read. It is logged when this object is released, unless it is cancelled."""

    def __init__(self, source: str, error: quorate.Error) -> None:
        self._source, self._error, self._process = source, error, os.getpid()
        _unread[id(self)] = self

    def cancel(self) -> None:
        self._process = 0

    def log(self) -> None:
        if self._process and self._process == os.getpid():  # a forked child does not repeat its parent's failures
            self.cancel()
            log(self._source, self._error)

    def __del__(self) -> None:
        self.log()


_unread: weakref.WeakValueDictionary[int, Unread] = weakref.WeakValueDictionary()


def _log_unread() -> None:
    for reference in _unread.valuerefs():
        if unread := reference():
            unread.log()


def _report_all() -> None:
    for each in _all_coordinators():
        each._dispatcher.finish_writes()
    _log_unread()
    flush()


def arm() -> None:
    """Makes sure that the unread failures are logged at exit, before the program's logging handlers are closed."""
    global _armed_process
    _fork.check()
    if _armed_process != os.getpid():
        _armed_process = os.getpid()
        logger()  # imports logging, whose atexit function must be registered first in order to run later
        atexit.register(_precede_logging_shutdown)


def _precede_logging_shutdown() -> None:
    """Reporting at once would be too early, because another atexit function may still wait for a request."""
    import logging

    class Reporter(logging.Handler):
        def flush(self) -> None:
            global _logging_has_ended, _last_handler
            _last_handler = None  # logging's clean-up of a handler fails once gevent's modules have been finalized
            _report_all()
            _logging_has_ended = True

    global _last_handler
    _last_handler = Reporter()  # logging.shutdown() flushes and closes the newest handler first


_exit.register(_report_all)
_fork.register(deferred.clear)


class Outcomes:
    """Tracks the outcomes of one group's requests that have no callback, and decides which are logged.

    C++ holds references to this object, which the garbage collector cannot see, so it must not refer to the Group.
    """

    def __init__(self, group_name: str) -> None:
        self._group_name = group_name
        self.has_handler = False  # whether on_request_done() is set
        self.are_pulled = False
        self.warns_on_stderr = False  # whether the C++ library prints this group's warnings
        self.departures = 0  # the number of Left events, which complete leave_group()
        self.refusal: quorate.Error | None = None  # set if the group refused this member, and no handler was set
        # The function and the Request._handle of each outstanding registry write that has no callback.
        self._writes: dict[int, tuple[str, object]] = {}
        # The outcomes that finish_writes() has consumed. A later atexit function may still wait for their plain ids.
        self.finished: dict[int, quorate.RequestDone] = {}
        self.untrack = self._writes.pop  # C++ calls untrack(request, None) when it delivers an outcome

    def source(self, function: str) -> str:
        return f"{self._group_name}: {function}()"

    def on_left(self, handler: Callable[[quorate.Left], object] | None, event: quorate.Left) -> object:
        """Counts the Left event, and passes it to the program's handler."""
        self.departures += 1
        return handler(event) if handler else None

    def on_refused(self, refused: quorate.Refused) -> None:
        """The default handler of the Refused event."""
        self.refusal = quorate.Error(quorate.ErrorCode.refused, refused.reason)
        if not (self.warns_on_stderr and reaches_only_stderr(logger())):
            log(self.source("join_group"), self.refusal)

    def unread(self, function: str, error: quorate.Error) -> Unread | None:
        """Returns the report for a failed request that has no callback, or None if it needs none."""
        # A majority often decides before the last vote arrives.
        is_routine = function == "Group.send_vote" and error.code == "too_late"
        return None if self.has_handler or self.are_pulled or is_routine else Unread(self.source(function), error)

    def track(self, function: str, done: object, request: quorate.Request) -> quorate.Request:
        """Records a registry write for finish_writes(), unless it has the callback `done`. Returns `request`."""
        if done is None:
            self._writes[int(request)] = function, request._handle
            if _native.is_complete(request):  # another thread has dispatched it already
                self.untrack(int(request), None)
        return request

    def finish_writes(self, group: quorate.Group, deadline: float) -> None:
        """Logs the writes whose failure has not been dispatched, before `group` is closed.

        Waits for outstanding writes until `deadline`, but only while the group has a quorum.
        """
        dispatcher = group._coordinator._dispatcher
        for number, (function, handle) in self._writes.copy().items():
            # With the handle, the outcome is stored in the program's Request, for which another thread may be waiting.
            request, outcome = quorate.Request(number), None
            request._handle = handle
            while number in self._writes and not (outcome := _native.poll_outcome(group, request)):
                if not group.has_quorum() or dispatcher.now() >= deadline:
                    break
                dispatcher.sleep(_green.PAUSE)
            if self.untrack(number, None):
                log(self.source(function), "the Coordinator was closed first, so the change may not have been applied")
            elif outcome and not (outcome.error and is_already_delivered(outcome.error)):
                self.finished[number] = outcome
                if outcome.error:
                    log(self.source(function), outcome.error)


def warns_on_stderr(coordinator: quorate.Coordinator, options: quorate.LogOptions) -> bool:
    """Returns whether the C++ library prints a group's warnings. A simulated member writes them to the timeline."""
    level = options.levels[list(quorate.LogModule).index(quorate.LogModule.group)]
    return id(coordinator) in coordinators and options.sink is None and level not in ("off", "error")


def is_already_delivered(error: quorate.Error) -> bool:
    """Returns whether `error` is the refusal of Group.wait() to wait for an outcome that has been delivered."""
    return error.code == "bad_argument" and error.message.startswith("cannot wait for this request")
