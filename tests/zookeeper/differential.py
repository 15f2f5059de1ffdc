"""Sends the same random requests to Apache's server and to ours, and compares each response and event.

Usage: differential.py [SEED [REQUESTS]]. Prints the differences, and exits with 1 if there are any.
Timestamps, session ids and the order of children may differ."""

import random
import sys

import wire
from servers import Apaches, Ours
from wire import access, data, flag, listed, long_number, number

NAMES = ["/a", "/b", "/a/x", "/a/y", "/a/x/1", "/b/z", "/b/z/2", "/c"]
ANN = [(31, "digest", "ann:kd8"), (1, "world", "anyone")]
WATCHED = "/a"  # with ZooKeeper 3.8, it gets only a recursive watch, because any other watch would replace that
CALLERS = 3
# Pairs of Apache's error and ours that count as equal.
KNOWN = {(-102, -101)}  # deleting a missing node without permission: both errors apply
KNOWN_IN_3_8 = KNOWN | {(0, -121)}  # checkWatches also finds the watches of other clients


class Script:
    """Generates random requests."""

    def __init__(self, seed, is_3_8):
        self.random = random.Random(seed)
        self.is_3_8 = is_3_8
        self.operations_of = {}  # maps the body of each multi to its opcodes

    def path(self):
        special = ["/", "/zookeeper", "/zookeeper/config", "/none/at/all"]
        return self.random.choice(NAMES if self.random.random() < 0.93 else special)

    def own_path(self):
        """Returns a path outside /zookeeper, which is read-only on our server."""
        return self.random.choice(NAMES + ["/", "/none"])

    def version(self):
        return self.random.choice([-1, -1, -1, 0, 1, 2, 5])

    def access(self):
        lists = [wire.OPEN] * 12 + [
            [(31, "auth", "")], [(31, "auth", None)], [(1, "world", "anyone"), (31, "auth", "")],
            [(15, "world", "anyone")], [(31, "ip", "127.0.0.1")], [(31, "ip", "127.0.0.0/8")],
            [(31, "ip", "10.0.0.0/8"), (17, "world", "anyone")], [], [(31, "world", "me")],
            [(31, "none", "x")], [(31, "digest", "x")]]
        return self.random.choice(lists)

    def create(self, operation):
        path = self.random.choice(NAMES)
        mode = self.random.choice([0, 0, 0, 0, 1, 2, 3])
        if operation == wire.CREATE_CONTAINER:
            mode = 4
        if operation == wire.CREATE_TTL:
            mode = self.random.choice([5, 6])
        value = self.random.choice(["", "x", "longer", "\0\1", None])
        body = data(path) + data(value) + access(self.access()) + number(mode)
        return body + (long_number(10**9) if operation == wire.CREATE_TTL else b"")

    def change(self, operation):
        if operation in (wire.CREATE, wire.CREATE2, wire.CREATE_CONTAINER, wire.CREATE_TTL):
            return self.create(operation)
        if operation == wire.SET_DATA:
            return data(self.own_path()) + data(str(self.random.random())) + number(self.version())
        return data(self.path()) + number(self.version())

    def multi(self):
        body, operations = b"", []
        for _ in range(self.random.randrange(5)):
            operation = self.random.choice([wire.CREATE, wire.CREATE2, wire.DELETE, wire.SET_DATA,
                                            wire.CHECK, wire.CREATE_CONTAINER])
            body += number(operation) + flag(False) + number(-1) + self.change(operation)
            operations.append(operation)
        body += number(-1) + flag(True) + number(-1)
        self.operations_of[body] = operations
        return body

    def reads(self):
        body = b""
        for _ in range(self.random.randrange(4)):
            operation = self.random.choice([wire.GET_DATA, wire.GET_CHILDREN])
            body += number(operation) + flag(False) + number(-1) + data(self.path()) + flag(False)
        return body + number(-1) + flag(True) + number(-1)

    def request(self):
        w = wire
        operation = self.random.choice(
            [w.CREATE] * 6 + [w.CREATE2] * 3 + [w.DELETE] * 5 + [w.SET_DATA] * 4 + [w.EXISTS] * 4 +
            [w.GET_DATA] * 4 + [w.GET_CHILDREN] * 2 + [w.GET_CHILDREN2] * 3 + [w.MULTI] * 3 +
            [w.GET_ACL, w.SET_ACL, w.SYNC, w.CREATE_CONTAINER, w.CREATE_TTL, w.ALL_CHILDREN,
             w.WHO_AM_I, w.MULTI_READ, w.ADD_WATCH, w.CHECK_WATCHES, w.REMOVE_WATCHES,
             w.GET_EPHEMERALS, w.SET_WATCHES, w.SET_WATCHES2])
        return operation, self.body(operation)

    def batch(self):
        """Returns requests to pipeline. A setACL ends the batch, because Apache's server may apply it late. So does
        a setWatches, whose events are compared with the ACLs after the batch."""
        batch = []
        for _ in range(self.random.choice([1, 1, 1, 4])):
            batch.append(self.request())
            if batch[-1][0] in (wire.SET_ACL, wire.SET_WATCHES, wire.SET_WATCHES2):
                break
        return batch

    def body(self, operation):
        w = wire
        if operation in (w.EXISTS, w.GET_DATA, w.GET_CHILDREN, w.GET_CHILDREN2):
            path = self.path()
            return data(path) + flag(not (self.is_3_8 and path == WATCHED) and self.random.random() < 0.5)
        if operation in (w.GET_ACL, w.SYNC, w.ALL_CHILDREN):
            return data(self.path())
        if operation == w.GET_EPHEMERALS:
            return data(self.random.choice(["/", "/a", "/b/z"]))
        if operation == w.SET_ACL:
            return data(self.own_path()) + access(self.access()) + number(self.version())
        if operation == w.MULTI:
            return self.multi()
        if operation == w.MULTI_READ:
            return self.reads()
        if operation == w.WHO_AM_I:
            return b""
        if operation in (w.CHECK_WATCHES, w.REMOVE_WATCHES) and not self.is_3_8:
            return data(self.path()) + number(self.random.randint(1, 5))
        if operation == w.ADD_WATCH and not self.is_3_8:
            return data(self.path()) + number(self.random.randint(0, 1))
        if operation in (w.CHECK_WATCHES, w.REMOVE_WATCHES):
            # In ZooKeeper 3.8, the types 1 and 2 also match one half of a recursive watch.
            path, kind = self.path(), self.random.choice([1, 2, 3])
            return data(path) + number(3 if path == WATCHED else kind)
        if operation == w.ADD_WATCH:
            return data(WATCHED) + number(1)
        if operation in (w.SET_WATCHES, w.SET_WATCHES2):
            paths = [[self.random.choice(NAMES[1:]) for _ in range(self.random.randrange(3))] for _ in range(3)]
            body = long_number(self.random.choice([0, 1 << 60])) + b"".join(map(listed, paths))
            return body + (listed([]) * 2 if operation == w.SET_WATCHES2 else b"")
        return self.change(operation)


class Side:
    """The client connections to one of the two servers under comparison."""

    def __init__(self, port):
        self.callers = [wire.Connection(port) for _ in range(CALLERS)]
        self.sessions = {caller.session[0]: i for i, caller in enumerate(self.callers)}
        self.seen = [0] * CALLERS

    def ask(self, who, batch):
        for operation, body in batch:
            self.callers[who].ask(operation, body)
        answers = [self.callers[who].next() for _ in batch]
        for answer in filter(None, answers):
            if answer["xid"] != wire.AUTH_XID:
                assert answer["zxid"] >= self.seen[who], "what clients have seen never gets older"
                self.seen[who] = answer["zxid"]
        return answers

    def events(self):
        return [caller.take_events() for caller in self.callers]


class Comparison:
    """Compares responses. The servers' zxids differ, but each of Apache's must always map to the same one of ours."""

    def __init__(self, theirs, mine, known):
        self.sides = theirs, mine
        self.known = known
        self.changes = {}

    def same(self, a, b, name=None):
        if isinstance(a, dict) and isinstance(b, dict):
            return a.keys() == b.keys() and all(self.same(a[key], b[key], key) for key in a)
        if isinstance(a, list) and isinstance(b, list):
            return len(a) == len(b) and all(map(self.same, a, b))
        if name in ("czxid", "mzxid", "pzxid") and a > 0:
            return self.changes.setdefault(a, b) == b
        if name == "owner":
            return self.sides[0].sessions.get(a) == self.sides[1].sessions.get(b)
        if name in ("ctime", "mtime"):
            return (a > 0) == (b > 0) and abs(a - b) < 60_000
        return name == "zxid" or a == b or (name == "err" and (a, b) in self.known)


def show(a, b):
    print("  Apache:", a)
    print("  ours:  ", b)


def remove_create2_stats(operations, response):
    """Converts each create2 result of a multi to the plain create result that ZooKeeper returns before 3.9."""
    for operation, result in zip(operations, response.get("results", [])):
        if operation == wire.CREATE2 and result["type"] != -1:
            assert result["type"] == wire.CREATE2
            result["type"] = wire.CREATE
            del result["stat"]


def unreadable_paths(events, theirs, mine):
    """Returns the events' paths that the caller `mine` may not read. `theirs` sends the same requests, so that the two
    keep equal xids."""
    paths = set()
    for _, _, path in events:
        theirs.call(wire.EXISTS, data(path) + flag(False))
        if mine.call(wire.EXISTS, data(path) + flag(False))["err"] == -102:
            paths.add(path)
    return paths


def run(seed, count):
    differences = 0
    with Apaches() as apaches, Ours() as ours:
        version = wire.word(apaches.port, "srvr").partition("\n")[0]
        print(version)
        script = Script(seed, "version: 3.8." in version)
        theirs, mine = Side(apaches.port), Side(ours.port)
        comparison = Comparison(theirs, mine, KNOWN_IN_3_8 if script.is_3_8 else KNOWN)
        for i in range(count):
            who = script.random.randrange(CALLERS)
            batch = script.batch()
            if i == count // 2:
                batch = [(wire.AUTH, number(0) + data("digest") + data("super:test"))]
            elif i % 97 == 5:
                batch = [(wire.AUTH, number(0) + data("digest") + data("ann:secret"))]
            expected, got = theirs.ask(who, batch), mine.ask(who, batch)
            for request, a, b in zip(batch, expected, got):
                if request[0] == wire.MULTI and b and script.is_3_8:
                    remove_create2_stats(script.operations_of[request[1]], b)
                if script.is_3_8 and request[0] == wire.EXISTS and a and b and (a["err"], b["err"]) == (0, -102):
                    # exists() needs read permission on our server, as on Apache's since 3.8.4.
                    unwatched = wire.Reader(request[1]).data()
                    for side in (theirs, mine) if unwatched != WATCHED.encode() else ():
                        side.callers[who].call(wire.REMOVE_WATCHES, data(unwatched) + number(2))
                elif not comparison.same(a, b):
                    differences += 1
                    print(f"{i}: caller {who}, operation {request[0]}, {request[1]}")
                    show(a, b)
            a, b = theirs.events(), mine.events()
            if a != b and batch[-1][0] in (wire.SET_WATCHES, wire.SET_WATCHES2) and a[who] and b[who] is not None:
                # The events of setWatches need read permission on our server, as on Apache's since 3.9.6.
                hidden = unreadable_paths(a[who], theirs.callers[who], mine.callers[who])
                a[who] = [event for event in a[who] if event in b[who] or event[2] not in hidden]
            if a != b:
                differences += 1
                print(f"{i}: events after {batch}")
                show(a, b)
            if differences > 10 or None in expected + got:
                break
    print(f"seed {seed}: {i + 1} steps, {differences} differences")
    return differences


if __name__ == "__main__":
    SEED = int(sys.argv[1]) if len(sys.argv) > 1 else 1
    sys.exit(1 if run(SEED, int(sys.argv[2]) if len(sys.argv) > 2 else 2000) else 0)
