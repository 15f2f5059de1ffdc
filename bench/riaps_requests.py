"""Measures a request and its reply between two RIAPS actors, on Quorate and on plain pyzmq sockets.

  PYTHONPATH=build/release/python python3 bench/riaps_requests.py [ROUNDS]

Each variant has a client and a server process on the loopback. The client's handler receives a reply and sends the next
request. The variants take turns in short rounds, so that all of them meet the same load. The baselines are:

  pyzmq      the component's thread polls a REQ or REP socket, as for a RIAPS port
  pyzmq+hop  a second thread owns that socket and relays to the component's, as for the messages of a RIAPS group
"""

import pickle
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import zmq

from quorate import riaps
from quorate.riaps.component import start_together
from quorate.riaps.ports import Ports

VARIANTS = ("quorate", "pyzmq", "pyzmq+hop")
EXCHANGES = 100  # in each round
PAYLOAD = bytes(64)


class Client:
    """Runs a round for each line of standard input, and prints its round-trip times in microseconds."""

    def __init__(self, send: Callable[[object], object]) -> None:
        self._send = send
        self._samples: list[float] = []

    def request(self) -> None:
        self._began = time.perf_counter()
        self._send(PAYLOAD)

    def replied(self) -> None:
        self._samples.append(1e6 * (time.perf_counter() - self._began))
        if len(self._samples) < EXCHANGES:
            return self.request()
        samples, self._samples = self._samples, []
        print(*samples, flush=True)


def run_quorate(address: str) -> None:
    class Actor(riaps.Component):
        port: Any

        def on_port(self) -> None:
            message = self.port.recv_pyobj()
            client.replied() if address else self.port.send_pyobj(message)

    riaps.configure(app="bench", beacon="", seeds=[address] if address else [])
    actor: Any = Actor()
    ports = Ports(clients={"port": ("req", "echo")}) if address else Ports(servers={"port": ("rep", "echo")})
    start_together([(actor, ports)])
    client = Client(actor.port.send_pyobj)
    while address and not actor.port.connected():
        time.sleep(0.01)
    print(actor._riaps.application.core.status().endpoint, flush=True)
    for _ in sys.stdin:
        actor._riaps.loop.submit(client.request).result()


def run_pyzmq(address: str, has_hop: bool) -> None:
    context = zmq.Context()
    port = context.socket(zmq.REQ if address else zmq.REP)
    port.connect(address) if address else port.bind("tcp://127.0.0.1:*")
    print(port.last_endpoint.decode(), flush=True)

    def poller_of(*sockets: Any) -> zmq.Poller:
        poller = zmq.Poller()
        for socket in sockets:
            poller.register(socket, zmq.POLLIN)
        return poller

    def relay(outer: Any, inner: Any) -> None:
        poller = poller_of(outer, inner)
        while True:
            for socket, _ in poller.poll():
                (inner if socket is outer else outer).send_multipart(socket.recv_multipart())

    if has_hop:
        outer, inner, port = port, context.socket(zmq.PAIR), context.socket(zmq.PAIR)
        inner.bind("inproc://hop")
        port.connect("inproc://hop")
        threading.Thread(target=relay, args=(outer, inner), daemon=True).start()

    def send(message: object) -> None:
        port.send_multipart([zmq.Frame(pickle.dumps(message))])

    client, poller = Client(send), poller_of(port, sys.stdin.fileno())
    while True:
        for socket, _ in poller.poll():
            if socket is port:
                message = pickle.loads(port.recv_multipart()[0])
                client.replied() if address else send(message)
            elif sys.stdin.readline():
                client.request()
            else:
                return


def start(variant: str, address: str) -> tuple[Any, str]:
    """Starts a client of `address`, or a server if that is empty. It ends with this process, which closes its input."""
    process: Any = subprocess.Popen([sys.executable, __file__, variant, address], stdin=subprocess.PIPE,
                                    stdout=subprocess.PIPE, text=True)
    return process, process.stdout.readline().strip()


def main(rounds: int) -> None:
    servers = {variant: start(variant, "") for variant in VARIANTS}
    clients = {variant: start(variant, address)[0] for variant, (_, address) in servers.items()}
    samples: dict[str, list[float]] = {variant: [] for variant in VARIANTS}
    for round_ in range(rounds + 1):
        for variant, client in clients.items():
            print(file=client.stdin, flush=True)
            times = client.stdout.readline().split()
            samples[variant] += map(float, times if round_ else ())  # the first round warms up
    for variant, all_ in samples.items():
        print(f"{variant:10} p50 {statistics.median(all_):6.0f} us   p90 {statistics.quantiles(all_, n=10)[8]:6.0f} us")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        main(int(sys.argv[1]) if sys.argv[1:] else 30)
    elif sys.argv[1] == "quorate":
        run_quorate(sys.argv[2])
    else:
        run_pyzmq(sys.argv[2], sys.argv[1] == "pyzmq+hop")
