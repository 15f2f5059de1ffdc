"""The networkzero state of this process: the addresses it serves, its messages and news, and its shutdown.

The Program object is created on first use, and a forked child creates its own. The caller of a Program method must hold
Post.lock. The exception is end(), which acquires the lock itself.
"""

import contextlib
import itertools
import math
import socket
import threading
import time
import weakref
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Literal

from quorate import _exit, _fork, _green

from ._directory import Directory
from ._network import place_of, places_served_at
from ._post import Post
from .core import NetworkZeroError, SocketAlreadyExistsError, SocketInterruptedError, SocketTimedOutError

_KEPT_NEWS = 100_000  # maximum queued news items per subscription; the oldest are dropped first
_FIRST_NEWS = 0.5  # seconds to delay the first news item, for subscribers that start at the same time
# Minimum seconds between advertising and exiting, for a program that advertises but serves no address. The delay lets
# programs that start at the same time receive the advert.
_SHORTEST_ADVERT = 2.0
_LONGEST_END = 30.0

# The outcome of a sent message. "returned" means that the receiver never consumed it, so it is safe to resend. "lost"
# means that no reply will arrive, although the receiver may have consumed the message.
_Outcome = Literal["replied", "returned", "lost"]


@dataclass
class _Received:
    """A received message. It is kept for as long as its sender may query its outcome."""

    sender: str
    number: int
    body: bytes  # the message in state "queued", the reply in state "replied", and otherwise empty
    state: Literal["queued", "taken", "replied", "forgotten"] = "queued"


@dataclass
class _Served:
    """An address that this program serves. Only `thread` may use it."""

    thread: threading.Thread
    places: list[str]
    messages: deque[_Received] = field(default_factory=deque)
    owed: _Received | None = None  # the consumed message that still needs a reply
    has_published: bool = False


@dataclass
class _Sent:
    """A sent message or ping that is waiting for its reply."""

    to: str
    outcome: _Outcome | None = None
    reply: bytes = b""


@dataclass(order=True)
class _News:
    number: int  # increases in order of arrival
    topic: str
    data: bytes
    read: bool = False


class _Reader:
    """One thread's subscriptions, keyed by address and topic prefix.

    A news item that matches several subscriptions is queued in each, but is delivered only once.
    """

    def __init__(self) -> None:
        self.queues: dict[tuple[str, str], deque[_News]] = {}


class Program:
    def __init__(self) -> None:
        self.post = post = Post()
        self.directory = Directory(post)
        self.discovered: set[str] = set()  # addresses that discover() has returned; only these can be aliased
        self.claims: list[socket.socket] = []
        self._ttls: dict[str, float] = {}
        self._advertised_at = -math.inf
        self._served: dict[str, _Served] = {}  # the addresses that this program serves, keyed by IP:PORT
        self._inboxes: dict[str, _Served] = {}  # where to queue a received message, keyed by place_of(destination)
        # Addresses that this program advertises and that other programs have aliased (see _alias_master()).
        self._followed: set[str] = set()
        self._sent: dict[int, _Sent] = {}
        self._got: dict[str, dict[int, _Received]] = {}  # received messages, keyed by sender, then by message number
        self._numbers = itertools.count()
        self._written_to: set[str] = set()
        self._of_thread = threading.local()
        self._readers: weakref.WeakSet[_Reader] = weakref.WeakSet()
        self._ended = False
        post.readers |= {
            "hello": self._on_hello,
            "message": self._on_message,
            "reply": lambda sender, body, number: self._settle(sender, number, "replied", body),
            "returned": lambda sender, body, number: self._settle(sender, number, "returned"),
            "lost": lambda sender, body, number: self._settle(sender, number, "lost"),
            "inquiry": self._on_inquiry,
            "news": self._on_news,
            "follows": lambda sender, body, address: self._followed.add(address),
            "ping": lambda sender, body, number: post.send(sender, ["reply", number]),
            "bye": self._on_bye,
        }
        post.on_met.append(self._greet)
        post.on_left.append(self._on_left)
        post.start()

    def advertise(self, name: str, address: str, ttl: float) -> None:
        self._ttls[name] = ttl
        self._advertised_at = time.monotonic()
        self.directory.advertise(name, address)

    # ---- messages ----

    def ask(self, address: str, message: bytes, seconds: float) -> bytes:
        place, began = place_of(address), time.monotonic()
        if address in self._followed and not self.directory.listener(place):
            return b"null"
        while to := self.post.wait(lambda: self.directory.listener(place), began + seconds - time.monotonic()):
            number = next(self._numbers)
            sent = self._sent[number] = _Sent(to)
            try:
                self.post.send(to, ["message", place, number, *self._awaited_from(to)], message)
                self.post.wait(lambda: sent.outcome, began + seconds - time.monotonic())
            finally:
                del self._sent[number]
            if sent.outcome == "replied":
                return sent.reply
            if sent.outcome == "lost":
                why = f"the program at {address} exited or became unreachable; it may have received the message"
                raise SocketTimedOutError(time.monotonic() - began, why)
            if sent.outcome is None:
                break
        raise SocketTimedOutError(seconds)

    def take(self, address: str, seconds: float) -> bytes | None:
        if address not in self._served:
            self._alias_master(address)
        served = self._serve(address)
        for place in served.places:
            if place not in self._inboxes:
                self._inboxes[place] = served
                self.directory.tell("listens", place)
        if served.owed and seconds == math.inf:
            raise NetworkZeroError(f"the previous message at {address} has no reply yet: call send_reply_to() first")
        if not self.post.wait(lambda: served.messages and not served.owed and not self._ended, seconds):
            return None
        got = served.owed = served.messages.popleft()
        body, got.body, got.state = got.body, b"", "taken"
        return body

    def reply(self, address: str, body: bytes) -> None:
        served = self._serve(address)
        if not (got := served.owed):
            raise NetworkZeroError(f"no message to reply to at {address}: call wait_for_message_from() first")
        self.post.send(got.sender, ["reply", got.number], body)
        served.owed, got.state, got.body = None, "replied", body
        self._written_to.add(got.sender)
        if got.sender not in self.directory.programs:
            got.state, got.body = "forgotten", b""

    def _serve(self, address: str) -> _Served:
        if address not in self._served:
            places = places_served_at(address)
            # No TCP port is bound, so an abstract Unix socket name reserves the address on this machine. The kernel
            # releases the name when the process exits.
            with contextlib.ExitStack() as undo:
                claims = [undo.enter_context(socket.socket(socket.AF_UNIX)) for _ in places]
                for claim, place in zip(claims, places):
                    try:
                        claim.bind(f"\0networkzero {self.post.beacon} {place.partition('@')[0]}")
                    except OSError as error:
                        raise SocketAlreadyExistsError(f"cannot serve {address}: {error.strerror}") from None
                undo.pop_all()
            self.claims += claims
            self._served[address] = _Served(threading.current_thread(), places)
        served = self._served[address]
        if served.thread is not threading.current_thread():
            raise SocketAlreadyExistsError(f"{address} is already in use by thread {served.thread.name}")
        return served

    def _alias_master(self, address: str) -> None:
        """Makes `address` an alias for this program's first advertised address that it does not serve yet.

        Does nothing unless discover() returned `address` and another program, the master, advertises it. This supports
        networkzero's cluster example, whose nodes wait for messages "from" the master's address but expect the messages
        sent to their own address. The master never listens, yet it sends to every node, including itself. This method
        therefore sends the master a `follows` letter, after which the master's send to itself returns without blocking.
        """
        master = self.directory.advertiser(address) if address in self.discovered else None
        idle = [own for _, own in self.directory.own.adverts.values() if own not in self._served]
        if master and master != self.post.me and idle:
            self._served[address] = self._serve(idle[0])
            self.post.send(master, ["follows", address])

    def _on_message(self, sender: str, body: bytes, place: str, number: int, *awaited: int) -> None:
        got = _Received(sender, number, body)
        self._inboxes[place].messages.append(got)
        earlier = self._got.get(sender, {})
        self._got[sender] = {each: earlier[each] for each in awaited if each in earlier} | {number: got}

    def _awaited_from(self, member: str) -> list[int]:
        return [number for number, sent in self._sent.items() if sent.to == member and not sent.outcome]

    def _settle(self, member: str, number: int, outcome: _Outcome, reply: bytes = b"") -> None:
        if (sent := self._sent.get(number)) and sent.to == member and not sent.outcome:
            sent.outcome, sent.reply = outcome, reply

    # ---- recovery after the transport has lost data ----

    def _greet(self, member: str) -> None:
        self.post.send(member, ["hello"])
        self._on_hello(member, b"")

    def _on_hello(self, sender: str, body: bytes) -> None:
        if not self._ended:
            self.directory.tell_all_to(sender)
        for number in self._awaited_from(sender):
            self.post.send(sender, ["inquiry", number])

    def _on_inquiry(self, sender: str, body: bytes, number: int) -> None:
        # The sender asks what became of its message `number`. The transport preserves order, so a message that has not
        # arrived before this inquiry never will, and the sender may safely resend it.
        got = self._got.get(sender, {}).get(number)
        if not got:
            self.post.send(sender, ["returned", number])
        elif got.state == "replied":
            self.post.send(sender, ["reply", number], got.body)
        elif got.state == "forgotten":
            self.post.send(sender, ["lost", number])

    def _on_left(self, member: str) -> None:
        self._written_to &= self.post.others
        for number in self._awaited_from(member):
            self._settle(member, number, "lost")
        # Drop the stored replies but keep the message numbers. The member may reconnect and ask about these messages.
        # It must then be answered with "lost", because "returned" would make it send them a second time.
        for got in self._got.get(member, {}).values():
            if got.state == "replied":
                got.state, got.body = "forgotten", b""

    # ---- news ----

    def publish(self, address: str, topic: str, data: bytes) -> None:
        served = self._serve(address)
        if not served.has_published:
            self.post.wait(lambda: False, _FIRST_NEWS)
            self.directory.settle()
            served.has_published = True
        self.post.wait(self.post.has_room, math.inf)
        for member, facts in self.directory.programs.items():
            for place in served.places:
                if topic.startswith(tuple(facts.reads.get(place, ()))):
                    self._written_to.add(member)
                    self.post.send(member, ["news", place, topic], data, may_be_lost=True)

    def read(self, addresses: list[str], prefixes: list[str], seconds: float) -> tuple[str, bytes] | None:
        if not hasattr(self._of_thread, "reader"):
            self._of_thread.reader = _Reader()
            self._readers.add(self._of_thread.reader)
        subscribed: dict[tuple[str, str], deque[_News]] = self._of_thread.reader.queues
        wanted = list(itertools.product(map(place_of, addresses), prefixes))
        for subscription in wanted:
            if subscription not in subscribed:
                subscribed[subscription] = deque(maxlen=_KEPT_NEWS)
                self.directory.tell("reads", *subscription)
        queues = [subscribed[subscription] for subscription in wanted]

        def oldest() -> _News | None:
            for queue in queues:
                while queue and queue[0].read:
                    queue.popleft()
            return min((queue[0] for queue in queues if queue), default=None)

        if not (news := self.post.wait(oldest, seconds)):
            return None
        news.read = True
        return news.topic, news.data

    def _on_news(self, sender: str, body: bytes, place: str, topic: object) -> None:
        for reader in self._readers:
            news = _News(next(self._numbers), str(topic), body)
            for (source, prefix), queue in reader.queues.items():
                if source == place and news.topic.startswith(prefix):
                    queue.append(news)

    # ---- shutdown ----

    def end(self) -> None:
        """Shuts down after the peers confirm receipt of this program's replies, news and any adverts that outlive it.

        Waits at most _LONGEST_END seconds for the confirmations, and stops waiting at Ctrl-C. Unlike the other methods,
        this one acquires the lock itself.
        """
        with contextlib.suppress(KeyboardInterrupt, NetworkZeroError), self.post.lock:
            if self._ended:
                return
            # If this program serves addresses, its adverts are useless after it exits. If it only advertises, it does
            # so on behalf of other programs, so its adverts remain for their TTL.
            if self._ttls and not self._served:
                self.post.wait(lambda: False, self._advertised_at + _SHORTEST_ADVERT - time.monotonic())
                for name, (_, address) in self.directory.own.adverts.items():
                    self.directory.tell("bequest", name, self._ttls[name], address)
                self._written_to |= self.post.others
            self._ended = True
            pings = []
            for member in self.post.others:
                taken = [got.number for got in self._got.get(member, {}).values() if got.state != "queued"]
                self.post.send(member, ["bye", *taken])
                if member in self._written_to:
                    number = next(self._numbers)
                    pings.append(self._sent.setdefault(number, _Sent(member)))
                    self.post.send(member, ["ping", number])
            self.post.wait(lambda: all(ping.outcome for ping in pings), _LONGEST_END)
        self.post.close()

    def _on_bye(self, sender: str, body: bytes, *taken: int) -> None:
        self.directory.forget(sender)
        self._got.pop(sender, None)
        for number in self._awaited_from(sender):
            self._settle(sender, number, "lost" if number in taken else "returned")


_program: Program | None = None
_creation_lock = _green.Lock()


@contextlib.contextmanager
def program() -> Iterator[Program]:
    """Yields this process's Program with its lock held. Converts Ctrl-C to SocketInterruptedError."""
    global _program
    _fork.check()
    began = time.monotonic()
    try:
        with _creation_lock:
            if not _program:
                _program = Program()
        with _program.post.lock:
            yield _program
    except KeyboardInterrupt:
        raise SocketInterruptedError(time.monotonic() - began) from None


def _end() -> None:
    if _program:
        _program.end()


def _reset_in_child() -> None:
    global _program, _creation_lock
    for claim in _program.claims if _program else ():
        claim.close()
    _program, _creation_lock = None, _green.Lock()


_exit.register(_end)
_fork.register(_reset_in_child)


def seconds_in(wait: float | None) -> float:
    return math.inf if wait is None else float(wait)
