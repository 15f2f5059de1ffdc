"""The Python member that `quorate bench features` starts (see bench/features/features.h).

Without arguments, it lists its features. Otherwise it joins the group and sets one feature up. It then prints "ready",
reads a number and performs that many operations, until its input ends. bench/features/table.cpp describes the features.
"""

import itertools
import signal
import sys
from collections.abc import Callable
from typing import Any

import quorate

WAIT_LIMIT = 30.0
Operation = Callable[[], object]


class ConstantMachine(quorate.StateMachine):
    def __init__(self, size: int) -> None:
        self.state = b"x" * size

    def apply(self, command: bytes, info: quorate.CommandInfo) -> None:
        return None

    def snapshot(self) -> bytes:
        return self.state

    def restore(self, snapshot: bytes) -> None:
        self.state = snapshot


class Subject:
    """The member that calls a feature. A method that returns an Operation sets a feature up."""

    def __init__(self, profile: str, seed: str, members: int, listeners: int, payload: int, state: int) -> None:
        self.members, self.listeners, self.payload, self.state = members, listeners, b"x" * payload, state
        self.timing = quorate.find_timing(profile) or quorate.Timing()
        self.coordinator = quorate.Coordinator(seeds=[seed], beacon="", clock="monotonic")
        self.group = group = self.join()
        group.on_vote_request(lambda vote: group.send_vote(vote.poll, True, id))
        self.registry = group.registry()
        self.client = quorate.Client(group, WAIT_LIMIT)
        self.kept: list[object] = []

    def join(self) -> quorate.Group:
        group = self.coordinator.join_group("bench", "features", size=self.members, timing=self.timing)
        self.until(lambda: sum(each.voter for each in group.members()) == self.members)
        group.wait(group.sync())
        return group

    def until(self, condition: Callable[[], object]) -> None:
        # The parent process ends this one if it waits for too long.
        while not condition():
            self.coordinator.dispatch(0.01)

    def result(self, request: Callable[[Callable[[Any], object]], object]) -> Any:
        """Calls request(callback), and returns the callback's argument once it has run."""
        results: list[Any] = []
        request(results.append)
        self.until(lambda: results)
        if error := results[0] if isinstance(results[0], quorate.Error) else getattr(results[0], "error", None):
            raise error
        return results[0]

    def awaiting(self, request: Callable[..., object], *arguments: object) -> Operation:
        return lambda: self.result(lambda done: request(*arguments, done=done))

    def lead(self) -> quorate.Group:
        self.group.set_priority(1)
        self.until(self.group.am_leader)
        return self.group

    # ---- the group ----

    def rejoin(self) -> None:
        self.coordinator.leave_group(self.group)
        self.result(self.group.on_left)
        self.join()

    def set_property(self) -> Operation:
        values = map(str, itertools.count())
        return lambda: (self.group.set_property("n", next(values)), self.result(self.group.on_member_changed))

    def vote(self) -> object:
        return self.result(lambda done: self.group.request_vote(self.payload, on_result=done, timeout=WAIT_LIMIT))

    def action(self) -> Operation:
        def agree() -> Any:
            return self.result(
                lambda done: self.group.request_action_in(self.payload, 3600, on_result=done, timeout=WAIT_LIMIT))

        for _ in range(self.state):
            agree()
        return lambda: self.awaiting(self.group.cancel_action, agree().poll)()

    def replica(self) -> quorate.Replicated:
        replica = quorate.Replicated(self.group, "bench", ConstantMachine(self.state))
        self.until(replica.is_current)
        return replica

    def submit_once(self) -> Operation:
        replica, sequences = self.replica(), itertools.count(2)
        for source in range(self.state):
            replica.submit_once(str(source), 1, b"")
        return lambda: self.awaiting(replica.submit_once, "0", next(sequences), self.payload)()

    def mirror(self) -> Operation:
        mirror = quorate.Mirror(self.lead(), "bench", len(self.payload))
        self.until(self.group.am_leader)
        return lambda: (mirror.publish(self.payload), self.coordinator.dispatch(0.001))

    # ---- the registry ----

    def set(self, beside: object = None) -> Operation:
        self.kept.append(beside)
        return self.awaiting(self.registry.set, "/nodes/0", self.payload)

    def transaction(self) -> None:
        changes = quorate.Transaction()
        for _ in range(self.state):
            changes.set("/nodes/0", self.payload)
        self.client.commit(changes)

    def remove_all(self) -> None:
        creations = quorate.Transaction().create("/tree")
        for name in range(self.state):
            creations.create(f"/tree/{name}", self.payload)
        self.client.commit(creations)
        self.client.delete("/tree", recursive=True)

    def watch(self, watch: Callable[[str, Callable[[quorate.Change], object]], quorate.View]) -> Operation:
        changes: list[quorate.Change] = []
        set_node = self.set([watch("/nodes", changes.append) for _ in range(self.listeners)])

        def notify_views() -> None:
            changes.clear()
            set_node()
            self.until(lambda: len(changes) == self.listeners)

        self.until(lambda: len(changes) == self.listeners)
        return notify_views

    def views(self) -> list[quorate.View]:
        return [self.registry.watch(f"/other/{name}", id) for name in range(self.listeners)]

    def presences(self) -> list[quorate.Presence]:
        presences = [self.registry.announce(f"/present/{name}") for name in range(self.listeners)]
        for each in presences:
            self.until(each.exists)
        return presences

    def withdraw(self, presence: quorate.Presence) -> None:
        """Waits until the node exists, and then until it is removed."""
        self.until(presence.exists)
        path = presence.path()
        presence.close()
        self.until(lambda: not self.registry.find(path))

    def announce(self) -> Operation:
        self.kept.append(self.presences())
        return lambda: self.withdraw(self.registry.announce("/present/new"))

    def waiters(self) -> list[quorate.Lock]:
        """Queues the listeners for /lock. Returns a list to which each lock is appended when it is granted."""
        holders: list[quorate.Lock] = []

        def queue(lock: quorate.Lock) -> None:
            lock.on_granted(lambda token: holders.append(lock))
            lock.acquire()
            self.kept.append(lock)

        for _ in range(self.listeners):
            queue(quorate.Lock(self.registry, "/lock"))
        self.until(lambda: holders and len(quorate.contenders(self.registry, "/lock")) == self.listeners)
        return holders

    def lock(self) -> None:
        with self.client.Lock("/lock"):
            pass

    def lock_hand_over(self) -> Operation:
        holders = self.waiters()

        def hand_over() -> None:
            former = holders.pop()
            former.release()
            former.acquire()
            self.until(lambda: holders)

        return hand_over

    def contenders(self) -> Operation:
        self.waiters()
        return lambda: quorate.contenders(self.registry, "/lock")

    # ---- recipes ----

    def lease(self) -> object:
        options = quorate.LeaseOptions("subject", WAIT_LIMIT, holders=1_000_000)
        return self.result(lambda done: quorate.Lease.take(self.registry, "/leases", options, done))

    def add(self) -> None:
        for pending in [quorate.add(self.registry, "/count", 1) for _ in range(self.state)]:
            pending.wait()

    def queue(self) -> Operation:
        queue = quorate.Queue(self.registry, "/queue")
        for _ in range(self.state):
            queue.put(self.payload)
        return lambda: (queue.put(self.payload), self.result(queue.take))

    def partition(self) -> quorate.Partition:
        partition = quorate.Partition(self.registry, "/partition", [str(item) for item in range(self.state)])
        counts = [0]
        partition.on_changed(lambda mine: counts.append(len(mine)))
        self.until(lambda: counts[-1] == self.state)
        return partition

    def budget(self) -> Operation:
        budget = quorate.Budget(self.registry, "/budget", total=1_000_000, floor=1)

        def change_wish() -> None:
            wish = budget.held() + 1
            budget.want(wish)
            self.until(lambda: budget.held() == wish)

        return change_wish


def calling(function: Callable[..., object], *arguments: object) -> Operation:
    return lambda: function(*arguments)


FEATURES: dict[str, Callable[[Subject], Operation]] = {
    "join": lambda s: s.rejoin,
    "fencing-token": lambda s: s.lead().fencing_token,
    "roster": lambda s: s.group.members,
    "status": lambda s: s.group.status,
    "set-property": Subject.set_property,
    "discover": lambda s: calling(quorate.discover, s.group, "1/7"),
    "discover-group": lambda s: calling(quorate.discover_group, s.group, "1"),
    "send": lambda s: s.awaiting(s.group.send, s.payload),
    "send-ordered": lambda s: s.awaiting(s.group.send_ordered, s.payload),
    "send-to-leader": lambda s: s.awaiting(s.group.send_to_leader, s.payload),
    "ask": lambda s: s.awaiting(s.group.ask, s.group.leader(), s.payload, WAIT_LIMIT),
    "publish": lambda s: s.awaiting(s.group.publish, "topic", s.payload),
    "sync": lambda s: s.awaiting(s.group.sync),
    "vote": lambda s: s.vote,
    "action": Subject.action,
    "submit": lambda s: s.awaiting(s.replica().submit, s.payload),
    "submit-once": Subject.submit_once,
    "propose": lambda s: s.awaiting(s.replica().propose, s.payload, quorate.VoteOptions(timeout=WAIT_LIMIT)),
    "mirror": Subject.mirror,
    "get": lambda s: calling(s.client.get, "/nodes/7"),
    "exists": lambda s: calling(s.client.exists, "/nodes"),
    "children": lambda s: calling(s.client.get_children, "/nodes"),
    "set": Subject.set,
    "create": lambda s: lambda: s.client.delete(s.client.create("/nodes/new", s.payload)),
    "transaction": lambda s: s.transaction,
    "remove-all": lambda s: s.remove_all,
    "watch": lambda s: s.watch(s.registry.watch),
    "watch-tree": lambda s: s.watch(s.registry.watch_tree),
    "set-beside-views": lambda s: s.set(s.views()),
    "set-beside-presences": lambda s: s.set(s.presences()),
    "set-beside-waiters": lambda s: s.set(s.waiters()),
    "announce": Subject.announce,
    "lock": lambda s: s.lock,
    "lock-hand-over": Subject.lock_hand_over,
    "contenders": Subject.contenders,
    "lease": lambda s: s.lease,
    "update": lambda s: lambda: quorate.update(s.registry, "/nodes/0", bytes).wait(),
    "add": lambda s: s.add,
    "queue": Subject.queue,
    "partition": lambda s: lambda: s.partition().close(),
    "partition-owns": lambda s: calling(s.partition().owns, str(s.state // 2)),
    "hash-ring": lambda s: calling(quorate.HashRing(s.registry, "/nodes").owner_of, "key"),
    "budget": Subject.budget,
    "register-server": lambda s: lambda: s.withdraw(quorate.register_server(s.registry, "/nodes", "host:80")),
    "resolve": lambda s: calling(quorate.resolve, s.registry, "/settings/main/7"),
    "properties": lambda s: calling(dict, s.client.properties("/settings")),
}


def main(arguments: list[str]) -> None:
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Ctrl-C ends a measurement without a traceback
    if not arguments:
        print("features", *FEATURES)
        return
    feature, profile, seed, *sizes = arguments
    subject = Subject(profile, seed, *map(int, sizes))
    operation = FEATURES[feature](subject)
    print("ready", flush=True)
    for line in sys.stdin:
        for _ in range(int(line)):
            operation()
        subject.coordinator.dispatch()  # some operations never do
        print("ready", flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
