"""Tests of the tooz driver that tooz's own suite (tooz_suite.py) lacks: processes, crashes, quorum and URLs."""

import ast
import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from concurrent import futures
from typing import Any

import pytest

import quorate
from members import PATIENCE, free_beacon, lose_next_outcome, until

coordination = pytest.importorskip("tooz.coordination")

# Short elections speed up group formation, and no test needs a stable leader. The long peer timeout prevents evictions
# on a busy machine.
TIMING = quorate.Timing(peer_timeout=5.0)
TIMING_IN_URL = "peer_timeout_ms=5000"

# Evaluates each line of standard input and prints the value.
PROGRAM = """
import sys
from tooz import coordination
me = coordination.get_coordinator(sys.argv[1], sys.argv[2].encode())
me.start()
lock = me.get_lock(b"disk")
for line in sys.stdin:
    print(repr(eval(line)), flush=True)
"""


class Process:
    def __init__(self, url: str, name: str) -> None:
        self.popen = subprocess.Popen([sys.executable, "-c", PROGRAM, url, name], text=True, bufsize=1,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __call__(self, expression: str) -> Any:
        assert self.popen.stdin and self.popen.stdout
        print(expression, file=self.popen.stdin)
        return ast.literal_eval(self.popen.stdout.readline())

    def freeze(self) -> None:
        self.popen.send_signal(signal.SIGSTOP)
        os.waitpid(self.popen.pid, os.WUNTRACED)

    def kill(self) -> None:
        with self.popen:
            self.popen.kill()


def stop(coordinator: Any) -> None:
    if coordinator.is_started:
        coordinator.stop()


class Site:
    """Starts tooz coordinators for one group, in this process or in a child, and stops them after the test."""

    def __init__(self, endings: contextlib.ExitStack) -> None:
        self.beacon = free_beacon()
        self.url = f"quorate://site.A?beacon={self.beacon}&{TIMING_IN_URL}"
        self.endings = endings

    def here(self, name: str, **options: object) -> Any:
        coordinator = coordination.get_coordinator(self.url, name.encode(), **options)
        coordinator.start()
        self.endings.callback(stop, coordinator)
        return coordinator

    def elsewhere(self, name: str) -> Process:
        process = Process(self.url, name)
        self.endings.callback(process.kill)
        return process


@pytest.fixture
def site() -> Iterator[Site]:
    with contextlib.ExitStack() as endings:
        yield Site(endings)


def test_a_killed_process_loses_its_lock_leadership_and_membership(site: Site) -> None:
    site.url += "&size=3"
    anna, bert, carl = site.elsewhere("anna"), site.elsewhere("bert"), site.here("carl")
    anna("me.join_group_create(b'shift', {'gpu': 2})")
    assert anna("me.watch_elected_as_leader(b'shift', lambda event: event.member_id) or me.run_watchers()") == [b"anna"]
    assert anna("lock.acquire()")
    assert carl.get_member_capabilities(b"shift", b"anna").get() == {"gpu": 2}
    told: list[Any] = []
    carl.watch_leave_group(b"shift", told.append)
    carl.watch_elected_as_leader(b"shift", told.append)
    assert carl.run_watchers() == []
    assert not bert("lock.acquire(blocking=0.05)")

    anna.kill()

    assert bert(f"lock.acquire(blocking={PATIENCE})")
    until(lambda: carl.run_watchers() and len(told) == 2)
    assert {(type(event), event.member_id) for event in told} == {(coordination.MemberLeftGroup, b"anna"),
                                                                  (coordination.LeaderElected, b"carl")}
    assert bert("me.get_leader(b'shift').get()") == b"carl"
    assert not carl.get_lock(b"disk").acquire(blocking=False)


def test_by_default_a_lock_survives_a_crash_of_the_only_voter_but_not_its_holders_eviction(site: Site) -> None:
    site.url += "&peer_timeout_ms=2000"
    first = site.elsewhere("first")
    first("me.create_group(b'empty').get()")
    holder = site.elsewhere("holder")
    holder("me.join_group_create(b'shift', b'gpu')")
    assert holder("me.watch_elected_as_leader(b'shift', lambda event: 1) or me.run_watchers()") == [1]
    assert holder("lock.acquire()")
    assert not first("lock.acquire(blocking=False)")
    late = site.here("late")
    late.watch_elected_as_leader(b"shift", lambda event: 1)
    assert late.get_members(b"empty").get() == set()

    # The lock holder is frozen while the group is re-created, so the new registry has no record of its lock.
    holder.freeze()
    first.kill()
    assert late.get_lock(b"another").acquire(blocking=PATIENCE)
    lock = late.get_lock(b"disk")
    assert not lock.acquire(blocking=False)
    assert not lock.acquire(blocking=0.2)
    assert late.run_watchers() == []
    # The founder carries `shift` over only if it has heard the observer by then. `late` recreates `empty` in any case.
    assert sorted(late.get_groups().get()) in ([b"empty", b"shift"], [b"empty"])

    holder.popen.send_signal(signal.SIGCONT)
    until(lambda: holder("lock.is_still_owner()") is True)
    until(lambda: bool(late.get_leader(b"shift").get() == b"holder"))
    until(lambda: b"shift" in late.get_groups().get())
    assert late.get_member_capabilities(b"shift", b"holder").get() == b"gpu"
    assert holder("me.run_watchers()") == []

    holder.freeze()
    assert lock.acquire(blocking=PATIENCE) and lock.release()
    assert late.get_members(b"shift").get() == set()
    holder.popen.send_signal(signal.SIGCONT)
    until(lambda: b"holder" in late.get_members(b"shift").get())
    assert lock.acquire(blocking=PATIENCE) and lock.release()
    assert holder("lock.is_still_owner(), lock.release()") == (False, False)


def test_recreating_the_group_does_not_return_a_lock_to_its_evicted_holder(site: Site) -> None:
    site.url += "&peer_timeout_ms=2000"
    member = site.elsewhere("member")
    member("me.get_groups().get()")
    holder = site.elsewhere("holder")
    assert holder("lock.acquire()")
    holder.freeze()
    assert member(f"lock.acquire(blocking={PATIENCE})")
    member.kill()
    holder.popen.send_signal(signal.SIGCONT)
    assert site.here("next").get_lock(b"disk").acquire(blocking=PATIENCE)
    assert holder("lock.is_still_owner(), lock.release()") == (False, False)


def test_a_thread_cannot_release_a_lock_that_another_thread_has_acquired(site: Site) -> None:
    lock = site.here("anna").get_lock(b"disk")
    assert lock.acquire() and lock.break_()
    with futures.ThreadPoolExecutor(1) as other:
        assert other.submit(lock.acquire).result(PATIENCE)
        until(lambda: bool(other.submit(lock.is_still_owner).result()))
        assert not lock.is_still_owner() and not lock.release()
        assert other.submit(lock.release).result()


def test_starts_without_a_quorum_but_needs_one_for_groups_and_locks(site: Site) -> None:
    site.url += "&size=3"
    alone = site.here("anna", timeout=0.1)
    with pytest.raises(coordination.ToozConnectionError, match="2 of its 3 members"):
        alone.create_group(b"shift").get()
    assert not alone.get_lock(b"disk").acquire(blocking=False)
    assert not alone.get_lock(b"disk").acquire(blocking=0.1)
    alone.stop()

    anna = site.here("anna")
    made = anna.create_group(b"shift")
    with pytest.raises(coordination.OperationTimedOut):
        made.get(timeout=0.05)
    others = site.here("bert"), site.here("carl")
    made.get()
    lock = anna.get_lock(b"disk")
    assert lock.acquire()
    until(lock.is_still_owner)

    for other in others:
        other.stop()
    until(lambda: not lock.is_still_owner())
    lock.release()
    assert not lock.acquire(blocking=0.1)
    site.here("dora")
    assert lock.acquire(blocking=PATIENCE)
    assert anna.get_groups().get() == [b"shift"]


def test_coordinators_that_share_a_member_stop_independently(site: Site) -> None:
    anna, bert = site.here("anna"), site.here("bert")
    for each in anna, bert:
        each.join_group_create("../ü")
        assert each.get_lock(each._member_id + b"/\xff").acquire()
    with futures.ThreadPoolExecutor() as pool:
        waits = pool.submit(anna.get_lock(b"bert/\xff").acquire)
        anna.stop()
        assert isinstance(waits.exception(PATIENCE), coordination.ToozConnectionError)
    assert bert.get_members_with_capabilities("../ü".encode()).get() == {b"bert": None}
    assert bert.get_lock(b"anna/\xff").acquire(blocking=False)
    assert not bert.get_lock(b"bert/\xff").acquire(blocking=False)
    with pytest.raises(coordination.ToozConnectionError, match="not started"):
        anna.get_groups()

    assert not bert.requires_beating
    bert.heart.start()
    until(lambda: bool(bert.heart.beats))

    lock, counted = bert.get_lock(b"counter"), [0]

    def count(_: int) -> None:
        with lock:
            before = counted[0]
            bert.get_groups().get()
            counted[0] = before + 1

    with futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(count, range(40)))
    assert counted == [40]


@pytest.mark.forks
def test_a_forked_child_does_not_inherit_its_parents_lock(site: Site) -> None:
    parent = site.here("anna")
    lock = parent.get_lock(b"disk")
    assert lock.acquire()
    if not (child := os.fork()):
        try:
            assert not lock.is_still_owner() and not lock.release()
            with pytest.raises(coordination.ToozConnectionError, match="fork"):
                parent.get_groups()
            parent.stop()
            parent.start()
            assert parent.get_lock(b"another").acquire(blocking=PATIENCE) and not lock.acquire(blocking=False)
            os._exit(0)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0
    assert lock.release()


def test_joins_a_full_group_as_an_observer_and_rejects_a_different_size(site: Site) -> None:
    members = [site.endings.enter_context(quorate.Coordinator(beacon=site.beacon)) for _ in range(2)]
    groups = [each.join_group("site", "A", size=2, timing=TIMING) for each in members]
    until(lambda: all(group.size() == 2 for group in groups), *members)

    anna = site.here("anna", size=2)
    with anna.get_lock(b"disk"):
        until(lambda: quorate.contenders(groups[0].registry(), "/tooz/locks/disk"), *members)
    until(lambda: not groups[0].registry().find("/tooz/locks/disk"), *members)
    assert [each.role for each in groups[0].members() if each.name == "anna"] == [quorate.Role.observer]
    with pytest.raises(coordination.ToozConnectionError, match="size"):
        site.here("bert", size=3).get_lock(b"disk").acquire(blocking=PATIENCE)


def test_a_data_directory_keeps_groups_but_no_locks_or_memberships(site: Site, tmp_path: pathlib.Path) -> None:
    site.url += f"&data_dir={tmp_path}"
    before = site.elsewhere("anna")
    assert before("me.join_group_create(b'shift') or lock.acquire()")
    before.kill()
    after = site.here("anna")
    assert after.get_lock(b"disk").acquire(blocking=PATIENCE)
    after.join_group(b"shift").get()


def test_two_coordinators_share_a_url_with_keys_seeds_and_a_fixed_port(tmp_path: pathlib.Path, site: Site) -> None:
    quorate.save_keys(quorate.generate_keys(), str(tmp_path / "key"))
    quorate.save_token(str(tmp_path / "token"))
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        address = f"tcp://127.0.0.1:{probe.getsockname()[1]}"
    site.url = (f"quorate://keys{os.getpid()}?beacon=off&listen={address}&seed={address}&{TIMING_IN_URL}"
                f"&key={tmp_path}/key&authorized_keys={tmp_path}&token_file={tmp_path}/token")
    site.here("anna").create_group(b"shift").get()
    assert site.here("bert", role="observer").get_groups().get() == [b"shift"]


@pytest.mark.parametrize("rest, sentence", [
    ("a&sise=3", "unknown URL option sise"),
    ("a&size=", "size has no value"),
    ("a&size=-1", "size must be an integer from 1 to 1000"),
    ("a&size=0", "size"),
    ("a&timeout=soon", "seconds"),
    ("a&profile=quick", "profile must be one of rt"),
    ("a&role=witness", "invalid role `witness`: expected member"),
    ("a&key=/nowhere", "/nowhere"),
    ("a&listen=tcp://no-such-interface:0", "size of 2 or more"),
    ("a&size=3&listen=tcp://*:0", "trust_network"),
    ("a&trust_network=maybe", "true or false"),
    ("127.0.0.1:1&size=3", "not a server"),
    ("a.b.c&size=3", "letters"),
])
def test_start_names_the_error_in_an_invalid_url(rest: str, sentence: str) -> None:
    url = "quorate://" + rest.replace("&", "?beacon=off&", 1)
    with pytest.raises(coordination.ToozConnectionError, match=sentence):
        coordination.get_coordinator(url, b"anna").start()


def test_a_change_that_is_too_old_to_retry_is_not_submitted_again(site: Site, monkeypatch: Any) -> None:
    anna = site.here("anna")
    lose_next_outcome(anna._session().group, monkeypatch)
    with pytest.raises(coordination.ToozConnectionError, match="may or may not"):
        anna.create_group(b"shift").get()
    assert list(anna.get_groups().get()) == [b"shift"]
