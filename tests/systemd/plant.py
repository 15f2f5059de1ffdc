"""Runs three containers and a Modbus device, and reads their status, their metrics and the device's write log."""

import collections
import itertools
import json
import pathlib
import shutil
import subprocess
import sys

import guide
from machine import Machine
from network import Network
from waiting import until

HERE = pathlib.Path(__file__).parent
Write = collections.namedtuple("Write", "machine process version set_point finished")


class Plant:
    def __init__(self, image, packages, folder, cleanup):
        self.network = Network(cleanup)
        self._folder = folder
        self._writes = folder / "writes"
        with self._writes.open("w") as writes:
            self.network.start(sys.executable, HERE / "device.py", Network.ADDRESS, stdout=writes)
        self.machines = [Machine(name, f"10.0.0.{number}", image, folder, self.network, cleanup)
                         for number, name in enumerate(["anna", "bert", "third"], 1)]
        self.anna, self.bert, self.third = self.machines
        self.controllers = [self.anna, self.bert]
        for machine in self.machines:
            machine.path("/root/build/release").mkdir(parents=True)
            for package in packages:
                shutil.copy(package, machine.path("/root/build/release"))
            machine.boot()

    def writes(self):
        """Returns all writes that the device has received, oldest first."""
        lines = [map(int, line.split()) for line in self._writes.read_text().split("\n")[:-1]]
        return [Write(self.controllers[machine].name, (machine, pid, nonce), *rest)
                for machine, pid, nonce, *rest in lines]

    def activations(self):
        """Returns the last write of each run of consecutive writes from one process."""
        return [list(run)[-1] for _, run in itertools.groupby(self.writes(), lambda write: write.process)]

    def has_overlap(self):
        """Returns whether a process has written again after another one had taken over."""
        processes = [write.process for write in self.activations()]
        return len(processes) != len(set(processes))

    def await_write(self, **fields):
        """Waits for a new write with these fields, and returns it."""
        seen = len(self.writes())
        return until(lambda: [write for write in self.writes()[seen:] if fields.items() <= write._asdict().items()])[0]

    def await_status(self, *lines):
        """Waits until `quorate status` prints all these lines on each machine, ignoring extra whitespace."""
        for machine in self.machines:
            until(lambda: " ".join(machine.attempt(guide.command("quorate status")).stdout.split()),
                  lambda status: all(line in status for line in lines))

    def await_redundancy(self, active):
        standby = self.bert if active is self.anna else self.anna
        self.await_status("redundancy good", f"program {active.name}: active", f"program {standby.name}: ready")
        self.await_write(machine=active.name)

    def page(self):
        """Returns the JSON that `quorate page` serves at /data, or an empty dictionary if it does not respond."""
        return json.loads(self.network.get("http://10.0.0.3:8800/data") or "{}")

    def await_health(self, health):
        until(self.page, lambda data: data.get("health") == health)

    def start_prometheus(self):
        """Starts Prometheus with the manual's configuration and the rules that the package installed."""
        config = self._folder / "prometheus.yml"
        rules = guide.block("rule_files").replace("/usr/share", str(self.third.path("/usr/share")))
        config.write_text("global: {evaluation_interval: 1s}\n" + rules)
        self.network.start("prometheus", f"--config.file={config}", f"--storage.tsdb.path={self._folder}/prometheus",
                           "--web.listen-address=127.0.0.1:9090", stderr=subprocess.DEVNULL)

    def query(self, expression, label):
        """Returns the values that a label has in the result of a Prometheus query."""
        response = self.network.get(f"http://127.0.0.1:9090/api/v1/query?query={expression}")
        return {series["metric"][label] for series in json.loads(response)["data"]["result"]} if response else set()
