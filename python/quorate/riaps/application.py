"""The leaderless group that connects the ports of an application's components."""

import zlib
from collections import deque
from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

import quorate

from .errors import BuildError, as_port_error
from .loop import BATCH, Loop
from .ports import MAX_QUEUED, Inbox, Port, checked

# The name of the advert that lists a member's rep, srv and ans ports.
_SERVERS: Final = "riaps-servers"
_MEMBER_EVENTS: Final = {quorate.Joined, quorate.MemberJoined, quorate.MemberChanged, quorate.MemberLeft}


class Application:
    """One component's membership in the group of its application.

    Handling an event never runs a component's handler, but only queues the call. A port's recv() can therefore take
    events from inside a handler, while it waits for its message.
    """

    def __init__(self, loop: Loop, core: quorate.Group, uuid: str, on_peer: Callable[[str, str], None]) -> None:
        self.loop = loop
        self.core = core
        self.subscribers: dict[str, list[Callable[[quorate.News], None]]] = {}
        # Gets the events that concern request ports, with the loop's lock held.
        self.to_request_ports: Callable[[quorate.Event], None] = lambda _: None
        self._uuid = uuid
        self._on_peer = on_peer
        self._peers: set[str] = set()
        self._calls: deque[Callable[[], None]] = deque()
        self._dropped = 0  # messages that did not fit into `_calls`, and have not been reported yet
        self._servers: dict[str, list[tuple[str, int]]] = {}  # caches servers() until the membership changes
        loop.groups[core], loop.port_group = self._handle, core

    def announce(self, published: Iterable[str], served: Iterable[str]) -> None:
        """Shows this component's process and its ports to the other members."""
        try:
            self.core.set_property("uuid", self._uuid)
            self.core.set_property("publishes", " ".join(map(_short, published)))
            if address := " ".join(map(_short, served)):
                quorate.advertise(self.core, _SERVERS, address)
        except quorate.Error as error:
            raise BuildError(f"cannot announce the ports; at most 113 may publish, and 113 may serve: {error.message}"
                             ) from error

    def shown(self, name: str) -> list[str]:
        """Returns the whitespace-separated words of the property `name`, collected from all members."""
        return [word for member in self.core.members() for shown in member.properties if shown.name == name
                for word in shown.value.split()]

    def servers(self, channel: str) -> list[tuple[str, int]]:
        """Returns the reachable ports that serve `channel`, each as a member and a position in its advert."""
        with self.loop.lock:
            if channel not in self._servers:
                self._servers[channel] = [
                    (advert.from_, index) for advert in quorate.discover_all(self.core) if advert.name == _SERVERS
                    for index, word in enumerate(advert.address.split()) if word == _short(channel)]
            return self._servers[channel]

    def run_handlers(self) -> float | None:
        """Makes the queued calls to subscribers and to handlePeerStateChange. This is one of Loop.tasks."""
        if not self._calls:
            return None
        if self._dropped:
            self.loop.logger.warning("%d published messages were lost while the component waited", self._dropped)
            self._dropped = 0
        for _ in range(BATCH):
            if not self._calls or self.loop.is_stopping:
                return None
            self.loop.call(self._calls.popleft())
        return 0.0

    def _handle(self, event: quorate.Event) -> None:
        if type(event) is quorate.News:
            if len(self._calls) >= MAX_QUEUED:
                self._dropped += 1
                return
            for subscriber in self.subscribers.get(event.topic.decode(errors="replace"), []):
                self._calls.append(partial(subscriber, event))
            return
        if type(event) in _MEMBER_EVENTS:
            self._servers.clear()
            before, self._peers = self._peers, set(self.shown("uuid")) - {self._uuid}
            for uuid in before ^ self._peers:
                self._calls.append(partial(self._on_peer, "off" if uuid in before else "on", uuid))
        self.to_request_ports(event)


def _short(channel: str) -> str:
    """Returns the CRC-32 of a port's channel, as 8 hexadecimal digits.

    A member lists its channels in one property of at most 1 KiB. With checksums, 113 ports fit.
    """
    return f"{zlib.crc32(channel.encode()):08x}"


class Publisher(Port):
    """A `pub` port. It uses quorate.Group.publish(), with the message type as the topic."""

    def __init__(self, application: Application, message_type: str) -> None:
        self._core = application.core
        self._type = message_type

    def send(self, msg: bytes) -> bool:
        """Sends `msg` to all ports that subscribe to this message type."""
        with as_port_error():
            self._core.publish(self._type, checked(msg))
        return True


class Subscriber(Inbox, Port):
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
