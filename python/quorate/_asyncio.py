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
# Each wait polls its own duplicates of the file descriptors, because the Coordinator may close the originals meanwhile,
# and asyncio allows only one reader for each descriptor.
_Duplicates = contextlib.AbstractContextManager[list[int]]

_tasks: set[asyncio.Task[None]] = set()  # an event loop keeps only weak references to its tasks


@contextlib.contextmanager
def duplicate(descriptor: int) -> Iterator[list[int]]:
    own = os.dup(descriptor)
    try:
        yield [own]
    finally:
        os.close(own)


@contextlib.contextmanager
def _reading(loop: asyncio.AbstractEventLoop, source: _Duplicates, callback: Callable[[], object]) -> Iterator[bool]:
    """Calls `callback` whenever a descriptor of `source` is readable. Yields False if there is no descriptor."""
    with source as descriptors, contextlib.ExitStack() as readers:
        for descriptor in descriptors:
            readers.callback(loop.remove_reader, descriptor)
            loop.add_reader(descriptor, callback)
        yield bool(descriptors)


async def readable(source: _Duplicates, longest: float, woken: asyncio.Event | None = None) -> None:
    """Waits until a descriptor of `source` is readable or `woken` is set, for at most `longest` seconds."""
    loop = asyncio.get_running_loop()
    woken = woken or asyncio.Event()
    timer = loop.call_later(longest, woken.set)
    try:
        with _reading(loop, source, woken.set):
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
        # The groups whose descriptors the event loop polls, each with its Events.joins to detect a rejoin. None if the
        # loop polls the Coordinator's descriptor instead.
        self._watched: list[tuple[object, int]] | None = []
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
        wanted = None
        if dispatcher.has_owner():
            pulled = (group._events for group in list(dispatcher.pulled.values()))
            wanted = [(events, events.joins) for events in pulled if events.joins != events.joins_before_left]
        if wanted == self._watched or dispatcher.has_ended():
            return
        self._readers.close()
        self._watched = []
        if wanted is None:
            self._add_reader(duplicate(dispatcher.descriptor))
            self._watched = None
        else:
            self._watched = [(events, joins) for events, joins in wanted if self._add_reader(events.descriptors())]

    def _add_reader(self, source: _Duplicates) -> bool:
        return self._readers.enter_context(_reading(self._loop, source, self._step))

    def _on_dispatch(self) -> None:
        """Schedules a check. Any thread may call it."""
        if not self._check_is_due:
            self._check_is_due = True
            with contextlib.suppress(RuntimeError):  # the loop was closed while a task was waiting
                self._loop.call_soon_threadsafe(self._check)

    def _check(self) -> None:
        self._check_is_due = False
        if self.conditions:  # a scheduled check may run after close()
            with self._dispatcher.logging_exceptions():
                self._update_readers()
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
