"""Lets asyncio tasks wait for a Coordinator without blocking their event loop."""

from __future__ import annotations

import asyncio
import contextlib
import os
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import quorate

from ._dispatcher import Dispatcher

_T = TypeVar("_T")

_tasks: set[asyncio.Task[None]] = set()  # an event loop keeps only weak references to its tasks


@contextlib.contextmanager
def _reading(loop: asyncio.AbstractEventLoop, descriptor: int, callback: Callable[[], object]) -> Iterator[None]:
    # Use a duplicate: the Coordinator may be closed during the wait, and another task may wait on the same descriptor.
    own = os.dup(descriptor)
    try:
        loop.add_reader(own, callback)
        yield
    finally:
        loop.remove_reader(own)
        os.close(own)


async def readable(descriptor: int, longest: float, woken: asyncio.Event | None = None) -> None:
    """Waits until `descriptor` is readable or `woken` is set, for at most `longest` seconds."""
    loop = asyncio.get_running_loop()
    woken = woken or asyncio.Event()
    timer = loop.call_later(longest, woken.set)
    try:
        with _reading(loop, descriptor, woken.set):
            await woken.wait()
    finally:
        timer.cancel()


async def until(dispatcher: Dispatcher, condition: Callable[[], _T | None]) -> _T:
    """Waits until `condition` returns a true value, and returns it. Raises Error if the Coordinator is closed first."""
    dispatcher.check_can_await()
    if value := condition():
        return value
    dispatcher.check_can_wait()
    loop = asyncio.get_running_loop()
    future: asyncio.Future[_T] = loop.create_future()
    waiters = dispatcher.waiters.get(loop) or Waiters(dispatcher, loop)
    try:
        waiters.conditions[future] = condition
        return await future
    finally:
        del waiters.conditions[future]
        if not waiters.conditions:
            waiters.close()


def dispatch_earlier_writes(registry: quorate.Registry) -> None:
    """Starts a task that dispatches until the writes that were submitted so far are complete."""

    async def follow() -> None:
        with contextlib.suppress(quorate.Error):
            await registry.commit(quorate.Transaction().check("/"), lambda _: None)

    with contextlib.suppress(RuntimeError):  # the caller is being garbage-collected outside its event loop
        task = asyncio.get_running_loop().create_task(follow())
        _tasks.add(task)
        task.add_done_callback(_tasks.discard)


class Waiters:
    """The tasks of one event loop that wait for one Coordinator.

    While there are any, the loop dispatches the Coordinator, unless it has an owner (see Dispatcher.has_owner()). The
    loop also buffers the events of pulled groups, because a task that awaits a request does not pull meanwhile.
    """

    def __init__(self, dispatcher: Dispatcher, loop: asyncio.AbstractEventLoop) -> None:
        self.conditions: dict[asyncio.Future[Any], Callable[[], object]] = {}
        self._dispatcher, self._loop = dispatcher, loop
        self._descriptors: list[int] = []
        self._readers = contextlib.ExitStack()
        self._check_is_due = False
        # The first step runs at once, because a dispatch on another thread may have preceded the listener.
        self._timer: asyncio.Handle = loop.call_soon(self._step)
        dispatcher.waiters[loop] = self
        dispatcher.listeners.add(self._on_dispatch)

    def close(self) -> None:
        self._dispatcher.listeners.discard(self._on_dispatch)
        del self._dispatcher.waiters[self._loop]
        self._timer.cancel()
        self._readers.close()

    def _step(self) -> None:
        dispatcher = self._dispatcher
        self._timer.cancel()
        self._timer = self._loop.call_later(dispatcher.longest_sleep, self._step)
        self._check_is_due = True
        try:
            with dispatcher.logging_exceptions():
                self._update_readers()
                for group in list(dispatcher.pulled.values()):
                    group._events.buffer()
                if not dispatcher.has_owner():
                    dispatcher.dispatch()
                elif dispatcher.is_thread_in_job():
                    dispatcher.dispatch_beside_job()
        finally:
            self._check()

    def _update_readers(self) -> None:
        dispatcher = self._dispatcher
        wanted = [dispatcher.descriptor]
        if dispatcher.has_owner():
            wanted = [group.descriptor() for group in list(dispatcher.pulled.values())]
        if wanted != self._descriptors and not dispatcher.has_ended():
            self._readers.close()
            for descriptor in wanted:
                self._readers.enter_context(_reading(self._loop, descriptor, self._step))
            self._descriptors = wanted

    def _on_dispatch(self) -> None:
        """Schedules a check. Any thread may call it."""
        if not self._check_is_due:
            self._check_is_due = True
            with contextlib.suppress(RuntimeError):  # the loop was closed while a task was waiting
                self._loop.call_soon_threadsafe(self._check)

    def _check(self) -> None:
        self._check_is_due = False
        has_ended = self._dispatcher.has_ended()
        for future, condition in list(self.conditions.items()):
            if future.done():
                continue
            try:
                if value := condition():
                    future.set_result(value)
                elif has_ended:
                    self._dispatcher.check_can_wait()
            except Exception as error:
                future.set_exception(error)
