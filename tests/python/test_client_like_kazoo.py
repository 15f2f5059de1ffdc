"""Client's calls behave as the calls of the same names in kazoo and zc.zk."""

import asyncio
import dataclasses
import gc
import pickle
import threading
import weakref

import pytest
from members import PATIENCE

import quorate
from quorate.testing import Cluster

pytestmark = pytest.mark.filterwarnings("error")


@pytest.fixture
def cluster():
    """Yields a simulated cluster of three hosts that each run a Client. The last host is the leader."""
    with Cluster(seed=1) as made:
        hosts = [made.add(program=lambda host: quorate.Client(host.join_group("plant", "A"))) for _ in range(3)]
        made.elect(hosts[-1])
        yield made


@pytest.fixture
def zk(cluster):
    return cluster.components()[0]


@pytest.fixture
def other(cluster):
    return cluster.components()[-1]


def end_session(cluster, fault="isolate"):
    """Isolates or pauses the first host until its session expires, and then lets it reconnect."""
    host = cluster.hosts()[0]
    getattr(cluster, fault)(host)
    cluster.run_for(10)
    cluster.heal() if fault == "isolate" else cluster.resume(host)
    cluster.run_for(10)
    assert cluster.component(host).state == "connected"


def test_a_watch_function_registered_twice_runs_once_per_change(cluster, zk):
    calls = []

    def on_data(_):
        calls.append("data")
        if zk.exists("/a", watch=on_data):
            zk.get("/a", watch=on_data)

    def on_children(_):
        calls.append("children")
        for _ in range(2):
            zk.get_children("/a", watch=on_children)

    zk.create("/a")
    on_data(None)
    on_children(None)
    for _ in range(5):
        zk.set("/a", "x")
        zk.create("/a/", sequence=True)
        cluster.run_for(1)
    assert calls.count("data") == calls.count("children") == 6


def test_a_watch_function_need_not_be_hashable(cluster, zk):
    @dataclasses.dataclass(frozen=True)
    class Recorder:
        paths: list

        def __call__(self, event):
            self.paths.append(event.path)

    recorder = Recorder([])
    for _ in range(2):
        zk.exists("/a", watch=recorder)
    zk.create("/a")
    cluster.run_for(1)
    assert recorder.paths == ["/a"]


def test_watches_receive_kazoos_events(cluster, zk):
    once, required, optional, bound = [], [], [], []
    zk.DataWatch("/a", lambda data, stat, event: required.append(event and (event.type, event.path)))
    zk.DataWatch("/a", lambda data, stat, event=None: optional.append(event and (event.type, event.path)))
    zk.DataWatch("/a", lambda data, stat, name="a": bound.append(name))
    for read, change in [(zk.exists, lambda: zk.create("/a")), (zk.get, lambda: zk.set("/a", "x")),
                         (zk.get_children, lambda: zk.create("/a/b")),
                         (zk.get_children, lambda: zk.delete("/a", recursive=True))]:
        read("/a", watch=once.append)
        change()
        cluster.run_for(1)
    assert [each.type for each in once] == ["CREATED", "CHANGED", "CHILD", "DELETED"]
    assert {(each.state, each.path) for each in once} == {("CONNECTED", "/a")}
    assert required == optional == [None, ("CREATED", "/a"), ("CHANGED", "/a"), ("DELETED", "/a")]
    assert bound == ["a"] * 4


@pytest.mark.parametrize("fault", ["isolate", "pause"])
def test_watches_survive_session_expiry_without_spurious_calls(cluster, zk, other, fault):
    values, names = [], []
    zk.create("/a/b", makepath=True)
    zk.DataWatch("/a", lambda data, stat: values.append(data))
    zk.ChildrenWatch("/a", names.append)
    end_session(cluster, fault)
    other.commit(quorate.Transaction().set("/a", "x").create("/a/c"))
    cluster.run_for(1)
    assert (values, names) == ([b"", b"x"], [["b"], ["b", "c"]])


def test_calls_return_what_kazoo_returns(zk):
    assert zk.ensure_path("/a/b") == "/a/b" and zk.ensure_path("/a/b") is True
    assert zk.delete("/a/b") is zk.delete("/a", recursive=True) is True
    assert zk.delete("/a", recursive=True) is zk.delete("/a", version=1, recursive=True) is True
    lock = zk.Lock("/lock")
    assert [lock.release(), lock.acquire(), lock.release(), lock.release()] == [False, True, True, False]


def test_session_states_compare_equal_to_their_upper_and_lower_case_names(cluster, zk):
    states = []
    zk.add_listener(states.append)
    end_session(cluster)
    assert states[-2:] == ["LOST", "CONNECTED"] and states[-2:] == ["lost", "connected"]
    lost = states[-2]
    assert not "LOST" != lost and lost != "CONNECTED" and lost != 0 and lost in {"lost"}
    assert pickle.loads(pickle.dumps(lost)) is quorate.Session.lost


def test_a_listener_is_added_once_and_removed_by_returning_true(cluster, zk):
    repeated, removed = [], []
    zk.add_listener(lambda state: removed.append(state) or True)
    for _ in range(2):
        zk.add_listener(repeated.append)
        cluster.run_for(1)
    assert repeated == ["connected"]
    end_session(cluster)
    assert removed == ["connected"]


@pytest.mark.parametrize("fault", ["isolate", "pause", "delete"])
def test_a_lost_lock_is_not_reacquired_automatically(cluster, zk, other, fault):
    kept, forgotten, losses = zk.Lock("/locks/kept"), zk.Lock("/locks/forgotten"), []
    kept.on_lost(lambda: losses.append(True))
    assert kept.acquire() and forgotten.acquire()
    forgotten = weakref.ref(forgotten)
    if fault == "delete":
        other.delete("/locks", recursive=True)
        cluster.run_for(1)
    else:
        end_session(cluster, fault)
    gc.collect()
    assert other.Lock("/locks/forgotten").acquire(blocking=False) and not forgotten()
    assert losses == [True] and not kept.held() and other.get_children("/locks/kept") == []
    assert kept.release() and kept.acquire(blocking=False)


def test_a_lock_survives_an_election(cluster, zk):
    with zk.Lock("/lock") as lock:
        token = lock.token()
        cluster.power_off(cluster.hosts()[-1])
        cluster.run_for(10)
        assert lock.token() == token != 0


def test_a_lock_waiter_queues_again_after_its_session_expires(cluster, zk, other):
    holder = other.Lock("/lock")
    holder.acquire()
    cluster.after(1, lambda: cluster.isolate(cluster.hosts()[0]))
    cluster.after(6, cluster.heal)
    cluster.after(12, holder.close)
    with zk.Lock("/lock") as lock:
        cluster.run_for(1)
        assert lock.held()


def test_a_lock_is_free_once_release_has_returned(cluster, zk, other):
    cluster.set_network(min_delay=0.01, max_delay=0.01)
    with zk.Lock("/lock"):
        pass
    assert other.Lock("/lock").acquire(blocking=False)
    assert not zk.Lock("/lock").acquire(blocking=False) and len(other.get_children("/lock")) == 1


def test_release_stops_waiting_when_the_quorum_is_lost(cluster, zk):
    with zk.Lock("/lock"):
        cluster.isolate(cluster.hosts()[0])
        isolated_at = cluster.now()
    assert zk.state != "connected" and cluster.now() - isolated_at < 2


async def lock_in_a_task(zk):
    async with zk.Lock("/lock") as lock:
        return lock.held()


@pytest.mark.parametrize("call", ["zk.Lock('/lock').acquire(blocking=False)", "zk.register_server('/web', 'a:1')",
                                  "zk.delete('/a', recursive=True)", "run(lock_in_a_task(zk))"])
def test_a_call_does_not_wait_for_a_running_callback(call):
    entered, returned, timeouts = threading.Event(), threading.Event(), []
    with quorate.Client("plant.A", size=1, beacon="", timeout=PATIENCE) as zk:
        zk.exists("/a", watch=lambda _: entered.set() or returned.wait(PATIENCE) or timeouts.append(True))
        zk.create("/a")
        assert entered.wait(PATIENCE)
        assert eval(call, {"zk": zk, "run": asyncio.run, "lock_in_a_task": lock_in_a_task}) and not timeouts
        returned.set()


@pytest.mark.parametrize("path, parent", [("/web/main/providers", "/db/providers"), ("/web/alias", "/db"),
                                          ("/web/next/providers", "/new/providers"), ("/web/up", "/web/up"), ("/", "")])
def test_a_server_is_registered_at_the_target_of_a_link(zk, other, path, parent):
    other.create("/db")
    other.create("/web", '{"main ->": "/db", "alias ->": "main", "next ->": "../new", "up ->": "up"}')
    assert zk.register_server(path, "a:1").path() == f"{parent}/a:1"
    assert "a:1" in other.children(path) and other.resolve("/web/main") == "/db"
