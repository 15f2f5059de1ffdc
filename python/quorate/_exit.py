"""Closes the Coordinators at exit, after all of the program's own exit functions have had the chance to use them."""

import atexit
import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable

from . import _fork, _native

_steps: list[Callable[[], None]] = [_native.close_all]
_armed_process = _armed_worker = 0  # process ids


def register(step: Callable[[], None]) -> None:
    """Runs `step` after all atexit functions, but before the steps that were registered earlier."""
    _steps.append(step)


def arm() -> None:
    """Makes sure that the steps run when this process exits. A child process may have lost its parent's arrangement."""
    global _armed_process
    if _armed_process != os.getpid():
        _armed_process = os.getpid()
        atexit.register(_AfterAtexit())
    if _skips_atexit():
        _arm_in_worker()


def _run_steps() -> None:
    _fork.check()
    with contextlib.ExitStack() as steps:  # runs them in reverse order, even if one raises an exception
        for step in _steps:
            steps.callback(step)
        _steps.clear()


class _AfterAtexit:
    """atexit cannot order a function after those registered earlier, but releases its functions after it has called all
    of them. The interpreter is still intact at that point."""

    _was_called = False

    def __call__(self) -> None:
        self._was_called = True

    def __del__(self) -> None:
        if self._was_called:  # multiprocessing also releases the functions, uncalled, in a new child
            _run_steps()
            # Waiting matters only if an embedding application (empty sys.orig_argv) may initialize Python again. uWSGI
            # never does, and sys._current_frames() can crash in its forked workers, which inherit stale thread states
            # from the master.
            if not sys.orig_argv and "uwsgi" not in sys.modules:
                _await_threads()


def _await_threads() -> None:
    """Waits briefly until no other thread runs this package's code. An application may initialize Python again, and a
    daemon thread that wakes up after that crashes the process."""
    deadline = time.monotonic() + 2
    while time.monotonic() < deadline:
        modules = [str(frame.f_globals.get("__name__")) for frame in sys._current_frames().values()]
        if not any(each != __name__ and each.partition(".")[0] == "quorate" for each in modules):
            return
        time.sleep(0.01)


def _skips_atexit() -> bool:
    """Returns whether this is a forked child of multiprocessing, which before Python 3.13 ends with os._exit()."""
    multiprocessing = sys.modules.get("multiprocessing")
    if sys.version_info >= (3, 13) or not multiprocessing or not multiprocessing.parent_process():
        return False
    return bool(multiprocessing.get_start_method(allow_none=True) != "spawn")


def _arm_in_worker() -> None:
    global _armed_worker
    if _armed_worker == os.getpid():
        return
    _armed_worker = os.getpid()
    # The child's last action is to join its threads with this function. A thread that waited for the others instead
    # would deadlock with a program that joins every thread.
    join_threads = getattr(threading, "_shutdown")

    def shut_down() -> None:
        try:
            join_threads()
        finally:
            _run_steps()

    setattr(threading, "_shutdown", shut_down)
