"""Watches that were created without a handler."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from typing import Generic, TypeVar

import quorate

_T = TypeVar("_T")


class Watch(Generic[_T]):
    """A watch without a handler. Iterate over it with `async for`, or use it to decorate a handler.

    The watch starts with the first iteration, which reports the current state. Iteration ends when the watch or its
    Coordinator is closed, or when the member has left the group. Registry changes that arrive while the loop's body
    runs are merged into one Change. As a decorator, it returns the View, which the handler's name then keeps alive.
    """

    def __init__(self, group: quorate.Group, start: Callable[[Callable[[_T], object]], quorate.View],
                 merge: Callable[[_T, _T], _T] | None = None) -> None:
        self._group, self._start, self._merge = group, start, merge
        self._dispatcher = group._coordinator._dispatcher
        self._view: quorate.View | None = None
        self._waiting: deque[_T] = deque()
        self._is_closed = False

    def __call__(self, handler: Callable[[_T], object]) -> quorate.View:
        return self._start(handler)

    def __aiter__(self) -> Watch[_T]:
        return self

    async def __anext__(self) -> _T:
        import asyncio

        from ._asyncio import until

        if not self._view and not self._has_ended() and not self._has_left():
            self._view = self._start(_collector(self._waiting, self._merge))
        await asyncio.sleep(0)  # a steady stream of changes must not starve the other tasks
        while not self._has_ended():
            try:
                return self._waiting.popleft()
            except IndexError:
                if self._has_left():
                    break
                await until(self._dispatcher, lambda: bool(self._waiting) or self._has_ended() or self._has_left())
        raise StopAsyncIteration

    def close(self) -> None:
        """Stops the watch and ends the iteration."""
        self._is_closed = True
        if self._view:
            self._view.close()
        self._dispatcher.notify()

    def __enter__(self) -> Watch[_T]:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _has_ended(self) -> bool:
        return self._is_closed or self._dispatcher.has_ended()

    def _has_left(self) -> bool:
        return not self._dispatcher.coordinator.get_group(*self._group._name.split("."))


def _collector(waiting: deque[_T], merge: Callable[[_T, _T], _T] | None) -> Callable[[_T], None]:
    """Returns the view's handler. It does not refer to the Watch, so that dropping the Watch ends the view."""

    def collect(value: _T) -> None:
        try:
            waiting.append(merge(waiting.pop(), value) if merge else value)
        except IndexError:
            waiting.append(value)

    return collect


def merge_changes(first: quorate.Change, second: quorate.Change) -> quorate.Change:
    """Returns the net effect of two consecutive changes. Sorting puts parents before their children."""
    joined = {*first.joined}.difference(second.left).union(second.joined)
    left = {*second.left}.difference(first.joined).union(first.left)
    changed = {*first.changed}.difference(second.left).union(second.changed) - joined
    return quorate.Change(second.path, second.node, sorted(joined), sorted(left), sorted(changed), second.error)
