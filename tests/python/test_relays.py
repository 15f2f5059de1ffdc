"""Checks that the vote of each introductory relay program passes once per group."""

import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from members import Program, enter_own_network, until

import quorate

ROOT = Path(__file__).parents[2]
BIN = Path(os.environ["QUORATE"]).parent
PASSED = r"(.*open \w+ 7:? yes)"


def python_of(page: str) -> list[str | Path]:
    program = (ROOT / page).read_text().partition("```python")[2].partition("\n")[2].partition("```")[0]
    return [sys.executable, "-u", "-c", program]


@pytest.fixture
def started() -> Iterator[list[Program]]:
    if not enter_own_network():
        pytest.skip("the programs use the default beacon, so they need a network namespace")
    programs: list[Program] = []
    yield programs
    for program in programs:
        program.end(signal.SIGKILL)


def settled_members(group: str, count: int, former: set[quorate.MemberId]) -> set[quorate.MemberId]:
    """Waits for a lease holder with `count` live voters, not all of them in `former`, and returns their ids."""

    def look() -> set[quorate.MemberId] | None:
        try:
            with quorate.Inspector.open(group=group, timeout=2) as inspector:
                status = inspector.status().status
        except quorate.Error:
            return None
        voters = {member.id for member in status.members if member.voter and member.alive}
        is_complete = len(voters) == count and status.may_fail == (count - 1) // 2
        return voters if status.lease and is_complete and not voters <= former else None

    return until(look)


@pytest.mark.parametrize(
    ("command", "group", "size"),
    [
        pytest.param([BIN / "readme_program"], "feeder.A", 3, id="readme_cpp"),
        pytest.param(python_of("README.md"), "feeder.A", 3, id="readme_python"),
        pytest.param([BIN / "examples/c/relay"], "feeder.C", 3, id="c"),
        pytest.param(python_of("docs/tutorials/tutorial.md"), "line.7", 2, id="tutorial_python"),
    ],
)
def test_vote_passes_once_despite_a_late_member_new_leaders_and_restarts(
    started: list[Program], command: list[str | Path], group: str, size: int
) -> None:
    if not Path(command[0]).exists():
        pytest.skip(f"{command[0]} is not built")
    names = ["anna", "bert", "carl"][:size]
    members: set[quorate.MemberId] = set()
    for name in names:
        started.append(Program(*command, name))
        if len(started) >= 2:
            members = settled_members(group, len(started), members)
    for program in started:
        program.first(PASSED)

    # Each process is replaced, so the leader is too, and in the end no process has seen the vote.
    for index, name in enumerate(names):
        started[index].end(signal.SIGKILL)
        started.append(Program(*command, name))
        members = settled_members(group, size, members)
    time.sleep(1)  # There is no event to await. A second vote would take milliseconds.
    assert [len(program.all(PASSED)) for program in started] == [1] * size + [0] * size
