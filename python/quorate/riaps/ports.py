"""A component's timers, publisher ports and subscriber ports."""

import math
import pickle
import struct
import time
import zlib
from collections.abc import Callable, Iterable
from typing import Any

import quorate

from .errors import OperationError, PortError, as_port_error
from .loop import Loop


def checked(message: bytes) -> bytes:
    if not isinstance(message, (bytes, bytearray, memoryview)):
        raise TypeError(f"a message must be bytes, not {type(message).__name__}: use a *_pyobj method to send objects")
    return bytes(message)


class Inbox:
    """Holds the message for the current handler call. The next message replaces it even if it is unread."""

    def __init__(self) -> None:
        self.sendTime = 0.0
        self.recvTime = 0.0
        self._message = b""
        self._unread = False

    def recv(self) -> bytes:
        if not self._unread:
            raise PortError("there is no message to receive", PortError.EFAULT)
        self._unread = False
        return self._message

    def recv_pyobj(self) -> Any:
        """Receives and unpickles the message. Unpickling lets the sender run arbitrary code in this process."""
        return pickle.loads(self.recv())

    def msg(self) -> bytes:
        """Returns the last message. Unlike recv(), this does not consume it."""
        return self._message

    def msg_pyobj(self) -> Any:
        return pickle.loads(self._message)

    def get_sendTime(self) -> float:
        return self.sendTime

    def get_recvTime(self) -> float:
        return self.recvTime

    def _put(self, message: bytes, sent_ns: int = 0, received_ns: int = 0) -> None:
        self._message, self._unread = message, True
        self.sendTime, self.recvTime = sent_ns / 1e9, received_ns / 1e9


class Timer(Inbox):
    """A timer port. With a period, it fires repeatedly. Without one it is sporadic: it fires once per launch().

    A sporadic timer fires after the delay set by setDelay(). Times are in seconds. The timer's message is the
    time.time() at which it fired. Firings that a busy component misses are skipped.
    """

    def __init__(self, loop: Loop, handler: Callable[[], None], period: float | None) -> None:
        super().__init__()
        self._loop = loop
        self._handler = handler
        self._period = _positive(period) if period else None
        self._delay: float | None = None
        self._due: float | None = None
        loop.timers.append(self._tick)
        if period:
            self.launch()

    def recv(self) -> bytes:
        """Returns the firing time packed as a C float, as RIAPS does."""
        return struct.pack("f", self.recv_pyobj())

    def recv_pyobj(self) -> Any:
        return pickle.loads(super().recv())

    def getPeriod(self) -> float | None:
        return self._period

    def setPeriod(self, period: float) -> None:
        """Sets the period, which takes effect after the next firing."""
        if self._period is None:
            raise OperationError("cannot set the period of a sporadic timer: use setDelay()")
        self._period = _positive(period)

    def getDelay(self) -> float | None:
        return self._delay

    def setDelay(self, delay: float) -> None:
        self._delay = _positive(delay)

    def launch(self) -> None:
        span = self._period or self._delay
        if span is None:
            raise OperationError("call setDelay() before launch()")
        with self._loop.lock:
            self._due = time.monotonic() + span
        self._loop.wake()

    def running(self) -> bool:
        return self._due is not None

    def cancel(self) -> None:
        """Skips the next firing."""
        with self._loop.lock:
            self._due = self._due + self._period if self._due and self._period else None

    def halt(self) -> None:
        """Stops the timer until launch() is called."""
        with self._loop.lock:
            self._due = None

    def _tick(self) -> float | None:
        with self._loop.lock:
            now = time.monotonic()
            if self._due is None or now < self._due:
                return self._due
            self._due = now + self._period - (now - self._due) % self._period if self._period else None
        self._put(pickle.dumps(time.time()))
        self._loop.call(self._handler)
        return self._due


def _positive(seconds: float) -> float:
    if not (isinstance(seconds, (int, float)) and 0 < seconds < math.inf):
        raise OperationError(f"invalid timer period or delay {seconds!r}: expected a positive number of seconds")
    return seconds


class Application:
    """Connects an application's components through a leaderless group.

    A port's message is sent with quorate.Group.publish(), using the message type as the topic.
    """

    def __init__(self, loop: Loop, core: quorate.Group, uuid: str, published: Iterable[str],
                 on_peer: Callable[[str, str], None]) -> None:
        self.loop = loop
        self.core = core
        self.subscribers: dict[str, list[Callable[[quorate.News], None]]] = {}
        self._uuid = uuid
        self._on_peer = on_peer
        self._peers: set[str] = set()
        loop.groups[core] = self._handle
        core.set_property("uuid", uuid)
        core.set_property("publishes", " ".join(map(_short, published)))

    def shown(self, name: str) -> list[str]:
        """Returns the whitespace-separated words of the property `name`, collected from all members."""
        return [word for member in self.core.members() for shown in member.properties if shown.name == name
                for word in shown.value.split()]

    def _handle(self, event: quorate.Event) -> None:
        match event:
            case quorate.News():
                for subscriber in self.subscribers.get(event.topic.decode(errors="replace"), []):
                    self.loop.call(subscriber, event)
            case quorate.Joined() | quorate.MemberJoined() | quorate.MemberChanged() | quorate.MemberLeft():
                before, self._peers = self._peers, set(self.shown("uuid")) - {self._uuid}
                for uuid in before ^ self._peers:
                    self.loop.call(self._on_peer, "off" if uuid in before else "on", uuid)


def _short(message_type: str) -> str:
    """Returns the CRC-32 of a message type's name, as 8 hexadecimal digits.

    A member lists its published types in one property of at most 1 KiB. With checksums, 113 ports fit.
    """
    return f"{zlib.crc32(message_type.encode()):08x}"


class Publisher:
    """A `pub` port."""

    def __init__(self, application: Application, message_type: str) -> None:
        self._core = application.core
        self._type = message_type

    def send(self, msg: bytes) -> bool:
        """Sends `msg` to all ports that subscribe to this message type."""
        with as_port_error():
            self._core.publish(self._type, checked(msg))
        return True

    def send_pyobj(self, msg: Any) -> bool:
        return self.send(pickle.dumps(msg))


class Subscriber(Inbox):
    """A `sub` port."""

    def __init__(self, application: Application, message_type: str, handler: Callable[[], None]) -> None:
        super().__init__()
        self._application = application
        self._type = message_type
        self._handler = handler
        application.subscribers.setdefault(message_type, []).append(self._take)
        application.core.subscribe(message_type)

    def connected(self) -> int:
        """Returns the number of ports that publish this message type, including this component's own."""
        return self._application.shown("publishes").count(_short(self._type))

    def _take(self, news: quorate.News) -> None:
        self._put(news.data, news.sent_ns, news.received_ns)
        self._handler()
