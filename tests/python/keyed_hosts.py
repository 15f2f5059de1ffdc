"""Runs `quorate member` and `quorate run` as hosts that each have a key and a directory of authorized keys."""

import json
import os
import re
import shutil
import signal
import subprocess

from members import Program, until

import quorate

QUORATE = os.environ["QUORATE"]


class Host:
    """One machine. It has a loopback address of its own, so no other test takes its port during a restart."""

    def __init__(self, site, number):
        self.site = site
        self.name = f"m{number}"
        self.endpoint = f"tcp://127.{100 + os.getpid() // 256 % 100}.{os.getpid() % 256}.{number + 1}:5618"
        self.keys = site.folder / f"keys-{number}"
        (self.keys / "readers").mkdir(parents=True)
        self.key = site.make_key(self.name)
        self.runs_program = False
        self.process = None

    def key_options(self, key):
        return ["--key", self.site.folder / key, "--authorized-keys", self.keys] if key else []

    def start(self, *more):
        site = self.site
        words = ["--group=plant.A", f"--name={self.name}", f"--size={site.size}", f"--listen={self.endpoint}",
                 "--beacon=off", "--profile=wan", "--json", "--log=info", *self.key_options(self.key), *more,
                 *(f"--seed={each.endpoint}" for each in site.hosts[:3] if each is not self)]
        if site.durable:
            words.append(f"--data-dir={site.folder / ('data-' + self.name)}")
        self.process = Program(QUORATE, *(["run", *words, "--", "sleep", "infinity"] if self.runs_program
                                          else ["member", *words]))

    def stop(self):
        assert self.process.end(signal.SIGTERM) == 0

    def query(self, *words, key=None):
        return subprocess.run([QUORATE, *words, "--connect", self.endpoint, *self.key_options(key or self.key)],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def status(self):
        done = self.query("status", "--json")
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def events(self, name):
        events = (json.loads(line) for line in list(self.process.lines) if line.startswith("{") and name in line)
        return [event for event in events if event["event"] == name]


class Hosts:
    """The hosts of one group, whose keys are authorized everywhere."""

    def __init__(self, folder, size, durable=False):
        self.folder, self.size, self.durable = folder, size, durable
        self.hosts = [Host(self, number) for number in range(size)]
        self.spare = Host(self, size)
        for host in self.hosts:
            self.authorize(host.key)

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        for host in (*self.hosts, self.spare):
            if host.process:
                host.process.end(signal.SIGKILL)

    def make_key(self, name):
        quorate.save_keys(quorate.generate_keys(), str(self.folder / name))
        return name

    def authorize(self, key, subdirectory=""):
        for host in (*self.hosts, self.spare):
            shutil.copy(self.folder / f"{key}.pub", host.keys / subdirectory)

    def revoke(self, key, hosts):
        for host in hosts:
            (host.keys / f"{key}.pub").unlink()

    def start(self):
        for host in self.hosts:
            host.start()
        self.await_complete()

    def await_complete(self):
        for host in self.hosts:
            until(lambda: host.status().get("may_fail") == (self.size - 1) // 2)

    def leader(self):
        return until(lambda: next((host for host in self.hosts if host.status().get("lease")), None))

    def log(self):
        return "".join(line for host in self.hosts for line in list(host.process.lines)).replace('\\"', '"')

    def await_log(self, pattern):
        until(lambda: re.search(pattern, self.log()))
