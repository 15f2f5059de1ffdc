"""A Quorate component and a kazoo or Curator client contend for the same lock.

Usage: one_lock.py kazoo | one_lock.py curator CuratorLock.java"""

import json
import os
import subprocess
import sys
import tempfile

import servers

LOCK = "/lock"
PATIENCE = 60  # seconds


class Component:
    """A `quorate member` process that joins the server's group as an observer."""

    def __init__(self, folder, seed):
        self.process = subprocess.Popen(
            [os.environ["QUORATE"], "member", "--json", "--group", "zookeeper.ensemble", "--size", "1", "--role",
             "observer", "--beacon", "off", "--data-dir", f"{folder}/component", "--seed", seed],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.told = []

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)

    def read_until(self, matches):
        for line in self.process.stdout:
            self.told.append(json.loads(line))
            if matches(self.told[-1]):
                return
        raise RuntimeError("the component ended")

    def has_told(self, event):
        return any(each["event"] == event for each in self.told)

    def end(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE)


class Kazoo:
    def __init__(self, host):
        try:
            from kazoo.client import KazooClient
            from kazoo.exceptions import LockTimeout
        except ImportError:
            servers.skip("kazoo isn't there: apt-get install python3-kazoo")
        self.too_late = LockTimeout
        self.client = KazooClient(host)
        self.client.start(PATIENCE)
        self.lock = self.client.Lock(LOCK)

    def acquire(self, seconds=PATIENCE):
        try:
            return self.lock.acquire(timeout=seconds)
        except self.too_late:
            return False

    def release(self):
        self.lock.release()

    def end(self):
        self.client.stop()


class Curator:
    def __init__(self, host, source):
        self.process = subprocess.Popen([*servers.java_with_curator(), source, host, LOCK],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        return self.process.stdout.readline() == "true\n"

    def acquire(self, seconds=PATIENCE):
        return self.ask(f"acquire {int(seconds * 1000)}")

    def release(self):
        self.ask("release")

    def end(self):
        self.process.stdin.close()
        self.process.wait(PATIENCE)


def check_mutual_exclusion(theirs, component):
    assert theirs.acquire()
    component.ask(f"view {LOCK}")
    component.ask(f"lock {LOCK}")
    component.read_until(lambda line: line["event"] == "node" and len(line["children"]) == 2)
    component.ask("sync")
    component.read_until(lambda line: line.get("command") == "sync")
    assert not component.has_told("lock_granted"), "the other program holds it"
    theirs.release()
    component.read_until(lambda line: line["event"] == "lock_granted")
    assert not theirs.acquire(0.3), "the component holds it"
    component.ask(f"unlock {LOCK}")
    assert theirs.acquire()
    theirs.release()


def main():
    port, peers_port = servers.free_ports(2)
    with tempfile.TemporaryDirectory(prefix="zookeeper_") as folder:
        server = servers.Served(f"{folder}/server", port, [f"server.1=127.0.0.1:{peers_port}:{peers_port}"], my_id=1)
        theirs = component = None
        try:
            server.run()
            theirs = Kazoo(server.address) if sys.argv[1] == "kazoo" else Curator(server.address, sys.argv[2])
            component = Component(folder, f"tcp://127.0.0.1:{peers_port}")
            check_mutual_exclusion(theirs, component)
        finally:
            for each in (theirs, component):
                if each is not None:
                    each.end()
            server.stop()


if __name__ == "__main__":
    main()
