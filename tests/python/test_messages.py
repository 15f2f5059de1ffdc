"""Tests the option drop_stale_leader_messages, and prepare_group(), which creates a Group before it is joined."""

import contextlib
import socket
import threading
from pathlib import Path

import pytest

import quorate
from quorate.testing import Cluster


@pytest.mark.parametrize("drops", [False, True])
def test_messages_of_a_deposed_leader_are_dropped_only_with_drop_stale_leader_messages(drops: bool) -> None:
    with Cluster(seed=1) as cluster:
        hosts = [cluster.add(component=name, drop_stale_leader_messages=drops) for name in "abc"]
        groups = [host.join_group("feeder", "A") for host in hosts]
        received: list[quorate.Message] = []
        groups[2].on_message(received.append)
        cluster.elect(hosts[0])
        cluster.isolate(hosts[0])
        groups[0].send("stale")
        cluster.run_for(0.8)
        cluster.heal()
        cluster.run_for(2)
        assert len(received) == (0 if drops else 1)


def test_a_prepared_group_keeps_its_handlers_when_it_is_joined() -> None:
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.prepare_group("island", "A")
        started: list[quorate.Started] = []
        group.on_started(started.append)
        assert coordinator.get_group("island", "A") is None
        assert coordinator.join_group("island", "A", size=1) is group
        coordinator.dispatch(20)
        assert len(started) == 1


def test_events_are_dispatched_while_another_thread_joins_a_prepared_group(tmp_path: Path) -> None:
    with quorate.Coordinator(beacon="", background=True) as coordinator:
        plant = coordinator.prepare_group("plant", "A")
        received = threading.Event()
        plant.on_message(lambda _: received.set())
        joined = threading.Event()
        plant.on_joined(lambda _: joined.set())
        coordinator.join_group("plant", "A", kind="membership")
        assert joined.wait(20)

        class SuspendingPath:
            """A path whose conversion blocks join_group() until the background thread has dispatched a message."""

            def __fspath__(self) -> str:
                received.clear()
                plant.send("reading")
                assert received.wait(20)
                return str(tmp_path)

        coordinator.prepare_group("island", "A")
        coordinator.join_group("island", "A", size=1, durable=True, data_dir=SuspendingPath())
        assert received.is_set()


def test_closing_during_a_join_releases_the_data_directory(tmp_path: Path) -> None:
    def join(coordinator: quorate.Coordinator) -> None:
        coordinator.join_group("island", "A", size=1, durable=True, data_dir=tmp_path)

    def join_unless_closed(coordinator: quorate.Coordinator) -> None:
        with contextlib.suppress(quorate.Error):
            join(coordinator)

    for _ in range(10):
        with quorate.Coordinator(beacon="") as first:
            first.prepare_group("island", "A")
            joiner = threading.Thread(target=join_unless_closed, args=[first])
            joiner.start()
        with quorate.Coordinator(beacon="") as second:
            join(second)
        joiner.join()


def test_a_group_keeps_its_file_descriptor_and_zookeeper_port_after_a_rejoin() -> None:
    with quorate.Coordinator(beacon="", background=True) as coordinator:
        group = coordinator.prepare_group("island", "A")
        left = threading.Event()
        group.on_left(lambda _: left.set())
        coordinator.join_group("island", "A", size=1)
        descriptor = group.descriptor()
        port = coordinator.serve_registry(group, host="127.0.0.1", port=0)

        def is_serving() -> bool:
            with socket.create_connection(("127.0.0.1", port), 20) as client, client.makefile("rb") as response:
                client.sendall(b"srvr")
                return b"Mode: " in response.read()

        assert coordinator._dispatcher.until(is_serving, 20)
        coordinator.leave_group(group)
        assert left.wait(20)
        assert not is_serving()
        coordinator.join_group("island", "A", size=1)
        assert coordinator._dispatcher.until(is_serving, 20)
        assert group.descriptor() == descriptor
