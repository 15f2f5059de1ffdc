"""Tests readiness, tie-breakers, pairs and submit_as_leader() through the Python API."""

import asyncio
import signal
import sys

import pytest
from members import Program, until
from test_replicated import Table

import quorate

OTHER_MEMBER = """
import sys, quorate
from members import CALM
me = quorate.Coordinator(component="bert", beacon=sys.argv[1])
pair = me.join_group("feeder", "A", size=2, pair=True, timing=CALM)
while True:
    me.dispatch(1)
"""


def test_the_ready_member_gets_the_lease_and_alone_submits_as_leader(plant):
    third = plant.join("third", 3, tie_breaker=True, priority=9)
    anna, bert = plant.join("anna", 3), plant.join("bert", 3)
    assert anna.metrics().program_state == ""
    anna.wait(anna.set_ready(False, "no device"))
    bert.wait(bert.set_ready(True))
    with pytest.raises(quorate.Error, match="tie"):
        third.wait(third.set_ready(True))
    standby, active = (quorate.Replicated(group, "table", Table()) for group in (anna, bert))
    plant.until(lambda: bert.am_leader() and standby.is_current() and active.is_current())
    plant.until(lambda: [each.metrics().program_state for each in (anna, bert)] == ["failed", "active"])
    plant.until(lambda: anna.leader() == bert.id())  # during an election, the error would be no_leader

    with pytest.raises(quorate.Error) as refused:
        anna.wait(standby.submit_as_leader("alarm=off"))
    assert refused.value.code == "not_leader"
    assert bert.wait(active.submit_as_leader("alarm=on")).data == b""

    async def clear():
        return await active.submit_as_leader(b"alarm=off")

    assert asyncio.run(clear()).data == b"on"


@pytest.mark.parametrize("caller", ["group", "asyncio", "inspector"])
def test_a_pair_continues_alone_after_the_other_member_is_killed(plant, caller):
    anna = plant.join("anna", 2, pair=True)
    bert = Program(sys.executable, "-c", OTHER_MEMBER, plant.beacon)
    try:
        plant.until(lambda: anna.registry().session() == "connected" and anna.has_quorum())
        anna.wait(anna.registry().create("/before"))
        assert anna.status().pair and anna.status().silent_peer == ""
    finally:
        status = bert.end(signal.SIGKILL)
    assert status == -signal.SIGKILL
    until(lambda: anna.status().silent_peer == "bert")

    async def await_request():
        await anna.continue_alone()

    if caller == "group":
        anna.wait(anna.continue_alone())
    elif caller == "asyncio":
        asyncio.run(await_request())
    else:
        with quorate.Inspector.open(group="feeder.A", beacon=plant.beacon, timeout=7) as inspector:
            assert inspector.continue_alone().error is None
    plant.until(anna.am_leader)
    anna.wait(anna.registry().create("/before/after"))
