"""standby: one of two controllers drives an output every 10 ms, and the other takes over when it dies or hangs. Shows
component_timeout, priority, on_lease(), and a set point in the registry.

To try it, in three terminals. Two alone can't tell a dead partner from a cut cable, so there is a third member. It
drives nothing: it holds the set point, and breaks the tie.
    python3 examples/python/standby.py anna
    python3 examples/python/standby.py bert
    python3 examples/python/standby.py third
Kill the controller that drives, or let its loop hang for a minute: pkill -USR1 -f 'standby.py anna'
The beacon brings them together, or seeds do: standby.py bert tcp://127.0.0.1:40123

docs/tutorials/standby.md compares this with a lock and with a witness.
"""

import itertools
import signal
import sys
import time
from contextlib import suppress

import quorate


def say(line: str) -> None:
    print(line, flush=True)  # at once, also into a pipe


class Output:
    """Stands for a device. A real one refuses a smaller token than it has seen."""

    last = ""

    def drive(self, set_point: int, token: quorate.FencingToken) -> None:
        now = f"{set_point}, token {token.epoch}.{token.term}"
        if now != self.last:
            say(f"driving at {now}")
        self.last = now


def control(me: quorate.Coordinator, plant: quorate.Group) -> None:
    plant.on_lease(lambda lease: say("in charge" if lease.held else "standing by"))
    output = Output()
    for cycle in itertools.count():
        end = time.monotonic() + 0.01
        while (left := end - time.monotonic()) > 0:
            me.dispatch(left)

        # Before each act: the event may be old by now. The lease first, then the set point.
        token = plant.fencing_token()
        if token is None:
            continue
        set_point = plant.registry().find("/setpoint")
        output.drive(int(set_point.data()) if set_point else 0, token)
        if cycle % 100 == 0:
            quorate.add(plant.registry(), "/setpoint", 1)


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: standby.py {NAME | third} [SEED...]")
    name, *seeds = sys.argv[1:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # as Ctrl-C
    signal.signal(signal.SIGUSR1, lambda *_: time.sleep(60))
    options = quorate.CoordinatorOptions(
        component=name,
        seeds=seeds,
        priority=0 if name == "third" else 1,  # the third hands leadership on at once
        component_timeout=0.1,  # ten cycles without a dispatch()
    )
    if seeds:
        options.beacon = ""
    with suppress(KeyboardInterrupt), quorate.Coordinator(options) as coordinator:
        group = coordinator.join_group("standby", "A", size=3)
        say(f"listening at {group.status().endpoint}")
        while name == "third":
            coordinator.dispatch(0.01)
        control(coordinator, group)
