"""Implements tooz locks on top of quorate.Lock."""

import contextlib
import math
import time
import uuid
from collections.abc import Callable

from tooz import coordination, locking  # type: ignore[import]

import quorate
from quorate import _green, _native

from ._host import Mark
from ._session import DISMISSED, Session, to_name


class Turn:
    """One acquisition of a lock, from queueing until release."""

    def __init__(self, session: Session, path: str, shared: bool) -> None:
        self.session = session
        self.shared = shared
        self.path = path
        self._name = f"{session.name} {uuid.uuid4().hex}"
        self._granted: tuple[str, int] | None = None  # the incarnation and the lock's token at the time of the grant
        self._mark: Mark | None = None
        self._refusal: quorate.Error | None = None
        self._closed = False
        self._lock = quorate.Lock(session.registry, path, shared=shared, name=self._name)
        self._view = session.registry.watch(path, self._close_if_dismissed)
        self._lock.on_granted(self._granted_again)
        self._lock.on_refused(lambda error: setattr(self, "_refusal", error))
        session.holdings.add(self)

    def take(self, deadline: float, waits: bool) -> bool:
        """Queues for the lock, and returns whether it was acquired.

        Returns False if the deadline passes, if another contender is ahead and `waits` is false, if this acquisition is
        closed meanwhile, or if a Mark on this host shows that a holder from another incarnation still has the lock.
        """
        self._lock.acquire()

        def is_behind() -> bool:
            return not waits and any(not own.has_turn for own in self._in_queue())

        def is_decided() -> bool:
            if self._refusal:
                raise self._refusal
            return self._closed or self._lock.held() or is_behind()

        while self.session.holds_by(deadline, is_decided) and not self._closed and not is_behind():
            # Create the host-wide marker (see Mark) before the final check of the lock, so that any holder in a later
            # incarnation of the group sees the marker.
            marked = self._set_mark()
            incarnation, token = self._now()
            if token and incarnation == marked:
                if self._mark and not self._mark.prevails():
                    return False
                self._granted = incarnation, token
                return True
            if self._mark:
                self._mark.close()
        return False

    def is_held(self) -> bool:
        return not self._closed and not self.session.problem() and self._now() == self._granted

    def is_lost(self) -> bool:
        """Returns whether the lock is permanently lost. During an election, a lock may be neither held nor lost."""
        if self._closed or self.session.problem():
            return True
        assert self._granted
        incarnation, token = self._granted
        if self.session.group.status().incarnation != incarnation:
            return not self._mark or self._mark.is_overtaken()
        return all(own.token != token for own in self._in_queue())

    def close(self) -> None:
        self._closed = True
        self._view.close()
        # _lock.close() waits for any running handler, so _granted_again() cannot replace `_mark` afterwards.
        self._lock.close()
        if self._mark:
            self._mark.close()

    def is_gone(self) -> bool:
        return not self._in_queue()

    def _now(self) -> tuple[str, int]:
        token = self._lock.token()
        return self.session.group.status().incarnation, token

    def _in_queue(self) -> list[quorate.Contender]:
        return [each for each in quorate.contenders(self.session.registry, self.path) if each.name == self._name]

    def _set_mark(self) -> str:
        incarnation = self.session.group.status().incarnation
        if self.session.settings.one_host:
            self._mark = Mark(self.session.settings, self.path, incarnation, self.shared)
        return incarnation

    def _granted_again(self, token: int) -> None:
        """Handles a repeated grant, which occurs because quorate.Lock requeues automatically after a loss.

        The acquisition stays valid only if no other contender can have held the lock in between. Otherwise it is
        closed.
        """
        if not self._granted or self._closed:
            return
        incarnation: str = self.session.group.status().incarnation
        if incarnation != self._granted[0] and (former := self._mark):
            with contextlib.closing(former):
                incarnation = self._set_mark()
                if not former.is_overtaken():
                    self._granted = incarnation, token
        if (incarnation, token) != self._granted:
            self.close()

    def _close_if_dismissed(self, change: quorate.Change) -> None:
        dismissed = DISMISSED + self._name.encode()
        if any(change.node.child(name).data() == dismissed for name in (*change.joined, *change.changed)):
            self.close()


def take_turn(session: Session, path: str, shared: bool, timeout: float) -> Turn | None:
    """Acquires the lock at `path`, and returns the acquisition, or None on failure.

    With a timeout of 0, waits for the group's response but not for a current holder.
    """
    waits = timeout > 0
    if waits:
        deadline = time.monotonic() + timeout
    else:
        # Even a non-blocking call allows time for the group to form or elect a leader. That time counts from the loss
        # of quorum, so calls made later in a long outage fail at once.
        patience = min(session.settings.timeout, 5 * session.settings.spec.timing.peer_timeout)
        deadline = (session.link.no_quorum_since or time.monotonic()) + patience
        try:
            session.sync(deadline)
        except (coordination.ToozConnectionError, coordination.OperationTimedOut):
            session.check()
            return None
        if any(not (shared and other.shared) for other in quorate.contenders(session.registry, path)):
            return None
    while True:
        turn = Turn(session, path, shared)
        taken = False
        try:
            taken = turn.take(deadline, waits)
        finally:
            if not taken:
                end_turn(turn)
        if taken:
            return turn
        if not waits or time.monotonic() >= deadline:
            return None
        session.pause(deadline)


def end_turn(turn: Turn) -> None:
    session, path = turn.session, turn.path
    session.give_up(session.deadline(), turn)
    # Remove the lock's empty node, because programs often use a new lock name for every item that they process. The
    # removal fails harmlessly if a new contender has queued.
    with contextlib.suppress(quorate.Error):
        if not session.problem() and not _native.child_count(session.registry, path):
            session.registry.remove(path, done=lambda _: None)


class Lock(locking.Lock):  # type: ignore[misc]
    """A tooz lock that threads may share. Each acquire() queues separately, and only shared locks are reentrant."""

    def __init__(self, name: bytes | str, session: Callable[[], Session]) -> None:
        super().__init__(name)
        self._session = session
        self._path = f"/tooz/locks/{to_name(name)}"
        self._turns: list[tuple[int, Turn]] = []  # (id of the acquiring thread, acquisition)
        self._mutex = _green.Lock()

    def acquire(self, blocking: bool | float = True, shared: bool = False, timeout: float | None = None) -> bool:
        """Returns whether the lock was acquired. `blocking` may be a timeout in seconds.

        Without a quorum, the call behaves as if another process held the lock.
        """
        if blocking is not True or timeout is None:
            timeout = math.inf if blocking is True else float(blocking)
        session = self._session()
        thread = _green.get_ident()
        with session.translated():
            with self._mutex:
                # Reuse this thread's shared acquisition. Queueing again could deadlock behind a writer that is waiting
                # for this thread to release.
                for owner, own in self._turns:
                    if shared and own.shared and owner == thread and not own.is_lost():
                        self._turns.append((thread, own))
                        return True
            turn = take_turn(session, self._path, shared, timeout)
        if turn:
            with self._mutex:
                self._turns.append((thread, turn))
        return turn is not None

    def release(self) -> bool:
        """Releases the lock. Returns False if it was not acquired, or has since been lost or broken."""
        with self._mutex:
            if not (entry := self._callers_turn()):
                return False
            _, turn = entry
            self._turns.remove(entry)
            is_last = all(other is not turn for _, other in self._turns)
        if turn.session.problem():
            turn.close()
            return False
        with turn.session.translated():
            was_own = not turn.is_lost()
            if is_last:
                end_turn(turn)
        return was_own

    def is_still_owner(self) -> bool:
        """Returns whether the lock is certainly held right now. The check is local and sends no request."""
        with self._mutex:
            entry = self._callers_turn()
        return entry is not None and entry[1].is_held()

    def break_(self) -> bool:
        """Revokes the lock from all its holders. Returns False if it had no holder."""
        session = self._session()
        deadline = session.deadline()
        with session.translated():
            session.sync(deadline)
            tokens = {each.token for each in quorate.contenders(session.registry, self._path) if each.has_turn}
            holders = [node for node in session.registry.find(self._path).children() if node.created_at() in tokens]
            return any([session.dismiss(deadline, f"{self._path}/{node.name()}") for node in holders])

    def _callers_turn(self) -> tuple[int, Turn] | None:
        """Returns the calling thread's latest acquisition, or else the oldest of any thread, or else None."""
        own = [each for each in self._turns if each[0] == _green.get_ident()]
        return own[-1] if own else self._turns[0] if self._turns else None
