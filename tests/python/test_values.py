"""The values that handlers receive can be kept, compared, hashed, copied and pickled."""

import copy
import dataclasses
import pickle

import pytest

import quorate


def test_a_watch_event_can_be_compared_copied_and_pickled(plant):
    (anna,) = plant.found(1)
    registry, changes = anna.registry(), []
    anna.wait(registry.create("/web/a/b", "data", make_parents=True))
    anna.wait(registry.set("/web", '{"threads": 1}'))

    @registry.watch("/web")
    def view(change):
        changes.append(change)

    (change,) = plant.until(lambda: changes)
    assert change.node == registry.find("/web") != registry.find("/web/a") and change.node in {registry.find("/web")}
    assert copy.deepcopy(change) == change and dataclasses.asdict(change)["node"] == change.node
    anna.wait(registry.set("/web", '{"threads": 2}'))
    assert change.node != registry.find("/web")
    plant.coordinators[0].close()
    assert quorate.properties_of(change.node) == {"threads": "1"}
    restored = pickle.loads(pickle.dumps(change))
    assert restored == change and not quorate.Node().child("a") and quorate.Node().children() == []
    with pytest.raises(quorate.Error, match="unpickled"):
        restored.node.children()


def test_events_and_errors_compare_equal_after_pickling(plant):
    (anna,) = plant.found(1)
    received = []
    anna.on_message(received.append)
    anna.send_ordered("x")
    anna.registry().remove("/none", done=received.append)
    message, done = plant.until(lambda: len(received) == 2 and received)
    for value in (message, done.error, anna.fencing_token()):
        assert pickle.loads(pickle.dumps(value)) in {value}
    assert pickle.loads(pickle.dumps(done)) == done


def test_a_lease_can_be_copied_and_its_repr_shows_the_token(plant):
    (anna,) = plant.found(1)
    leases = []
    quorate.Lease.take(anna.registry(), "/lease", quorate.LeaseOptions("anna", 60), leases.append)
    (lease,) = plant.until(lambda: leases)
    assert copy.deepcopy(lease) == lease and str(lease.token()) in repr(lease) and not quorate.Lease().held


@pytest.mark.parametrize("outcome", ["yes", "no"])
def test_a_boolean_method_used_without_parentheses_has_the_truth_value_of_its_result(outcome):
    result = quorate.VoteResult(outcome=outcome)
    assert bool(result.yes) is result.yes() is quorate.VoteResult.yes(result) is (outcome == "yes")
    assert result.yes == (outcome == "yes")
    assert not quorate.Node().exists and quorate.RequestDone().ok


def test_requests_with_the_same_id_are_equal_unless_different_group_objects_issued_them(plant):
    first, second = (group.sync() for group in plant.found(2))
    assert first == quorate.Request(int(first)) == first and first != second


def test_metrics_can_be_pickled_and_copied(plant):
    (anna,) = plant.found(1)
    metrics = anna.metrics()
    latency = metrics.commit_latency
    for seconds in (1e-9, 0.003, 0.003, 99):
        latency.add(seconds)
    assert pickle.loads(pickle.dumps(metrics)) == copy.deepcopy(metrics) == copy.copy(metrics) == metrics
    copied = copy.copy(latency)
    copied.add(1)
    assert copied.count() == latency.count() + 1
