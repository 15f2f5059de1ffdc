"""Runs the programs of examples/c, also in one group with members in C++ and Python."""

import ctypes
import os
import signal
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from members import Program, enter_own_network, until

import quorate

QUORATE = os.environ["QUORATE"]
EXAMPLES = Path(QUORATE).parent / "examples" / "c"


class Processes:
    """Starts members with the earlier ones as seeds. The first gets an unreachable seed, to disable UDP discovery."""

    def __init__(self, dead_seed: str) -> None:
        self.seeds = [dead_seed]
        self.started: list[Program] = []

    def start(self, *command: str | Path) -> Program:
        # Unlike the interpreter, these programs are checked for leaks under AddressSanitizer.
        self.started.append(Program("env", "-u", "LD_PRELOAD", "-u", "ASAN_OPTIONS", *command))
        return self.started[-1]

    def example(self, name: str, *arguments: str | Path) -> Program:
        assert (EXAMPLES / name).exists(), "install libuv with script/bootstrap, and build the examples"
        member = self.start(EXAMPLES / name, *arguments, *self.seeds)
        self.seeds.append(member.first(r"\w+ listens at (.*)"))
        return member

    def one_may_fail(self) -> bool:
        ask = [QUORATE, "status", "--json", "--connect"]
        return all(b'"may_fail":1' in subprocess.run([*ask, at], capture_output=True).stdout for at in self.seeds[1:])


@pytest.fixture
def processes() -> Iterator[Processes]:
    enter_own_network()  # Other tests use the relay example's group name too.
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        processes = Processes(f"tcp://127.0.0.1:{unused.getsockname()[1]}")
        yield processes
        for member in processes.started:
            member.end(signal.SIGKILL)


def test_three_relays_vote_and_exit_cleanly(processes: Processes) -> None:
    relays = [processes.example("relay", name) for name in ("anna", "bert", "carl")]
    for relay in relays:
        relay.says("open breaker 7: yes")
    assert [relay.end(signal.SIGTERM) for relay in relays] == [0, 0, 0]


@pytest.mark.parametrize("victim", ["c", "cpp"])
def test_c_cpp_and_python_vote_before_and_after_the_leader_is_killed(processes: Processes, victim: str) -> None:
    programs = {"c": processes.example("relay", "c")}
    programs["cpp"] = processes.start(QUORATE, "member", "--json", "--group=feeder.C", "--size=3", "--name=cpp",
                                      "--vote=yes", "--beacon=off", f"--seed={processes.seeds[1]}")
    with quorate.Coordinator(component="python", beacon="", seeds=processes.seeds) as coordinator:
        feeder = coordinator.join_group("feeder", "C", size=3)
        feeder.on_vote_request(lambda request: feeder.send_vote(request.poll, True))

        def vote(topic: str, min_yes: int = 0) -> tuple[str, int]:
            """Runs a vote, and returns its outcome and the number of eligible voters. An election may abort it."""
            results: list[quorate.VoteResult] = []
            feeder.request_vote(topic, kind="consensus", timeout=10, min_yes=min_yes, on_result=results.append)
            result = until(lambda: results, coordinator)[0]
            return result.outcome, result.electorate

        def victim_leads() -> bool:
            """Returns whether the victim leads. If not, moves leadership to this member, and then to the victim."""
            ids = {member.name: member.id for member in feeder.members()}
            leader = feeder.leader()
            if feeder.am_leader() and victim in ids:
                feeder.set_priority(0)
                feeder.transfer_leadership(ids[victim])
            elif leader and leader not in (ids.get(victim), feeder.id()):
                feeder.set_priority(1)
            return victim in ids and leader == ids[victim]

        until(lambda: feeder.status().may_fail == 1, coordinator)
        until(lambda: vote("open breaker 7") == ("yes", 3))
        until(lambda: vote("open breaker 8") == ("no", 3))  # Only the C member objects.
        programs["c"].says("open breaker 8: no")
        programs["cpp"].says('"outcome":"no"')

        until(victim_leads, coordinator)
        assert programs.pop(victim).end(signal.SIGKILL) == -signal.SIGKILL
        until(lambda: feeder.size() == 2, coordinator)
        until(lambda: vote("open breaker 7") == ("no", 2))  # The victim is absent.
        until(lambda: vote("open breaker 7", min_yes=2) == ("yes", 2))
        until(lambda: vote("open breaker 8", min_yes=2) == ("yes" if victim == "c" else "no", 2))
        assert programs.popitem()[1].end(signal.SIGTERM) == 0


def test_a_standby_controller_takes_over_without_a_jump_in_its_output(processes: Processes, tmp_path: Path) -> None:
    controllers = [processes.example("controller", tmp_path / "motor", name) for name in ("anna", "bert", "carl")]
    until(processes.one_may_fail)

    since = {each: len(each.lines) for each in controllers}
    active = until(lambda: [each for each in controllers if each.all(r"(output 60\.0 speed 50\.0)", since[each])])[0]
    active.end(signal.SIGKILL)
    controllers.remove(active)

    since = {each: len(each.lines) for each in controllers}
    successor = until(lambda: [each for each in controllers if each.all("(output) .*", since[each])])[0]
    assert float(successor.all("takeover: output .* -> (.*)")[-1]) == pytest.approx(60, abs=1)  # A cold start gives 0.
    assert [each.end(signal.SIGTERM) for each in controllers] == [0, 0]


def test_the_c_library_works_through_dlopen_beside_another_copy_of_quorate(processes: Processes) -> None:
    library = ctypes.CDLL(os.environ["QUORATE_C_LIBRARY"])
    options, in_c = ctypes.c_void_p(), ctypes.c_void_p()
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.join_group("dlopen", "A")
        assert library.quorate_options_create(ctypes.byref(options)) == 0
        assert library.quorate_options_set_string(options, b"beacon", b"") == 0
        assert library.quorate_options_set_string(options, b"seed", group.status().endpoint.encode()) == 0
        assert library.quorate_coordinator_create(b"c", ctypes.byref(in_c)) == 0
        assert library.quorate_join(in_c, b"dlopen", b"A", options, None) == 0
        until(lambda: group.size() == 2, coordinator)
        library.quorate_options_destroy(options)
        library.quorate_coordinator_destroy(in_c)
