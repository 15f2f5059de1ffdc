"""quorate.testing and its pytest fixture."""

import asyncio
import contextlib
import gc
import os
import random
import re
import signal
import subprocess
import sys
import threading
import time
import traceback
import weakref
from pathlib import Path

import pytest

import quorate
from quorate.testing import Abort, Cluster, Failure

GUIDE = (Path(__file__).parents[2] / "docs/how-to/testing.md").read_text()


def join(host):
    return host.join_group("feeder", "A")


def feeder(host):
    return host.get_group("feeder", "A")


@pytest.fixture
def cluster():
    """Yields a simulated cluster of the hosts a, b and c, with a as leader. components() returns their Groups."""
    with Cluster(seed=1) as made:
        hosts = [made.add(component=name, program=join) for name in "abc"]
        made.elect(hosts[0])
        yield made


def run_python(*arguments, cwd=None, **environment):
    inherited = {name: value for name, value in os.environ.items() if name != "QUORATE_TEST_SEED"}
    inherited["PYTHONPATH"] = str(Path(quorate.__file__).parents[1])
    return subprocess.run([sys.executable, *arguments], cwd=cwd, env=inherited | environment, text=True, timeout=120,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def run_pytest(folder, source, **environment):
    (folder / "test_it.py").write_text(source)
    return run_python("-m", "pytest", "-p", "no:cacheprovider", "--show-capture=no", cwd=folder, **environment)


# ---- hosts and faults ----


def test_a_vote_completes_even_if_the_leader_is_isolated_during_it(cluster):
    leader = cluster.leader()
    a, b, c = cluster.components()
    results = []
    c.on_vote_request(lambda vote: c.send_vote(vote.poll, True))
    b.on_vote_request(lambda vote: (cluster.isolate(leader), b.send_vote(vote.poll, True)))
    b.on_vote_result(results.append)
    a.request_vote("open breaker 7")
    assert cluster.run_until(lambda: results, 5)
    assert results[0].yes()
    assert cluster.run_until_leader() is not leader


def test_a_host_keeps_the_same_coordinator_object_until_it_restarts(cluster):
    a, b, c = cluster.hosts()
    assert isinstance(a, quorate.Coordinator) and cluster.leader() is cluster.run_until_leader("feeder.A") is a
    restarted, plain = cluster.restart(b), cluster.add()
    assert restarted is not b and cluster.hosts() == [a, restarted, c, plain]
    assert cluster.component(b) is feeder(restarted)
    assert "host-4" in repr(plain) and join(cluster.restart(plain))


@pytest.mark.parametrize("keeps_state", [True, False])
def test_keep_state_on_reset_preserves_the_registry_after_a_majority_crashes(keeps_state):
    with Cluster(seed=1) as cluster:
        def program(host):
            return host.join_group("feeder", "A", keep_state_on_reset=keeps_state)

        survivor, *others = [cluster.add(component=name, program=program) for name in "abc"]
        cluster.run_until_leader()
        feeder(survivor).registry().create("/limit", b"7")
        cluster.run_for(1)
        assert feeder(survivor).registry().find("/limit")
        for host in others:
            cluster.crash(host)
        restarted = [cluster.restart(host) for host in others]
        cluster.run_for(5)
        assert cluster.leader() is not None
        assert [bool(feeder(host).registry().find("/limit")) for host in (survivor, *restarted)] == [keeps_state] * 3


def test_a_seed_gives_the_same_run_as_in_cpp():
    with Cluster(seed=1) as cluster:
        terms = [0, 0]

        def program(host):
            group = host.join_group("feeder", "A", refound_after=None)
            cluster.every(host, 0.001, lambda: group.leader() == group.id() and terms.append(group.status().term))

        for name in "abc":
            cluster.add(component=name, program=program)
        with pytest.raises(AssertionError) as raised:
            cluster.run_with_faults(10, lambda: terms[-1] >= terms[-2])
    assert re.findall(r"(?ms)^```text\n(.*?)^```", GUIDE)[0] in str(raised.value)


@pytest.mark.parametrize("option, line", [
    ("long_hangs", "stays hung for"), ("busy_components", "is busy"), ("stops", "was stopped"),
    ("crashes_after_commit", "will not run its completion"), ("clock_steps", "wall clock stepped")])
def test_random_fault_occurs_by_default_and_can_be_turned_off(option: str, line: str) -> None:
    def timeline(**faults: object) -> str:
        with Cluster(seed=1) as cluster:
            def program(host: quorate.Coordinator) -> quorate.Group:
                group = host.join_group("feeder", "A")
                cluster.every(host, 0.5, lambda: group.has_quorum() and group.send_ordered(b"x"))
                return group

            for _ in range(3):
                cluster.add(program=program)
            cluster.run_with_faults(60, lambda: True, interval=0.2, **faults)
            assert len(cluster.components()) == 3
            return cluster.timeline()

    assert line in timeline()
    assert line not in timeline(**{option: False})
    with pytest.raises(TypeError, match=option):
        timeline(**{option: "no"})


def test_finalizer_can_wait_for_a_request_during_a_random_stop() -> None:
    written = []

    class Component:
        def __init__(self, host: quorate.Coordinator) -> None:
            self.group = host.join_group("feeder", "A")

        def __del__(self) -> None:
            try:
                written.append(self.group.wait(self.group.send_ordered(b"stopping"), 1))
            except quorate.Error:  # after a crash, or without a quorum
                pass

    with Cluster(seed=1) as cluster:
        for _ in range(3):
            cluster.add(program=Component)
        cluster.run_with_faults(60, lambda: True, at_once=1, hangs=False, partitions=False)
        assert 0 < len(written) <= cluster.timeline().count("is shutting down")


@pytest.mark.parametrize("fault, end", [("isolate", "heal"), ("pause", "resume"), ("crash", "restart"),
                                        ("power_off", "restart"), ("stop", "restart")])
def test_each_kind_of_leader_fault_causes_a_failover(cluster, fault, end):
    a = cluster.leader()
    getattr(cluster, fault)(a)
    assert cluster.run_until(lambda: cluster.leader() not in (a, None))
    getattr(cluster, end)(*([] if end == "heal" else [a]))
    cluster.run_for(5)
    cluster.elect(a)
    assert cluster.leader() is cluster.hosts()[0]


@pytest.mark.parametrize("fault, arrives", [("partition", []), ("partition_one_way", [b"to a"])])
def test_a_partition_blocks_both_directions_and_a_one_way_partition_only_one(cluster, fault, arrives):
    a, b, _ = cluster.hosts()
    received = []
    getattr(cluster, fault)([a], [b])
    for sender, receiver, text in (a, b, "to b"), (b, a, "to a"):
        feeder(receiver).on_message_to_member(lambda message: received.append(message.data))
        feeder(sender).send_to_member(feeder(receiver).id(), text)
    cluster.run_for(0.01)
    assert received == arrives


def test_clocks_tasks_and_the_network_use_virtual_time(cluster):
    a, b, c = cluster.hosts()
    calls = []
    cluster.every(c, 0.1, lambda: calls.append("hung"))
    cluster.every(0.3, lambda: calls.append("plant"))
    cluster.after(0.5, lambda: cluster.note("half way"))
    cluster.hang(c)
    cluster.set_clock_drift(b, 0.01)
    cluster.step_clock(c, 100)
    assert feeder(c).action_time() - feeder(a).action_time() == pytest.approx(100)
    start, on_b = cluster.now(), b.host_clock().now()
    assert not cluster.run_until(lambda: False, 1)
    assert (cluster.now() - start, b.host_clock().now() - on_b) == pytest.approx((1, 1.01))
    assert calls == ["plant"] * 3 and "half way" in cluster.timeline()
    cluster.set_network(min_delay=0.01, max_delay=0.01)
    feeder(a).wait(feeder(a).send_ordered("x"))
    assert cluster.now() - start == pytest.approx(1.02, abs=0.002)


def test_lease_survives_the_failure_of_one_network_but_not_of_both() -> None:
    with quorate.testing.Cluster(seed=1, networks=2) as cluster:
        for name in "abc":
            cluster.add(component=name, program=lambda host: host.join_group("feeder", "A"))
        cluster.run_until_leader()
        cluster.run_for(1)
        cluster.cut_network(0)
        assert not cluster.run_until(lambda: cluster.leader() is None, 1)
        cluster.cut_network(1)
        assert cluster.run_until(lambda: cluster.leader() is None, 1)
        cluster.set_network(datagrams=False)
        assert "blocked UDP" in cluster.timeline()


@pytest.mark.parametrize("disk, is_kept", [("kept", True), ("erased", False)])
def test_restart_keeps_or_erases_the_disk(disk, is_kept):
    def program(host):
        return quorate.Client(host.join_group("feeder", "A", size=1, durable=True, data_dir="data"))

    with Cluster(seed=1) as cluster:
        host = cluster.add(program=program)
        cluster.component(host).create("/x")
        cluster.restart(host, disk)
        assert bool(cluster.component(host).exists("/x")) == is_kept


@pytest.mark.parametrize("fault", ["crash", "power_off", "stop"])
def test_a_component_lives_until_its_process_ends(cluster, fault):
    class Component:
        def __init__(self, host):
            cluster.every(host, 1, self.cycle)

        def cycle(self):
            pass

    host = cluster.add(program=Component)
    component = weakref.ref(cluster.component(host))
    gc.collect()
    assert cluster.components()[3] is component() is not None
    getattr(cluster, fault)(host)
    assert component() is None and cluster.component(host) is None and len(cluster.components()) == 3


def test_closing_a_coordinator_in_its_handler_stops_its_member(cluster):
    a, b, _ = cluster.hosts()
    departures, calls = [], []
    feeder(a).on_member_left(departures.append)
    feeder(b).on_message(lambda _: (b.close(), calls.clear()))
    cluster.every(b, 0.001, lambda: calls.append(1))
    feeder(a).send_ordered("x")
    cluster.run_for(0.1)
    assert len(departures) == 1 and not calls and len(cluster.components()) == 2
    assert feeder(cluster.restart(b))


# ---- the application API inside the simulation ----


def test_blocking_calls_time_out_on_virtual_time(cluster):
    a, b, _ = cluster.hosts()
    registry = feeder(a).registry()
    cluster.pause(b)
    cluster.isolate(a)
    calls = [lambda: feeder(a).wait(feeder(a).sync(), 0.02), lambda: quorate.add(registry, "/n", 1).wait(0.02),
             lambda: quorate.lock_within(a, registry, "/lock", 0.02)]
    for call in calls:
        start = cluster.now()
        with pytest.raises(quorate.Error, match="unknown_outcome|timeout"):
            call()
        assert cluster.now() - start == pytest.approx(0.02, abs=1e-5)
    lonely = cluster.add()
    start = cluster.now()
    assert lonely.dispatch(100) == 0
    assert quorate.discover(lonely, lonely.join_group("other", "A"), "nothing", 2) is None
    with pytest.raises(quorate.Error, match="no_quorum"):
        quorate.Client(lonely.get_group("other", "A"), timeout=15).create("/x")
    assert cluster.now() - start == pytest.approx(117, abs=0.01)


def test_blocking_lock_discovery_and_counter_calls_complete_in_virtual_time(cluster):
    a, b, _ = cluster.hosts()
    held = quorate.lock_within(a, feeder(a).registry(), "/lock", 1)
    start = cluster.now()
    cluster.after(2, held.release)
    with quorate.Lock(feeder(b).registry(), "/lock") as lock:
        assert lock.held() and 2 < cluster.now() - start < 2.1
    cluster.after(1, lambda: quorate.advertise(feeder(a), "web", "10.0.0.1:80"))
    assert quorate.discover(b, feeder(b), "web", 5).address == "10.0.0.1:80"
    assert quorate.add(feeder(b).registry(), "/n", 7).wait() == 7


def test_recipes_use_the_address_and_process_id_of_the_simulated_host(cluster):
    a, b, c = cluster.components()
    with quorate.register_server(a.registry(), "/web", ":80"), quorate.register_server(b.registry(), "/web", ("", 80)):
        assert cluster.run_until(lambda: len(c.registry().find("/web").children()) == 2)
        nodes = c.registry().find("/web").children()
        servers = {each.name(): int(quorate.properties_of(each)["pid"]) for each in nodes}
    assert servers == {"10.0.0.1:80": 5000000, "10.0.0.2:80": 5000001}
    assert quorate.advertise(b, "light") == "10.0.0.2:49152"


def test_client_retries_across_an_election_and_runs_its_watches(cluster):
    a, b, c = cluster.hosts()
    writer, reader = quorate.Client(feeder(b)), quorate.Client(feeder(c))
    seen = []
    reader.DataWatch("/x")(lambda data, _: seen.append(data and reader.get("/x")[0]))
    cluster.power_off(a)
    writer.create("/x", "1")
    cluster.run_for(0.1)
    assert seen == [None, b"1"]


def test_replicated_and_mirror_copy_state_between_simulated_hosts(cluster):
    class Counter(quorate.StateMachine):
        value = 0

        def apply(self, command, info):
            self.value += 1
            return str(self.value)

        def snapshot(self):
            return str(self.value)

        def restore(self, snapshot):
            self.value = int(snapshot)

    groups, machines = cluster.components(), [Counter() for _ in range(3)]
    replicas = [quorate.Replicated(group, "n", machine) for group, machine in zip(groups, machines)]
    mirrors = [quorate.Mirror(group, "m", 8) for group in groups]
    assert cluster.run_until(lambda: all(each.is_current() for each in replicas))
    assert groups[1].wait(replicas[1].submit("+")).data == b"1"
    mirrors[0].publish(b"state")
    cluster.run_for(0.1)
    assert [each.value for each in machines] == [1, 1, 1] and mirrors[2].read() == b"state"


def request_action(cluster, actuator):
    groups = cluster.components()
    for group in groups:
        group.on_vote_request(lambda vote, group=group: group.send_vote(vote.poll, True))
    groups[1].set_actuator(actuator)
    groups[0].request_action("trip", groups[0].action_time() + 1.2)


def test_setting_a_handler_is_rejected_inside_an_actuator_but_allowed_afterwards(cluster):
    b, start, times = cluster.components()[1], cluster.now(), []

    def actuator(due):
        times.append(cluster.now() - start)
        with pytest.raises(quorate.Error, match="an actuator may only"):
            b.on_message(None)

    request_action(cluster, actuator)
    cluster.run_for(2)
    assert times == [pytest.approx(1.2, abs=0.001)]
    b.on_message(None)


def test_a_log_sink_receives_lines(cluster):
    lines = []
    lonely = cluster.add(log=quorate.LogOptions(quorate.parse_log_levels("debug"), lines.append))
    lonely.join_group("other", "A", size=1)
    cluster.run_for(1)
    assert lines and isinstance(lines[0], quorate.LogLine)


def test_blocking_components_are_deterministic_under_faults():
    def run(seed):
        with Cluster(seed) as cluster:
            def program(host):
                client = quorate.Client(join(host), timeout=0.3)

                def work():
                    try:
                        with quorate.lock_within(host, client.registry, "/lock", 0.1):
                            cluster.note(client.create("/n", sequence=True))
                    except quorate.Error as error:
                        cluster.note(error.code)

                cluster.every(host, 0.5, work)

            for _ in range(3):
                cluster.add(program=program)
            cluster.run_with_faults(5, lambda: True, interval=0.3, longest=0.5)
            return cluster.timeline()

    first = run(1)
    assert "/n0" in first and first == run(1) != run(2)


# ---- exceptions ----


@pytest.mark.parametrize("error", [ZeroDivisionError(), quorate.Error("no_node", "x"), pytest.fail.Exception("x")])
@pytest.mark.parametrize("source", ["handler", "task", "after", "condition", "program", "actuator", "job"])
def test_an_exception_reaches_the_test_with_its_traceback(cluster, source, error):
    def culprit(*_):
        raise error.with_traceback(None)

    a, b, _ = cluster.hosts()
    start = {"handler": lambda: (feeder(b).on_message(culprit), feeder(a).send_ordered("x")),
             "task": lambda: cluster.every(b, 1, culprit),
             "after": lambda: cluster.after(1, culprit),
             "condition": lambda: cluster.run_until(culprit),
             "program": lambda: cluster.add(program=culprit),
             "actuator": lambda: request_action(cluster, culprit),
             "job": lambda: (quorate.Client(feeder(b)).exists("/x", culprit), feeder(a).registry().create("/x"))}
    with pytest.raises(type(error)) as raised:
        start[source]()
        cluster.run_for(1.5)
    assert raised.value is error and traceback.extract_tb(raised.tb)[-1].name == "culprit"


@pytest.mark.parametrize("caller", ["test", "task"])
@pytest.mark.parametrize("wait", ["client", "dispatch", "sleep"])
@pytest.mark.parametrize("source", ["task", "actuator", "raising invariant", "false invariant"])
def test_catching_exceptions_around_a_blocking_call_does_not_hide_a_test_failure(cluster, source, wait, caller):
    def culprit(*_):
        raise quorate.Error("no_leader", "the culprit")

    c, fails_at = cluster.hosts()[2], cluster.now() + 1.2
    waits = {"client": lambda: quorate.Client(feeder(c)).exists("/x"), "dispatch": lambda: c.dispatch(1),
             "sleep": lambda: cluster.sleep(c, 1)}

    def component():
        while cluster.now() < 3:
            with contextlib.suppress(Exception):
                waits[wait]()

    {"task": lambda: cluster.after(1.2, culprit),
     "actuator": lambda: request_action(cluster, culprit),
     "raising invariant": lambda: cluster.add_invariant("x", lambda: cluster.now() < fails_at or culprit()),
     "false invariant": lambda: cluster.add_invariant("the culprit", lambda: cluster.now() < fails_at)}[source]()
    cluster.run_for(1.19)
    if caller == "task":
        cluster.every(c, 0.001, component)
    with pytest.raises(Abort if caller == "test" else (Failure, quorate.Error), match="the culprit"):
        component() if caller == "test" else cluster.run_for(1)
    assert cluster.now() == pytest.approx(fails_at, abs=0.1)


def test_a_retry_loop_cannot_swallow_the_assertion_of_a_client_callback(cluster):
    b, (at_a, at_b, _) = cluster.hosts()[1], cluster.components()

    @quorate.Client(at_b).DataWatch("/x")
    def changed(data, stat):
        assert data is None, "the culprit"

    def loop():
        while cluster.now() < 2:
            with contextlib.suppress(Exception):
                b.dispatch(0.1)

    cluster.every(b, 0.01, loop)
    cluster.after(0.5, lambda: at_a.registry().create("/x"))
    with pytest.raises(AssertionError, match="the culprit"):
        cluster.run_for(3)


def test_a_program_cannot_swallow_a_failure_with_a_bare_except(cluster):
    def program(host):
        with contextlib.suppress(BaseException):
            cluster.sleep(host, 1)

    cluster.after(0.1, lambda: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        cluster.add(program=program)


@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize("end", ["stop", "close"])
def test_a_failure_during_a_components_finalizer_reaches_the_test(cluster, end):
    class Component:
        def __init__(self, host):
            self.group = join(host)

        def __del__(self):
            cluster.after(0, lambda: 1 / 0)
            self.group.wait(self.group.send_ordered("last"))

    cluster.stop(cluster.hosts()[2])
    host = cluster.add(program=Component)
    cluster.run_for(1)
    with pytest.raises(ZeroDivisionError):
        cluster.stop(host) if end == "stop" else host.close()


@pytest.mark.parametrize("end, call, code", [("close", "get", "no_node"), ("crash", "get", "no_node"),
                                             ("close", "send", "left"), ("close", "dispatch", "left")])
def test_a_tasks_error_reaches_the_test_unless_a_crash_of_its_host_caused_it(cluster, end, call, code):
    b, (at_a, at_b, _) = cluster.hosts()[1], cluster.components()

    def task():
        b.close() if end == "close" else cluster.crash(b)
        {"get": lambda: quorate.Client(at_a).get("/absent"), "send": lambda: at_b.send("x"),
         "dispatch": lambda: b.dispatch(0.1)}[call]()

    cluster.every(b, 0.01, task)
    with pytest.raises(quorate.Error, match=code):
        cluster.run_for(1)


def test_dispatch_runs_a_client_callback_deferred_during_a_wait_and_returns_at_once(cluster):
    zk, seen = quorate.Client(cluster.components()[0]), []
    zk.DataWatch("/a", lambda data, stat: seen.append(data))
    zk.registry.create("/a", "x")
    quorate.add(zk.registry, "/count", 1).wait()
    assert seen == [None]
    started = cluster.now()
    cluster.leader().dispatch(5)
    assert seen == [None, b"x"] and cluster.now() == started


def test_the_clusters_with_block_reraises_the_exception_that_aborted_the_simulation():
    with pytest.raises(ZeroDivisionError) as raised, Cluster(seed=5) as cluster:
        cluster.after(0, lambda: 1 / 0)
        cluster.add().dispatch(1)
    assert "QUORATE_TEST_SEED=5" in raised.value.__notes__[0] and raised.value.__context__ is None


def test_an_assertion_in_a_state_machine_fails_the_test_but_other_errors_go_to_on_error(cluster):
    class Machine(quorate.StateMachine):
        def apply(self, command, info):
            assert int(command) > 0, "not positive"

        def snapshot(self):
            return ""

        def restore(self, snapshot):
            pass

    raising, asserting = (quorate.Replicated(cluster.components()[0], name, Machine()) for name in "mn")
    errors = []
    raising.on_error(errors.append)
    assert cluster.run_until(lambda: raising.is_current() and asserting.is_current())
    raising.submit("no number")
    assert cluster.run_until(lambda: errors) and errors[0].code == "machine_failed"
    asserting.submit("0")
    with pytest.raises(AssertionError, match="not positive"):
        cluster.run_for(1)


def test_an_exception_from_the_clusters_with_block_is_annotated_with_the_seed():
    with pytest.raises(KeyError) as raised, Cluster(seed=5):
        raise KeyError
    assert "QUORATE_TEST_SEED=5" in raised.value.__notes__[0]


def test_a_violated_invariant_or_an_exceeded_time_limit_fails_the_test():
    with Cluster(seed=1, time_limit=2) as cluster:
        host = cluster.add()
        with pytest.raises(Abort, match="time limit"):
            with quorate.Lock(join(host).registry(), "/lock"):
                pass
        cluster.add_invariant("is early", lambda: cluster.now() < 1)
        with pytest.raises(Failure, match='violated the invariant "is early"'):
            cluster.run_for(0)


@pytest.mark.parametrize("is_nested", [False, True])
def test_ctrl_c_interrupts_a_long_run(is_nested):
    year = 365 * 86400
    with Cluster(seed=1, time_limit=year) as cluster:
        host = cluster.add()
        join(host)
        if is_nested:
            cluster.after(0, lambda: cluster.sleep(host, year))
        previous = signal.signal(signal.SIGALRM, signal.default_int_handler)
        try:
            with pytest.raises(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.05)
                cluster.run_for(year) if is_nested else cluster.sleep(host, year)
        finally:
            signal.setitimer(signal.ITIMER_REAL, 0)
            signal.signal(signal.SIGALRM, previous)
        assert cluster.now() < year


# ---- misuse and lifetimes ----


def test_calls_on_a_crashed_host_raise_an_error_that_names_the_crash(cluster):
    a, group = cluster.leader(), cluster.components()[0]
    cluster.crash(a)
    assert not group.am_leader()
    with pytest.raises(quorate.Error, match="left: .*host a crashed"):
        group.send_ordered("x")
    with pytest.raises(Failure, match="host a crashed"):
        a.dispatch(1)


@pytest.mark.parametrize("wait", ["dispatch", "wait", "sleep"])
def test_a_host_crash_ends_its_blocked_task_without_failing_the_test(cluster, wait):
    a, group = cluster.leader(), cluster.components()[0]
    waits = {"dispatch": lambda: a.dispatch(1), "wait": lambda: group.wait(group.sync()),
             "sleep": lambda: cluster.sleep(a, 1)}
    outputs = []

    def task():
        for _ in range(1000):
            outputs.append("after the crash" if cluster.component(a) is None else "before the crash")
            with contextlib.suppress(Exception):
                waits[wait]()

    cluster.every(a, 0.01, task)
    cluster.after(0.012, lambda: cluster.crash(a))
    cluster.run_for(1)
    assert set(outputs) == {"before the crash"} and len(outputs) < 1000 and "FAILED" not in cluster.timeline()


def test_a_client_callback_may_crash_its_own_host(cluster):
    b, (at_a, at_b, _) = cluster.hosts()[1], cluster.components()
    quorate.Client(at_b).DataWatch("/x", lambda data, stat: data and (cluster.crash(b), at_b.send("x")))
    at_a.registry().create("/x", "1")
    cluster.run_for(1)
    assert cluster.component(b) is None


def test_an_actuator_may_crash_its_own_host(cluster):
    b, group = cluster.hosts()[1], cluster.components()[1]
    request_action(cluster, lambda _: (cluster.crash(b), group.send_ordered("x")))
    cluster.run_for(2)
    assert cluster.component(b) is None


def test_rejects_background_dispatch_asyncio_and_descriptors(cluster):
    a, group = cluster.leader(), cluster.components()[0]

    async def awaiting():
        await group.sync()

    async def iterating():
        async for _ in group:
            pass

    for call, message in [(lambda: cluster.add(background=True), "background=True"),
                          (a.dispatch_in_background, "in the background"),
                          (lambda: asyncio.run(awaiting()), "asyncio"),
                          (lambda: asyncio.run(iterating()), "event loop"),
                          (lambda: asyncio.run(a.dispatch_forever()), "event loop"),
                          (a.descriptor, "descriptor"), (group.descriptor, "descriptor")]:
        with pytest.raises(Failure, match=message):
            call()


def test_rejects_invalid_arguments(cluster):
    async def coroutine():
        pass

    a = cluster.leader()
    for call in [lambda: cluster.crash("a"), lambda: cluster.after(1, None), lambda: cluster.every(1),
                 lambda: cluster.add(program=coroutine), lambda: cluster.add(priority="high"),
                 lambda: cluster.run_for("1"), lambda: Cluster(seed="1")]:
        with pytest.raises(TypeError):
            call()
    assert len(cluster.hosts()) == 3
    with Cluster(seed=1) as other, pytest.raises(Failure, match="does not belong"):
        other.crash(a)
    cluster.after(0, lambda: cluster.run_for(1))
    with pytest.raises(Failure, match="cannot run the Cluster from a handler"):
        cluster.run_for(1)


def test_type_errors_name_the_mistake(cluster):
    def generator(*_):
        yield

    a, b, _ = cluster.hosts()
    for call, message in [(lambda: cluster.add(program=generator), "yield"),
                          (lambda: cluster.add_invariant("x", generator), "yield"),
                          (lambda: cluster.run_with_faults(1, lambda: None), "returned None"),
                          (lambda: cluster.add("d"), "by keyword"),
                          (lambda: cluster.set_network(0.01), "by keyword"),
                          (lambda: Cluster(1, network={}), "network must be"),
                          (lambda: cluster.partition(a, [b]), "list of hosts"),
                          (lambda: cluster.set_clock_drift(a, "1"), "rate")]:
        with pytest.raises(TypeError, match=message):
            call()


def test_a_call_from_another_thread_raises_in_that_thread_and_fails_the_test(cluster):
    a, group = cluster.leader(), cluster.components()[0]
    calls = [group.am_leader, group.sync, a.dispatch, a.close, cluster.now, cluster.close]
    errors = []

    def misuse():
        for call in calls:
            try:
                call()
            except Failure as error:
                errors.append(str(error))

    thread = threading.Thread(target=misuse)
    thread.start()
    thread.join()
    assert len(errors) == len(calls) and all("another thread" in each for each in errors)
    with pytest.raises(Failure, match="another thread"):
        cluster.run_for(1)


def test_another_thread_may_drop_the_last_reference_to_a_lock(cluster):
    a, b, _ = cluster.hosts()
    locks = [quorate.lock_within(a, feeder(a).registry(), "/lock", 1)]
    thread = threading.Thread(target=locks.clear)
    thread.start()
    thread.join()
    assert quorate.lock_within(b, feeder(b).registry(), "/lock", 1).held()


@pytest.mark.forks
def test_a_forked_child_cannot_use_the_cluster(cluster):
    group = cluster.components()[0]
    if (child := os.fork()) == 0:
        status = 1
        try:
            pytest.raises(Failure, cluster.run_for, 1).match("fork")
            pytest.raises(quorate.Error, group.sync).match("fork")
            cluster.close()
            status = 0
        finally:
            os._exit(status)
    assert os.waitpid(child, 0)[1] == 0


def test_close_does_not_wait_for_pending_writes_and_later_calls_fail(cluster):
    a, group = cluster.leader(), cluster.components()[0]
    cluster.isolate(a)
    group.registry().create("/never")
    start = time.monotonic()
    cluster.close()
    assert time.monotonic() - start < 0.5  # a real Coordinator would wait 1 s for the write
    with pytest.raises(Failure, match="the Cluster is closed"):
        cluster.run_for(1)
    with pytest.raises(quorate.Error, match="closed"):
        group.sync()


@pytest.mark.parametrize("waits_in", ["run_for", "dispatch", "wait"])
def test_a_handler_may_close_the_cluster(cluster, waits_in):
    a, (at_a, at_b, _) = cluster.leader(), cluster.components()
    at_b.on_question(lambda _: cluster.close())
    request = at_a.ask(at_b.id(), "?")
    with pytest.raises(Failure if waits_in == "run_for" else Abort, match="the Cluster is closed"):
        {"run_for": lambda: cluster.run_for(1), "dispatch": lambda: a.dispatch(1),
         "wait": lambda: at_a.wait(request)}[waits_in]()


@pytest.mark.parametrize("seed", range(6))
def test_objects_may_be_dropped_in_any_order(seed):
    cluster = Cluster(seed)
    host = cluster.add()
    group = host.join_group("feeder", "A", size=1)
    held = {"cluster": cluster, "host": host, "group": group, "view": group.registry().watch("/", lambda _: None),
            "mirror": quorate.Mirror(group, "m", 8), "lock": quorate.lock_within(host, group.registry(), "/lock", 5)}
    references = [weakref.ref(each) for each in held.values()]
    steps = [*held, cluster.close, *([host.close] if seed % 3 else [])]
    if seed % 2:
        cluster.crash(host)
    del cluster, host, group
    random.Random(seed).shuffle(steps)
    while steps:
        held.pop(steps.pop()) if isinstance(steps[-1], str) else steps.pop()()
        gc.collect()
    assert not any(each() for each in references)


def test_an_unclosed_cluster_causes_no_error_at_interpreter_exit():
    ran = run_python("-c", """if True:
        import quorate.testing
        cluster = quorate.testing.Cluster(seed=1)
        host = cluster.add(program=lambda me: me.join_group("feeder", "A", size=1))
        lock = quorate.lock_within(host, cluster.component(host).registry(), "/lock", 5)""")
    assert (ran.returncode, ran.stdout) == (0, "")


# ---- the quorate_cluster pytest fixture ----


def test_pytest_reports_a_random_seed_that_replays_the_run(tmp_path):
    source = """
def test_fails(quorate_cluster):
    for name in "abc":
        quorate_cluster.add(component=name).join_group("feeder", "A")
    assert quorate_cluster.run_until_leader() is None
"""
    first = run_pytest(tmp_path, source)
    assert first.returncode == 1, first.stdout
    report, seed = re.findall(r"(?s)Quorate cluster -+\n(Timeline.*holds the lease.*QUORATE_TEST_SEED=(\d+))",
                              first.stdout)[0]
    assert report in run_pytest(tmp_path, source, QUORATE_TEST_SEED=seed).stdout


def test_a_failure_in_a_fixtures_teardown_does_not_affect_the_next_test(tmp_path):
    ran = run_pytest(tmp_path, """import contextlib, pytest
@pytest.fixture
def host(quorate_cluster):
    made = quorate_cluster.add()
    yield made
    with contextlib.suppress(Exception):
        made.dispatch(1)
def test_fails(quorate_cluster, host):
    quorate_cluster.add_invariant("never", lambda: False)
    host.dispatch(1)
def test_passes(quorate_cluster, host):
    assert quorate_cluster.hosts() == [host]
""")
    assert "1 failed, 1 passed, 1 error" in ran.stdout, ran.stdout
    assert len(re.findall(r"(?m)^E?  +Timeline of seed", ran.stdout)) == 2, ran.stdout


def test_the_testing_guides_example_passes_and_detects_an_injected_bug(tmp_path):
    example = re.findall(r"(?ms)^```python\n(.*?)^```", GUIDE)[0]
    ran = run_pytest(tmp_path, example)
    assert ran.returncode == 0 and "3 passed" in ran.stdout, ran.stdout
    ran = run_pytest(tmp_path, example.replace("feeder.am_leader()", "feeder.leader() == self.feeder.id()"))
    assert ran.returncode == 1 and "Timeline of seed 1:" in ran.stdout and "Quorate cluster" not in ran.stdout


@pytest.mark.parametrize("quorate_cluster", [{"seed": 9, "time_limit": 1}], indirect=True)
def test_the_fixture_takes_options(quorate_cluster):
    assert quorate_cluster.seed() == 9
    with pytest.raises(Failure, match="time limit"):
        quorate_cluster.run_for(2)


def test_the_plugin_does_not_import_quorate(tmp_path):
    ran = run_pytest(tmp_path, """import sys
def test_modules():
    assert "pytest_quorate" in sys.modules and "quorate" not in sys.modules
""")
    assert ran.returncode == 0, ran.stdout
