"""Coordinator(background=True), and the warning for a program that never dispatches."""

import select
import threading
import warnings

import pytest
from members import PATIENCE, run_python, until

import quorate


@pytest.fixture
def me():
    with quorate.Coordinator(beacon="", background=True) as made:
        yield made


def test_a_server_is_registered_without_a_call_of_dispatch(me):
    registry = me.join_group("site", "A", size=1).registry()
    with quorate.register_server(registry, "/web", "127.0.0.1:80"):
        until(lambda: registry.find("/web/127.0.0.1:80"))


def test_handlers_run_on_a_single_background_thread_that_exits_on_close():
    threads = []
    with quorate.Coordinator(beacon="") as me:
        group = me.join_group("site", "A", size=1)
        group.on_started(lambda _: threads.append(threading.current_thread()))
        me.dispatch_in_background()
        me.dispatch_in_background()
        lock = quorate.Lock(group.registry(), "/disk")
        lock.on_granted(lambda _: threads.append(threading.current_thread()))
        for _ in range(5):
            with lock:
                pass
    assert len(threads) == 6 and len(set(threads)) == 1 and threads[0] is not threading.current_thread()
    until(lambda: not threads[0].is_alive())


def test_a_handlers_exception_is_logged_and_dispatch_continues(me, caplog):
    group = me.join_group("site", "A", size=1)
    heard = []
    group.on_message(lambda message: heard.append(int(message.data)))
    until(group.am_leader)
    group.send_ordered("no number")
    group.send_ordered("7")
    assert until(lambda: heard) == [7]
    assert [(each.name, each.exc_info[0]) for each in caplog.records] == [("quorate", ValueError)]


def test_close_from_a_handler_ends_a_wait_for_a_lock(me):
    group = me.join_group("site", "A", size=1)
    registry = group.registry()
    with registry.watch("/disk", lambda change: len(change.node.children()) == 2 and me.close()):
        with pytest.raises(quorate.Error, match="closed"), quorate.lock_within(me, registry, "/disk", PATIENCE):
            quorate.lock_within(me, registry, "/disk", PATIENCE)


def test_waiting_for_a_leave_request_succeeds_after_on_left_has_run(me):
    group = me.join_group("site", "A", size=1)
    left = threading.Event()
    group.on_left(lambda _: left.set())
    request = me.leave_group(group)
    assert left.wait(PATIENCE) and group.wait(request).ok()


@pytest.mark.forks
def test_a_forked_child_gets_an_error_instead_of_waiting_for_the_parents_thread():
    ran = run_python("""
        import os, sys, quorate
        client = quorate.Client("site.A", size=1, beacon="")
        lock = client.Lock("/disk")
        client.ensure_path("/a")
        if os.fork():
            sys.exit(os.wait()[1])
        for call in (lock.__enter__, lambda: client.get("/a")):
            try: call()
            except quorate.Error as error: print("after fork()" in error.message)
        client.close()
        print(quorate.Client("own.A", size=1, beacon="").create("/b"))
        """)
    assert ran.stdout.split() == ["True", "True", "/b"]


def test_warns_once_for_each_coordinator_that_is_never_dispatched(me, plant):
    def join(name):
        plant.coordinators.append(quorate.Coordinator(beacon=""))
        return plant.coordinators[-1].join_group(name, "A", size=1)

    def pull_until_warned(count):
        until(lambda: pulled.next_event() is None and len(caught) >= count)

    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        me.join_group("background", "A", size=1)
        pulled = join("pulled")
        pulled.pull_events()
        with quorate.register_server(join("first").registry(), "/web", "127.0.0.1:80"):
            pull_until_warned(1)
            join("second")
            pull_until_warned(2)
    assert [(each.category, str(each.message).split()[2]) for each in caught] == [
        (RuntimeWarning, "first.A"), (RuntimeWarning, "second.A")]
    assert "background=True" in str(caught[0].message)


def test_a_descriptor_that_only_probes_for_life_does_not_count_as_waiting_events():
    with quorate.Coordinator(beacon="") as me:
        group = me.join_group("site", "A", size=1)
        until(group.am_leader, me)
        group.wait(group.sync())
        while me.dispatch(0.2):
            pass
        assert select.select([me.descriptor()], [], [], PATIENCE)[0]
        assert not quorate._dispatcher._Watchdog._has_events(me._dispatcher)
        group.send_ordered("x")
        until(lambda: quorate._dispatcher._Watchdog._has_events(me._dispatcher))


def test_the_watchdog_thread_does_not_intercept_a_signal_meant_for_sigwait():
    ran = run_python("""
        import os, signal, quorate
        from members import until
        with quorate.Coordinator(beacon="") as me:
            until(me.join_group("site", "A", size=1).am_leader, me)
            print(signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM}))
            os.kill(os.getpid(), signal.SIGTERM)
            print(signal.sigwait({signal.SIGTERM}).name)
        """)
    assert ran.stdout.split() == ["set()", "SIGTERM"]


def test_a_failed_join_does_not_pause_background_dispatch(me, monkeypatch):
    group, heard = me.join_group("site", "A", size=1), []
    group.on_message(heard.append)
    until(group.am_leader)
    monkeypatch.setattr(quorate._dispatcher, "_PAUSE_AFTER_JOIN", 10 * PATIENCE)
    with pytest.raises(quorate.Error, match="bad_argument"):
        me.join_group("invalid name!", "A")
    group.send_ordered("x")
    until(lambda: heard)


def test_a_failed_join_does_not_resume_dispatch_that_an_earlier_join_paused(me, monkeypatch):
    monkeypatch.setattr(quorate._dispatcher, "_PAUSE_AFTER_JOIN", 10 * PATIENCE)
    group, joined = me.join_group("site", "A", size=1), []
    with pytest.raises(quorate.Error, match="bad_argument"):
        me.join_group("invalid name!", "A")
    until(group.am_leader)
    group.on_joined(joined.append)
    until(lambda: joined, me)


def test_joining_an_already_joined_group_does_not_pause_background_dispatch(me, monkeypatch):
    group, heard = me.join_group("site", "A", size=1), []
    group.on_message(heard.append)
    until(group.am_leader)
    monkeypatch.setattr(quorate._dispatcher, "_PAUSE_AFTER_JOIN", 10 * PATIENCE)
    me.join_group("site", "A", size=1).send_ordered("x")
    until(lambda: heard)
