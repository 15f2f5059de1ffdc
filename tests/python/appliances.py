"""Runs a durable group of firmware.py processes with keys, for tests that update, roll back and restore it."""

import json
import os
import signal
import sys
from pathlib import Path

from members import Program, until

import quorate

CURRENT = Path(quorate.__file__).parents[1]
FIRMWARE = Path(__file__).with_name("firmware.py")


class Appliance:
    """One machine. It has a loopback address of its own, so no other test takes its port during a restart."""

    def __init__(self, site, number):
        self.site = site
        self.name = f"relay-{number}"
        self.endpoint = f"tcp://127.{100 + os.getpid() // 256 % 100}.{os.getpid() % 256}.{number}:5617"
        self.data_dir = site.folder / self.name / "plant.A"
        self.key = site.keys / f"{self.name}.key"
        self.program = None
        quorate.save_keys(quorate.generate_keys(), str(self.key))

    def boot(self, package=CURRENT, instance="A", group=(), program=FIRMWARE, **replicated):
        options = {
            "coordinator": {"component": self.name, "listen": self.endpoint, "beacon": "", "kept_entries": 100,
                            "seeds": [each.endpoint for each in self.site.machines if each is not self]},
            "instance": instance,
            "group": {"size": len(self.site.machines), "data_dir": str(self.data_dir), **dict(group)},
            "key": str(self.key), "authorized_keys": str(self.site.keys), "replicated": {"version": 1, **replicated}}
        self.program = Program("env", f"PYTHONPATH={package}", sys.executable, program, json.dumps(options))

    def ask(self, request):
        since = len(self.program.lines)
        self.program.type(request)
        return json.loads(self.program.first("reply (.*)", since))

    def stop(self):
        self.program.type("stop")
        assert self.program.status() == 0

    def kill(self):
        self.program.end(signal.SIGKILL)


class Site:
    """The machines of one group, and the writes that the group has acknowledged."""

    def __init__(self, folder, size):
        self.folder = folder
        self.keys = folder / "keys"
        self.keys.mkdir()
        self.machines = [Appliance(self, number + 1) for number in range(size)]
        self.spare = Appliance(self, size + 1)
        self.acknowledged = []

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        for machine in (*self.machines, self.spare):
            if machine.program:
                machine.kill()

    def write(self, machine):
        item = f"item-{len(self.acknowledged):03}"
        until(lambda: machine.ask(f"add {item}"))
        self.acknowledged.append(item)

    def await_writes(self, machine, may_fail=0):
        """Waits until `machine` is current, and has exactly the acknowledged writes."""
        def has_them():
            state = machine.ask("state")
            return (state["current"] and (state["may_fail"] or 0) >= may_fail and
                    state["items"] == state["nodes"] == self.acknowledged)
        until(has_them)

    def check(self):
        """Checks that the group is complete, has lost no write, and accepts another one."""
        self.write(self.machines[len(self.acknowledged) % len(self.machines)])
        for machine in self.machines:
            self.await_writes(machine, (len(self.machines) - 1) // 2)

    def cut_power(self):
        """Kills all machines. It pauses them first, so that none can record another's failure."""
        for machine in self.machines:
            machine.program.process.send_signal(signal.SIGSTOP)
        for machine in self.machines:
            machine.kill()
