"""Starts the servers that the tests of this folder use and compare: `quorate serve` alone and as an ensemble, a
registry in memory, and Apache's where it is installed.

Each has a folder and a port of its own, and ends with the test."""

import contextlib
import os
import pathlib
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import time

import wire

# The directories searched for jar files: those in the environment variable JARS, and then Debian's.
JARS = [*filter(None, os.environ.get("JARS", "").split(":")), "/usr/share/java"]
# zookeeper-jute comes first, because the manifest of Debian's zookeeper.jar names the installed version of it.
NEEDED = ("zookeeper-jute zookeeper slf4j-api slf4j-nop netty-all metrics-core snappy-java commons-cli "
          "jackson-databind jackson-core jackson-annotations commons-io commons-lang3")
SUPER = "super:D/InIHSb7yEEbrWz8b9l71RjZJU="  # the digest of user "super" with password "test"
SKIPPED = 77


def find_jars(names):
    """Returns the jars as a class path, or None if one is missing."""
    found = [next((f"{folder}/{name}.jar" for folder in JARS if os.path.exists(f"{folder}/{name}.jar")), None)
             for name in names.split()]
    return None if None in found else ":".join(found)


def skip(why):
    print("skipped:", why)
    sys.exit(SKIPPED)


def java_with_curator():
    """Returns the java command with Curator on its class path. Skips the test if either is missing."""
    jars = find_jars(f"curator-recipes curator-framework curator-client guava {NEEDED}")
    if shutil.which("javac") is None or jars is None:
        skip("Curator isn't there: apt-get install libcurator-recipes-java default-jdk-headless")
    return ["java", "-cp", jars]


class Ours:
    """A server with an in-memory registry. `changed_at` is its initial zxid."""

    def __init__(self, tick_ms=1000, changed_at=0):
        program = os.environ["ZOOKEEPER_MEMORY_SERVER"]
        self.process = subprocess.Popen([program, str(tick_ms), str(changed_at)],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.port = int(self.process.stdout.readline())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stdin.close()
        self.process.wait(30)


CLAIMS = []


def free_ports(count):
    """Reserves ports that stay free while their servers are down. They are below the ephemeral range, and an abstract
    Unix socket per port keeps the other tests in this folder from choosing them."""
    ports = []
    while len(ports) < count:
        port = random.SystemRandom().randrange(10000, 32768)
        CLAIMS.append(socket.socket(socket.AF_UNIX))
        with contextlib.suppress(OSError), socket.socket() as probe:
            CLAIMS[-1].bind(f"\0quorate-test-port-{port}")
            probe.bind(("", port))
            ports.append(port)
    return ports


def serves(port):
    """Returns whether the server is ready for clients. Queries `srvr`, because the port opens before it is ready."""
    try:
        return "Mode: " in wire.word(port, "srvr")
    except OSError:
        return False


def await_that(condition, what):
    """Polls `condition` until its result is true, and returns that result. Fails after 60 s."""
    deadline = time.monotonic() + 60
    while not (found := condition()):
        assert time.monotonic() < deadline, f"in vain: {what}"
        time.sleep(0.02)
    return found


def await_serving(serves_now, process, seconds=60):
    """Polls `serves_now` until it is true. Raises if the process exits or the time runs out."""
    deadline = time.monotonic() + seconds
    while not serves_now():
        if process.poll() is not None:
            raise RuntimeError(f"the server ended with {process.returncode}")
        if time.monotonic() > deadline:
            process.kill()
            raise RuntimeError("the server doesn't serve")
        time.sleep(0.02)


class Served:
    """One `quorate serve`, which can be stopped, killed and started again."""

    def __init__(self, folder, port, lines=(), my_id=None, tick_ms=1000):
        self.port = port
        self.address = f"127.0.0.1:{port}"
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(exist_ok=True)
        if my_id is not None:
            (self.folder / "myid").write_text(f"{my_id}\n")
        self.settings = self.folder / "zoo.cfg"
        self.settings.write_text("\n".join(
            [f"tickTime={tick_ms}", f"dataDir={self.folder}", f"clientPort={port}",
             "clientPortAddress=127.0.0.1", "maxClientCnxns=0", "4lw.commands.whitelist=*", *lines]) + "\n")
        self.process = None

    @property
    def running(self):
        return self.process is not None

    def start(self, errors=None):
        self.process = subprocess.Popen([os.environ["QUORATE"], "serve", str(self.settings)],
                                        stdout=subprocess.DEVNULL, stderr=errors)

    def run(self):
        if not self.running:
            self.start()
            await_serving(lambda: serves(self.port), self.process)

    def end(self, how):
        if self.running:
            how(self.process)
            self.process.wait(30)
            self.process = None

    def stop(self):
        self.end(subprocess.Popen.terminate)

    def kill(self):
        self.end(subprocess.Popen.kill)


class Ensemble:
    """A sequence of `quorate serve` processes that form one ensemble."""

    def __init__(self, size=3, tick_ms=1000, settings=()):
        self.folder = tempfile.TemporaryDirectory(prefix="zookeeper_")
        ports = free_ports(3 * size)
        lines = [f"server.{i + 1}=127.0.0.1:{ports[size + i]}:{ports[2 * size + i]}" for i in range(size)]
        self.servers = [Served(f"{self.folder.name}/{i + 1}", ports[i], [*settings, *(lines if size > 1 else ())],
                               i + 1 if size > 1 else None, tick_ms) for i in range(size)]

    def __iter__(self):
        return iter(self.servers)

    def __getitem__(self, index):
        return self.servers[index]

    @property
    def hosts(self):
        return ",".join(server.address for server in self.servers)

    def leader(self):
        """Returns the leading server, or None if there is none."""
        for server in self.servers:
            if server.running and "Mode: leader" in wire.word(server.port, "srvr"):
                return server
        return None

    def __enter__(self):
        for server in self.servers:
            server.start()
        for server in self.servers:
            await_serving(lambda: serves(server.port), server.process)
        return self

    def __exit__(self, *_):
        for server in self.servers:
            server.stop()
        self.folder.cleanup()


class Apaches:
    """An Apache ZooKeeper process. `settings` are JVM options, such as -Dznode.container.checkIntervalMs=100."""

    def __init__(self, tick_ms=1000, settings=()):
        path = find_jars(NEEDED)
        if shutil.which("java") is None or path is None:
            skip("Apache's server isn't there: apt-get install zookeeper default-jre-headless")
        self.port, = free_ports(1)
        self.folder = tempfile.TemporaryDirectory(prefix="zookeeper_")
        file = pathlib.Path(self.folder.name) / "zoo.cfg"
        file.write_text(f"tickTime={tick_ms}\ndataDir={self.folder.name}\n"
                        f"clientPort={self.port}\nclientPortAddress=127.0.0.1\n"
                        "maxClientCnxns=0\nadmin.enableServer=false\n")
        self.process = subprocess.Popen(
            ["java", "-Xmx256m", "-Dzookeeper.extendedTypesEnabled=true",
             "-Dzookeeper.forceSync=no",
             "-Dzookeeper.DigestAuthenticationProvider.superDigest=" + SUPER, *settings, "-cp", path,
             "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(file)],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        await_serving(lambda: serves(self.port), self.process)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(30)
        self.folder.cleanup()
