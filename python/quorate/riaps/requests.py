"""The request ports: req and rep, clt and srv, qry and ans. All three pairs use one protocol.

A request is a Group.ask(), and its reply is the Group.answer(). A query may have any number of replies, so its answer
only confirms its arrival. A member's open questions are limited, so a client port keeps at most one open per server.
A message that has no question to use goes by Group.send_to_member().

A connection in RIAPS outlasts a partition or a stall, but a member is evicted, and the messages in flight are lost.
Each side therefore keeps its unconfirmed messages, and repeats them when the other returns. Numbers expose duplicates.
"""

import struct
import time
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple

import quorate

from .application import Application
from .errors import PortError, port_error
from .ports import Message, Receiver, checked

# The kind of server port that each kind of client port connects to.
SERVER_KINDS: Final = {"req": "rep", "clt": "srv", "qry": "ans"}
# RIAPS waits for a reply without a limit. This is the longest timeout that ask() accepts, in seconds.
_LONGEST_WAIT: Final = 24 * 3600.0
# The number of peers beyond which a port forgets those that have left, oldest first.
_REMEMBERED_PEERS: Final = 1024
# How many messages a port holds for an unreachable peer. This is RIAPS's high-water mark.
MAX_HELD: Final = 100

_LAYOUT: Final = struct.Struct("!?HHQQd")


class _Header(NamedTuple):
    """Precedes the payload of each message."""

    is_reply: bool
    server: int  # the server port's position in its member's advert
    client: int  # the client port's position among its member's client ports
    # Counts a port's messages from 1, but a reply from rep or srv has the number of its request. With 0, there is no
    # payload: a server only confirms, and a client asks the server to repeat its unconfirmed replies.
    number: int
    confirmed: int  # the highest number that the sender has received from the recipient
    sent: float  # the sender's time.time()


@dataclass
class _Peer:
    """A port's record of one port at the other end."""

    received: int = 0  # the highest number that has arrived from it
    # The latest messages that it has not confirmed, each with its number. The last `held` have never been transmitted.
    unconfirmed: deque[tuple[int, bytes]] = field(default_factory=lambda: deque(maxlen=2 * MAX_HELD))
    held: int = 0
    question: str | None = None  # on a server: its open question
    is_asked: bool = False  # on a client: a question to it is open

    def accepts(self, header: _Header) -> bool:
        """Records the arrival of a message. Returns whether it has a payload that has not arrived before."""
        while self.unconfirmed and self.unconfirmed[0][0] <= header.confirmed:
            self.unconfirmed.popleft()
        is_new, self.received = header.number > self.received, max(header.number, self.received)
        return is_new


class Exchange:
    """Routes the events of an application's group to one component's request ports."""

    def __init__(self, application: Application) -> None:
        self.application = application
        self.clients: list[Client] = []
        self.servers: list[Server] = []
        self.asked: dict[int, tuple[str, _Peer]] = {}  # the recipient of each open question, by request id
        self.departed: set[str] = set()  # the members that have left, as long as a port remembers them
        application.to_request_ports = self.handle

    def handle(self, event: quorate.Event) -> None:
        if type(event) is quorate.RequestDone:
            if asked := self.asked.pop(event.request, None):
                asked[1].is_asked = False
                self._route(asked[0], event.data, None)
        elif type(event) is quorate.Question:
            self._route(event.from_, event.data, event.question)
        elif type(event) is quorate.MessageToMember:
            self._route(event.from_, event.data, None)
        else:
            self._follow_members(event)

    def _follow_members(self, event: quorate.Event) -> None:
        if isinstance(event, quorate.MemberLeft):
            self.departed.add(event.id)
            for server in self.servers if event.reason == quorate.Departure.left else ():  # it never returns
                server._peers = {address: peer for address, peer in server._peers.items() if address[0] != event.id}
            self._forget_departed()
        elif isinstance(event, quorate.MemberJoined):
            self.departed.discard(event.id)
            for port in (*self.clients, *self.servers):
                for address in [address for address in port._peers if address[0] == event.id]:
                    port._repeat(address, port._peers[address])
        if isinstance(event, (quorate.MemberJoined, quorate.MemberChanged)):
            for client in self.clients:
                client.connected()  # records its first server

    def _route(self, member: str, data: bytes, question: str | None) -> None:
        """Passes a message to its port. Ignores what is no port's message, such as the empty data of a failure."""
        if len(data) < _LAYOUT.size:
            return
        header = _Header._make(_LAYOUT.unpack_from(data))
        if header.is_reply and header.client < len(self.clients):
            self.clients[header.client]._take_reply(member, header, data[_LAYOUT.size:])
        elif not header.is_reply and header.server < len(self.servers):
            self.servers[header.server]._take_request(member, header, data[_LAYOUT.size:], question)

    def _forget_departed(self) -> None:
        remembered: set[str] = set()
        for port in (*self.clients, *self.servers):
            excess = max(0, len(port._peers) - _REMEMBERED_PEERS)
            for address in [address for address in port._peers if address[0] in self.departed][:excess]:
                del port._peers[address]
            remembered.update(member for member, _ in port._peers)
        self.departed &= remembered


class _RequestPort(Receiver):
    """The part that clients and servers share. The loop's lock guards their state."""

    def __init__(self, exchange: Exchange, kind: str, handler: Callable[[], None] | None) -> None:
        super().__init__(exchange.application.loop, handler)
        self._exchange = exchange
        self._core = exchange.application.core
        self._kind = kind
        self._alternates = kind not in ("qry", "ans")  # each request has exactly one reply
        self._peers: dict[tuple[str, int], _Peer] = {}  # by member and port
        self._number = 0  # the number of the latest message that this port has numbered

    def _wait(self, timeout: float) -> None:
        self._loop.take_port_events(timeout)

    def _transmit(self, member: str, peer: _Peer, data: bytes) -> None:
        raise NotImplementedError

    def _send_to(self, member: str, peer: _Peer, number: int, data: bytes) -> None:
        if member in self._exchange.departed:
            peer.held += 1
        else:
            try:
                self._transmit(member, peer, data)
            except quorate.Error as error:
                raise port_error(error) from error
        peer.unconfirmed.append((number, data))

    def _repeat(self, address: tuple[str, int], peer: _Peer) -> None:
        peer.held = 0
        for _, data in peer.unconfirmed:
            self._transmit(address[0], peer, data)


class Client(_RequestPort):
    """A `req`, `clt` or `qry` port. It sends its requests to the servers in turn.

    A `clt` port must receive each reply before it sends again. A `req` port may send earlier, and then never receives
    the earlier reply. A `qry` port may send and receive in any order.
    """

    def __init__(self, exchange: Exchange, kind: str, channel: str, handler: Callable[[], None] | None) -> None:
        super().__init__(exchange, kind, handler)
        self._channel = channel
        self._index = len(exchange.clients)
        self._server: tuple[str, int] | None = None  # the recipient of the latest request, or else the first server
        self._is_waiting = False  # the latest request's reply has not been received by the component
        exchange.clients.append(self)

    def connected(self) -> int:
        """Returns the number of servers that are reachable now."""
        with self._loop.lock:
            servers = self._exchange.application.servers(self._channel)
            self._server = self._server or next(iter(servers), None)
        return len(servers)

    def send(self, msg: bytes) -> bool:
        """Sends a request. Returns False if this port has never had a server.

        As in RIAPS, a request to a dead server gets no reply, and raises no error unless MAX_HELD queries wait for it.
        """
        payload = checked(msg)
        with self._loop.lock:
            servers = self._exchange.application.servers(self._channel)
            server = servers[self._number % len(servers)] if servers else self._server
            if server is None:
                return False
            if self._is_waiting and self._kind == "clt":
                raise PortError("cannot send before the previous reply is received: call recv() or reset()",
                                PortError.EPROTO)
            peer = self._peers.get(server) or self._peers.setdefault(server, _Peer())
            # A member that has just returned may not have shown its advert yet, and nothing would repeat the request.
            if not servers and all(member.id != server[0] for member in self._core.members()):
                self._exchange.departed.add(server[0])
            if self._alternates and self._is_waiting:
                self.reset()
            if peer.held >= MAX_HELD:
                raise PortError(f"{MAX_HELD} queries wait for a server that is unreachable", PortError.EAGAIN)
            header = _LAYOUT.pack(False, server[1], self._index, self._number + 1, peer.received, time.time())
            self._send_to(server[0], peer, self._number + 1, header + payload)
            self._number += 1
            self._server, self._is_waiting = server, True
        return True

    def recv(self) -> Any:
        """Waits for a reply and returns its bytes. Returns None if this port has never had a server."""
        if not self._has_had_server():
            return None
        if self._alternates and not self._is_waiting:
            raise PortError("cannot receive a reply before a request is sent", PortError.EPROTO)
        return super().recv()

    def recv_pyobj(self) -> Any:
        return super().recv_pyobj() if self._has_had_server() else None

    def reset(self) -> None:
        """Abandons the outstanding requests, and discards the replies that have arrived."""
        with self._loop.lock:
            self._is_waiting = False
            self._queue.clear()
            for peer in self._peers.values():
                peer.unconfirmed.clear()
                peer.held = 0

    def _has_had_server(self) -> bool:
        return self._server is not None or self.connected() > 0

    def _transmit(self, member: str, peer: _Peer, data: bytes) -> None:
        if peer.is_asked:
            self._core.send_to_member(member, data)
        else:
            self._exchange.asked[int(self._core.ask(member, data, _LONGEST_WAIT))] = member, peer
            peer.is_asked = True

    def _repeat(self, address: tuple[str, int], peer: _Peer) -> None:
        # The server may not have noticed the outage, although its replies were lost.
        self._transmit(address[0], peer, _LAYOUT.pack(False, address[1], self._index, 0, peer.received, 0.0))
        super()._repeat(address, peer)

    def _take_reply(self, member: str, header: _Header, payload: bytes) -> None:
        peer = self._peers.get((member, header.server))
        if peer and peer.accepts(header) and (not self._alternates or
                                              (self._is_waiting and header.number == self._number)):
            self._enqueue(Message(payload, header.sent))

    def _received(self, message: Message) -> None:
        self._is_waiting = False


class Server(_RequestPort):
    """A `rep`, `srv` or `ans` port.

    A `rep` or `srv` port must reply to each request before it gets the next one, but may do so from another handler.
    An `ans` port may send any number of replies, to any client that it has heard from.
    """

    def __init__(self, exchange: Exchange, kind: str, handler: Callable[[], None] | None) -> None:
        super().__init__(exchange, kind, handler)
        self._index = len(exchange.servers)
        self._owed = 0  # on rep and srv: the number of the request that has been received and has no reply yet
        exchange.servers.append(self)

    def recv(self) -> bytes:
        """Waits for a request and returns its bytes. Sets `identity` to its client."""
        if self._owed:
            raise PortError("cannot receive a request before the previous one has a reply", PortError.EPROTO)
        return super().recv()

    def send(self, msg: bytes) -> bool:
        """Sends a reply to the client `identity`.

        On an `ans` port, raises PortError if that client is unknown, has stopped, or has MAX_HELD replies waiting.
        """
        payload = checked(msg)
        with self._loop.lock:
            if self._alternates and not self._owed:
                raise PortError("cannot send a reply before a request is received", PortError.EPROTO)
            identity = self.identity or b""
            member, client = identity[:-2].hex(), int.from_bytes(identity[-2:], "big")
            peer = self._peers.get((member, client))
            if peer and (self._alternates or peer.held < MAX_HELD):
                number = self._owed or self._number + 1
                header = _LAYOUT.pack(True, self._index, client, number, peer.received, time.time())
                self._send_to(member, peer, number, header + payload)
                self._number += 1
            elif not self._alternates:
                raise PortError(f"cannot reach the client {identity.hex() or 'without an identity'}", PortError.EROUTE)
            self._owed = 0
            if self._alternates and self._queue:
                self._loop.wake()
        return True

    def _transmit(self, member: str, peer: _Peer, data: bytes) -> None:
        if peer.question:
            self._core.answer(peer.question, data)
            peer.question = None
        else:
            self._core.send_to_member(member, data)

    def _take_request(self, member: str, header: _Header, payload: bytes, question: str | None) -> None:
        address = member, header.client
        peer = self._peers.get(address) or self._peers.setdefault(address, _Peer())
        peer.question = question or peer.question
        if peer.accepts(header):
            identity = bytes.fromhex(member) + header.client.to_bytes(2, "big")
            self._enqueue(Message(payload, header.sent, identity, header.number))
        if question and not self._alternates:
            self._transmit(member, peer, _LAYOUT.pack(True, self._index, header.client, 0, peer.received, 0.0))
        if header.number == 0:
            self._repeat(address, peer)

    def _received(self, message: Message) -> None:
        self._owed = message.number if self._alternates else 0

    def _is_busy(self) -> bool:
        return self._owed != 0

    def _handler_failed(self) -> None:
        self._owed = 0  # In RIAPS, the port would never serve another request.
