"""Tests groups whose members all run on the emulated ARM architecture."""

import re
import shutil

import pytest
from machines import Machine, output_of
from plant import Plant, leader_of, work_together


def test_group_of_three_works_and_survives_a_leader_crash(target: Machine, plant: Plant) -> None:
    members = [plant.start(name, target.quorate) for name in ("anna", "bert", "carl")]
    leader = leader_of(members)
    for member in members:
        member.tells("seats", voters=3)
    work_together(members, members[0])

    term = leader.do("status")["term"]
    leader.kill()
    members.remove(leader)
    leader_of(members, after_term=term).do("create /after all")
    assert [member.reads("/after") for member in members] == ["all", "all"]


def permitted_by(unit: str) -> set[str]:
    """Returns the system calls that the unit's SystemCallFilter allows, with nested sets expanded."""
    listing = output_of("systemd-analyze", "syscall-filter")
    paragraphs = re.findall(r"^(@\S+)\n((?: .*\n)*)", listing, re.M)
    sets = {name: re.findall(r"^ +([@\w-]+)$", lines, re.M) for name, lines in paragraphs}

    def calls(name: str) -> set[str]:
        return set().union(*map(calls, sets[name])) if name in sets else {name}

    return set().union(*map(calls, ["@default", *re.findall(r"^SystemCallFilter=(.*)", unit, re.M)[0].split()]))


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="there is no systemd-analyze")
def test_systemd_units_allow_all_system_calls_of_a_member(target: Machine, plant: Plant) -> None:
    """On 32-bit targets, the system calls that take 64-bit times have different names."""
    trace = plant.folder / "trace"
    traced = [*target.qemu, "-strace", "-D", str(trace), target.quorate[-1]]
    options = ["--size", "1", "--data-dir", str(plant.folder / "data"), "--metrics", "127.0.0.1:0"]
    alone = plant.start("anna", traced, *options, clock="realtime")
    alone.tells("leader_elected")
    alone.do("create /kept yes", "status")
    alone.do("leave")
    alone.process.wait(60)

    told = trace.read_text(errors="replace")
    made = set(re.findall(rf"{alone.process.pid} ([a-z_][a-z_0-9]*)\(", told))
    # qemu prints only the number of a system call that it does not know.
    macros = output_of(f"{target.triplet}-gcc", "-dM", "-E", "-include", "asm/unistd.h", "-x", "c", "/dev/null")
    names = {number: name for name, number in re.findall(r"#define __NR_(\w+) (?:\(.* )?(\d+)\)?$", macros, re.M)}
    made |= {names[number] for number in re.findall(r"Unknown syscall (\d+)", told)}
    assert any("adjtime" in call for call in made)
    for unit in ("quorate@", "quorate-serve@"):
        assert made - permitted_by((target.root / f"usr/lib/systemd/system/{unit}.service").read_text()) == set()
