"""Tests fencing_token(), the on_result callback of a vote, and the max_events limit of dispatch()."""

import pytest
from members import PATIENCE, Plant, free_beacon

import quorate


def test_fencing_token_is_set_only_at_the_leader_and_is_ordered(plant: Plant) -> None:
    groups = plant.found(2)
    (leader,) = plant.until(lambda: [group for group in groups if group.am_leader()])
    status = leader.status()
    assert leader.fencing_token() == quorate.FencingToken(status.epoch, status.term)
    assert [group.fencing_token() for group in groups if group is not leader] == [None]
    assert quorate.FencingToken(1, 9) < quorate.FencingToken(2, 1) < quorate.FencingToken(2, 2)


def test_result_callback_receives_only_the_result_of_its_own_request(plant: Plant) -> None:
    (group,) = plant.found(1)
    group.on_vote_request(lambda asked: group.send_vote(asked.poll, True))
    results: list[quorate.VoteResult] = []
    group.request_vote("other", timeout=PATIENCE)
    request = group.request_vote("mine", timeout=PATIENCE, on_result=results.append)
    (result,) = plant.until(lambda: results)
    assert (result.request, result.topic, result.yes(), result.error) == (request, b"mine", True, None)


def test_result_callback_receives_the_error_of_a_failed_request() -> None:
    with quorate.Coordinator(beacon=free_beacon()) as me:
        results: list[quorate.VoteResult] = []
        me.join_group("plant", "A", kind="membership").request_vote("x", on_result=results.append)
        while not results:
            assert me.dispatch(PATIENCE)
        assert results[0].outcome == quorate.Outcome.lost
        assert results[0].error is not None and results[0].error.code == quorate.ErrorCode.not_coordinated


def test_dispatch_handles_at_most_max_events() -> None:
    with quorate.Coordinator(beacon=free_beacon()) as me:
        group = me.join_group("plant", "A", size=1)
        while not group.am_leader():
            me.dispatch(0.01)
        for _ in range(5):
            group.wait(group.send_ordered("x"))
        assert me.dispatch(PATIENCE, max_events=0) == 0
        assert me.dispatch(max_events=2) == 2
        assert me.dispatch() >= 3
        with pytest.raises((ValueError, OverflowError), match="max_events"):
            me.dispatch(max_events=-1)
