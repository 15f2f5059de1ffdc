"""A proxy that forwards ZooKeeper frames to a server, with fault injection."""

import contextlib
import socket
import struct
import threading


class Relay:
    """A proxy for the server at `port`. If `frames` is set, it closes each connection after that many requests.
    `change` rewrites each request, and must preserve its length."""

    def __init__(self, port, frames=None, change=lambda request: request):
        self.target, self.frames, self.change = port, frames, change
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.lock = threading.Lock()
        self.open = []
        self.connections = 0  # the number of connections forwarded so far
        threading.Thread(target=self.accept, daemon=True).start()

    def lead_to(self, port):
        """Closes all connections and forwards new ones to `port`, or closes them too if it is None."""
        with self.lock:
            self.target = port
            self.end(self.open)
            self.open = []

    @staticmethod
    def end(sockets):
        for each in sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def accept(self):
        while True:
            client, _ = self.listener.accept()
            with self.lock:
                if self.target is None:
                    client.close()
                    continue
                server = socket.create_connection(("127.0.0.1", self.target))
                self.open += [client, server]
                self.connections += 1
            for each in (client, server):
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for direction in (self.pass_requests, self.pass_answers):
                threading.Thread(target=self.run, args=(direction, client, server), daemon=True).start()

    def run(self, direction, client, server):
        with contextlib.suppress(OSError, struct.error):
            direction(client, server)
        self.end((client, server))

    def pass_requests(self, client, server):
        reader, count = client.makefile("rb"), 0
        while count != self.frames:
            head = reader.read(4)
            request = reader.read(struct.unpack(">i", head)[0])
            server.sendall(head + self.change(request))
            count += 1

    @staticmethod
    def pass_answers(client, server):
        while answer := server.recv(1 << 16):
            client.sendall(answer)
