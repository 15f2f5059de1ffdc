"""A member for test_load.py that keeps ordered messages, commands and registry writes outstanding.

It takes the options of firmware.py, runs with either release, and replies to each line of its input with one line."""

import json
import os
import select
import sys
import zlib

import quorate

OUTSTANDING = 100  # of each kind, which is enough to form runs
options = json.loads(sys.argv[1])
source = str(os.getpid())
faults = []


def extend(ranges, number):
    """Appends `number` to a list of half-open ranges. Returns False unless it exceeds all earlier numbers."""
    end = ranges[-1][1] if ranges else -1
    if number == end:
        ranges[-1][1] += 1
    else:
        ranges.append([number, number + 1])
    return number >= end


class Numbers(quorate.StateMachine):
    """Keeps the applied numbers of each source, and a checksum of all commands with their indexes."""

    def __init__(self):
        super().__init__()
        self.state = {"ranges": {}, "checksum": 0, "in_order": True}

    def apply(self, command, info):
        sender, number = command.decode().split()
        self.state["in_order"] &= extend(self.state["ranges"].setdefault(sender, []), int(number))
        self.state["checksum"] = zlib.crc32(b"%d %s" % (info.index, command), self.state["checksum"])
        return ""

    def snapshot(self):
        return json.dumps(self.state)

    def restore(self, snapshot):
        self.state = json.loads(snapshot)


class Stream:
    """Numbers the requests of one kind, and records those that succeed."""

    def __init__(self, send):
        self.send, self.sent, self.outstanding, self.acknowledged = send, 0, 0, set()

    def fill(self):
        while self.outstanding < OUTSTANDING:
            self.send(f"{source} {self.sent}", lambda done, number=self.sent: self.complete(number, done))
            self.sent += 1
            self.outstanding += 1

    def complete(self, number, done):
        self.outstanding -= 1
        if not done.error:
            self.acknowledged.add(number)


last_received = {}


def on_message(message):
    sender, number = message.data.decode().split()
    if int(number) <= last_received.get(sender, -1):
        faults.append(f"message {number} of {sender} follows {last_received[sender]}")
    last_received[sender] = int(number)


def acknowledged():
    commands = []
    for number in sorted(streams["commands"].acknowledged):
        extend(commands, number)
    return {"source": source, "commands": commands, "write": max(streams["writes"].acknowledged, default=-1),
            "faults": faults}


def state():
    group.wait(replica.sync())
    nodes = {node.name(): int(node.data().split()[1]) for node in group.registry().find("/").children()}
    return {**machine.state, "nodes": nodes}


def pause():
    """Stops the load. Returns whether all requests have completed."""
    global is_loaded
    is_loaded = False
    return not any(stream.outstanding for stream in streams.values())


def load():
    global is_loaded
    if not group.registry().find("/" + source):
        group.wait(group.registry().create("/" + source, f"{source} -1"))
    is_loaded = True
    return True


def progress():
    return {name: len(stream.acknowledged) for name, stream in streams.items()}


def leads():
    return group.am_leader()


def is_ready():
    return replica.is_current() and group.status().may_fail == 1


coordinator = quorate.Coordinator(**{**options["coordinator"], "kept_entries": 10_000})
group = coordinator.join_group(
    "plant", options["instance"], **options["group"], timing=quorate.Timing(0.05, 0.5, 1.0, 5.0),
    security=quorate.Security(quorate.load_secret_key(options["key"]), options["authorized_keys"]))
group.on_message(on_message)
machine = Numbers()
replica = quorate.Replicated(group, "numbers", machine)
streams = {"messages": Stream(group.send_ordered), "commands": Stream(replica.submit),
           "writes": Stream(lambda data, done: group.registry().set("/" + source, data, done=done))}
requests = {each.__name__: each for each in (acknowledged, state, pause, load, progress, leads, is_ready)}
is_loaded = False
while True:
    coordinator.dispatch(0.02)
    for each in streams.values() if is_loaded else ():
        each.fill()
    if not select.select([sys.stdin], [], [], 0)[0]:
        continue
    request = sys.stdin.readline().strip() or "stop"
    if request == "stop":
        break
    try:
        reply = requests[request]()
    except quorate.Error as error:
        print(request, "failed:", error, flush=True)
        reply = False
    print("reply", json.dumps(reply), flush=True)
coordinator.close()
