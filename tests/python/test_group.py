"""Coordinator and Group: normal use, and the errors that misuse raises."""

import asyncio
import dataclasses
import json
import math
import pickle
import time
import urllib.request
import weakref
from pathlib import Path
from typing import Any

import pytest
from members import PATIENCE, Plant, free_beacon, until

import quorate


def test_all_three_members_receive_the_same_vote_result(plant: Plant) -> None:
    groups = plant.found(3)
    results: list[quorate.VoteResult] = []

    def take_part(group: quorate.Group) -> None:
        group.on_vote_request(lambda asked: group.send_vote(asked.poll, asked.topic == b"open breaker 7"))
        group.on_vote_result(results.append)

    for group in groups:
        take_part(group)
    opened = groups[0].wait(groups[0].request_vote("open breaker 7", kind="consensus", timeout=PATIENCE))
    plant.until(lambda: len(results) == 3)
    assert {(each.poll, each.outcome, each.yes_votes, each.yes()) for each in results} == {
        (opened.poll, quorate.Outcome.yes, 3, True)
    }


def test_str_and_bytes_like_payloads_arrive_as_bytes(plant: Plant) -> None:
    anna, bert = plant.found(2)
    heard: list[quorate.Message] = []
    bert.on_message(heard.append)
    given: list[Any] = ["grün", b"\xff\x00", bytearray(b"array"), memoryview(b"a view")[::2], b""]
    for data in given:
        anna.send_ordered(data)
    plant.until(lambda: len(heard) == len(given))
    assert [each.data for each in heard] == ["grün".encode(), b"\xff\x00", b"array", b"ave", b""]
    assert {each.from_ for each in heard} == {anna.id()}


def test_ask_delivers_the_response_to_both_the_callback_and_wait(plant: Plant) -> None:
    anna, bert = plant.found(2)
    bert.on_question(lambda asked: bert.answer(asked.question, asked.data.upper()))
    outcomes: list[quorate.RequestDone] = []
    request = anna.ask(bert.id(), "volts?", PATIENCE, outcomes.append)
    (done,) = plant.until(lambda: outcomes)
    assert (done.request, done.ok(), done.data) == (request, True, b"VOLTS?")
    assert anna.wait(request) == done  # wait() returns the result even after the callback has received it


def test_joining_twice_returns_the_same_group() -> None:
    with quorate.Coordinator(beacon=free_beacon()) as me:
        assert me.get_group("feeder", "A") is None
        feeder = me.join_group("feeder", "A", size=3)
        assert feeder is me.join_group("feeder", "A", quorate.GroupSpec(size=3)) is me.get_group("feeder", "A")
        assert feeder.spec() == quorate.GroupSpec(size=3)
        with pytest.raises(quorate.Error, match="a different spec"):
            me.join_group("feeder", "A", size=5)


def test_immediate_errors_are_raised_and_later_ones_reach_the_callback(plant: Plant) -> None:
    alone = plant.join("anna", 3, message_bytes=100)
    with pytest.raises(quorate.Error) as raised:
        alone.send(bytes(101))
    assert raised.value.code == "too_large" and raised.value.message in str(raised.value)
    assert pickle.loads(pickle.dumps(raised.value)).code is quorate.ErrorCode.too_large

    outcomes: list[quorate.RequestDone] = []
    alone.send_to_leader("anybody?", outcomes.append)
    (done,) = plant.until(lambda: outcomes)
    assert done.error is not None and not done.ok()
    with pytest.raises(quorate.Error, match=done.error.code):
        alone.wait(alone.send_to_leader("anybody?"))


def test_a_request_can_be_waited_for_again_after_a_timeout(plant: Plant) -> None:
    anna, bert = plant.found(2)
    request = anna.ask(bert.id(), "volts?", PATIENCE)
    with pytest.raises(quorate.Error, match="unknown_outcome"):
        anna.wait(request, 0.03)
    bert.on_question(lambda asked: bert.answer(asked.question, "230"))
    until(lambda: plant.coordinators[1].dispatch(0.01))
    assert anna.wait(request).data == b"230"


@pytest.mark.parametrize(
    "call, error, sentence",
    [
        ("group.send(7)", TypeError, "data must be str or bytes, not int"),
        ("group.send_vote(None, 'no')", TypeError, "yes must be True or False"),
        ("group.send_vote(group.id(), True)", TypeError, "poll must be PollId, not MemberId"),
        ("group.send_vote('7', True)", ValueError, "32 hexadecimal digits"),
        ("group.request_vote('x', kind='all')", ValueError, "must be one of majority, consensus"),
        ("group.request_vote('x', timeout=math.nan)", ValueError, "VoteOptions.timeout"),
        ("group.request_vote('x', timeout=math.inf)", quorate.Error, "bad_argument"),
        ("group.request_vote('x', time=1)", TypeError, "'time'"),
        ("group.set_priority(256)", ValueError, "from 0 to 255"),
        ("group.on_message(7)", TypeError, "must be a function"),
        ("quorate.update(group.registry(), '/a', None)", TypeError, "edit must be a function"),
        ("group.set_actuator(me.dispatch_forever)", TypeError, "cannot be a coroutine"),
        ("group.wait(other.registry().remove('/a'))", quorate.Error, "another group"),
        ("me.join_group('a', 'b', size=-1)", ValueError, "GroupSpec.size must be from 0"),
        ("me.join_group('a', 'b', seeds='tcp://127.0.0.1:1')", TypeError, "seeds must be a list"),
        ("me.leave_group(me)", TypeError, "group must be Group"),
        ("me.leave_group(other)", quorate.Error, "different Coordinators"),
        ("quorate.Group()", TypeError, "only the library creates"),
        ("pickle.dumps(group)", TypeError, "cannot copy or pickle"),
        ("quorate.find_problem(7)", TypeError, "match no overload"),
        ("group.metrics().loop_lateness.in_range(20)", IndexError, "out of range"),
    ],
)
def test_an_invalid_call_raises_an_error_that_names_the_mistake(
    plant: Plant, call: str, error: type[Exception], sentence: str
) -> None:
    group, other = plant.join("anna", 3), plant.join("bert", 3)
    names = {"group": group, "other": other, "me": plant.coordinators[0], "math": math, "pickle": pickle}
    with pytest.raises(error, match=sentence):
        eval(call, {"quorate": quorate, **names})


def test_a_handlers_exception_propagates_from_dispatch_and_later_events_stay_queued(plant: Plant) -> None:
    (anna,) = plant.found(1)
    heard: list[bytes] = []

    def hear(message: quorate.Message) -> None:
        heard.append(message.data)
        if message.data == b"1":
            raise LookupError("of the handler")

    anna.on_message(hear)
    anna.send_ordered("1")
    anna.wait(anna.send_ordered("2"))
    with pytest.raises(LookupError, match="of the handler") as raised:
        plant.coordinators[0].dispatch()
    assert heard == [b"1"] and raised.traceback[-1].name == "hear"
    plant.until(lambda: heard == [b"1", b"2"])


def test_a_coroutine_as_a_handler_raises_type_error(plant: Plant) -> None:
    (anna,) = plant.found(1)

    async def hear(told: object) -> None:
        pass

    anna.on_message(hear)
    anna.send("1")
    with pytest.raises(TypeError, match="async for"):
        plant.until(lambda: False)
    with anna.registry().watch("/", hear), pytest.raises(TypeError, match="async for"):
        quorate.discover(plant.coordinators[0], anna, "nobody", PATIENCE)


def test_a_handler_may_close_its_coordinator(plant: Plant) -> None:
    anna, bert = plant.found(2)
    heard: list[bytes] = []

    def hear(message: quorate.Message) -> None:
        heard.append(message.data)
        assert plant.coordinators[0].dispatch(PATIENCE) == 0
        plant.coordinators[0].close()

    left: list[quorate.MemberLeft] = []
    bert.on_member_left(left.append)
    anna.on_message(hear)
    handler = weakref.ref(hear)
    del hear
    anna.send_ordered("1")
    anna.wait(anna.send_ordered("2"))
    plant.coordinators[0].dispatch()
    assert heard == [b"1"] and handler() is None
    assert not anna.am_leader() and not anna.has_quorum()
    with pytest.raises(quorate.Error, match="left: the Coordinator is closed"):
        anna.send("3")
    until(lambda: left or not bert.has_quorum(), plant.coordinators[1])


def test_component_timeout_does_not_expire_while_dispatch_waits(plant: Plant) -> None:
    (anna,) = plant.found(1, component_timeout=1.0)
    lost: list[bool] = []
    anna.on_lease(lambda lease: lost.append(not lease.held))
    until(lambda: not anna.am_leader())  # dispatch() is not called here, so component_timeout expires
    plant.until(lambda: any(lost) and not lost[-1])
    while plant.coordinators[0].dispatch(2.0):
        pass
    assert anna.am_leader()


def test_status_and_metrics_can_be_converted_to_dicts_and_read_remotely(plant: Plant) -> None:
    (anna,) = plant.found(1)
    anna.wait(anna.set_property("rack", b"\xff".decode(errors="surrogateescape")))
    status = anna.status()
    assert status.lease and status.lease_until > time.monotonic() - PATIENCE
    shown = json.loads(json.dumps(dataclasses.asdict(status)))
    assert (shown["state"], shown["leader"]) == ("leader", anna.id().hex())
    assert shown["members"][0]["properties"] == [{"name": "rack", "value": "\udcff"}]
    assert quorate.MemberId.from_hex(anna.id().hex()) == anna.id() and quorate.MemberId.from_hex("7") is None
    assert anna.elections()[0].trigger == "founding"

    metrics = plant.until(lambda: (now := anna.metrics()).commit_latency.count() > 0 and now or None)
    assert sum(metrics.commit_latency) == metrics.commit_latency.count()
    assert dataclasses.asdict(metrics)["commit_latency"] == metrics.commit_latency
    assert 'quorate_members{group="feeder.A"' in quorate.prometheus_text("feeder.A", metrics)
    with quorate.MetricsServer.start("127.0.0.1:0", [anna]) as server:
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        assert b"quorate_members" in direct.open(server.url()).read()
    with quorate.Inspector.open(endpoint=status.endpoint, timeout=PATIENCE) as inspector:
        assert inspector.status().status.id == anna.id()


def test_dispatch_delivers_log_lines(plant: Plant) -> None:
    lines: list[quorate.LogLine] = []
    plant.join("anna", 1, log=quorate.LogOptions(quorate.parse_log_levels("info"), lines.append))
    plant.until(lambda: [each for each in lines if each.module == "raft"])
    assert {(each.group, each.name) for each in lines} == {("feeder.A", "anna")}


def test_a_durable_member_with_keys_keeps_its_registry_across_a_restart(plant: Plant, tmp_path: Path) -> None:
    keys = quorate.generate_keys()
    quorate.save_keys(keys, str(tmp_path / "anna.key"))
    security = quorate.Security(quorate.load_secret_key(str(tmp_path / "anna.key")), str(tmp_path))
    assert keys.secret_key not in repr(keys) + repr(security)
    options = {"durable": True, "data_dir": tmp_path / "data", "security": security}
    (anna,) = plant.found(1, **options)
    anna.wait(anna.registry().create("/kept", "7"))
    plant.coordinators.pop().close()
    assert quorate.inspect_data(str(tmp_path / "data")).stopped
    (again,) = plant.found(1, **options)
    plant.until(lambda: again.registry().find("/kept").data() == b"7")


def test_the_coordinators_data_dir_has_a_subdirectory_for_each_durable_group(tmp_path: Path) -> None:
    with quorate.Coordinator(beacon="", data_dir=tmp_path / "data") as coordinator:
        coordinator.join_group("plant", "A", size=1, durable=True, priority=3)
        coordinator.join_group("plant", "B", size=1, durable=True, data_dir=tmp_path / "own")
        coordinator.join_group("volatile", "A", size=1, data_dir="")
        with pytest.raises(quorate.Error, match="data_dir is not set"):
            coordinator.join_group("plant", "C", quorate.GroupSpec(durable=True), quorate.MemberOptions(beacon=""))
    assert [each.name for each in (tmp_path / "data").iterdir()] == ["plant.A"]
    assert quorate.inspect_data(str(tmp_path / "own")).group == "plant.B"


def test_async_for_yields_events_while_other_tasks_run(plant: Plant) -> None:
    anna, bert = plant.join("anna", 2), plant.join("bert", 2)
    bert.on_vote_request(lambda asked: bert.send_vote(asked.poll, True))

    async def story() -> list[quorate.Event]:
        handlers = asyncio.create_task(plant.coordinators[1].dispatch_forever())
        events = []
        async for event in anna:
            events.append(event)
            match event:
                case quorate.LeaderElected() if not any(isinstance(each, quorate.VoteRequest) for each in events):
                    anna.request_vote("open", kind="consensus", timeout=PATIENCE)
                case quorate.VoteRequest(poll=poll):
                    anna.send_vote(poll, True)
                case quorate.VoteResult():
                    plant.coordinators[0].leave_group(anna)
        plant.coordinators[1].close()
        await handlers
        return events

    events = asyncio.run(asyncio.wait_for(story(), PATIENCE))
    assert isinstance(events[0], quorate.Started) and events[-1] == quorate.Left()
    assert [each.outcome for each in events if isinstance(each, quorate.VoteResult)] == ["yes"]


def test_the_async_event_iterator_survives_a_timeout_and_does_not_busy_wait(
    plant: Plant, monkeypatch: pytest.MonkeyPatch
) -> None:
    (anna,) = plant.found(1)
    me, events = plant.coordinators[0], aiter(anna)
    dispatches: list[int] = []
    monkeypatch.setattr(me, "dispatch", lambda: dispatches.append(quorate.Coordinator.dispatch(me)))

    async def story() -> quorate.Event:
        with pytest.raises(TimeoutError):
            while True:
                await asyncio.wait_for(anext(events), 0.05)
        await asyncio.to_thread(anna.wait, anna.send_ordered("waits to be pulled"))
        began = time.monotonic()
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(me.dispatch_forever(), 0.1)
        assert len(dispatches) < 2 + 1000 * (time.monotonic() - began)
        while not isinstance(event := await anext(events), quorate.Message):
            pass
        me.leave_group(anna)
        assert [each async for each in anna][-1] == quorate.Left() and not [each async for each in anna]
        return event

    assert isinstance(asyncio.run(asyncio.wait_for(story(), PATIENCE)), quorate.Message)
