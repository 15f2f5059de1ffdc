"""Tests scheduled actions: request_action_in(), its min_yes threshold, and hosts without clock synchronization."""

import pytest

import quorate
from quorate.testing import Cluster


def start_voter(cluster: Cluster) -> tuple[quorate.Coordinator, quorate.Group]:
    host = cluster.add()
    group = host.join_group("feeder", "A", size=1)
    group.on_vote_request(lambda request: group.send_vote(request.poll, True))
    cluster.run_until_leader()
    return host, group


def test_an_action_runs_after_its_delay_only_with_at_least_min_yes_votes() -> None:
    with Cluster(seed=1) as cluster:
        _, group = start_voter(cluster)
        due: list[quorate.ActionDue] = []
        results: list[quorate.VoteResult] = []
        group.on_action_due(due.append)
        meant = group.action_time() + 2
        for min_yes in (2, 1):
            group.request_action_in("trip", 2, min_yes=min_yes, on_result=results.append)
        cluster.run_for(3)
        assert [(each.yes(), each.min_yes_unreachable) for each in results] == [(False, True), (True, False)]
        assert [each.scheduled for each in due] == [pytest.approx(meant, abs=1e-3)]


def test_a_host_without_a_time_service_accepts_only_a_delay() -> None:
    with Cluster(seed=1) as cluster:
        host, group = start_voter(cluster)
        cluster.set_time_service(host, False)
        with pytest.raises(quorate.Error, match="no error bound"):
            group.wait(group.request_action("trip", group.action_time() + 2))
        assert group.wait(group.request_action_in("trip", 2)).poll
        cluster.install_time_service(host, "timesyncd")
        assert group.wait(group.request_action("trip", group.action_time() + 2)).poll
