"""Resets the package's global state in a forked child, even if the fork bypassed Python's hooks, as uWSGI's does."""

import _thread
import os
from collections.abc import Callable

_resets: list[Callable[[], None]] = []
_process = os.getpid()  # the process that the state belongs to
_locks: dict[int, _thread.LockType] = {}  # keyed by process id, because an inherited lock may be held forever


def register(reset: Callable[[], None]) -> None:
    """Runs `reset` in each forked child: during the fork if possible, and otherwise in the child's first check()."""
    check()
    _resets.append(reset)


def check() -> None:
    """Runs the registered functions once after a fork. Call it before using any state that they reset."""
    global _process
    if _process != (current := os.getpid()):
        with _locks.setdefault(current, _thread.allocate_lock()):
            if _process != current:
                for reset in _resets:
                    reset()
                _process = current


os.register_at_fork(after_in_child=check)
