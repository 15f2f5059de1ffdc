"""Runs the programs of examples/python as processes."""

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from members import Program, until

EXAMPLES = Path(__file__).parents[2] / "examples" / "python"


class Members:
    """Starts members with the earlier ones as seeds. The first gets an unreachable seed, to disable UDP discovery."""

    def __init__(self, nobody: str) -> None:
        self.seeds = [nobody]
        self.started: list[Program] = []

    def example(self, program: str, *arguments: str) -> Program:
        self.started.append(member := Program(sys.executable, EXAMPLES / program, *arguments, *self.seeds))
        self.seeds.append(member.first("listening at (.*)"))
        return member

    def in_cpp(self, *arguments: str) -> Program:
        seeds = [f"--seed={seed}" for seed in self.seeds]
        command = [os.environ["QUORATE"], "member", "--json", "--beacon=off", *seeds, *arguments]
        self.started.append(member := Program(*command))
        return member

    def one_may_fail(self) -> bool:
        ask = [os.environ["QUORATE"], "status", "--json", "--connect"]
        return all(b'"may_fail":1' in subprocess.run([*ask, at], capture_output=True).stdout for at in self.seeds[1:])


@pytest.fixture
def members() -> Iterator[Members]:
    with socket.socket() as nobody:
        nobody.bind(("127.0.0.1", 0))
        members = Members(f"tcp://127.0.0.1:{nobody.getsockname()[1]}")
        yield members
        for member in members.started:
            member.end(signal.SIGKILL)


def voter(members: Members, file: Path) -> Program:
    file.write_text("set point 0.8")
    return members.example("vote.py", file.name, str(file))


def test_vote_example_votes_no_once_the_files_differ_or_a_member_is_absent(members: Members, tmp_path: Path) -> None:
    voters = {name: voter(members, tmp_path / name) for name in ("anna", "bert", "carl")}
    agreed = voters["carl"].first(r"decision (\d+): yes, 3 yes and 0 no of 3")
    for member in voters.values():
        member.first(f"decision {agreed}: (yes), .*")

    (tmp_path / "anna").write_text("set point 0.9")
    refused = voters["anna"].first(r"decision (\d+): no, . yes and [12] no of 3")
    voters["bert"].first(f"decision {refused}: (no), .*")

    until(members.one_may_fail)
    voters.pop(voters["carl"].all(r"(\w+) leads, .*")[-1]).end(signal.SIGKILL)
    one, other = voters.values()
    incomplete = one.first(r"decision (\d+): no, 0 yes and 0 no of 2, 1 absent", since=len(one.lines))
    other.first(f"decision {incomplete}: (no), .*")
    assert one.end(signal.SIGTERM) == 0


def test_vote_example_interoperates_with_a_cpp_member(members: Members, tmp_path: Path) -> None:
    anna, _ = voter(members, tmp_path / "anna"), voter(members, tmp_path / "bert")
    # A Python member must lead, because only vote.py requests votes automatically. --component-timeout makes the C++
    # member transfer leadership while its standard input is idle.
    carl = members.in_cpp("--group=consensus.A", "--size=3", "--vote=yes", "--component-timeout=100")
    anna.first(r"decision (\d+): yes, 3 yes and 0 no of 3")

    carl.type("request-vote consensus 20000 set point 0.9")
    carl.first(r'.*"event":"vote_result".*"outcome":"(no)".*')
    anna.first(r"decision (\d+): no, .* of 3")


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGUSR1], ids=["dies", "hangs"])
def test_standby_takes_over_at_the_stored_set_point(members: Members, fault: signal.Signals) -> None:
    members.example("standby.py", "third")
    anna = members.example("standby.py", "anna")
    anna.first(r"driving at ([1-9]), .*")
    bert = members.example("standby.py", "bert")
    until(members.one_may_fail)

    since = len(bert.lines)
    anna.process.send_signal(fault)
    taken_over = int(bert.first(r"driving at (\d+), .*", since))
    assert taken_over >= 1
    bert.first(f"driving at ({taken_over + 1}), .*", since)
    assert bert.end(signal.SIGTERM) == 0


def test_configuration_example_keeps_the_settings_of_concurrent_writers(members: Members) -> None:
    anna, bert = members.example("configuration.py", "anna"), members.example("configuration.py", "bert")
    for member in anna, bert:
        member.first("(connected)")
    anna.type("threads=4\ncolour=red")
    bert.type("limit=a=b")
    for member in anna, bert:
        member.first(r"version (\d+): \{'colour': 'red', 'limit': 'a=b', 'threads': '4'\}")

    assert anna.process.stdin
    anna.process.stdin.close()  # after EOF, anna must still print the other members' changes
    bert.type("threads=8")
    anna.first(r"version (\d+): \{'colour': 'red', 'limit': 'a=b', 'threads': '8'\}")
    assert anna.end(signal.SIGTERM) == 0
