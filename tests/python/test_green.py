"""Programs that gevent or eventlet has monkey-patched, including a service under gunicorn."""

import importlib.util
import json
import signal
import sys
import textwrap
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from members import MALLOC_IS_FORK_SAFE, PATIENCE, Program, free_beacon, run_python, until

pytestmark = pytest.mark.skipif(not MALLOC_IS_FORK_SAFE, reason="AddressSanitizer rejects greenlet's stack copies")

PATCHES = {
    "gevent": "import gevent.monkey, gevent as green; gevent.monkey.patch_all()",
    "eventlet": "import eventlet as green; green.monkey_patch()",
    "eventlet-after-import": "import quorate.tooz, eventlet as green; green.monkey_patch()",
    "gevent-native-threads": "import gevent.monkey, gevent as green; gevent.monkey.patch_all(thread=False)",
    "eventlet-without-time": "import eventlet as green; green.monkey_patch(socket=True, select=True, thread=True)",
}
BEGINNING = """
import sys, quorate
def together(*functions):
    started = [green.spawn(each) for each in functions]
    return [each.get() if green.__name__ == "gevent" else each.wait() for each in started]
"""


def need(*modules):
    """Skips the test unless the modules are installed. Importing them here would be slow."""
    if not all(map(importlib.util.find_spec, modules)):
        pytest.skip("script/bootstrap --clients installs " + ", ".join(modules))


def run_patched(patch, program):
    need(patch.partition("-")[0])
    return run_python(PATCHES[patch] + BEGINNING + textwrap.dedent(program), free_beacon())


def test_a_native_watchdog_thread_runs_before_the_program_can_exit():
    ran = run_patched("gevent-native-threads", """
        sys.setswitchinterval(1000)  # another thread runs only while this one waits
        me = quorate.Coordinator()
        print(len(sys._current_frames()))
        """)
    assert ran.stdout == "2\n"


@pytest.mark.parametrize("patch", PATCHES)
def test_greenlets_contend_for_a_tooz_lock(patch):
    need("tooz")
    ran = run_patched(patch, """
        from tooz import coordination
        url = f"quorate://site?beacon={sys.argv[1]}&peer_timeout_ms=5000"
        inside = []
        def work(name):
            me = coordination.get_coordinator(url, name)
            me.start(start_heart=True)
            me.join_group_create(b"workers")
            for _ in range(3):
                with me.get_lock(b"disk"):
                    inside.append(name)
                    green.sleep(0.01)
                    assert inside.pop() == name and not inside
            return me
        anna, bert = together(lambda: work(b"anna"), lambda: work(b"bert"))
        print(sorted(anna.get_members(b"workers").get()))
        bert.stop()  # anna is closed at exit
        """)
    assert ran.stdout == "[b'anna', b'bert']\n" and "Traceback" not in ran.stderr


def test_the_background_greenlet_keeps_dispatching_when_file_descriptors_run_out():
    ran = run_patched("gevent", """
        import os, resource
        from members import until
        # libev may close and recreate its epoll descriptor, so that one must stay below the limit.
        green.sleep(0.001)
        os.close(first_free := os.dup(1))
        zk, seen = quorate.Client("site.A", size=1, beacon=""), []
        zk.DataWatch("/a", lambda data, stat: seen.append(data))
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (first_free, limits[1]))
        for value in b"1", b"2":  # the first may use a descriptor from before the limit
            zk.create("/a", value)
            until(lambda: seen[-1] == value)
            zk.delete("/a")
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
        """)
    assert ran.stderr == ""


def test_the_gevent_hub_can_close_a_client_while_a_handler_is_suspended():
    ran = run_patched("gevent", """
        import gevent.event
        zk = quorate.Client("site.A", size=1, beacon="")
        zk.DataWatch("/a", lambda data, stat: None)
        suspended, resume = gevent.event.Event(), gevent.event.Event()
        view = zk.registry.watch("/", lambda change: suspended.set() or resume.wait())
        suspended.wait()
        green.get_hub().loop.run_callback(zk.close)
        green.get_hub().loop.run_callback(resume.set)
        resume.wait()
        print(zk.state)
        """)
    assert (ran.stdout, ran.stderr) == ("lost\n", "")


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
def test_blocking_calls_and_handlers_can_yield_to_other_greenlets(patch):
    ran = run_patched(patch, """
        from members import CALM
        members = [quorate.Coordinator(beacon=sys.argv[1], background=True) for _ in range(2)]
        groups = [me.join_group("feeder", "A", size=2, timing=CALM) for me in members]
        inside = {group: [] for group in groups}
        def take_part(group):
            def answer(asked):
                inside[group].append(asked)
                green.sleep(0.002)  # the handlers of the two Coordinators interleave
                group.answer(asked.question, group.registry().find("/count").data())
                inside[group].pop()
            group.on_question(answer)
        for group in groups:
            take_part(group)
        quorate.Client(groups[0]).create("/count", "0")
        def count(group, other):
            client = quorate.Client(group)
            for _ in range(5):
                with client.Lock("/lock"):
                    client.set("/count", str(int(client.get("/count")[0]) + 1))
                assert group.wait(group.ask(other.id(), "count?", 20), 20).data
                group.registry().find("/")
                assert not inside[group], "a greenlet used the Coordinator during another greenlet's handler"
        together(*[lambda: count(*groups), lambda: count(*groups[::-1])] * 3)
        print(quorate.Client(groups[1]).get("/count")[0])
        """)
    assert (ran.stdout, ran.stderr) == ("b'30'\n", "")


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
def test_a_greenlet_timeout_interrupts_blocking_calls_and_leaves_the_coordinator_usable(patch):
    ran = run_patched(patch, """
        import threading
        from members import until
        me = quorate.Coordinator(beacon="")
        group = me.join_group("feeder", "A", size=1)
        registry = group.registry()
        def times_out(wait):
            try:
                with green.Timeout(0.05):
                    while True: wait()
            except green.Timeout:
                print("timeout")
        with quorate.Lock(registry, "/disk"):
            times_out(quorate.Lock(registry, "/disk").__enter__)
        times_out(lambda: me.dispatch(1000))
        times_out(lambda: group.wait(group.ask(group.id(), "never answered", 1000), 1000))
        entered, resume = threading.Event(), threading.Event()
        group.on_message(lambda message: entered.set() or resume.wait())
        group.send("x")
        def wait_for_handler():
            entered.wait()
            times_out(lambda: registry.find("/"))
            resume.set()
        together(lambda: until(entered.is_set, me), wait_for_handler)
        until(lambda: not quorate.contenders(registry, "/disk"), me)
        """)
    assert ran.stdout.split() == ["timeout"] * 4


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
def test_the_riaps_and_networkzero_modules_work_after_monkey_patching(patch):
    ran = run_patched(patch, """
        import os, threading
        from quorate import networkzero as nw0, riaps
        heard = threading.Event()
        class Echo(riaps.Component):
            def handleActivate(self): self.joinGroup("Feeder", "A")
            def handleLeaderElected(self, group, leader): group.send(b"x")
            def handleGroupMessage(self, group): self.leaveGroup(group) and heard.set()
        riaps.configure(size=1, beacon="")
        riaps.start(Echo())
        assert heard.wait(20)
        os.environ["QUORATE_BEACON"] = sys.argv[1]
        def serve():
            address = nw0.advertise("echo", "127.0.0.1")
            nw0.send_reply_to(address, nw0.wait_for_message_from(address))
        print(together(serve, lambda: nw0.send_message_to(nw0.discover("echo"), "hello"))[1])
        """)
    assert (ran.stdout, ran.stderr) == ("hello\n", "")


SERVICE = """
import json, os, threading, time
from tooz import coordination
import quorate.tooz  # with --preload, this precedes the fork and the patch

worker = {}

def app(environ, respond):
    with worker.setdefault("starting", threading.Lock()):
        if "coordinator" not in worker:
            worker["coordinator"] = coordination.get_coordinator(%r, b"worker-%%d" %% os.getpid())
            worker["coordinator"].start()
    with worker["coordinator"].get_lock(b"disk"):
        begin = time.monotonic()
        time.sleep(0.02)
        body = json.dumps([begin, time.monotonic()]).encode()
    respond("200 OK", [])
    return [body]
"""


@pytest.mark.parametrize("options", [[], ["--preload"]], ids=["plain", "preload"])
def test_gunicorns_gevent_workers_hold_a_tooz_lock_one_at_a_time(tmp_path, options):
    need("tooz", "gevent", "gunicorn")
    (tmp_path / "service.py").write_text(SERVICE % f"quorate://site?beacon={free_beacon()}&peer_timeout_ms=5000")
    server = Program(sys.executable, "-m", "gunicorn", "--worker-class=gevent", "--workers=2", "--bind=127.0.0.1:0",
                     f"--chdir={tmp_path}", *options, "service:app")
    try:
        url = server.says(r"Listening at: (\S+)")[1]
        until(lambda: len(server.all(r".*Booting worker with pid: (\d+)")) == 2)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with ThreadPoolExecutor(8) as pool:
            held = sorted(pool.map(lambda _: json.load(direct.open(url, timeout=2 * PATIENCE)), range(24)))
    finally:
        status = server.end(signal.SIGTERM)
    assert all(earlier[1] <= later[0] for earlier, later in zip(held, held[1:]))
    assert status == 0 and "Traceback" not in "".join(server.lines)


def test_gevent_wait_returns_while_a_coordinator_is_open():
    run_patched("gevent", """
        from members import PATIENCE
        me = quorate.Coordinator(beacon="")
        me.join_group("feeder", "A", size=1)
        green.spawn(me.dispatch, 0.01)
        assert green.wait(timeout=PATIENCE)
        """)


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
@pytest.mark.parametrize("in_handler", [False, True])
def test_a_signal_handler_can_close_the_coordinator(patch, in_handler):
    ran = run_patched(patch, f"""
        import signal, threading
        from members import PATIENCE, until
        me = quorate.Coordinator(beacon="", background=True)
        group = me.join_group("feeder", "A", size=1)
        registry, inside, closed = group.registry(), threading.Event(), []
        until(lambda: registry.session() == "connected")
        if {in_handler}:
            group.on_message(lambda _: inside.set() or until(lambda: closed))
            group.send_ordered("x")
            assert inside.wait(PATIENCE)
        def stop(*_):
            registry.create("/stopped")
            me.close()
            closed.append(True)
        signal.signal(signal.SIGUSR1, stop)
        if green.__name__ == "gevent":  # raises the signal in the hub
            green.get_hub().loop.run_callback(signal.raise_signal, signal.SIGUSR1)
        else:
            green.hubs.get_hub().schedule_call_global(0, signal.raise_signal, signal.SIGUSR1)
        until(lambda: closed)
        assert not group.am_leader()
        """)
    assert "Traceback" not in ran.stderr


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
def test_a_timeout_in_a_callback_does_not_end_the_background_thread(patch):
    ran = run_patched(patch, """
        from members import PATIENCE, until
        zk, seen = quorate.Client("feeder.A", size=1, beacon=""), []
        @zk.DataWatch("/a")
        def changed(data, stat):
            seen.append(data)
            if data == b"1":
                with green.Timeout(0.01):
                    green.sleep(PATIENCE)
        zk.create("/a", "1")
        until(lambda: b"1" in seen)
        zk.set("/a", "2")
        until(lambda: b"2" in seen)
        """)
    assert "a handler raised an exception" in ran.stderr


@pytest.mark.parametrize("patch", ["gevent", "eventlet"])
def test_a_multiprocessing_worker_logs_its_unfinished_write_at_exit(patch):
    ran = run_patched(patch, """
        import multiprocessing
        from members import PATIENCE
        def work():
            global me
            me = quorate.Coordinator(beacon="")
            me.join_group("feeder", "A", size=3).registry().create("/a")
        worker = multiprocessing.get_context("fork").Process(target=work, daemon=True)
        worker.start()
        worker.join(PATIENCE)
        assert worker.exitcode == 0
        """)
    assert "Registry.create() failed" in ran.stderr and "Traceback" not in ran.stderr
