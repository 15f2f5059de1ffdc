"""A failed request is logged only if the application never reads its result."""

import asyncio
import threading

import pytest
from members import CALM, PATIENCE, run_python

import quorate


@pytest.fixture
def anna(plant):
    return plant.found(1)[0]


def drain(plant, group):
    """Dispatches the outcomes of all earlier requests."""
    outcomes = []
    group.registry().commit(quorate.Transaction().check("/"), outcomes.append)
    plant.until(lambda: outcomes)


@pytest.mark.parametrize(
    "call, line",
    [
        ("registry.create('/a/b')", "feeder.A: Registry.create() failed: no_node: /a"),
        ("registry.set('/a', 'x')", "feeder.A: Registry.set() failed: no_node: /a"),
        ("anna.send_to_member('1' * 32, 'x')", "feeder.A: Group.send_to_member() failed: unknown_member"),
        ("quorate.Queue(registry, 'jobs').put('x')", "feeder.A: Queue.put() failed: bad_argument"),
        ("quorate.remove_all(registry, '/a')", "feeder.A: remove_all() failed: no_node"),
        ("quorate.update(registry, 'a', lambda now: 'x')", "feeder.A: update() failed: bad_argument"),
        ("quorate.add(registry, 'a', 1)", "feeder.A: add() failed: bad_argument"),
        ("[quorate.advertise(anna, str(n), 'x') for n in range(17)] and None", "Group.set_property() failed"),
        ("kept.append(registry.announce('a'))", "Registry.announce() failed: bad_argument"),
        ("kept.append(quorate.register_server(registry, 'a', 'x:1'))", "register_server() failed: bad_argument"),
        ("kept.append(quorate.Lock(registry, 'a')) or kept[0].acquire()", "Lock failed: bad_argument"),
        ("kept.append(quorate.Barrier(registry, 'a', 2)) or kept[0].enter()", "Barrier failed: bad_argument"),
        ("kept.append(quorate.Partition(registry, 'a', ['x']))", "Partition failed: bad_argument"),
    ],
)
def test_logs_a_failed_request_whose_result_is_ignored(plant, anna, caplog, call, line):
    names = {"quorate": quorate, "anna": anna, "registry": anna.registry(), "kept": []}
    eval(call, names)
    record = plant.until(lambda: caplog.records)[0]
    assert (record.name, record.levelname) == ("quorate", "WARNING") and line in record.getMessage()


def test_does_not_log_a_failed_request_whose_result_the_caller_reads(plant, anna, caplog):
    registry, received = anna.registry(), []
    registry.remove("/by-callback", done=received.append)
    dispatched, awaited = registry.remove("/by-late-wait"), registry.remove("/by-await")
    pending = quorate.remove_all(registry, "/by-pending")
    drain(plant, anna)

    async def read():
        await awaited

    for wait in (lambda: anna.wait(registry.remove("/by-wait")), lambda: anna.wait(dispatched), pending.wait,
                 lambda: asyncio.run(read())):
        with pytest.raises(quorate.Error, match="no_node"):
            wait()
    anna.on_request_done(received.append)
    registry.remove("/by-handler")
    drain(plant, anna)
    anna.on_request_done(None)
    anna.pull_events()
    request = registry.remove("/by-pulling")
    plant.until(lambda: getattr(anna.next_event(), "request", None) == request)
    plant.coordinators[0].close()
    quorate._failures._log_unread()  # logs unread failures, as happens at interpreter exit
    assert caplog.messages == []


def test_logs_an_unread_failure_only_when_its_request_object_is_deleted(plant, anna, caplog):
    request = anna.registry().remove("/a")
    drain(plant, anna)
    assert not caplog.messages
    del request
    assert len(caplog.messages) == 1


def test_rate_limits_the_logging_of_repeated_failures(plant, anna, caplog):
    for _ in range(100):
        anna.registry().set_access("/a", [])
    drain(plant, anna)
    assert len(caplog.messages) == 21 and "keeps failing" in caplog.messages[-1]


def test_logs_a_join_that_the_group_refuses(plant, caplog):
    plant.found(2)
    plant.coordinators.append(quorate.Coordinator(beacon=plant.beacon))
    plant.coordinators[-1].join_group("feeder", "A", size=3, timing=CALM)
    assert "feeder.A: join_group() failed: refused" in plant.until(lambda: caplog.messages)[0]


@pytest.mark.parametrize(
    "size, ending, line",
    [
        (1, "until(group.am_leader); group.registry().create('/a/b')", "no_node: /a"),
        (1, "until(group.am_leader); group.registry().create('/a/b'); me.close()", "no_node: /a"),
        (1, "kept = group.registry().create('/a/b'); until(lambda: group.metrics().commit_latency.count(), me)",
         "no_node: /a"),
        (3, "group.registry().create('/a')", "may not have been applied"),
    ],
)
def test_logs_a_failed_or_unfinished_write_at_exit_if_its_result_was_never_read(size, ending, line):
    ran = run_python(f"""
        import quorate
        from members import PATIENCE, until
        quorate._dispatcher._LAST_WRITES = PATIENCE
        me = quorate.Coordinator(beacon="")
        group = me.join_group("feeder", "A", size={size})
        {ending}
        """)
    assert ran.stderr.count("Registry.create() failed") == 1 and line in ran.stderr


def test_shutdown_during_a_handler_does_not_log_completed_writes_as_failed(plant, anna, caplog):
    registry, me = anna.registry(), plant.coordinators[0]
    anna.wait(registry.create("/waited"))
    anna.wait(int(registry.create("/waited-by-id")))
    registry.create("/dispatched")
    drain(plant, anna)
    inside, finished = threading.Event(), threading.Event()
    anna.on_message(lambda _: inside.set() or finished.wait(PATIENCE))
    me.dispatch_in_background()
    anna.send_ordered("x")
    assert inside.wait(PATIENCE)
    me._dispatcher.finish_writes()  # close() and the atexit hook both call this first
    finished.set()
    assert caplog.messages == []


@pytest.mark.parametrize("cause, line", [('group.registry().remove("/absent")', "Registry.remove() failed: no_node"),
                                         ('table.submit("x")', "apply() failed")])
def test_a_logging_handler_that_uses_the_coordinator_does_not_deadlock_with_dispatch(cause, line):
    ran = run_python(f"""
        import logging, threading, quorate
        from members import PATIENCE, until
        me = quorate.Coordinator(beacon="")
        group = me.join_group("feeder", "A", size=1)
        class Faulty(quorate.StateMachine):
            def apply(self, command, info): raise ValueError
            def snapshot(self): return b""
            def restore(self, snapshot): pass
        table = quorate.Replicated(group, "table", Faulty())
        until(table.is_current, me)
        failed, lines = threading.Event(), []
        class Ship(logging.Handler):
            def filter(self, record):  # runs before the handler's lock is taken
                return record.name != "quorate" or failed.set() or True
            def emit(self, record):
                if record.name != "quorate":
                    {cause}
                    me.dispatch_in_background()
                    assert failed.wait(PATIENCE)
                    group.registry().find("/")  # needs the Coordinator's lock
                lines.append(record.getMessage())
        logging.getLogger().addHandler(Ship())
        logging.warning("first")
        print(until(lambda: lines[1:]))
        """)
    assert line in ran.stdout


def test_a_failure_at_exit_reaches_the_log_file_or_else_standard_error(tmp_path):
    ran = run_python("""
        import atexit, sys
        atexit.register(lambda: registry.remove("/after-shutdown"))
        import logging, quorate
        from members import PATIENCE, until
        logging.basicConfig(filename=sys.argv[1], filemode="w")
        atexit.register(lambda: print(group.wait(kept, PATIENCE).ok()))
        quorate._dispatcher._LAST_WRITES = PATIENCE
        me = quorate.Coordinator(beacon="")
        group = me.join_group("feeder", "A", size=1)
        until(group.am_leader, me)
        registry = group.registry()
        kept = registry.create("/kept")
        registry.remove("/before-shutdown")
        """, tmp_path / "log")
    assert "no_node: /before-shutdown" in (tmp_path / "log").read_text()
    assert ran.stdout == "True\n" and "no_node: /after-shutdown" in ran.stderr
