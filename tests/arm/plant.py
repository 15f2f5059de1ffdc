"""Runs `quorate member` processes in one group, each with its own command, and drives them through stdin."""

import json
import socket
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

Event = dict[str, Any]

PATIENCE = 60.0
# Timeouts are long because the emulator pauses to translate new code.
CALM = "--heartbeat-ms 100 --election-min-ms 1500 --election-max-ms 3000 --peer-timeout-ms 20000".split()


class Member:
    def __init__(self, name: str, command: list[str]) -> None:
        self.name = name
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")
        self.events: list[Event] = []
        self.commands = 0
        self.ended = False
        self.changed = threading.Condition()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            with self.changed:
                self.events.append(json.loads(line))
                self.changed.notify_all()
        with self.changed:
            self.ended = True
            self.changed.notify_all()

    def tells(self, event: str, such: Callable[[Event], bool] = lambda _: True, **fields: object) -> Event:
        """Returns the first matching event, and waits for it if necessary."""

        def find() -> Event | None:
            wanted = {"event": event, **fields}.items()
            return next((each for each in self.events if wanted <= each.items() and such(each)), None)

        with self.changed:
            self.changed.wait_for(lambda: find() or self.ended, PATIENCE)
            found = find()
            assert found, f"{self.name} never told {event} {fields}; its last events: {str(self.events[-8:])[-3000:]}"
            return found

    def do(self, *lines: str) -> Event:
        """Sends the commands, asserts that all succeed, and returns the last reply."""
        assert self.process.stdin
        self.process.stdin.writelines(line + "\n" for line in lines)
        self.process.stdin.flush()
        for _ in lines:
            self.commands += 1
            reply = self.tells("reply", seq=self.commands)
            assert reply["ok"], reply
        return reply

    def reads(self, path: str) -> object:
        return self.do("sync") and self.do(f"get {path}")["data"]

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


class Plant:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.members: list[Member] = []
        # A loopback broadcast on a free port reaches no other test or machine.
        with socket.socket(type=socket.SOCK_DGRAM) as probe:
            probe.bind(("127.255.255.255", 0))
            self.beacon = f"127.255.255.255:{probe.getsockname()[1]}"

    def start(self, name: str, quorate: list[str], *options: str, clock: str = "monotonic") -> Member:
        common = ["--group", "feeder.A", "--beacon", self.beacon, "--clock", clock, "--vote", "yes", "--json"]
        self.members.append(Member(name, [*quorate, "member", "--name", name, *common, *CALM, *options]))
        return self.members[-1]

    def cut_power(self) -> None:
        while self.members:
            self.members.pop().kill()


def leader_of(members: list[Member], after_term: int = 0) -> Member:
    """Waits until all members report the same leader, and returns it."""
    told = members[0].tells("leader_elected", lambda event: event["term"] > after_term)
    for member in members:
        member.tells("leader_elected", term=told["term"], leader=told["leader"])
    return next(member for member in members if member.name == told["name"])


def work_together(members: list[Member], asker: Member) -> None:
    """Checks that a vote, a registry write, a message and a timed action from `asker` reach all members."""
    vote = asker.do("request-vote consensus 30000 open")["poll"]
    # Bytes above 127 are included because char is signed on x86 and unsigned on ARM.
    asker.do(f"create /größe-{asker.name} 50 °C", f"send-ordered Grüße von {asker.name}")
    action = asker.do("request-action consensus 2000 3000 close")
    for member in members:
        member.tells("vote_result", poll=vote, outcome="yes", yes=len(members))
        assert member.reads(f"/größe-{asker.name}") == "50 °C"
        member.tells("message", data=f"Grüße von {asker.name}", ordered=True)
        due = member.tells("action_due", poll=action["poll"], scheduled_ns=action["at_ns"])
        assert due["actual_ns"] >= due["scheduled_ns"]
