"""A queue for events that wait in Python, with the same bounds as the queue in C++ (src/io/event_budget.h)."""

from __future__ import annotations

from collections import deque

import quorate


def _is_unreplicated(event: quorate.Event) -> bool:
    if isinstance(event, quorate.Message):
        return not event.ordered
    return isinstance(event, (quorate.MessageToMember, quorate.MessageToLeader, quorate.News, quorate.Question))


class EventBuffer:
    """Drops unreplicated messages before other events, and marks each gap with an EventsLost."""

    def __init__(self, options: quorate.MemberOptions) -> None:
        self.set_limits(options)
        self._events: deque[tuple[quorate.Event, bool, int, float]] = deque()
        # The keys are the results of _is_unreplicated(). An EventsLost counts as unreplicated.
        self._counts = {True: 0, False: 0}
        self._bytes = {True: 0, False: 0}
        self._may_hold_lease = True

    def set_limits(self, options: quorate.MemberOptions) -> None:
        self._max_events = options.mailbox_events
        self._max_bytes = options.mailbox_bytes

    def __len__(self) -> int:
        return len(self._events)

    def append(self, event: quorate.Event, now: float) -> None:
        if isinstance(event, quorate.EventsLost):
            return self._add_losses(event.count)
        kind = _is_unreplicated(event)
        size = len(getattr(event, "data", b"")) + len(getattr(event, "topic", "")) if self._max_bytes else 0
        ends_lease = isinstance(event, quorate.LeaseChanged) and not event.held and self._may_hold_lease
        if not (self._fits(kind, size) or ends_lease or isinstance(event, quorate.Left)):
            return self._add_losses(1)
        if isinstance(event, quorate.LeaseChanged):
            self._may_hold_lease = event.held
        self._push(event, kind, size, now)

    def popleft(self) -> tuple[quorate.Event, float]:
        """Removes the oldest event, and returns it with the time that append() was given."""
        event, kind, size, appended_at = self._events.popleft()
        self._counts[kind] -= 1
        self._bytes[kind] -= size
        # While the buffer is empty, events bypass it, so the program may gain the lease without append() seeing it.
        self._may_hold_lease |= not self._events
        return event, appended_at

    def _fits(self, is_unreplicated: bool, size: int) -> bool:
        if (len(self._events) if is_unreplicated else self._counts[False]) >= self._max_events:
            return False
        if not size or not self._bytes[is_unreplicated]:
            return True
        share = self._max_bytes // 4 * 3
        total = min(self._bytes[True], share) + self._bytes[False] + size
        return total <= (share if is_unreplicated else self._max_bytes)

    def _add_losses(self, count: int) -> None:
        if self._events and isinstance(last := self._events[-1][0], quorate.EventsLost):
            last.count += count
        else:
            self._push(quorate.EventsLost(count), True, 0, 0.0)

    def _push(self, event: quorate.Event, kind: bool, size: int, now: float) -> None:
        self._events.append((event, kind, size, now))
        self._counts[kind] += 1
        self._bytes[kind] += size
