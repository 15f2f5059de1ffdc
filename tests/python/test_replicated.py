"""Tests Replicated and Mirror in groups that use real sockets and threads."""

import array
import gc
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading
import urllib.request
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
from members import PATIENCE, Plant, Program, until

import quorate


class Table(quorate.StateMachine):
    """Maps keys to values. The command KEY=VALUE replies with the old value, and other commands run `hook`."""

    def __init__(self, hook=None):
        self.values = {}
        self.hook = hook
        self.restores = 0
        self.snapshots = 0

    def apply(self, command, info):
        assert type(command) is bytes
        self.info = info
        key, is_assignment, value = command.decode().partition("=")
        if not is_assignment:
            return self.hook()
        old, self.values[key] = self.values.get(key), value
        return old

    def snapshot(self):
        self.snapshots += 1
        return json.dumps(self.values, sort_keys=True)

    def restore(self, snapshot):
        assert type(snapshot) is bytes
        self.restores += 1
        self.values = json.loads(snapshot)


def start(plant, group, machine, **fields):
    replica = quorate.Replicated(group, "table", machine, **fields)
    plant.until(replica.is_current)
    return replica


def raising(exception):
    def hook(*_):
        raise exception

    return hook


def once(hook):
    """Returns a wrapper that calls `hook` only the first time, so that replaying the command does not call it again."""
    hooks = [hook]
    return lambda: hooks.pop()() if hooks else None


def test_a_proposal_is_applied_only_after_yes(plant):
    [group] = plant.found(1)
    table = Table()
    replica = start(plant, group, table)
    group.on_vote_request(lambda vote: group.send_vote(vote.poll, (vote.machine, vote.topic) == ("table", b"amps=16")))
    done = []
    replica.propose("amps=16", timeout=PATIENCE, done=done.append)
    replica.propose(b"amps=999", quorate.VoteOptions(timeout=PATIENCE), done.append)
    plant.until(lambda: len(done) == 2)
    assert [each.error and each.error.code for each in done] == [None, "refused"]
    assert table.values == {"amps": "16"}


@pytest.mark.parametrize("poll, wait, code", [(0.2, PATIENCE, "refused"), (PATIENCE, 2, "unknown_outcome")])
def test_waiting_for_a_proposal_explains_the_missing_own_vote(plant, poll, wait, code):
    [group] = plant.found(1)
    replica = start(plant, group, Table())
    group.on_vote_request(lambda vote: group.send_vote(vote.poll, True))
    with pytest.raises(quorate.Error, match=rf"{code}.*own vote is missing.*dispatch\(\)"):
        group.wait(replica.propose("amps=16", timeout=poll, done=lambda _: None), wait)


@pytest.mark.parametrize("how", ["restore", "recover"])
def test_the_sources_survive_in_a_backup_and_a_recovery(plant, tmp_path, how):
    [group] = plant.found(1, durable=True, data_dir=str(tmp_path / "old"))
    replica = start(plant, group, Table())
    assert not group.wait(replica.submit_once("meter", 7, "kwh=1")).repeated
    assert group.wait(replica.submit_once("meter", 8, "kwh=2")).data == b"1"
    plant.coordinators.pop().close()
    directory = tmp_path / ("new" if how == "restore" else "old")
    if how == "restore":
        assert quorate.back_up_data(str(tmp_path / "old"), str(tmp_path / "backup")).oldest_release == "0.5.0"
        assert (tmp_path / "backup").read_bytes()[8] == 2, "0.4.0 must refuse the file"
        quorate.restore_data(str(tmp_path / "backup"), str(directory))
    else:
        quorate.recover_data(str(directory))
    for each in (tmp_path / "old", directory):
        assert (each / "member").read_text().startswith("quorate format 3"), "0.4.0 must refuse the directory"

    [group] = plant.found(1, durable=True, data_dir=str(directory))
    replica = start(plant, group, table := Table())
    assert replica.last_sequence("meter") == 8 and group.status().protocol_level == 8
    done = group.wait(replica.submit_once("meter", 8, "kwh=9"))
    assert (done.data, done.repeated) == (b"1", True)
    with pytest.raises(quorate.Error, match="7 to 8"):
        group.wait(replica.submit_once("meter", 10, "kwh=9"))
    assert table.values == {"kwh": "2"}


def test_replicas_apply_the_same_commands_and_return_replies(plant):
    groups = plant.found(3)
    tables = [Table() for _ in groups]
    replicas = [start(plant, group, table) for group, table in zip(groups, tables)]
    first = groups[0].wait(replicas[0].submit("volts=230"))
    assert first.data == b"" and tables[0].info.index == first.index and tables[0].info.sender == groups[0].id()
    done = []
    request = replicas[1].submit(b"volts=253", done.append)
    assert plant.until(lambda: done)[0].data == b"230" and done[0].request == request
    groups[2].wait(replicas[2].sync())
    assert tables[2].values == {"volts": "253"} and replicas[2].problem() is None
    with pytest.raises(quorate.Error, match="belongs to another group"):
        groups[0].wait(replicas[1].sync())
    with pytest.raises(quorate.Error, match="too_late"):
        groups[1].wait(replicas[1].retry(request))


@pytest.mark.parametrize(
    "reply, data", [(b"\0\xff", b"\0\xff"), ("\u00e4", b"\xc3\xa4"), (bytearray(b"x"), b"x"), (None, b"")]
)
def test_replies_arrive_as_bytes(plant, reply, data):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table(lambda: reply))
    assert anna.wait(replica.submit("hook")).data == data


def test_late_joiner_is_restored_from_a_snapshot(plant):
    groups = [plant.join(name, 3) for name in ("anna", "bert")]
    table = Table()
    replica = start(plant, groups[0], table, snapshot_after_bytes=1)
    # A snapshot starts only after the previous one has been stored.
    while table.snapshots < 4:
        groups[0].wait(replica.submit(f"{len(table.values)}=x"))
    late = Table()
    with start(plant, plant.join("carl", 3), late, options=quorate.ReplicatedOptions(snapshot_after_bytes=1)):
        plant.until(lambda: late.values == table.values)
    assert late.restores > 0


def test_state_machine_reports_its_version_and_can_be_removed(plant):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table(), version=3, required_for_lease=True)
    plant.until(lambda: replica.common_version() == 3)
    plant.until(lambda: [each.version for machine in anna.metrics().machines for each in machine.replicas] == [3])
    anna.wait(replica.remove())
    assert plant.until(replica.problem).code == "lost"


def test_a_stalled_replica_appears_in_the_status_and_in_the_metrics_that_alerts_use(plant):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table())
    replica.submit("a=1")
    until(lambda: any(each.problem for machine in anna.metrics().machines for each in machine.replicas))
    (machine,) = quorate.Inspector.open(endpoint=anna.status().endpoint).status().machines
    assert (machine.name, machine.command_bytes, machine.replicas[0].lag_bytes) == ("table", 48, 48)
    assert machine.replicas[0].problem.startswith("stalled")
    rules = (pathlib.Path(__file__).parents[2] / "packaging/alerts.yml").read_text()
    assert 'finding="replica_problem"' in rules
    text = quorate.prometheus_text("feeder.A", anna.metrics())
    assert re.search(r'quorate_finding\{(?=.*finding="replica_problem").*machine="table".*\} 1', text)
    for name in "quorate_machine_command_bytes", "quorate_machine_command_limit_bytes", "quorate_replica_problem":
        assert re.search(name + r'\{.*machine="table".*\} [1-9]', text)


def test_the_status_command_and_the_status_page_show_a_stalled_replica(plant: Plant) -> None:
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table())
    replica.submit("a=1")
    until(lambda: any(each.problem for machine in anna.metrics().machines for each in machine.replicas))
    command, member = os.environ["QUORATE"], f"--connect={anna.status().endpoint}"
    status = subprocess.check_output([command, "status", member], text=True)
    assert "anna: not current, 48 bytes behind, stalled" in status
    page = Program(command, "page", "--listen=127.0.0.1:0", member)
    try:
        url = page.says(r"http://\S+/")[0] + "data"
        client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        until(lambda: b"a problem with the state machine" in client.open(url, timeout=PATIENCE).read())
    finally:
        page.end(signal.SIGKILL)


def test_replica_recovers_from_a_poison_command_after_its_submitter_closes(plant: Plant) -> None:
    replicas = [start(plant, group, Table(raising(ValueError("poison")))) for group in plant.found(3)]
    errors: list[quorate.Error] = []
    replicas[0].on_error(errors.append)
    replicas[2].submit("hook")
    until(lambda: errors, *plant.coordinators[:2])
    plant.coordinators.pop().close()
    plant.until(replicas[0].is_current)


def test_wait_runs_the_state_machine_and_its_handlers_without_dispatch(plant):
    (anna,) = plant.found(1)
    current = []
    replica = quorate.Replicated(anna, "table", Table())
    replica.on_current(current.append)
    until(lambda: anna.wait(anna.sync()) and current)
    assert current == [True]


def test_next_event_applies_commands_to_the_state_machine(plant):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table(lambda: "reply"))
    anna.pull_events()
    done = []
    replica.submit("hook", done.append)
    until(lambda: (anna.next_event(), done)[1])
    assert done[0].data == b"reply"


def test_rejects_invalid_arguments(plant):
    (anna,) = plant.found(1)

    class Incomplete(quorate.StateMachine):
        def apply(self, command, info):
            pass

    with pytest.raises(TypeError, match="restore.*snapshot"):
        Incomplete()
    with pytest.raises(TypeError, match="machine must be an instance of a StateMachine subclass"):
        quorate.Replicated(anna, "table", Table)
    with pytest.raises(TypeError, match="group must be Group"):
        quorate.Replicated("feeder", "table", Table())
    with pytest.raises(TypeError, match="snapshot_after"):
        quorate.Replicated(anna, "table", Table(), snapshot_after=1)
    assert "snapshot_interval" in quorate.Replicated(anna, "table", Table(), snapshot_interval=-1).problem().message
    with pytest.raises(quorate.Error, match="bad_argument"):
        quorate.Replicated(anna, "a/b", Table()).submit("a=1")


@pytest.mark.parametrize(
    "hook, text",
    [
        (raising(KeyError("volts")), "KeyError: 'volts'"),
        (lambda: 7, "TypeError: Table.apply() must return bytes, str or None, not int"),
    ],
)
def test_failure_of_apply_is_reported_and_logged(plant, caplog, hook, text):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table(hook))
    errors = []
    replica.on_error(errors.append)
    with pytest.raises(quorate.Error) as raised:
        anna.wait(replica.submit("hook"))
    assert raised.value.code == "machine_failed" and raised.value.message.endswith(text)
    with_submitter = raised.value.message.replace(f": {text}", f' from member "anna": {text}')
    assert [each.message for each in errors] == [with_submitter]
    assert [each.name for each in caplog.records] == ["quorate"] and "Traceback" in caplog.text and text in caplog.text
    plant.until(replica.is_current)
    assert replica.problem() is None


def test_snapshot_must_return_bytes_or_str(plant):
    (anna,) = plant.found(1)
    table = Table()
    table.snapshot = lambda: None
    replica = quorate.Replicated(anna, "table", table)
    assert "Table.snapshot() must return bytes or str, not NoneType" in plant.until(replica.problem).message


def test_replica_that_failed_is_restored_from_the_others(plant):
    groups = plant.found(3)
    tables = [Table(lambda: "fine"), Table(lambda: "fine"), Table()]
    tables[2].hook = lambda: tables[2].values.update(half="done") or 1 / 0
    replicas = [start(plant, group, table) for group, table in zip(groups, tables)]
    tables[2].restore = raising(ValueError("unknown format"))
    errors = []
    replicas[2].on_error(lambda error: errors.append(error.message))
    groups[0].wait(replicas[0].submit("hook"))
    plant.until(lambda: len(errors) > 1)
    assert "ZeroDivisionError" in errors[0] and "ValueError: unknown format" in errors[1]
    del tables[2].restore
    plant.until(replicas[2].is_current)
    assert tables[2].values == {}


@pytest.mark.parametrize("kind", [KeyboardInterrupt, SystemExit])
@pytest.mark.parametrize("call", ["dispatch", "wait", "next_event"])
def test_keyboard_interrupt_or_system_exit_in_apply_reaches_the_caller_once(plant, kind, call):
    (anna,) = plant.found(1)
    exception = kind()
    replica = start(plant, anna, Table(once(raising(exception))))
    request = replica.submit("hook")
    calls = {
        "dispatch": plant.coordinators[0].dispatch,
        "wait": lambda: anna.wait(request),
        "next_event": anna.next_event,
    }
    with pytest.raises(kind) as raised:
        until(lambda: calls[call]() and False)
    assert raised.value is exception and raised.traceback[-1].name == "hook"
    with pytest.raises(quorate.Error, match=f"machine_failed.*{kind.__name__}"):
        anna.wait(request)
    plant.until(replica.is_current)


def test_keyboard_interrupt_takes_precedence_over_a_later_exception_in_a_handler(plant):
    (anna,) = plant.found(1)
    replica = start(plant, anna, Table(once(lambda: os.kill(os.getpid(), signal.SIGINT))))
    replica.on_error(raising(ValueError()))
    replica.submit("hook")
    with pytest.raises(KeyboardInterrupt):
        plant.until(lambda: False)


def test_exception_of_a_handler_propagates_from_wait(plant):
    (anna,) = plant.found(1)
    replica = quorate.Replicated(anna, "table", Table())
    replica.on_current(raising(ValueError("in the handler")))
    with pytest.raises(ValueError, match="in the handler"):
        until(lambda: not anna.wait(anna.sync()))
    assert anna.wait(replica.submit("a=1")).data == b""


def test_replicated_keeps_its_state_machine_from_being_garbage_collected(plant):
    (anna,) = plant.found(1)
    table = Table()
    alive = weakref.ref(table)
    replica = start(plant, anna, table)
    del table
    gc.collect()
    anna.wait(replica.submit("a=1"))
    assert alive().values == {"a": "1"}
    del replica
    assert alive() is None


def test_a_reference_cycle_between_state_machine_and_replica_is_garbage_collected(plant):
    (anna,) = plant.found(1)
    table = Table()
    table.replica = start(plant, anna, table)
    anna.wait(table.replica.submit("a=1"))
    alive = weakref.ref(table)
    del table
    gc.collect()
    assert alive() is None
    successor = Table()
    with start(plant, anna, successor):
        assert successor.values == {"a": "1"}


def test_close_stops_the_replica_and_releases_its_handlers(plant):
    (anna,) = plant.found(1)
    with start(plant, anna, Table()) as replica:
        replica.on_current(lambda current, own=replica: None)
    assert not replica.is_current()
    with pytest.raises(quorate.Error, match="closed"):
        replica.submit("a=1")
    alive = weakref.ref(replica)
    del replica
    assert alive() is None


@pytest.mark.parametrize("how", ["close", "drop", "close the coordinator"])
def test_apply_may_close_or_drop_its_own_replica(plant, how):
    (anna,) = plant.found(1)
    held = []
    hooks = {"close": lambda: held[0].close(), "drop": held.clear, "close the coordinator": plant.coordinators[0].close}
    held.append(start(plant, anna, Table(hooks[how])))
    held[0].submit("hook")
    request = held[0].submit("a=1")
    try:
        anna.wait(request)
    except quorate.Error as error:
        assert error.code in ("reply_lost", "machine_failed", "left")
    assert not any(each.is_current() for each in held)


def test_threads_submit_and_wait_while_another_dispatches(plant):
    (anna,) = plant.found(1)
    table = Table()
    replica = start(plant, anna, table, snapshot_after_bytes=256)

    def count(key):
        return [anna.wait(replica.submit(f"{key}={value}"), PATIENCE).data for value in range(50)]

    with ThreadPoolExecutor() as pool:
        counting = [pool.submit(count, key) for key in "abcd"]
        plant.until(lambda: all(each.done() for each in counting))
    assert [each.result() for each in counting] == [[b"", *(b"%d" % value for value in range(49))]] * 4
    assert table.values == dict.fromkeys("abcd", "49")


def test_thread_safe_calls_do_not_block_while_apply_runs(plant):
    (anna,) = plant.found(1)
    mirror = quorate.Mirror(anna, "pid", 8)
    entered, released = threading.Event(), threading.Event()
    replica = start(plant, anna, Table(lambda: entered.set() or str(released.wait(PATIENCE))))
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(anna.wait, replica.submit("hook"))
        assert entered.wait(PATIENCE)
        assert replica.submit("a=1") and replica.sync() and replica.is_current()
        assert mirror.publish(b"x") and mirror.read() == b"x" and mirror.info().size == 1
        released.set()
    assert waiting.result().data == b"True"


def test_interpreter_exits_cleanly_while_a_daemon_thread_runs_the_state_machine(plant):
    program = f"""
import threading, quorate
from test_replicated import Table
from members import until
me = quorate.Coordinator(beacon={plant.beacon!r})
group = me.join_group("feeder", "A", size=1)
table = Table()
replica = quorate.Replicated(group, "table", table)
until(replica.is_current, me)
def run():
    while True:
        group.wait(replica.submit("a=1"))
threading.Thread(target=run, daemon=True).start()
until(lambda: table.values)
"""
    folder = os.path.dirname(__file__)
    ran = subprocess.run([sys.executable, "-c", program], cwd=folder, capture_output=True, timeout=PATIENCE)
    assert (ran.returncode, ran.stderr) == (0, b"")


def test_mirror_copies_the_leaders_state_to_a_follower_without_dispatch(plant):
    leader, follower = sorted(plant.found(2), key=lambda each: not each.am_leader())
    source, copy = quorate.Mirror(leader, "pid", 16), quorate.Mirror(follower, "pid", 16)
    into = array.array("d", [0, 0])
    assert copy.info() is None and copy.read() is None and copy.read(into) is None
    assert not copy.publish(b"no lease")
    state = array.array("d", [0.5, 2])
    until(leader.am_leader)  # a new mirror withholds the lease until it is current
    assert source.publish(state)
    info = until(lambda: copy.read(into))
    assert into == state and copy.read() == state.tobytes() and copy.read(bytearray(15)) is None
    assert (info.size, info.sequence, info.token) == (16, 1, leader.fencing_token()) and info.age >= 0
    assert source.publish(b"")
    until(lambda: copy.read() == b"")
    until(copy.is_current)
    assert copy.problem() is None


def test_mirror_rejects_invalid_arguments(plant):
    (anna,) = plant.found(1)
    assert quorate.Mirror(anna, "pid", quorate.max_mirror_bytes + 1).problem().code == "bad_argument"
    with quorate.Mirror(anna, "pid", 4) as mirror:
        assert not mirror.publish(b"12345") and mirror.problem().code == "too_large"
        for state in ("text", memoryview(b"1234")[::2]):
            with pytest.raises(TypeError, match="state must be a contiguous bytes-like object"):
                mirror.publish(state)
        with pytest.raises(TypeError, match="into must be a writable"):
            mirror.read(b"1234")
    with pytest.raises(quorate.Error, match="closed"):
        mirror.read()


def test_mirror_reads_are_never_torn_while_another_thread_publishes(plant):
    leader, follower = sorted(plant.found(2), key=lambda each: not each.am_leader())
    source, copy = quorate.Mirror(leader, "pid", 255), quorate.Mirror(follower, "pid", 255)

    def has_last_block():
        block = copy.read() or b""
        assert set(block) <= {len(block)}
        return len(block) == 255

    with ThreadPoolExecutor() as pool:
        reading = pool.submit(until, has_last_block)
        for size in range(256):
            until(lambda: source.publish(bytes([size]) * size))
        assert reading.result()
