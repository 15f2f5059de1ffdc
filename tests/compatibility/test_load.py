"""Updates a group from the previous release and rolls it back, while every member keeps requests outstanding."""

from pathlib import Path

import pytest
from appliances import CURRENT, Site
from members import until
from previous_release import BUILD

PREVIOUS = BUILD / "python"
PROGRAM = Path(__file__).with_name("busy_member.py")


def await_load(site):
    """Waits until the group is complete, and each member has committed 1,000 further requests of each kind."""
    for machine in site.machines:
        until(lambda: machine.ask("is_ready") and machine.ask("load"))
    before = [machine.ask("progress") for machine in site.machines]
    for machine, counts in zip(site.machines, before):
        until(lambda: all(count >= counts[kind] + 1000 for kind, count in machine.ask("progress").items()))


@pytest.mark.parametrize("end", ["stop", "kill"])
@pytest.mark.parametrize("durable", [False, True], ids=["volatile", "durable"])
def test_a_busy_group_loses_no_write_in_an_update_and_a_rollback(tmp_path, durable, end):
    group = {"durable": True} if durable else {"data_dir": ""}
    reports = []
    with Site(tmp_path, 3) as site:
        for machine in site.machines:
            machine.boot(PREVIOUS, group=group, program=PROGRAM)
        await_load(site)
        for package in CURRENT, PREVIOUS:
            # The leader comes last, so that each release leads members of the other one.
            for machine in sorted(site.machines, key=lambda each: each.ask("leads")):
                reports.append(machine.ask("acknowledged"))
                getattr(machine, end)()
                machine.boot(package, group=group, program=PROGRAM)
                await_load(site)
        for machine in site.machines:
            until(lambda: machine.ask("pause"))
            reports.append(machine.ask("acknowledged"))
        state, *others = [until(lambda: machine.ask("state")) for machine in site.machines]

    assert others == [state, state]
    assert state["in_order"]
    for report in reports:
        assert report["faults"] == []
        assert state["nodes"][report["source"]] >= report["write"]
        applied = state["ranges"][report["source"]]
        for begin, stop in report["commands"]:
            assert any(first <= begin and stop <= last for first, last in applied), (report, applied)
