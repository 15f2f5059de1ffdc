"""Calls from threads other than the dispatching one, including the action thread."""

import ctypes
import gc
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from members import CALM, PATIENCE, Plant, until

import quorate


@pytest.fixture(autouse=True)
def threads_change_often() -> Iterator[None]:
    before = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    yield
    sys.setswitchinterval(before)


def dispatch_until_closed(me: quorate.Coordinator) -> None:
    with pytest.raises(quorate.Error, match="left"):
        while True:
            me.dispatch(1000)


def test_a_waiting_thread_does_not_block_other_threads(plant: Plant) -> None:
    anna, bert = plant.found(2)
    questions: list[quorate.Question] = []
    bert.on_question(questions.append)
    with ThreadPoolExecutor() as pool:
        answer = pool.submit(lambda: anna.wait(anna.ask(bert.id(), "volts?", PATIENCE), PATIENCE))
        dispatching = pool.submit(dispatch_until_closed, plant.coordinators[1])
        (asked,) = until(lambda: questions)
        assert anna.registry().find("/") and bert.registry().find("/") and not answer.done()
        bert.answer(asked.question, "230")
        assert answer.result(PATIENCE).data == b"230"
        plant.coordinators[1].close()
        dispatching.result(PATIENCE)


def test_wait_raises_an_unknown_outcome_that_arrives_while_its_thread_waits_for_the_gil(plant: Plant) -> None:
    anna, bert, _ = plant.found(3)
    plant.until(lambda: anna.status().may_fail)
    plant.coordinators.pop().close()
    plant.until(lambda: anna.size() == 2 and anna.leader() == bert.leader() and (anna.am_leader() or bert.am_leader()))
    growth = anna.resize(5)  # stays outstanding, because two members are no quorum of five
    plant.until(lambda: anna.wait(anna.sync(), PATIENCE) and not anna.metrics().events_waiting)
    sleep_with_gil = ctypes.PyDLL(None).usleep
    is_waiting = threading.Event()
    sys.setswitchinterval(PATIENCE)  # a thread now keeps the GIL until it blocks
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(lambda: is_waiting.set() or anna.wait(growth, PATIENCE))
        assert is_waiting.wait(PATIENCE)
        sleep_with_gil(100_000)  # outlasts one slice of the wait
        queued, deadline = anna.metrics().events_waiting, time.monotonic() + 1
        anna.resize(5, lambda _: None)  # ends `growth` with unknown_outcome
        while anna.metrics().events_waiting <= queued and time.monotonic() < deadline:
            sleep_with_gil(1000)
        with pytest.raises(quorate.Error, match="^unknown_outcome: (?!timed out waiting)"):
            waiting.result()


def test_wait_returns_an_outcome_that_a_closing_thread_has_taken(plant: Plant, monkeypatch: pytest.MonkeyPatch) -> None:
    (anna,) = plant.found(1)
    created = anna.registry().create("/a")
    poll, outcomes = quorate._native.poll_outcome, []

    def poll_and_switch_threads(group: quorate.Group, request: int) -> object:
        if outcome := poll(group, request):
            with ThreadPoolExecutor() as pool:
                outcomes.append(pool.submit(anna.wait, created).exception() or anna.wait(created).parts[0].path)
        return outcome

    monkeypatch.setattr(quorate._dispatcher, "_LAST_WRITES", PATIENCE)
    monkeypatch.setattr(quorate._native, "poll_outcome", poll_and_switch_threads)
    plant.coordinators[0].close()
    assert outcomes == ["/a"]


def test_wait_raises_a_failure_whose_dispatch_was_interrupted(plant: Plant, monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupt(*_: object) -> None:
        raise KeyboardInterrupt

    (anna,) = plant.found(1)
    monkeypatch.setattr(anna._outcomes, "unread", interrupt)
    removed = anna.registry().remove("/absent")
    with pytest.raises(KeyboardInterrupt):
        plant.until(lambda: False)
    with pytest.raises(quorate.Error, match="no_node"):
        anna.wait(removed)


def test_wait_returns_an_outcome_that_a_handler_has_waited_for_meanwhile(plant: Plant) -> None:
    class Stateless(quorate.StateMachine):
        def apply(self, command: bytes, info: quorate.CommandInfo) -> None:
            pass

        def snapshot(self) -> bytes:
            return b""

        def restore(self, snapshot: bytes) -> None:
            pass

    def answer_and_wait(_: bool) -> None:
        bert.answer(until(lambda: questions, plant.coordinators[1])[0].question, "230")
        answers.append(anna.wait(asked, PATIENCE).data)

    anna, bert = plant.found(2)
    questions: list[quorate.Question] = []
    answers: list[bytes] = []
    bert.on_question(questions.append)
    with quorate.Replicated(anna, "stateless", Stateless()) as replica:
        replica.on_current(answer_and_wait)
        asked = anna.ask(bert.id(), "volts?", PATIENCE)
        answers.append(anna.wait(asked, PATIENCE).data)
    assert answers == [b"230", b"230"]


@pytest.mark.parametrize("share_a_lock", [False, True])
def test_locks_and_handlers_stay_exclusive_among_many_threads(plant: Plant, share_a_lock: bool) -> None:
    (anna,) = plant.found(1)
    registry = anna.registry()
    anna.wait(registry.create("/count", "0"))
    shared = quorate.Lock(registry, "/lock")
    inside = []

    def hear(message: quorate.Message) -> None:
        inside.append(message)
        gc.collect(0)
        assert inside.pop() is message and not inside

    def count() -> None:
        for _ in range(25):
            lock = shared if share_a_lock else quorate.Lock(registry, "/lock")
            with lock, registry.watch("/count", lambda change: change.node.children()):
                anna.send("beside it")
                anna.wait(registry.set("/count", str(int(registry.find("/count").data()) + 1)), PATIENCE)

    anna.on_message(hear)
    with ThreadPoolExecutor(6) as pool:
        dispatching = [pool.submit(dispatch_until_closed, plant.coordinators[0]) for _ in range(2)]
        try:
            for counting in [pool.submit(count) for _ in range(4)]:
                counting.result()
            assert registry.find("/count").data() == b"100"
        finally:
            plant.coordinators[0].close()
        for each in dispatching:
            each.result()


def test_a_coordinator_may_be_closed_while_threads_use_it(plant: Plant) -> None:
    (anna,) = plant.found(1)
    registry = anna.registry()
    rounds = threading.Semaphore(0)

    def use() -> None:
        with pytest.raises(quorate.Error, match="left"):
            while True:
                lock = quorate.Lock(registry, "/lock")
                lock.acquire()
                anna.wait(anna.send_ordered("x", print), PATIENCE)
                lock.held(), anna.status(), registry.find("/lock").children()
                rounds.release()

    anna.on_message(lambda message: None)
    with ThreadPoolExecutor(4) as pool:
        using = [pool.submit(use) for _ in range(3)] + [pool.submit(dispatch_until_closed, plant.coordinators[0])]
        done = all(rounds.acquire(timeout=PATIENCE) for _ in range(100))
        plant.coordinators[0].close()
        for each in using:
            each.result()
    assert done


def test_handlers_that_use_each_others_coordinator_get_would_block_instead_of_deadlocking(plant: Plant) -> None:
    anna, bert = plant.found(2)
    both_inside = threading.Barrier(2, timeout=PATIENCE)
    found: list[object] = []

    def read(other: quorate.Group) -> None:
        both_inside.wait()
        try:
            found.append(other.registry().find("/").exists())
        except quorate.Error as error:
            found.append(error.code)

    def dispatch(me: quorate.Coordinator) -> None:
        until(lambda: len(found) == 2, me)

    anna.on_message(lambda message: read(bert))
    bert.on_message(lambda message: read(anna))
    anna.send_ordered("now")
    with ThreadPoolExecutor() as pool:
        for each in [pool.submit(dispatch, me) for me in plant.coordinators]:
            each.result()
    assert found == ["would_block", True]


def test_a_group_with_a_log_sink_is_rejoined_while_another_thread_reads_its_spec(plant: Plant) -> None:
    def join() -> quorate.Group:
        return me.join_group("feeder", "A", size=1, log=quorate.LogOptions(sink=lambda line: None))

    def ask() -> None:
        with pytest.raises(quorate.Error, match="closed"):
            while True:
                feeder.spec()

    left: list[quorate.Left] = []
    with ThreadPoolExecutor() as pool, quorate.Coordinator(beacon=plant.beacon) as me:
        feeder = join()
        feeder.on_left(left.append)
        asking = pool.submit(ask)
        for _ in range(10):
            me.leave_group(feeder)
            until(lambda: left and left.pop(), me)
            assert join() is feeder
    asking.result()


def test_a_garbage_collected_coordinator_leaves_its_group(plant: Plant) -> None:
    groups = [plant.join(name, 3) for name in ("anna", "bert")]
    groups.append(quorate.Coordinator(beacon=plant.beacon).join_group("feeder", "A", size=3, timing=CALM))
    gc.collect()
    plant.until(lambda: groups[2].size() == 3 and groups[0].size() == 3)
    left: list[quorate.MemberLeft] = []
    groups[0].on_member_left(left.append)
    del groups[2]
    gc.collect()
    assert plant.until(lambda: left)[0].reason == "left"


def test_an_actuator_callback_runs_on_its_own_thread_without_dispatch(
    plant: Plant, monkeypatch: pytest.MonkeyPatch
) -> None:
    (anna,) = plant.found(1, clock="monotonic")
    raised: list[BaseException | None] = []
    monkeypatch.setattr(sys, "unraisablehook", lambda what: raised.append(what.exc_value))
    heard: list[quorate.Message] = []
    results: list[quorate.VoteResult] = []

    def act(due: quorate.ActionDue) -> None:
        assert threading.current_thread() is not threading.main_thread() and due.lateness() >= 0
        anna.send(due.topic)
        anna.registry().find("/")

    anna.set_actuator(act)
    anna.on_message(heard.append)
    anna.on_vote_request(lambda asked: anna.send_vote(asked.poll, True))
    anna.on_vote_result(results.append)
    while not (results and results.pop().yes()):  # retry, since the vote may time out under load
        anna.request_action("close", anna.action_time() + 0.6, timeout=0.5, tolerance=PATIENCE)
        plant.until(lambda: results)
    until(lambda: raised)
    assert "an actuator may only send" in str(raised[0])
    assert plant.until(lambda: heard)[0].data == b"close"
