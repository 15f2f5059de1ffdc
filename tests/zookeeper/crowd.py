"""Connects 10,000 clients with 100,000 watches to one server. Each client must receive exactly its own events, and the
server must keep serving reads.

Usage: crowd.py [CLIENTS [WATCHES_OF_EACH]]"""

import concurrent.futures
import resource
import sys
import time

import servers
import wire
from wire import access, data, flag, number


def memory_mib(process):
    with open(f"/proc/{process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) // 1024 for line in status if line.startswith("VmRSS"))


def slowest(client, times=100):
    """Returns the maximum latency of `times` reads, in milliseconds."""
    longest = 0
    for _ in range(times):
        begin = time.monotonic()
        assert client.call(wire.EXISTS, data("/0") + flag(False))["err"] == 0
        longest = max(longest, time.monotonic() - begin)
    return round(1000 * longest, 1)


def main(count=10_000, watches=10):
    needed = count + 100
    if resource.getrlimit(resource.RLIMIT_NOFILE)[1] < needed:
        servers.skip(f"this machine allows no {needed} descriptors")
    resource.setrlimit(resource.RLIMIT_NOFILE, (needed, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    with servers.Ensemble(1, tick_ms=3000) as ensemble:
        port = ensemble[0].port
        first = wire.Connection(port, session=(0, b"\0" * 16, 60_000))
        for i in range(watches):
            assert first.call(wire.CREATE, data(f"/{i}") + data("") + access(wire.OPEN) + number(0))["err"] == 0
        empty = memory_mib(ensemble[0].process)
        begin = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(100) as together:
            clients = list(together.map(
                lambda _: wire.Connection(port, session=(0, b"\0" * 16, 60_000)), range(count)))
        assert all(client.session for client in clients)
        print(f"{count} clients after {time.monotonic() - begin:.1f} s")
        for client in clients:
            for i in range(watches):
                client.ask(wire.GET_DATA, data(f"/{i}") + flag(True))
        for client in clients:
            for _ in range(watches):
                assert client.next()["err"] == 0
        print(f"{count * watches} watches, {memory_mib(ensemble[0].process) - empty} MiB more; "
              f"the slowest of 100 reads: {slowest(first)} ms")
        begin = time.monotonic()
        for i in range(watches):
            assert first.call(wire.SET_DATA, data(f"/{i}") + data("x") + number(-1))["err"] == 0
        for client in clients:
            events = client.take_events()
            assert events == [(3, 3, f"/{i}".encode()) for i in range(watches)], events
        print(f"all were told after {time.monotonic() - begin:.1f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
