"""Updates groups of real processes from earlier releases, and rolls them back. run_rollback_tests.py builds those."""

import shutil
from pathlib import Path

import pytest
from appliances import CURRENT, Site
from members import until

RELEASES = Path(__file__).parents[2] / "build/releases"
PREVIOUS = RELEASES / "0.3.0/build/python"
WITHOUT_START_TOKENS = RELEASES / "0.2.0/build/python"
TIE_BREAKER = {"tie_breaker": True}


def boot_in_turn(site, package, end, **replicated):
    for machine in site.machines:
        getattr(machine, end)()
        machine.boot(package, **replicated)
        site.check()


@pytest.mark.parametrize("size", [1, 2, 3, 12])
@pytest.mark.parametrize("end", ["stop", "kill"])
@pytest.mark.parametrize("founder", [PREVIOUS, CURRENT], ids=["updated", "founded_by_this_release"])
def test_a_group_returns_to_the_previous_release(tmp_path, size, end, founder):
    with Site(tmp_path, size) as site:
        for machine in site.machines:
            machine.boot(founder)
        site.check()
        boot_in_turn(site, CURRENT, "stop")
        boot_in_turn(site, PREVIOUS, end)

        boot_in_turn(site, CURRENT, "stop", version=2, rollback_version=1)
        for _ in range(50):  # enough for a compaction
            site.write(site.machines[0])
        if end == "kill":
            site.cut_power()
        else:
            for machine in site.machines:
                machine.stop()
        for machine in site.machines:
            machine.boot(PREVIOUS)
        site.check()


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_a_group_that_used_set_ready_returns_to_the_previous_release(tmp_path, end):
    with Site(tmp_path, 3) as site:
        for machine in site.machines:
            machine.boot()
        site.check()
        for active in site.machines[:2]:
            for machine in site.machines:
                assert machine.ask("ready on" if machine is active else "ready off")
            until(lambda: active.ask("state")["leads"])
            site.check()
        boot_in_turn(site, PREVIOUS, end)


@pytest.mark.parametrize("founder", [PREVIOUS, CURRENT], ids=["joins", "founds"])
def test_a_tie_breaker_beside_the_previous_release_keeps_the_level(tmp_path, founder):
    with Site(tmp_path, 3) as site:
        old, new, third = site.machines
        old.boot(PREVIOUS)
        if founder == PREVIOUS:
            third.boot(PREVIOUS)
            new.boot(PREVIOUS)
            site.check()
            third.stop()
        third.boot(group=TIE_BREAKER)
        site.write(third)
        if founder == PREVIOUS:
            new.stop()
        new.boot()
        site.check()
        # Only a leader of this release could raise the level.
        old.stop()
        until(lambda: new.ask("state")["leads"])
        old.boot(PREVIOUS)
        site.check()
        assert 0 < new.ask("level") == third.ask("level") < 7
        boot_in_turn(site, PREVIOUS, "stop")


def files_in(directory):
    return {file: (file.stat().st_mtime_ns, file.read_bytes()) for file in directory.rglob("*") if file.is_file()}


@pytest.mark.parametrize("options", [[{"pair": True}] * 2, [{}, {}, TIE_BREAKER]], ids=["pair", "tie_breaker"])
def test_the_previous_release_refuses_level_7_and_changes_no_file(tmp_path, options):
    with Site(tmp_path, len(options)) as site:
        for machine, group in zip(site.machines, options):
            machine.boot(group=group)
        until(lambda: all(machine.ask("level") == 7 for machine in site.machines))
        site.check()
        for machine in site.machines:
            machine.stop()
        for machine in site.machines:
            before = files_in(machine.data_dir)
            machine.boot(PREVIOUS)
            assert machine.program.status() != 0
            machine.program.says("written by a newer version")
            assert files_in(machine.data_dir) == before
        for machine, group in zip(site.machines, options):
            machine.boot(group=group)
        site.check()


def test_a_directory_from_before_the_update_from_0_2_0_is_refused(tmp_path):
    with Site(tmp_path, 3) as site:
        for machine in site.machines:
            machine.boot(WITHOUT_START_TOKENS)
        site.check()
        # The leader is updated last, so it admits the others without their tokens.
        restored, lagging, leader = sorted(site.machines, key=lambda machine: machine.ask("state")["leads"])
        copy = tmp_path / "copy"
        for machine in (restored, lagging, leader):
            machine.stop()
            if machine is restored:
                shutil.copytree(restored.data_dir, copy)
            machine.boot()
            site.check()

        lagging.kill()
        site.write(leader)
        leader.kill()
        restored.kill()
        shutil.rmtree(restored.data_dir)
        copy.rename(restored.data_dir)
        restored.boot()
        lagging.boot()
        until(lambda: restored.program.all("refused (.*outdated copy.*)"))
        leader.boot()
        site.await_writes(lagging)
