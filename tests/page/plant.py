"""Runs the members of one group, and `quorate page`, as processes on the loopback."""

import http.client
import json
import os
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar

QUORATE = os.environ["QUORATE"]
PATIENCE = 20
# Long timeouts, so that a busy machine does not look like a failed member.
CALM = ("--election-min-ms", "500", "--election-max-ms", "1000", "--peer-timeout-ms", "3000")

Json = Any
T = TypeVar("T")


def until(look: Callable[[], T], holds: Callable[[T], object] = bool) -> T:
    """Polls `look` until its result satisfies `holds`, and returns that result."""
    deadline = time.monotonic() + PATIENCE
    while not holds(seen := look()):
        assert time.monotonic() < deadline, f"seen last: {str(seen)[:4000]}"
        time.sleep(0.02)
    return seen


class Member:
    def __init__(self, process: "subprocess.Popen[bytes]", name: str) -> None:
        self.process = process
        self.name = name
        self.events: list[Json] = []
        self.commands = 0
        threading.Thread(target=self._listen, daemon=True).start()
        self.endpoint: str = self.told(event="started")["endpoint"]

    def _listen(self) -> None:
        for line in self.process.stdout or ():
            self.events.append(json.loads(line))

    def told(self, **fields: Json) -> Json:
        return until(lambda: [event for event in self.events if fields.items() <= event.items()])[-1]

    def ask(self, command: str) -> Json:
        """Sends a command and returns its reply. Retries while the group has no leader or no quorum."""
        def once() -> Json:
            assert self.process.stdin
            self.process.stdin.write(command.encode() + b"\n")
            self.process.stdin.flush()
            self.commands += 1
            return self.told(event="reply", seq=self.commands)
        reply = until(once, lambda reply: reply.get("error") not in ("no_leader", "no_quorum"))
        assert reply["ok"], reply
        return reply

    def vote(self, poll: str, answer: str) -> None:
        self.told(event="vote_requested", poll=poll)
        self.ask(f"vote {poll} {answer}")


class Site:
    """An HTTP server at HOST:PORT."""

    def __init__(self, address: str) -> None:
        self.address = address

    def request(self, path: str, method: str = "GET", **headers: str) -> tuple[http.client.HTTPResponse, bytes]:
        connection = http.client.HTTPConnection(self.address, timeout=PATIENCE)
        try:
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()


class Page(Site):
    def __init__(self, process: "subprocess.Popen[bytes]") -> None:
        assert process.stdout
        self.process = process
        self.url = process.stdout.readline().decode().strip()
        super().__init__(self.url.removeprefix("http://").removesuffix("/"))

    def shows(self, holds: Callable[[Json], object]) -> Json:
        return until(lambda: json.loads(self.request("/data")[1].decode()), holds)

    def is_well(self, alive: int) -> Json:
        return self.shows(lambda data: data["health"] == "good" and data["alive"] == alive)


class Plant:
    def __init__(self) -> None:
        self.processes: list["subprocess.Popen[bytes]"] = []
        self.members: dict[str, Member] = {}

    def run(self, *arguments: str, prefix: tuple[str, ...] = ()) -> "subprocess.Popen[bytes]":
        self.processes.append(subprocess.Popen([*prefix, QUORATE, *arguments],
                                               stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        return self.processes[-1]

    def start(self, names: list[str], *options: str, timing: tuple[str, ...] = CALM,
              prefix: tuple[str, ...] = ()) -> list[Member]:
        for name in names:
            seeds = [f"--seed={member.endpoint}" for member in self.members.values()][:3]
            clock = () if "--clock" in options else ("--clock", "monotonic")
            process = self.run("member", "--json", "--group", "plant.A", "--name", name, "--beacon", "off",
                               *clock, *timing, *seeds, *options, prefix=prefix)
            self.members[name] = Member(process, name)
        return [self.members[name] for name in names]

    def kill(self, name: str) -> None:
        self.members.pop(name).process.kill()

    def restart(self, member: Member, *options: str, timing: tuple[str, ...] = CALM) -> Member:
        """Starts a new process with the name and the endpoint of `member`, which must have been killed or stopped."""
        member.process.wait(PATIENCE)
        return self.start([member.name], "--listen", member.endpoint, *options, timing=timing)[0]

    def page(self, *options: str) -> Page:
        """Starts `quorate page`. Without options, it connects to the first member."""
        options = options or ("--connect", next(iter(self.members.values())).endpoint)
        return Page(self.run("page", "--listen", "127.0.0.1:0", *options))

    def end(self) -> None:
        for process in self.processes:
            process.kill()
        for process in self.processes:
            process.wait()
