"""At exit, Coordinators stay open until atexit functions, logging handlers and a pool worker's threads have run."""

import textwrap

import pytest
from members import Plant, run_python

JOIN = """
import quorate
from members import CALM, until
me = quorate.Coordinator(beacon=sys.argv[1])
feeder = me.join_group("feeder", "A", size=3, timing=CALM)
until(lambda: feeder.size() == 3 and feeder.registry().session() == "connected", me)
send = feeder.send_ordered
"""
JOIN_WITH_RIAPS = """
from quorate import riaps
from members import CALM, until
riaps.configure(beacon=sys.argv[1], timing=CALM)
feeder = riaps.Component().joinGroup("feeder", "A")
until(lambda: feeder.groupSize() == 3)
send = lambda data: feeder.send(b"unordered") and feeder.core.send_ordered(data)
"""
SEND_AT_EXIT = """
import atexit, logging, logging.handlers, sys
class ToGroup(logging.Handler):
    def emit(self, record): send(record.getMessage().encode())
log = logging.getLogger("program")
log.addHandler(logging.handlers.MemoryHandler(100, target=ToGroup()))
log.warning("buffered")
atexit.register(lambda: send(b"from atexit"))
"""


class Peers:
    """Two members that record the ordered messages and the departure of a third."""

    def __init__(self, plant: Plant):
        self.heard, self.left = [], []
        anna, _ = plant.join("anna", 3), plant.join("bert", 3)
        anna.on_message(lambda message: message.ordered and self.heard.append(message.data))
        anna.on_member_left(self.left.append)
        for each in plant.coordinators:
            each.dispatch_in_background()


@pytest.mark.parametrize("join", [JOIN, JOIN_WITH_RIAPS], ids=["native", "riaps"])
def test_atexit_functions_registered_before_importing_quorate_can_send_messages(plant, join):
    peers = Peers(plant)
    assert run_python(SEND_AT_EXIT + join, plant.beacon).stderr == ""
    plant.until(lambda: peers.left and len(peers.heard) == 2)
    assert (peers.heard, peers.left[0].reason) == ([b"from atexit", b"buffered"], "left")


def test_networkzero_works_in_an_atexit_function_registered_before_its_import(plant):
    ran = run_python("""
        import atexit, os, sys
        atexit.register(lambda: print(nw0.wait_for_message_from(address, 0.01)))
        os.environ["QUORATE_BEACON"] = sys.argv[1]
        from quorate import networkzero as nw0
        address = nw0.advertise("first", "127.0.0.1")
        """, plant.beacon)
    assert (ran.stdout, ran.stderr) == ("None\n", "")


def test_an_atexit_function_can_wait_for_a_write_after_logging_has_shut_down():
    ran = run_python("""
        import atexit, sys, quorate
        assert "logging" not in sys.modules
        @atexit.register
        def clean_up():
            import asyncio
            async def outcome(): return await created
            print(group.wait(created).ok() and asyncio.run(outcome()).ok())
            try:
                group.wait(removed)
            except quorate.Error as error:
                print(error.code)
        me = quorate.Coordinator(beacon="")
        group = me.join_group("feeder", "A", size=1)
        group.wait(group.sync())
        created, removed = group.registry().create("/a"), group.registry().remove("/absent")
        """)
    assert ran.stdout == "True\nno_node\n"


@pytest.mark.parametrize("method", [pytest.param("fork", marks=pytest.mark.forks), "forkserver", "spawn"])
def test_a_pool_worker_leaves_the_group_only_after_its_threads_finish(plant, tmp_path, method):
    peers = Peers(plant)
    (tmp_path / "work.py").write_text("import sys, threading\ndef work():\n    global feeder\n" + textwrap.indent(
        JOIN + "threading.Thread(target=lambda: threading.main_thread().join() or send('from a thread')).start()",
        "    "))
    ran = run_python("""
        import multiprocessing, sys, quorate
        from concurrent.futures import ProcessPoolExecutor
        sys.path.append(sys.argv[3])
        from work import work
        with ProcessPoolExecutor(1, multiprocessing.get_context(sys.argv[2])) as pool:
            pool.submit(work).result()
        """, plant.beacon, method, tmp_path)
    assert ran.stderr == ""
    plant.until(lambda: peers.left and peers.heard)
    assert (peers.heard, peers.left[0].reason) == ([b"from a thread"], "left")


@pytest.mark.forks
def test_a_worker_process_exits_even_if_one_of_its_threads_joins_all_the_others():
    ran = run_python("""
        import multiprocessing, threading, quorate
        from members import PATIENCE
        def join_all():
            threading.main_thread().join()
            for each in threading.enumerate():
                if each is not threading.current_thread() and not each.daemon:
                    each.join()
        def work():
            global me
            me = quorate.Coordinator(beacon="")
            threading.Thread(target=join_all).start()
        worker = multiprocessing.get_context("fork").Process(target=work, daemon=True)
        worker.start()
        worker.join(PATIENCE)
        print(worker.exitcode)
        """)
    assert (ran.stdout, ran.stderr) == ("0\n", "")


def test_the_watchdog_thread_runs_before_the_program_can_exit():
    ran = run_python("""
        import sys, quorate
        sys.setswitchinterval(1000)  # another thread runs only while this one waits
        me = quorate.Coordinator()
        print(len(sys._current_frames()))
        """)
    assert ran.stdout == "2\n"
