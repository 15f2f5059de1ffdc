"""Waiting that works with threads and with the greenlets of gevent and eventlet.

After monkey patching, a "thread" is a greenlet, and a wait inside C++ would stop all of them. The patch is detected at
each wait, because a server such as gunicorn may apply it after it has imported the program.
"""

import _thread
import contextlib
import importlib
import os
import select
import sys
import time
from collections.abc import Sequence
from typing import Any

import quorate

from . import _native

# The polling interval, in seconds, of a greenlet that waits for something without a descriptor.
PAUSE = 0.001

_library: Any = None  # the module gevent or eventlet, once its patch has been detected
_selectors: Any = None  # that library's version of the module `selectors`
_unpatched_sleep = time.sleep


def is_active() -> bool:
    """Returns whether gevent or eventlet has patched the standard library."""
    return _library is not None or ("greenlet" in sys.modules and _detect())


def _detect() -> bool:
    global _library, _selectors, _unpatched_sleep
    gevent = getattr(sys.modules.get("gevent.monkey"), "is_module_patched", None)
    eventlet = getattr(sys.modules.get("eventlet.patcher"), "is_monkey_patched", None)
    if gevent and any(map(gevent, ("threading", "socket", "select"))):
        name, selectors = "gevent", "gevent.selectors"
        _unpatched_sleep = sys.modules["gevent.monkey"].get_original("time", "sleep")
    elif eventlet and any(map(eventlet, ("thread", "socket", "select"))):
        name, selectors = "eventlet", "eventlet.green.selectors"
        _unpatched_sleep = sys.modules["eventlet.patcher"].original("time").sleep
    else:
        return False
    _selectors, _library = importlib.import_module(selectors), sys.modules[name]
    _native.use_greenlets(sys.modules["greenlet"].getcurrent, _wait_for_turn)
    return True


def _is_in_hub() -> bool:
    """Returns whether the caller runs in the hub, as a signal handler usually does. The hub cannot yield."""
    if not is_active():
        return False
    hub = _library.get_hub() if _library.__name__ == "gevent" else sys.modules["eventlet.hubs"].get_hub().greenlet
    return sys.modules["greenlet"].getcurrent() is hub


def _wait_for_turn() -> None:
    if _is_in_hub():
        raise quorate.Error(quorate.ErrorCode.would_block,
                            "cannot wait for a running handler from the hub: make this call in a new greenlet")
    sleep(PAUSE)


def is_kill(error: BaseException) -> bool:
    """Returns whether `error` is the exception with which a greenlet is killed."""
    return isinstance(error, getattr(sys.modules.get("greenlet"), "GreenletExit", ()))


def get_ident() -> int:
    """Returns a number that identifies the calling greenlet, or without greenlets the calling thread."""
    return id(sys.modules["greenlet"].getcurrent()) if is_active() else _thread.get_ident()


def sleep(seconds: float) -> None:
    (_library if is_active() else time).sleep(seconds)


def sleep_anywhere(seconds: float) -> None:
    """Like sleep(), but blocks all greenlets if called in the hub. Use it only in a wait that has a deadline."""
    (_unpatched_sleep if _is_in_hub() else sleep)(seconds)


def sleep_as_daemon(seconds: float) -> None:
    """Like sleep(), but gevent.wait() does not wait for the calling greenlet."""
    if is_active() and _library.__name__ == "gevent" and _library.getcurrent().parent:
        _library.sleep(seconds, ref=False)
    else:
        sleep(seconds)


def wait_readable(descriptors: Sequence[int], timeout: float) -> list[int]:
    """Waits up to `timeout` seconds until one of `descriptors` is readable. Returns the readable ones."""
    if not is_active():
        poll = select.poll()
        for each in descriptors:
            poll.register(each, select.POLLIN)
        return [each for each, _ in poll.poll(timeout * 1000)]
    with contextlib.ExitStack() as duplicates, _selectors.DefaultSelector() as selector:
        for each in descriptors:
            # Use a duplicate: the original may be closed during the wait, and eventlet allows only one reader.
            duplicates.callback(os.close, duplicate := os.dup(each))
            selector.register(duplicate, _selectors.EVENT_READ, each)
        # Without a positive timeout, these selectors may return before they have polled.
        ready = selector.select(max(timeout, PAUSE))
    return [key.data for key, _ in ready]


class Lock:
    """A mutex that works with greenlets even if it was created before the patch, as a module's global may be."""

    def __init__(self) -> None:
        self._lock = _thread.allocate_lock()

    def __enter__(self) -> None:
        while not self._lock.acquire(not is_active()):
            sleep(PAUSE)

    def __exit__(self, *exception: object) -> None:
        self._lock.release()
