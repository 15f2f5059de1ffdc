"""What the tests of the Python package share. ctest sets PYTHONPATH, and QUORATE: the path of the executable."""

import socket
import time
from collections.abc import Callable
from typing import Any, TypeVar

import quorate

T = TypeVar("T")

PATIENCE = 20.0
# The leader stays on a busy machine, too.
CALM = quorate.Timing(heartbeat=0.05, election_min=0.5, election_max=1.0, peer_timeout=5.0)


def free_beacon() -> str:
    """A beacon that no other test hears. It doesn't leave this machine."""
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        probe.bind(("127.0.0.1", 0))
        return f"127.255.255.255:{probe.getsockname()[1]}"


def until(condition: Callable[[], T | None], *coordinators: quorate.Coordinator) -> T:
    """Dispatches these, if any, until `condition` returns something true, and returns that."""
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        for coordinator in coordinators:
            coordinator.dispatch(0.002)
        if not coordinators:
            time.sleep(0.002)
    return found


class Plant:
    """Makes members of the group feeder.A in this process, each with a Coordinator of its own."""

    def __init__(self) -> None:
        self.beacon = free_beacon()
        self.coordinators: list[quorate.Coordinator] = []

    def join(self, name: str, size: int, **fields: Any) -> quorate.Group:
        self.coordinators.append(quorate.Coordinator(component=name, beacon=self.beacon))
        return self.coordinators[-1].join_group("feeder", "A", size=size, timing=CALM, **fields)

    def found(self, size: int, **fields: Any) -> list[quorate.Group]:
        """All of them are in, and one has the lease."""
        groups = [self.join(name, size, **fields) for name in ("anna", "bert", "carl")[:size]]
        self.until(lambda: all(each.size() == size and each.registry().session() == "connected" for each in groups))
        self.until(lambda: any(each.am_leader() for each in groups))
        return groups

    def until(self, condition: Callable[[], T | None]) -> T:
        return until(condition, *self.coordinators)
