"""Helpers for the tests of the Python package. ctest sets PYTHONPATH, and sets QUORATE to the executable's path."""

import ctypes
import json
import re
import signal
import socket
import subprocess
import sys
import textwrap
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

import quorate

T = TypeVar("T")

PATIENCE = 20.0
CLONE_NEWNET = 0x40000000
# Long timeouts, so that a busy machine causes no election.
CALM = quorate.Timing(heartbeat=0.05, election_min=0.5, election_max=1.0, peer_timeout=5.0)
# Unlike glibc, the AddressSanitizer of g++ 12 does not lock its allocator across fork(). If a member's thread is
# allocating at that moment, the child inherits a locked mutex and deadlocks in malloc().
MALLOC_IS_FORK_SAFE = not hasattr(ctypes.CDLL(None), "__asan_init")


def free_beacon() -> str:
    """Returns a loopback beacon address that no other test uses."""
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        # Beacons bind the broadcast address, so a port that is free on 127.0.0.1 may still be another test's.
        probe.bind(("127.255.255.255", 0))
        return f"127.255.255.255:{probe.getsockname()[1]}"


def enter_own_network() -> bool:
    """Moves this thread into a new network namespace. Returns false if that is not permitted."""
    enable_loopback = ["ip", "link", "set", "lo", "up"]
    if subprocess.run(["unshare", "--net", *enable_loopback], capture_output=True).returncode != 0:
        return False
    assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
    subprocess.run(enable_loopback, check=True)
    return True


def until(condition: Callable[[], T | None], *coordinators: quorate.Coordinator) -> T:
    """Dispatches the given coordinators until `condition` returns a true value, and returns that value."""
    deadline = time.monotonic() + PATIENCE
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        for coordinator in coordinators:
            coordinator.dispatch(0.002)
        if not coordinators:
            time.sleep(0.002)
    return found


class Program:
    """Runs a child process, and collects its standard output and standard error in `lines`."""

    def __init__(self, *words: str | Path) -> None:
        self.process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        text=True)
        self.lines: list[str] = []
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        for line in self.process.stdout or []:
            print(self.process.pid, line, end="")  # pytest shows it if the test fails
            self.lines.append(line)

    def type(self, line: str) -> None:
        print(line, file=self.process.stdin, flush=True)

    def says(self, pattern: str) -> re.Match[str]:
        return until(lambda: re.search(pattern, "".join(self.lines)))

    def all(self, pattern: str, since: int = 0) -> list[str]:
        """Returns the pattern's capture group for each matching line."""
        return [match[1] for line in self.lines[since:] if (match := re.fullmatch(pattern, line.rstrip("\n")))]

    def first(self, pattern: str, since: int = 0) -> str:
        return until(lambda: self.all(pattern, since))[0]

    def event(self, name: str, **fields: object) -> dict[str, Any]:
        wanted = dict(fields, event=name).items()
        return until(lambda: next((told for told in map(json.loads, self.lines) if wanted <= told.items()), None))

    def status(self) -> int:
        self._reader.join(PATIENCE)
        return self.process.wait(PATIENCE)

    def end(self, how: signal.Signals) -> int:
        self.process.send_signal(how)
        return self.status()


def run_python(source: str, *arguments: object) -> subprocess.CompletedProcess[str]:
    """Runs a program that can import this module, and returns its output. Fails unless it exits with status 0."""
    ran = subprocess.run([sys.executable, "-c", textwrap.dedent(source), *map(str, arguments)], text=True,
                         capture_output=True, timeout=3 * PATIENCE, cwd=Path(__file__).parent)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran


class Plant:
    """Makes members of the group feeder.A in this process, each with a Coordinator of its own."""

    def __init__(self) -> None:
        self.beacon = free_beacon()
        self.coordinators: list[quorate.Coordinator] = []

    def join(self, name: str, size: int, **fields: Any) -> quorate.Group:
        self.coordinators.append(quorate.Coordinator(component=name, beacon=self.beacon))
        return self.coordinators[-1].join_group("feeder", "A", size=size, timing=CALM, **fields)

    def found(self, size: int, **fields: Any) -> list[quorate.Group]:
        """Starts the members, and waits until all have joined and one holds the lease."""
        groups = [self.join(name, size, **fields) for name in ("anna", "bert", "carl")[:size]]
        self.until(lambda: all(each.size() == size and each.registry().session() == "connected" for each in groups))
        self.until(lambda: any(each.am_leader() for each in groups))
        return groups

    def until(self, condition: Callable[[], T | None]) -> T:
        return until(condition, *self.coordinators)


def lose_next_outcome(group: quorate.Group, monkeypatch: Any) -> None:
    """Makes the next registry write report unknown_outcome although it was applied. A retry then gets too_late."""
    wait = group.wait

    def lose(request: int, timeout: float) -> quorate.RequestDone:
        if not (done := wait(request, timeout)).parts:
            return done
        monkeypatch.setattr(group, "wait", wait)
        raise quorate.Error(quorate.ErrorCode.unknown_outcome, "injected")

    monkeypatch.setattr(group, "wait", lose)
