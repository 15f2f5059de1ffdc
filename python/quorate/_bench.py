"""The Python member process that `quorate bench python` starts.

It takes the same arguments as the C++ member process, but ignores the mode. It supports that process's commands status,
echo, events and ordered (see bench/member/member_worker.h), and handles the same events, so that both do the same work.
"""

import select
import signal
import sys
from collections.abc import Callable
from time import monotonic_ns

import quorate


class Component:
    def __init__(self, coordinator: quorate.Coordinator, group: quorate.Group) -> None:
        self.coordinator = coordinator
        self.group = group
        self.echoes = 0
        group.on_message_to_leader(self.answer)
        group.on_message_to_member(self.count)
        group.on_message(lambda message: None)

    def answer(self, message: quorate.MessageToLeader) -> None:
        self.group.send_to_member(message.from_, message.data)

    def count(self, message: quorate.MessageToMember) -> None:
        self.echoes += 1

    def dispatch_until(self, done: Callable[[], object]) -> None:
        deadline = monotonic_ns() + 10_000_000_000
        while not done():
            self.coordinator.dispatch(1.0)
            if monotonic_ns() > deadline:
                sys.exit("quorate bench: the Python member received no response within 10 s")

    def status(self) -> list[object]:
        now = self.group.status()
        voters = sum(member.voter for member in now.members)
        alive = sum(member.alive for member in now.members)
        return ["status", now.state, now.leader or "none", voters, alive, int(now.lease), now.commit_index]

    def echo(self, count: int, size: int) -> list[object]:
        samples = []
        for _ in range(count):
            self.echoes = 0
            begin = monotonic_ns()
            self.group.send_to_leader(bytes(size))
            self.dispatch_until(lambda: self.echoes)
            samples.append(monotonic_ns() - begin)
        return ["samples", *samples]

    def events(self, count: int, size: int) -> list[object]:
        for _ in range(count):  # wait() consumes only each send's outcome, so the messages stay queued
            self.group.wait(self.group.send_to_member(self.group.id(), bytes(size)))
        self.echoes = 0
        begin = monotonic_ns()
        self.dispatch_until(lambda: self.echoes == count)
        return ["samples", monotonic_ns() - begin]

    def ordered(self, outstanding: int, milliseconds: int, size: int) -> list[object]:
        samples: list[int] = []
        in_flight = 0
        failed = False

        def propose() -> None:
            def done(outcome: quorate.RequestDone) -> None:
                nonlocal in_flight, failed
                in_flight -= 1
                failed |= outcome.error is not None
                samples.append(monotonic_ns() - asked)

            asked = monotonic_ns()
            self.group.send_ordered(bytes(size), done)

        begin = monotonic_ns()
        while monotonic_ns() < begin + milliseconds * 1_000_000 and not failed:
            while in_flight < outstanding:
                in_flight += 1
                propose()
            self.coordinator.dispatch(1.0)
        self.dispatch_until(lambda: in_flight == 0)
        return ["ordered", "none"] if failed else ["ordered", len(samples), monotonic_ns() - begin, *samples]


def main(arguments: list[str]) -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C ends a measurement without a traceback from each member
    instance, index = arguments[0], int(arguments[1])
    heartbeat, election_min, election_max, peer_timeout = (int(word) / 1e6 for word in arguments[2:6])
    timing = quorate.Timing(
        heartbeat=heartbeat, election_min=election_min, election_max=election_max, peer_timeout=peer_timeout
    )
    seeds = [f"tcp://127.0.0.1:{port}" for port in arguments[7:]]
    listen = seeds.pop(index)
    # Unbuffered, so that select() reports every unread line.
    commands = open(sys.stdin.fileno(), "rb", buffering=0, closefd=False)
    with quorate.Coordinator(component=f"bench-{index}", listen=listen, seeds=seeds, beacon="") as coordinator:
        group = coordinator.join_group("bench", instance, size=len(seeds) + 1, timing=timing)
        component = Component(coordinator, group)
        look_again_at = 0
        while True:
            # Polling stdin costs a system call, so poll at most every 2 ms while events keep arriving.
            if coordinator.dispatch(0.01) and monotonic_ns() < look_again_at:
                continue
            while select.select([commands], [], [], 0)[0]:
                words = commands.readline().decode().split()
                if not words:
                    return
                answer = getattr(component, words[0])(*map(int, words[1:]))
                print(" ".join(map(str, answer)), flush=True)
            look_again_at = monotonic_ns() + 2_000_000


if __name__ == "__main__":
    main(sys.argv[1:])
