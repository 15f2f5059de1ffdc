"""Configures and resizes ensembles of `quorate serve` while a client keeps writing.

Usage: changing_ensembles.py SCENARIO"""

import contextlib
import json
import logging
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import servers
import wire
from servers import await_that

try:
    from kazoo.client import KazooClient
    from kazoo.exceptions import BadArgumentsError, BadVersionError, KazooException, NoAuthError
except ImportError as missing:
    servers.skip(f"{missing}: apt-get install python3-kazoo")

RETRY = {"max_tries": -1, "max_delay": 0.2}


class Site:
    """Manages up to five local servers, numbered from 1, and their clients."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.ports = servers.free_ports(15)
        self.all = {}
        self.clients = []

    def line(self, n, role="participant"):
        return f"server.{n}=127.0.0.1:{self.ports[4 + n]}:{self.ports[9 + n]}:{role};127.0.0.1:{self.ports[n - 1]}"

    def start(self, n, named, settings=()):
        """Starts or restarts server `n` with a configuration file that lists the servers in `named`."""
        if n in self.all:
            self.all[n].stop()
        self.all[n] = servers.Served(self.folder / str(n), self.ports[n - 1], [*map(self.line, named), *settings], n)
        self.all[n].start()

    def mode(self, n):
        assert self.all[n].process.poll() is None, f"server {n} has ended"
        try:
            return wire.word(self.all[n].port, "srvr").partition("Mode: ")[2].split("\n")[0]
        except OSError:
            return ""

    def await_serving(self, n):
        await_that(lambda: self.mode(n), f"server {n} serves")

    def status(self, n):
        endpoint = f"tcp://127.0.0.1:{self.ports[4 + n]}"
        asked = subprocess.run([os.environ["QUORATE"], "status", "--json", "--connect", endpoint],
                               capture_output=True, text=True)
        return json.loads(asked.stdout) if asked.returncode == 0 else {}

    def await_participants(self, *those):
        """Waits until exactly these servers are the participants, and all of them are voters."""
        def are_seated():
            status = self.status(those[0])
            return (status.get("size"), status.get("may_fail")) == (len(those), (len(those) - 1) // 2)
        await_that(lambda: are_seated() and all(self.mode(n) in ("leader", "follower") for n in those),
                   f"{those} are the participants")

    def client(self, *those, **options):
        hosts = ",".join(f"127.0.0.1:{self.ports[n - 1]}" for n in those)
        client = KazooClient(hosts, connection_retry=RETRY, **options)
        client.start(60)
        self.clients.append(client)
        return client

    def close(self):
        for client in self.clients:
            client.stop()
        for server in self.all.values():
            server.kill()


class Writer(threading.Thread):
    def __init__(self, client):
        super().__init__(daemon=True)
        self.client = client
        self.acknowledged = []
        self.ends = threading.Event()
        client.create("/written")
        self.start()

    def run(self):
        while not self.ends.wait(0.01):
            try:
                self.acknowledged.append(self.client.create("/written/", sequence=True))
            except KazooException:
                pass  # the connection was lost, so the outcome is unknown

    def check(self, reader):
        """Checks that writes still succeed, and that `reader` sees all acknowledged ones."""
        before = len(self.acknowledged)
        await_that(lambda: len(self.acknowledged) > before, "a write is acknowledged")
        self.ends.set()
        self.join()
        reader.sync("/")
        lost = set(self.acknowledged) - {f"/written/{name}" for name in reader.get_children("/written")}
        assert not lost, lost


def grows_and_shrinks_when_config_files_change(site):
    site.start(1, [])
    site.await_serving(1)
    writer = Writer(site.client(1, 2, 3))
    site.start(1, [1, 2, 3])
    site.await_serving(1)
    for n in (2, 3):
        site.start(n, [1, 2, 3])
    site.await_participants(1, 2, 3)

    for n in (4, 5, 1, 2, 3):
        site.start(n, range(1, 6))
        if n <= 3:
            site.await_participants(1, 2, 3, 4, 5)
    for n in (1, 2):
        site.all[n].kill()
    site.client(3, 4, 5).create("/by-three-of-five")
    for n in (1, 2):
        site.start(n, range(1, 6))
    site.await_participants(1, 2, 3, 4, 5)

    # Shrink the ensemble to servers 3 to 5. This removes even server 1, the original standalone server.
    site.start(3, [3, 4, 5])
    site.await_participants(3, 4, 5)
    await_that(lambda: site.mode(1) == site.mode(2) == "observer", "1 and 2 observe")
    site.start(4, range(1, 6))  # an unchanged file does not reconfigure the ensemble
    site.await_participants(3, 4, 5)
    for n in (1, 2, 5):
        site.all[n].kill()
    writer.check(site.client(4))


def reconfig_changes_members_and_roles(site):
    settings = ["reconfigEnabled=true", f"DigestAuthenticationProvider.superDigest={servers.SUPER}"]
    for n in (1, 2, 3):
        site.start(n, [1, 2, 3], settings)
    site.await_participants(1, 2, 3)
    anybody = site.client(1, 2)
    writer = Writer(site.client(1, 2))
    admin = site.client(1, 2, auth_data=[("digest", "super:test")])
    told = []
    anybody.get("/zookeeper/config", watch=told.append)

    def is_refused(error, client, *request):
        try:
            client.reconfig(*request)
        except error:
            return True
        return False
    assert is_refused(NoAuthError, anybody, site.line(4), None, None)
    assert is_refused(BadVersionError, admin, site.line(4), None, None, 77)
    assert is_refused(BadArgumentsError, admin, None, "2,3", None), "one alone can't be had"
    assert is_refused(BadArgumentsError, admin, "server.2=127.0.0.1:1:2", None, None), "nobody is moved"

    text, _ = admin.reconfig(site.line(4), "3", None, 0)
    await_that(lambda: site.status(3).get("size") == 4, "there is a place for 4")
    assert site.mode(3) != "observer", "it stays until its successor is there"
    site.start(4, [1, 2, 3, 4], settings)
    assert text.decode() == "\n".join([*map(site.line, (1, 2, 4)), "version=1"]), text
    await_that(lambda: site.mode(3) == "observer", "3 observes")
    site.await_participants(1, 2, 4)
    await_that(lambda: told, "the watch fires")
    assert [event.type for event in told] == ["CHANGED"], told

    # After a restart with the old files, the roles from the reconfig request still apply.
    for n in (1, 2, 3, 4):
        site.all[n].kill()
    for n in (1, 2, 3, 4):
        site.all[n].start()
    site.await_participants(1, 2, 4)
    await_that(lambda: site.mode(3) == "observer", "3 observes")

    admin = site.client(2, auth_data=[("digest", "super:test")])
    admin.reconfig(None, None, ",".join([site.line(1), site.line(2), site.line(3), site.line(4, "observer")]))
    await_that(lambda: site.mode(4) == "observer", "4 observes")
    site.await_participants(1, 2, 3)
    site.all[1].kill()
    writer.check(site.client(3))


def old_server_exits_if_new_servers_formed_their_own_ensemble(site):
    """Two new servers are a majority of three, so they found a separate ensemble."""
    site.start(1, [])
    site.await_serving(1)
    site.client(1).create("/old")
    site.all[1].stop()
    # The older ensemble prevails. Its age is its epoch, which counts whole seconds, and a random id breaks a tie.
    next_second = int(time.time()) + 1
    await_that(lambda: time.time() >= next_second, "a later epoch")
    for n in (2, 3):
        site.start(n, [1, 2, 3])
    site.client(2, 3).create("/new")
    site.start(1, [1, 2, 3])
    assert site.all[1].process.wait(90) == 77

    # Follow the error message's advice: delete the new servers' data. If no client has used their new ensemble, they
    # abandon it and join server 1 automatically.
    for client in site.clients:
        client.stop()
    for n in (2, 3):
        site.all[n].stop()
        shutil.rmtree(site.all[n].folder / "quorate")
    for n in (2, 3):
        site.start(n, [1, 2, 3])
    site.await_serving(2)
    site.start(1, [1, 2, 3])
    site.await_participants(1, 2, 3)
    assert site.client(3).exists("/old")


def uses_a_dynamic_config_file_and_rejects_unsupported_setups(site):
    dynamic = site.folder / "zoo.cfg.dynamic.100000000"
    dynamic.write_text("\n".join(map(site.line, (1, 2, 3))))
    for n in (1, 2, 3):
        site.start(n, [], [f"dynamicConfigFile={dynamic}", "quorumListenOnAllIPs=true"])
    site.await_participants(1, 2, 3)
    site.client(1).create("/shared")
    other = site.client(2)
    other.sync("/")
    assert other.exists("/shared")

    def refusal(*settings):
        server = servers.Served(site.folder / "4", site.ports[3], settings)
        ended = subprocess.run([os.environ["QUORATE"], "serve", server.settings],
                               capture_output=True, text=True, timeout=60)
        assert not (server.folder / "quorate").exists()
        return ended.returncode, ended.stderr
    dynamic.write_text(site.line(1) + "\ngroup.1=1\n")
    code, sentence = refusal(f"dynamicConfigFile={dynamic}")
    assert code == 64 and "group.1=1" in sentence, sentence
    (site.folder / "4/version-2").mkdir()
    (site.folder / "4/version-2/snapshot.0").write_bytes(b"ZKSN")
    code, sentence = refusal()
    assert code == 73 and "version-2" in sentence and "quorate registry copy" in sentence, sentence


if __name__ == "__main__":
    logging.disable(logging.CRITICAL)  # kazoo logs every lost connection
    with tempfile.TemporaryDirectory(prefix="zookeeper_") as where, contextlib.closing(Site(where)) as machines:
        globals()[sys.argv[1]](machines)
