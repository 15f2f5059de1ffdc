"""Kills an ensemble's leader. No client of a follower may lose its session, and all requests must be applied exactly
once and in order.

Usage: failover.py [TIMES]"""

import os
import sys
import time

import servers
import wire
from wire import access, data, number

CLIENTS = 10
UNDER_WAY = 20


class Writer:
    """Writes its own node repeatedly. Each write is conditional on the version that the previous one produces."""

    def __init__(self, port, name):
        self.connection = wire.Connection(port)
        self.path = f"/{name}"
        self.version = 0  # the node's expected version once all sent requests are applied
        self.answered = 0
        made = self.connection.call(wire.CREATE, data(self.path) + data("0") + access(wire.OPEN) + number(1))
        assert made["err"] == 0, made

    def ask(self):
        self.connection.ask(wire.SET_DATA, data(self.path) + data("x" * 100) + number(self.version))
        self.version += 1

    def take(self):
        answer = self.connection.next()
        assert answer is not None, f"{self.path}: the connection is closed"
        assert answer["err"] == 0, f"{self.path}: {answer}: done twice, or out of order"
        self.answered += 1
        assert answer["stat"]["version"] == self.answered, answer


def round_of(ensemble, mark):
    leader = ensemble.leader()
    followers = [server for server in ensemble if server is not leader]
    writers = [Writer(followers[i % 2].port, f"{mark}-{i}") for i in range(CLIENTS)]
    for writer in writers:
        for _ in range(UNDER_WAY):
            writer.ask()
    for writer in writers:
        writer.take()
    killed_at = time.monotonic()
    leader.kill()
    for writer in writers:
        for _ in range(UNDER_WAY):
            writer.ask()
    for writer in writers:
        while writer.answered < writer.version:
            writer.take()
    took = time.monotonic() - killed_at
    for writer in writers:
        assert writer.connection.call(wire.CLOSE)["err"] == 0
    leader.run()
    return took


def main():
    times = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    with servers.Ensemble(3) as ensemble:
        for i in range(times):
            took = round_of(ensemble, i)
            print(f"{CLIENTS} clients went on {1000 * took:.0f} ms after the leader was killed")


if __name__ == "__main__":
    if "QUORATE" not in os.environ:
        servers.skip("QUORATE names no executable")
    main()
