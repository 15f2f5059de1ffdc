#!/usr/bin/python3 -B
"""Records the samples of a release in the archive NAME.tar.xz, beside this script. See ../README.md."""
import argparse
import json
import re
import shutil
import socket
import struct
import subprocess
import time
import zlib
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from members import (BUDGET, DEADLINE_S, EXTENDED_BUDGET, Group, Json, Member, Programs, describe_files,
                     read_contents, read_identity, reopen, until, use_configuration, use_own_network, work_directory)

HERE = Path(__file__).resolve().parent
YEAR_2100_S = 4_102_444_800


def build_programs(build: Path, work: Path) -> Programs:
    """Links sample_member.cpp against the static libraries in the build directory `build`."""
    source = Path(re.findall(r"CMAKE_HOME_DIRECTORY:INTERNAL=(.*)", (build / "CMakeCache.txt").read_text())[0])
    headers = "".join(header.read_text() for header in (source / "src/consensus").glob("*.h"))
    level = re.search(r"newest_level = (\d+)", headers)
    programs = Programs(work / f"member-{level and level[1]}-{source.name}", build / "bin/quorate",
                        int(level[1]) if level else 0)
    if programs.level > 0:
        subprocess.run(["c++", "-std=c++20", "-w", f"-DLEVEL={programs.level}", f"-I{source}/include",
                        f"-I{build}/include", HERE / "sample_member.cpp", HERE / "wall_clock.cpp",
                        "-o", programs.member, "-Wl,--start-group", *build.glob("src/libquorate_*.a"),
                        "-Wl,--end-group", *"-lcapnp -lkj -lzmq -lsodium -lssl -lcrypto -lz -latomic".split()],
                       check=True)
    return programs


class Recording(Group):
    """A group that writes one sample. `sample` collects what check.py needs to open and to compare it."""

    def __init__(self, folder: Path, host: str, release: Programs) -> None:
        super().__init__(folder)
        self.host, self.release = host, release
        self.sample: Json = {"machines": {}, "open_polls": {}, "pending_actions": []}
        if release.level >= 9:
            self.sample["recorded_s"] = int(time.time())

    def plan(self, count: int, last: Json = None, **options: Json) -> list[Json]:
        """Sets and returns the options of `count` members. The last one also gets `last`."""
        endpoints = [f"tcp://{self.host}:{7000 + i}" for i in range(count)]
        members = [{"name": f"m{i}", "listen": endpoint, "seeds": endpoints, "size": count, **options}
                   for i, endpoint in enumerate(endpoints)]
        members[-1].update(last or {})
        self.sample["members"] = members
        return members

    def found(self, count: int, last: Json = None, **options: Json) -> Member:
        """Starts a group, and returns its first member."""
        self.start(self.release, *self.plan(count, last, **options))
        self.settle()
        return self.members["m0"]

    def attempt(self, member: Member, command: str, **arguments: Json) -> Json:
        """Returns the response to a request that a lower protocol level may refuse, or None after a refusal."""
        done = member.attempt(command, **arguments)
        if "error" not in done:
            return done
        assert done["error"] in ("refused", "too_large", "bad_argument"), done
        return None

    def write_basics(self, member: Member) -> None:
        """Uses each feature of level 1, apart from polls."""
        member("create", path="/config/limits/hard", data="50")
        member("create", path="/config/bin\u00e4r", data="\0\n", padding=3)
        member("set", path="/config/limits/hard", data="60", version=0)
        assert member.attempt("set", path="/config/limits/hard", data="70", version=0)["error"] == "bad_version"
        items = [member("create", path="/queue/item-", sequential=True)["path"] for _ in range(3)]
        member("remove", path=items[-1])
        member("rename", path=items[0], to="/config/renamed", data="in a transaction")
        member("create", path="/container", container=True)
        member("create", path="/container/child")
        member("create", path="/expiring", expires_hours=24)
        member("create", path="/sessions/m0", ephemeral=True)
        member("create", path="/protected")
        member("identify", identities=["user:operator"])
        member("protect", path="/protected", data="user:operator")
        member("set", path="/protected", data="by the operator")
        member("identify", identities=[])
        assert member.attempt("set", path="/protected", data="by anyone")["error"] == "no_access"
        member("property", name="bay", data="7")
        for sender in self.holders()[:3]:
            sender("send", data=f"from {sender.name}")

    def write_features(self, member: Member, tag: str = "") -> None:
        """Attempts each feature of the later levels that the release has."""
        level = self.release.level
        self.attempt(member, "create", path="/large" + tag, padding=1_100_000)
        if level >= 2:
            self.set_stat(member, "/config/limits" if tag else "/queue")
        if level >= 3:
            self.attempt(member, "retime", heartbeat_ms=120 + len(tag))
        self.write_machines(member, tag)
        if level >= 9:
            member("send", data="burst", burst=8)
            member("submit", machine="plain" + tag, data="burst", burst=8)
            member("create", path="/burst/item-", sequential=True, burst=8)

    def write_machines(self, member: Member, tag: str = "") -> None:
        """Attempts each feature of state machines that the release has."""
        level = self.release.level
        for name, version in [("plain" + tag, 0)] * (level >= 4) + [("versioned" + tag, 2)] * (level >= 5):
            # The long command causes a checkpoint.
            if member.attempt("submit", machine=name, version=version, data="first", padding=5000).get("error"):
                continue
            for replica in self.holders():
                # A member before 0.5.0 may lack state machines, or their versions.
                if level >= 9 or replica.process.args[0] == self.release.member:
                    replica.sync("sync_machine", machine=name, version=version)
            member("submit", machine=name, data="second")
            self.sample["machines"][name] = version
        if level >= 5 and "versioned" + tag in self.sample["machines"]:
            member("submit", machine="removed" + tag, data="lost")
            member("remove_machine", machine="removed" + tag)
        if level >= 8:
            self.write_exactly_once(member, "versioned" + tag)

    def write_exactly_once(self, member: Member, machine: str) -> None:
        """Leaves numbered commands before and after a checkpoint, and a passed, a failed and an open proposal."""
        def submit(source: str, sequence: int, **arguments: Json) -> Json:
            return self.attempt(member, "submit_once", machine=machine, source=source, sequence=sequence, data="echo",
                                **arguments)

        if not submit("early", 2):
            assert not self.attempt(member, "propose", machine=machine, data="refused")
            return
        submit("early", 3)
        # A checkpoint stores the replies to all members but its writer, so two members get a repeated one.
        for each in member, self.members["m0" if member.name == "m1" else "m1"]:
            each("submit_once", machine=machine, version=2, source="early", sequence=3, data="echo")
        submit("long", 1, padding=5000)  # causes a checkpoint, and its reply is too long to be kept
        until("the checkpoint", lambda: member("command_bytes").get(machine) == 0)
        for sequence in 1, 2, 2:
            submit("late", sequence)
        self.sample["numbered"] = {"machine": machine, "sources": {"early": 3, "long": 1, "late": 2}}
        voters = self.voters()
        for outcome in "yes", "no":
            poll = self.vote(self.propose(member, machine, outcome), voters[:-1])
            self.vote({"poll": poll}, voters[-1:], yes=outcome == "yes")
            assert until("a poll's result", lambda: member("events")["results"].get(poll))[0] == outcome
        poll = self.vote(self.propose(member, machine, "open"), voters[:-1])
        self.sample["open_polls"][poll] = {voters[-1].name: True}

    def propose(self, member: Member, machine: str, text: str, **arguments: Json) -> Json:
        """Opens a proposal in which m1 is asked, and returns a response that names its poll."""
        command = f"echo {text} {machine}"
        member("propose", machine=machine, data=command, wait=False, **arguments)
        return {"poll": until("a proposal", lambda: self.members["m1"]("events")["proposals"].get(command))}

    def write_named_voters(self, member: Member, machine: str) -> None:
        """Leaves polls, proposals and an action that m1's yes decides, which it could not without `voters`."""
        if not (done := self.attempt(member, "poll", data="named", voters=["m1"])):
            return
        action = member("action", data="named", at_s=YEAR_2100_S, voters=["m1"])
        for closing in action, self.propose(member, machine, "named yes", voters=["m1"]):
            poll = self.vote(closing, [self.members["m1"]])
            assert until("a poll's result", lambda: member("events")["results"].get(poll))[0] == "yes"
        self.sample["pending_actions"].append(action["poll"])
        for opened in done, self.propose(member, machine, "named open", voters=["m1"]):
            self.sample["open_polls"][opened["poll"]] = {"m1": True}
        # This poll's result names the absent voter.
        done = member("poll", data="named absent", min_yes=0, voters=["m0", "m1", "spare"])
        self.sample["open_polls"][self.vote(done, [self.members["m0"]])] = {"m1": False}

    def write_recipes(self, member: Member) -> None:
        """Leaves queue items of three priorities, and budgets with a changed total and a former holder's claim."""
        for priority in 200, 100, 7:
            member("put", data=f"priority {priority}", priority=priority)
        for path in [BUDGET] + [EXTENDED_BUDGET] * (self.release.level >= 9):
            member("want", path=path, amount=63)
            member("set_total", total=(total := 500))
            if path == EXTENDED_BUDGET:  # unlike a higher total, a lower one outlasts a restart
                member("set_total_for", total=(total := 300))
            until("a share", lambda: member("want", path=path, amount=63) == [63, total])
            member.leave_budget()

    def set_stat(self, member: Member, path: str) -> None:
        """Sends SetStat as a ZooKeeper client, and leaves the client's session open."""
        port = member("serve", host=self.host)
        connect = struct.pack(">iqiqi16s", 0, 0, 60_000, 0, 16, b"")
        request = struct.pack(f">iii{len(path)}sqiiqq", 1, 1001, len(path), path.encode(), 41, 17, 5, 1000, 2000)

        def send() -> bytes:
            """Returns the response, or nothing if the member does not serve clients yet."""
            with socket.create_connection((self.host, port), DEADLINE_S) as connection, suppress(ConnectionError):
                stream = connection.makefile("rb")
                for frame in connect, request:
                    connection.sendall(struct.pack(">i", len(frame)) + frame)
                    response = stream.read(int.from_bytes(stream.read(4), "big"))
                return response
            return b""

        until("a response to SetStat", send)  # level 1 refuses it

    def voters(self) -> list[Member]:
        """Returns the electorate of a poll."""
        return [each for each in self.holders() if not each.options.keys() & {"tie_breaker", "observer"}]

    def vote(self, done: Json, members: list[Member], yes: bool = True) -> str:
        """Lets `members` vote in the poll that the response `done` names, and returns its id."""
        for voter in members:
            voter.sync()
            voter("vote", poll=done["poll"], yes=yes)
        # A vote completes while the leader still buffers it, so a kill could lose it.
        if self.release.quorate.exists():
            until("the votes to be counted", lambda: self.read_ballots(done["poll"]),
                  lambda ballots: all(ballots.get(voter.name) in ("yes", "no") for voter in members))
        return done["poll"]

    def read_ballots(self, poll: str) -> Json:
        """Returns the committed ballots of `poll`, by the voter's name."""
        lines = self.release.run(self.folder, "polls", "--json", "--connect", self.members["m0"].options["listen"])
        return {ballot["voter_name"]: ballot["answer"] for record in map(json.loads, lines.splitlines())
                if record["poll"] == poll for ballot in record["ballots"]}

    def write_polls(self, member: Member) -> None:
        """Leaves a closed poll, open polls that lack one vote, and an agreed action."""
        voters, vote = self.voters(), self.vote
        closed = vote(member("poll", data="closed"), voters)
        action = vote(member("action", data="pending", at_s=YEAR_2100_S), voters)
        for poll in closed, action:
            assert until("a poll's result", lambda: member("events")["results"].get(poll))[0] == "yes"
        self.sample["pending_actions"].append(action)
        self.sample["open_polls"][vote(member("poll", data="open"), voters[:-1])] = {voters[-1].name: True}
        if self.release.level >= 5 and (done := self.attempt(member, "poll", data="all", min_yes=len(voters))):
            self.sample["open_polls"][vote(done, voters[:-1])] = {voters[-1].name: False}

    def force_snapshot(self, member: Member) -> None:
        """Makes members compact their logs, if they have a `kept_entries` of at most 300."""
        for _ in range(50):
            member("set", path="/config", padding=10_000)

    def finish(self, member: Member, stop: bool = False) -> None:
        """Makes the last writes, and records the contents. Unless `stop` is set, the members will be killed."""
        for name in self.sample["machines"]:
            member("submit", machine=name, data="last")
        member("send", data="last")
        member("create", path="/last")
        self.sample.update(contents=read_contents(member, self.sample["machines"]), token=member("status")["token"])
        self.sample.setdefault("identity", read_identity(member))
        for each in list(self.members.values()):
            each.sync()
        for each in reversed(self.members.values()) if stop else []:
            each.stop()


def plain(group: Recording) -> None:
    member = group.found(3)
    group.write_basics(member)
    group.finish(member, stop=True)


def everything(group: Recording, last: Json = None, **options: Json) -> Member:
    member = group.found(3, last, **options)
    group.write_basics(member)
    group.write_features(member)
    if group.release.level >= 8:
        group.write_recipes(member)
    group.write_polls(member)
    if group.release.level >= 9:
        group.write_named_voters(member, "versioned")
        group.sample["open_polls"][member("poll", data="expires", hours=1)["poll"]] = {}
    return member


def log(group: Recording) -> None:
    group.finish(everything(group))


def snapshot(group: Recording) -> None:
    member = everything(group, kept_entries=100)
    group.force_snapshot(member)
    group.finish(member)


def witness(group: Recording) -> None:
    group.finish(everything(group, {"witness": True}))


def tie_breaker(group: Recording) -> None:
    group.finish(everything(group, {"tie_breaker": True}))


def backup(group: Recording) -> None:
    snapshot(group)
    group.release.run(group.folder, "backup", "--data-dir", "m0", "--output", "backup")
    group.sample.update(open_polls={}, pending_actions=[])  # they end with their incarnation
    for member in group.members.values():
        member.stop()
        shutil.rmtree(group.folder / member.name)


def few_voters(group: Recording) -> None:
    member = group.found(5, max_voters=3)
    group.write_basics(member)
    group.write_polls(member)
    group.finish(member)


def many_members(group: Recording) -> None:
    """Exceeds the default of 7 seats below level 6, and the limit of 15 that this level lifts."""
    member = group.found(17 if group.release.level >= 6 else 9)
    group.write_basics(member)
    group.finish(member)


def grown(group: Recording) -> None:
    """Grows from one member to two, which level 1 refuses when it applies the entry."""
    member = group.found(1)
    group.write_basics(member)
    if member.attempt("resize", size=2).get("error") != "bad_argument":
        group.start(group.release, group.plan(2)[1])
        until("the new size", lambda: member("status")["size"] == 2)
        group.settle()
    group.finish(member, stop=True)


def pair(group: Recording) -> None:
    """Leaves one member of a pair behind, after a clean stop."""
    member = group.found(2, pair=True)
    group.write_basics(member)
    group.sample["identity"] = read_identity(member)
    group.members.pop("m1").stop()
    member.sync()
    group.finish(member, stop=True)


def pair_alone(group: Recording) -> None:
    """Continues alone after a kill, which raises the epoch."""
    member = group.found(2, pair=True)
    group.write_basics(member)
    group.sample["identity"] = read_identity(member)
    group.members.pop("m1").process.kill()
    member.sync("continue_alone")
    group.finish(member)


def absent(group: Recording) -> None:
    """Leaves two seats empty: that of a member, which polls count as absent, and that of a witness."""
    member = group.found(5, {"witness": True}, kept_entries=300)
    group.write_basics(member)
    for _ in range(2):
        name = group.sample["members"].pop()["name"]
        group.members.pop(name).stop()
        shutil.rmtree(group.folder / name)
    group.sample["empty_seats"] = 2
    group.settle(empty_seats=2)
    group.sample["open_polls"][member("poll", data="in the snapshot", min_yes=0)["poll"]] = {"m1": False}
    group.force_snapshot(member)
    group.sample["open_polls"][member("poll", data="in the log", min_yes=0)["poll"]] = {"m1": False}
    group.finish(member)


def maintenance(group: Recording) -> None:
    """Leaves an order for m2 and an ended one in the registry. Only m0 runs a program, and so has them in a file."""
    member = group.found(3)
    group.write_basics(member)
    group.members.pop("m2").stop()
    member.become_program("active")
    for order in ("on", "m2"), ("on", "spare"), ("off", "spare"):
        group.release.run(group.folder, "maintenance", *order, "--absent", "--connect", member.options["listen"])
    until("the ended order in the file", lambda: json.loads((group.folder / "m0/orders-sample.A.json").read_text()),
          lambda orders: orders["maintenance"] == ["m2"] and "spare" in orders["stamps"])
    group.start(group.release, group.sample["members"][2])
    group.settle()
    group.finish(member)


def observer(in_snapshot: bool) -> Callable[[Recording], None]:
    """Returns a scenario in which an observer abstains, and submits commands that the others confirm or drop."""
    def scenario(group: Recording) -> None:
        options = {"kept_entries": 100} if in_snapshot else {}
        member = group.found(4, {"observer": True, "abstains": True}, size=3, **options)
        watcher = group.members["m3"]
        group.write_basics(member)
        # Two votes are a majority only while the observer abstains.
        poll = group.vote(member("poll", data="abstained", min_yes=0), [member])
        group.sample["open_polls"][poll] = {"m1": True}
        group.write_machines(watcher)
        assert watcher.attempt("submit", machine="plain", data="fail")["error"] == "machine_failed"
        for each in group.holders():
            each.sync("sync_machine", machine="plain")
        if in_snapshot:
            group.force_snapshot(member)
        group.finish(member)
        del watcher.options["abstains"]  # after the restart, it has only the stored abstentions
    return scenario


def epoch(group: Recording) -> None:
    """Leaves the file in which a volatile member keeps its epoch."""
    member = group.found(1, durable=False)
    until("the epoch's file", (group.folder / "epoch-sample.A").exists)
    group.sample = {"volatile": member.options, "epoch": member("status")["token"][0], "recorded_s": int(time.time())}


def mixed(previous: Programs, completes: bool) -> Callable[[Recording], None]:
    """Returns a scenario in which a rolling update from `previous` is interrupted, or `completes`.

    The updated member attempts its features while the others hold the group at their level.
    """
    def scenario(group: Recording) -> None:
        def update(options: Json) -> None:
            group.members[options["name"]].stop()
            group.start(group.release, options)
            group.settle()

        members = group.plan(3)
        group.start(previous, *members)
        group.settle()
        group.write_basics(group.members["m0"])
        update(members[0])
        group.write_features(group.members["m0"])
        if completes:
            for options in members[1:]:
                update(options)
            group.write_features(group.members["m1"], "-updated")
        group.write_polls(group.members["m0"])
        if group.release.level >= 9:
            group.write_named_voters(group.members["m0"], "versioned-updated")
        group.finish(group.members["m0"])
    return scenario


def tie_breaker_beside(previous: Programs) -> Callable[[Recording], None]:
    """Returns a scenario below level 7, where a tie-breaker is in the electorate of a poll."""
    def scenario(group: Recording) -> None:
        *others, last = group.plan(3, {"tie_breaker": True})
        group.start(previous, *others)
        group.start(group.release, last)
        group.settle()
        member = group.members["m0"]
        group.write_basics(member)
        group.sample["open_polls"][member("poll", data="open")["poll"]] = {"m1": False}
        group.finish(member)
    return scenario


def configuration(group: Recording) -> None:
    """Writes keys, a token, and the configuration files of two groups."""
    (group.folder / "authorized").mkdir()
    (group.folder / "token").write_text("a token for tests only: 5f0c1b7e9a\n")
    (group.folder / "token").chmod(0o600)
    for kind, port in ("coordinated", 7000), ("default", 7002):
        for i in 0, 1:
            name = f"{kind}-{i}"
            group.release.run(group.folder, "keygen", f"{name}.key")
            shutil.copy(group.folder / f"{name}.key.pub", group.folder / "authorized")
            (group.folder / f"{name}.conf").write_text((HERE / "member.conf.in").read_text().format(
                kind=kind, name=name, host=group.host, port=port + i, first_port=port, second_port=port + 1))
    group.sample = {"rosters": use_configuration(group.release, group.folder)}


def scenarios(release: Programs, previous: list[Programs]) -> dict[str, Callable[[Recording], None]]:
    chosen = [configuration] if release.quorate.exists() else []
    if release.level >= 1:
        chosen += [plain, log, snapshot, witness, few_voters, many_members, grown]
    if release.level >= 7:
        chosen += [tie_breaker, pair, pair_alone, backup]
    if release.level >= 8:
        chosen += [absent, maintenance]
    found = {scenario.__name__: scenario for scenario in chosen}
    if release.level >= 9:
        found.update(observer_log=observer(False), observer_snapshot=observer(True), epoch=epoch)
    for older in previous:
        found[f"mixed_with_level_{older.level}"] = mixed(older, completes=False)
        found[f"updated_from_level_{older.level}"] = mixed(older, completes=True)
        if older.level < 7 <= release.level:
            found[f"tie_breaker_with_level_{older.level}"] = tie_breaker_beside(older)
    return found


def record(scenario: Callable[[Recording], None], folder: Path, host: str, release: Programs, reader: Programs) -> None:
    folder.mkdir()
    with Recording(folder, host, release) as group:
        scenario(group)
    sample = group.sample
    if "members" in sample:
        sample["stored"] = describe_files(reader, folder, sample)
        # The release itself shows what a restart must reveal.
        copy = Path(shutil.copytree(folder, folder.with_name("copy")))
        sample["probed"] = reopen(release, copy, sample)
        shutil.rmtree(copy)
    # Turn the preallocated zeros into holes. The files' contents do not change.
    for file in [*folder.glob("*/log-*"), *folder.glob("*/spare-*")]:
        subprocess.run(["fallocate", "--dig-holes", file], check=True)
    (folder / "sample.json").write_text(json.dumps(sample, indent=1) + "\n")


def host_of(release: str, number: int) -> str:
    """Returns a loopback address for one sample of a release."""
    network = zlib.crc32(release.encode()) % 0x8000 + 0x4000
    return f"127.{network >> 8}.{network & 255}.{number}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="the release's version")
    parser.add_argument("build", type=Path, help="the release's build directory")
    parser.add_argument("previous", type=Path, nargs="*", help="build directories of releases to update from")
    arguments = parser.parse_args()
    archive = HERE / f"{arguments.name}.tar.xz"
    if archive.exists():
        parser.error(f"{archive} exists, and a recorded release must not change")
    use_own_network()
    with work_directory() as temporary:
        work = Path(temporary)
        release, *previous = [build_programs(build.resolve(), work) for build in [arguments.build, *arguments.previous]]
        reader = Programs(Path(), HERE.parents[2] / "build/release/bin/quorate")
        chosen = scenarios(release, previous)
        for number, (name, scenario) in enumerate(chosen.items(), 1):
            print(name, flush=True)
            record(scenario, work / name, host_of(arguments.name, number), release, reader)
        subprocess.run(["tar", "--create", "--xz", "--sparse", "--sort=name", "--mtime=@0", "--owner=0", "--group=0",
                        "--numeric-owner", "-f", archive, "-C", work, *chosen], check=True)


if __name__ == "__main__":
    main()
