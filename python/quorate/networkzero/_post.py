"""The transport between programs: a member of the group `networkzero.1`, and the thread that dispatches its events.

The unit of transport is a "letter": one line of JSON, [kind, argument, ...], followed by a body of any length. A letter
is sent in chunks as direct messages to one member, so letters arrive in order. A `hello` letter notifies the receiver
that earlier letters may have been lost, in either direction.

Post.lock guards the transport and all state built on it. Letter handlers run under that lock and must not block.
"""

import json
import logging
import struct
import threading
import time
from collections import deque
from collections.abc import Callable
from typing import Any, TypeVar

import quorate

from . import _network
from .core import NetworkZeroError

T = TypeVar("T")

# Tuned for a classroom: tens of programs on a wireless network that may drop out for several seconds.
_TIMING = quorate.Timing(heartbeat=0.1, election_min=0.5, election_max=1.0, peer_timeout=10.0)
_CHUNK = 512 << 10
_CHUNK_HEADER = struct.Struct("!QQ")  # chunk header: the chunk's offset in its letter, and the letter's total length
_TICK = 0.5
_ENDING = "this program is shutting down"

_log = logging.getLogger("quorate.networkzero")


def _ignore(outcome: quorate.RequestDone) -> None:
    """The callback for a letter that may be lost. Without a callback, the loss would be logged."""


class Post:
    def __init__(self) -> None:
        self.lock = threading.Condition()
        # Letter handlers, keyed by the letter's kind. Each is called with the sender, the body and the arguments.
        self.readers: dict[str, Callable[..., None]] = {}
        # Each is called with a member's id when that member joins, or when data to or from it may have been lost.
        self.on_met: list[Callable[[str], None]] = []
        self.on_left: list[Callable[[str], None]] = []  # callbacks for a member that has left
        self._outbox: deque[tuple[str, bytes, bool]] = deque()
        self._arriving: dict[str, bytearray] = {}
        # Members that must be sent a hello because data may have been lost. Only the dispatch thread uses this set.
        self._needs_hello: set[str] = set()
        self._failure = ""
        try:
            options = _network.options()
            self._coordinator = quorate.Coordinator(options)
            self._group = self._coordinator.join_group("networkzero", "1", kind="membership", timing=_TIMING)
        except quorate.Error as error:
            raise NetworkZeroError(f"{error.message} (check the QUORATE_* environment variables)") from None
        self.beacon = options.beacon
        self.me: str = self._group.id()
        self.others: set[str] = set()

    def start(self) -> None:
        """Starts the dispatch thread. Register all letter handlers in `readers` first."""
        self._group.on_member_joined(lambda event: self._locked(self._met, event.id))
        self._group.on_member_left(lambda event: self._locked(self._left, event.id))
        self._group.on_message_to_member(lambda event: self._locked(self._arrived, event))
        self._group.on_messages_lost(lambda event: self._needs_hello.add(event.from_))
        self._group.on_events_lost(lambda event: self._locked(self._reload_members, event))
        self._group.on_refused(lambda event: self._locked(self._fail, event.reason))
        self._group.on_security_notice(lambda event: _log.warning("%s", event.sentence))
        threading.Thread(target=self._run, name="quorate.networkzero", daemon=True).start()

    def close(self) -> None:
        with self.lock:
            self._failure = _ENDING
        self._coordinator.close()

    def send(self, to: str, head: list[Any], body: bytes = b"", may_be_lost: bool = False) -> None:
        """Queues a letter (the JSON list `head`, then `body`) for the member `to`, without blocking.

        Unless `may_be_lost` is true, a failed send triggers a hello, which starts recovery. Raises NetworkZeroError if
        `body` is too long. The caller must hold the lock.
        """
        if len(body) > _network.LONGEST_MESSAGE:
            raise NetworkZeroError(
                f"message of {len(body)} bytes exceeds the limit of {_network.LONGEST_MESSAGE} bytes: send it in parts"
            )
        letter = json.dumps(head).encode() + b"\n" + body
        self._outbox.extend(
            (to, _CHUNK_HEADER.pack(at, len(letter)) + letter[at : at + _CHUNK], may_be_lost)
            for at in range(0, len(letter), _CHUNK)
        )
        self._empty_outbox()

    def has_room(self) -> bool:
        return not self._outbox

    def wait(self, find: Callable[[], T | None], seconds: float) -> T | None:
        """Waits until `find` returns a true value, and returns that value, or None after `seconds`.

        Raises NetworkZeroError if the transport has failed or been closed, except that closing raises SystemExit in a
        daemon thread. The caller must hold the lock, which is released during the wait.
        """
        deadline = time.monotonic() + seconds
        while not (found := find()):
            if self._failure == _ENDING and threading.current_thread().daemon:
                raise SystemExit  # terminates the daemon thread silently
            if self._failure:
                raise NetworkZeroError(self._failure)
            left = deadline - time.monotonic()
            if not left > 0:
                return None
            self.lock.wait(min(left, threading.TIMEOUT_MAX))
        return found

    def _empty_outbox(self) -> None:
        while self._outbox and not self._failure:
            to, piece, may_be_lost = next_out = self._outbox.popleft()
            try:
                self._group.send_to_member(to, piece, _ignore if may_be_lost else self._hello_if_failed(to))
            except quorate.Error as error:
                if error.code != "would_block":
                    return self._fail(error.message)
                return self._outbox.appendleft(next_out)  # retry after the next dispatch() has freed capacity

    def _hello_if_failed(self, to: str) -> Callable[[quorate.RequestDone], None]:
        return lambda done: self._needs_hello.add(to) if done.error else None

    def _locked(self, handler: Callable[[T], None], argument: T) -> None:
        with self.lock:
            handler(argument)

    def _run(self) -> None:
        next_tick, problem = time.monotonic() + _TICK, ""
        try:
            while not self._failure:
                self._coordinator.dispatch(_TICK)
                with self.lock:
                    # Resend hellos only once per _TICK. Otherwise a hello that fails on a full link would be resent in
                    # a busy loop.
                    if time.monotonic() >= next_tick:
                        next_tick = time.monotonic() + _TICK
                        while self._needs_hello:
                            if (member := self._needs_hello.pop()) in self.others:
                                self._met(member)
                        if (now := self._group.status().beacon_problem) and now != problem:
                            _log.warning("%s", problem := now)
                    self._empty_outbox()
                    self.lock.notify_all()
        except Exception as error:
            with self.lock:
                self._fail(f"the dispatch thread failed: {error!r}")

    def _fail(self, why: str) -> None:
        self._failure = self._failure or why
        self.lock.notify_all()

    def _met(self, member: str) -> None:
        if member != self.me:
            self.others.add(member)
            for tell in self.on_met:
                tell(member)

    def _left(self, member: str) -> None:
        self.others.discard(member)
        self._arriving.pop(member, None)
        for tell in self.on_left:
            tell(member)

    def _reload_members(self, lost: quorate.EventsLost) -> None:
        present = {member.id for member in self._group.members()}
        for member in self.others - present:
            self._left(member)
        for member in present:
            self._met(member)

    def _arrived(self, message: quorate.MessageToMember) -> None:
        try:
            at, length = _CHUNK_HEADER.unpack_from(message.data)
            letter = self._arriving.pop(message.from_, bytearray())
            if at == 0:
                letter.clear()
            if at != len(letter):
                return  # an earlier chunk was lost
            letter += memoryview(message.data)[_CHUNK_HEADER.size :]
            if len(letter) < length:
                self._arriving[message.from_] = letter
                return
            head, _, body = bytes(letter).partition(b"\n")
            kind, *arguments = json.loads(head)
            self.readers[kind](message.from_, body, *arguments)
        except (struct.error, ValueError, TypeError, LookupError, OverflowError, RecursionError) as error:
            _log.debug("ignoring a malformed message from member %s: %r", message.from_, error)
