"""Runs the members of a sample, and reads their contents. Both record.py and check.py use it."""
import ctypes
import fcntl
import json
import os
import select
import shutil
import signal
import socket
import struct
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Json = Any
DEADLINE_S = 60
ORDERS = "/quorate-run/control"
BUDGET, EXTENDED_BUDGET = "/recipes/budget", "/recipes/extended"
UNDECIDED = ("unknown_outcome", "no_leader", "no_quorum")  # the errors that a stall or an election causes


@dataclass
class Programs:
    """The programs of one build."""
    member: Path  # sample_member.cpp
    quorate: Path
    level: int = 0  # the newest protocol level; only record.py needs it

    def run(self, folder: Path, *arguments: str) -> str:
        """Runs the executable in `folder`, and returns its output."""
        done = subprocess.run([self.quorate, *arguments], cwd=folder, capture_output=True, text=True,
                              timeout=DEADLINE_S)
        assert done.returncode == 0, f"quorate {' '.join(arguments)}: {done.stderr}"
        return done.stdout


def use_own_network() -> None:
    """Moves this process into a network namespace, like tests/own_network.cpp, if it has the privileges.

    Otherwise the samples' endpoints keep them apart from other tests: each sample has a loopback address of its own,
    and ports below the ephemeral range.
    """
    clone_newnet, set_interface_flags, up = 0x40000000, 0x8914, 1
    status = dict(line.split(":", 1) for line in Path("/proc/self/status").read_text().splitlines())
    has_net_admin = int(status["CapEff"], 16) >> 12 & 1
    if has_net_admin and ctypes.CDLL(None).unshare(clone_newnet) == 0:
        with socket.socket() as control:
            fcntl.ioctl(control, set_interface_flags, struct.pack("16sH22x", b"lo", up))


def work_directory() -> tempfile.TemporaryDirectory:
    """Returns a directory in memory if there is room, because each start of a member writes a segment of 16 MiB."""
    has_room = Path("/dev/shm").is_dir() and shutil.disk_usage("/dev/shm").free > 4 << 30
    return tempfile.TemporaryDirectory(prefix="quorate-samples-", dir="/dev/shm" if has_room else None)


def until(what: str, read: Callable[[], Json], holds: Callable[[Json], object] = bool) -> Json:
    """Returns the first result of `read` that satisfies `holds`."""
    deadline = time.monotonic() + DEADLINE_S
    while not holds(value := read()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}: {value}"
        time.sleep(0.02)
    return value


def expect_equal(where: str, found: Json, expected: Json) -> None:
    """Fails with the path of the first difference."""
    if isinstance(found, dict) and isinstance(expected, dict):
        for key in sorted(found.keys() | expected.keys()):
            expect_equal(f"{where}[{key}]", found.get(key, "missing"), expected.get(key, "missing"))
    assert found == expected, f"{where}: expected {expected!r}, found {found!r}"


class Member:
    """A process of sample_member. Its data directory is `folder`/NAME. A volatile one keeps its state in `folder`."""

    def __init__(self, program: Path, folder: Path, options: Json, clock_shift_s: int) -> None:
        self.name, self.options = options["name"], options
        environment = {**os.environ, "SAMPLE_CLOCK_SHIFT_S": str(clock_shift_s)}  # see wall_clock.cpp
        if not options.get("durable", True):
            environment["STATE_DIRECTORY"] = str(folder)
        self.process = subprocess.Popen([program, json.dumps(options)], cwd=folder, stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True, env=environment)

    def attempt(self, command: str, **arguments: Json) -> Json:
        """Returns the response to a command, which has the key "error" if the request failed."""
        print(json.dumps({"do": command, **arguments}), file=self.process.stdin, flush=True)
        assert select.select([self.process.stdout], [], [], DEADLINE_S)[0], f"{self.name}: {command} hangs"
        line = self.process.stdout.readline()
        assert line, f"{self.name} has exited with {self.process.wait()}"
        return json.loads(line)

    def __call__(self, command: str, **arguments: Json) -> Json:
        response = self.attempt(command, **arguments)
        assert not (isinstance(response, dict) and "error" in response), f"{self.name}: {command}: {response}"
        return response

    def decide(self, command: str, **arguments: Json) -> Json:
        """Like attempt(), but repeats the request while a slow machine leaves it undecided.

        The response's key "repeated" is true if an earlier attempt may have been applied too. That cannot happen
        afterwards, because the group skips a request that a later one has overtaken.
        """
        done = self.attempt(command, **arguments)
        if done.get("error") not in UNDECIDED:
            return {**done, "repeated": False}
        done = until(f"{self.name} to decide {command}", lambda: self.attempt(command, **arguments),
                     lambda response: response.get("error") not in UNDECIDED)
        return {**done, "repeated": True}

    def complete(self, command: str, if_applied: tuple[str, ...] = (), **arguments: Json) -> Json:
        """Like decide(), but the request must succeed. Only a repetition may fail, with an error in `if_applied`."""
        done = self.decide(command, **arguments)
        assert "error" not in done or done["repeated"] and done["error"] in if_applied, \
            f"{self.name}: {command}: {done}"
        return done

    def sync(self, command: str = "sync", **arguments: Json) -> None:
        until(f"{self.name} to {command}", lambda: self.attempt(command, **arguments), lambda done: "error" not in done)

    def leave_budget(self) -> None:
        """Leaves the budget. The holder's record stays until another holder removes it."""
        self("leave_budget")
        until("the holder's node to go", lambda: not any("__holder__" in path for path in self("nodes")))

    def become_program(self, state: str) -> None:
        """Reports this member as ready, and waits until its program is in `state`."""
        self.complete("ready")
        until(f"the state {state}", lambda: self("status")["members"][self.name]["properties"],
              lambda found: json.loads(found.get("quorate.program", "{}")).get("state") == state)

    def stop(self) -> None:
        self.process.stdin.close()
        assert self.process.wait(DEADLINE_S) == 0, f"{self.name} has exited with {self.process.returncode}"


class Group:
    """The running members of a sample. Leaving the `with` block kills them all at once."""

    def __init__(self, folder: Path, clock_shift_s: int = 0) -> None:
        self.folder, self.clock_shift_s = folder, clock_shift_s
        self.members: dict[str, Member] = {}

    def __enter__(self) -> "Group":
        return self

    def __exit__(self, *_: object) -> None:
        # Suspend all first, so that no member logs the death of another.
        for number in signal.SIGSTOP, signal.SIGKILL:
            for member in self.members.values():
                member.process.send_signal(number)
        for member in self.members.values():
            member.process.wait()

    def start(self, programs: Programs, *members: Json) -> None:
        for options in members:
            self.members[options["name"]] = Member(programs.member, self.folder, options, self.clock_shift_s)

    def holders(self) -> list[Member]:
        """Returns the members that hold the data."""
        return [member for member in self.members.values() if not member.options.get("witness")]

    def settle(self, empty_seats: int = 0) -> None:
        """Waits until all members have joined, the other seats are filled, and a member holds the lease."""
        def is_complete(status: Json) -> bool:
            voters = sum(member["voter"] for member in status["members"].values())
            return status["members"].keys() == self.members.keys() and voters == status["seats"] - empty_seats

        for member in self.members.values():
            until(f"{member.name} to see the whole group", lambda: member("status"), is_complete)
            member.sync()
        until("a lease", lambda: any(member("status")["lease"] for member in self.members.values()))


def read_contents(member: Member, machines: Json) -> Json:
    """Returns the data that a restart must preserve. `machines` maps names to versions."""
    member.sync()
    for name, version in machines.items():
        member.sync("sync_machine", machine=name, version=version)
    status, nodes = member("status"), member("nodes")
    for path in [path for path, node in nodes.items() if node["ephemeral"]]:
        del nodes[path]
    # A restart removes the ephemeral nodes, which all have this parent.
    del nodes["/sessions"]["children_version"], nodes["/sessions"]["children_changed_at"]
    return {"nodes": nodes, "machines": {name: member("journal", machine=name) for name in machines},
            "size": status["size"], "heartbeat_ms": status["heartbeat_ms"]}


def read_identity(member: Member) -> Json:
    """Returns the incarnation and the roster. A restore changes them, but a restart does not."""
    status = member("status")
    return {"incarnation": status["incarnation"],
            "members": {name: [each["id"], each["role"], each["properties"].get("quorate.tie_breaker")]
                        for name, each in status["members"].items()}}


def probe_exactly_once(member: Member, sample: Json) -> Json:
    """Returns the outcomes of repeated numbered commands, and the commands that were applied since the recording."""
    machine, found = sample["numbered"]["machine"], {}
    for source, last in sample["numbered"]["sources"].items():
        for sequence in [*range(1, last + 1), last + 2]:
            done = member.decide("submit_once", machine=machine, source=source, sequence=sequence, data="echo again")
            found[f"{source} {sequence}"] = done.get("error") or done["reply"]
    added = member("journal", machine=machine).removeprefix(sample["contents"]["machines"][machine])
    found["applied"] = [line.split(" ", 1)[1] for line in added.splitlines()]  # the index depends on the elections
    for source, last in sample["numbered"]["sources"].items():
        assert member.complete("submit_once", machine=machine, source=source, sequence=last + 1, data="echo")["reply"]
    return found


def probe_budget(member: Member, path: str, share: Callable[[int], int]) -> Json:
    """Frees the former holder's claim. Returns a new holder's share and the total, once that is share(total)."""
    records = {child for child in member("nodes") if child.startswith(path + "/share-")}
    member("want", path=path, amount=1000)
    until("the former holder's record to go", lambda: not records & member("nodes").keys())
    found = until("the whole budget", lambda: member("want", path=path, amount=1000),
                  lambda found: found[0] == share(found[1]))
    member.leave_budget()
    return found


def probe_recipes(member: Member, nodes: Json) -> Json:
    """Returns the queue's items, and the state of the budgets among the recorded `nodes`."""
    for _ in range(3):
        member("take")
    taken = until("the queue's items", lambda: member("events")["taken"], lambda items: len(items) == 3)
    found = {"taken": taken, "budget": probe_budget(member, BUDGET, lambda total: total - 2 * 6)}
    if EXTENDED_BUDGET in nodes:
        found["extended"] = probe_budget(member, EXTENDED_BUDGET, lambda _: 200 - 6)  # the branch is the limit
        setting = BUDGET + "/setting"  # a holder rewrites it unless it accepts the seal
        expect_equal(setting, member("nodes")[setting]["version"], nodes[setting]["version"])
    return found


def probe_epoch(programs: Programs, folder: Path, sample: Json) -> None:
    """Checks that a volatile group's epoch rises although the clock is a year behind the recording."""
    with Group(folder, sample["recorded_s"] - 365 * 86_400 - int(time.time())) as group:
        group.start(programs, sample["volatile"])
        group.settle()
        epoch = group.members["m0"]("status")["token"][0]
        assert epoch > sample["epoch"], f"the epoch {epoch} does not exceed {sample['epoch']}"


def probe_orders(programs: Programs, group: Group) -> Json:
    """Checks that m2 obeys the orders in the registry. Returns the orders that m0 restores from its file."""
    group.members["m2"].become_program("maintenance")
    group.members.pop("m2").stop()
    member = group.members["m0"]
    member.sync()
    member.complete("remove", if_applied=("no_node",), path=ORDERS)
    member.complete("ready")
    until("the restored orders", lambda: ORDERS in member("nodes"))
    orders = json.loads(programs.run(group.folder, "registry", "get", ORDERS, "--connect", member.options["listen"]))
    return {field: orders[field] for field in ("maintenance", "stamps")}


def probe_next_child(member: Member, path: str) -> str:
    """Creates a sequential child of `path`. Returns its path, which reveals the stored counter, or the error."""
    prefix = path.rstrip("/") + "/next-"
    done = member.decide("create", path=prefix, sequential=True)
    if "error" in done or not done["repeated"]:
        return done.get("error") or done["path"]
    member.sync()
    return min(child for child in member("nodes") if child.startswith(prefix))  # that of the first applied attempt


def probe(group: Group, sample: Json) -> Json:
    """Returns the state that only its use reveals: counters, permissions, containers, polls and actions."""
    first = group.holders()[0]
    found = {"messages": first("events")["messages"], "results": {}, "cancelled": {}, "next_child": {}}
    for poll, votes in sample["open_polls"].items():
        for name, yes in votes.items():
            group.members[name].decide("vote", poll=poll, yes=yes)
        found["results"][poll] = until("a poll's result", lambda: first("events")["results"].get(poll))
        if "recorded_s" in sample:  # from 0.6.0 on
            found["results"][poll].append(first("events")["undecided"][poll])
    for poll in sample["pending_actions"]:
        first.complete("cancel", if_applied=("too_late", "unknown_poll"), poll=poll)
        found["cancelled"][poll] = until("a cancellation", lambda: first("events")["cancelled"].get(poll))
    if "numbered" in sample:
        found["numbered"] = probe_exactly_once(first, sample)
    if "/recipes" in sample["contents"]["nodes"]:
        found["recipes"] = probe_recipes(first, sample["contents"]["nodes"])
    if "empty_seats" in sample:  # a new poll shows which seats count as absent
        poll = first.complete("poll", data="new", min_yes=0)["poll"]
        first.complete("vote", if_applied=("too_late",), poll=poll, yes=False)
        found["results"]["new"] = until("a poll's result", lambda: first("events")["results"].get(poll))
    if len(group.members) == 1:  # a growth that level 1 refused must not be pending, which gives would_block
        expect_equal("resize", first.decide("resize", size=3).get("error"), "bad_argument")
    first.complete("remove", if_applied=("no_node",), path="/container/child")
    until("the empty container to go", lambda: "/container" not in first("nodes"))
    for path in sorted(sample["contents"]["nodes"].keys() - {"/container", "/container/child"}):
        if path.startswith(("/recipes/", "/quorate-run/")):  # the library manages these nodes
            continue
        found["next_child"][path] = probe_next_child(first, path)
    return found


def reopen(programs: Programs, folder: Path, sample: Json) -> Json:
    """Starts the sample in `folder`, checks its contents, writes to it, and checks it again after a restart.

    Returns the result of probe().
    """
    is_backup = (folder / "backup").exists()
    if is_backup:
        programs.run(folder, "restore", "--input", "backup", "--data-dir", sample["members"][0]["name"])
    expected, token, probed = sample["contents"], sample["token"], None
    # Two hours after the recording, a poll of one hour has timed out, and those of a day are still open.
    clock_shift_s = sample["recorded_s"] + 2 * 3600 - int(time.time()) if "recorded_s" in sample else 0
    for start in "first start", "second start":
        with Group(folder, clock_shift_s) as group:
            group.start(programs, *sample["members"])
            group.settle(sample.get("empty_seats", 0))
            first = group.holders()[0]
            until("the old sessions to end", lambda: not any(node["ephemeral"] for node in first("nodes").values()))
            for member in group.holders():
                expect_equal(f"{start}: {member.name}", read_contents(member, sample["machines"]), expected)
            if not is_backup:
                for member in group.members.values():
                    expect_equal(f"{start}: {member.name}", read_identity(member), sample["identity"])
            assert first("status")["token"] > token, f"{start}: the fencing token does not exceed {token}"
            token = first("status")["token"]
            if probed is None:
                probed = probe(group, sample)
                for name in sample["machines"]:
                    first.complete("submit", machine=name, data="reopened")
                expected = read_contents(first, sample["machines"])
            elif ORDERS in expected["nodes"]:  # last, because a program writes its history in the background
                probed["orders"] = probe_orders(programs, group)
    return probed


def use_configuration(programs: Programs, folder: Path) -> Json:
    """Starts a member from each *.conf in `folder`. Returns their statuses once each has admitted another's key."""
    processes = {file.stem: subprocess.Popen([programs.quorate, "member", "--config", file.name], cwd=folder,
                                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
                 for file in sorted(folder.glob("*.conf"))}

    def roster(process: subprocess.Popen) -> Json:
        print("status", file=process.stdin, flush=True)
        for line in process.stdout:
            if (event := json.loads(line))["event"] == "reply":
                return {"has_leader": bool(event["leader"]),
                        "members": {member["name"]: member["role"] for member in event["members"]}}
        raise AssertionError(f"{process.args} has exited with {process.wait()}")

    try:
        return {name: until(f"{name} to see its peer", lambda: roster(process),
                            lambda status: len(status["members"]) == 2
                            and status["has_leader"] == name.startswith("coordinated"))
                for name, process in processes.items()}
    finally:
        for process in processes.values():
            process.kill()
            process.wait()


def describe_files(programs: Programs, folder: Path, sample: Json) -> Json:
    """Returns what `quorate inspect` finds in each data directory, after it has replayed the log."""
    fields = "group id members protocol_level stopped term vote state_index last_index".split()
    found = {}
    for name in [member["name"] for member in sample["members"] if (folder / member["name"]).exists()]:
        data = json.loads(programs.run(folder, "inspect", "--json", "--data-dir", name))
        found[name] = {field: data.get(field) for field in fields}
        found[name]["machines"] = {each["name"]: [each["snapshot_bytes"], each["command_bytes"], each["common_version"]]
                                   for each in data["machines"]}
    return found
