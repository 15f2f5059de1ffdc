"""Stale leader messages and prepared groups, through the Python package."""

import pytest

import quorate
from quorate.testing import Cluster


@pytest.mark.parametrize("drops", [False, True])
def test_messages_of_a_replaced_leader_are_dropped_only_with_the_option(drops: bool) -> None:
    with Cluster(seed=1) as cluster:
        hosts = [cluster.add(component=name, drop_stale_leader_messages=drops) for name in "abc"]
        groups = [host.join_group("feeder", "A") for host in hosts]
        received: list[quorate.Message] = []
        groups[2].on_message(received.append)
        cluster.elect(hosts[0])
        cluster.isolate(hosts[0])
        groups[0].send("stale")
        cluster.run_for(0.8)
        cluster.heal()
        cluster.run_for(2)
        assert len(received) == (0 if drops else 1)


def test_a_prepared_group_keeps_its_handlers_when_it_is_joined() -> None:
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.prepare_group("island", "A")
        started: list[quorate.Started] = []
        group.on_started(started.append)
        assert coordinator.get_group("island", "A") is None
        assert coordinator.join_group("island", "A", size=1) is group
        coordinator.dispatch(20)
        assert len(started) == 1
