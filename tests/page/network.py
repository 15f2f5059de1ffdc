"""Two hosts and a router, each in a network namespace of its own. The test runs on the router."""

import ctypes
import os
import subprocess
from pathlib import Path

import pytest

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None)


def ip(commands: str, prefix: tuple[str, ...] = ()) -> None:
    subprocess.run([*prefix, "ip", "-batch", "-"], input=commands, text=True, check=True)


class Host:
    def __init__(self, number: int) -> None:
        self.address, self.router = f"10.0.{number}.2", f"10.0.{number}.1"
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.holder.stdout and self.holder.stdout.readline()
        self.prefix = ("nsenter", f"--net=/proc/{self.holder.pid}/ns/net")
        # The link gets no IPv6 address, because Chromium aborts its requests when an address appears.
        ip(f"""link add host{number} type veth peer name eth0 netns {self.holder.pid}
               link set host{number} addrgenmode none
               address add {self.router}/24 dev host{number}
               link set host{number} up""")
        ip(f"""address add {self.address}/24 dev eth0
               link set lo up
               link set eth0 up
               route add default via {self.router}""", self.prefix)

    def traffic(self) -> int:
        """Returns the bytes that this host has received and sent on its link."""
        counters = Path(f"/proc/{self.holder.pid}/net/dev").read_text().partition("eth0:")[2].split()
        return int(counters[0]) + int(counters[8])


def enter_own_network() -> bool:
    """Moves the calling thread into a new network namespace. Returns false if that is not permitted."""
    if subprocess.run("unshare --net ip link add type veth", shell=True, capture_output=True).returncode != 0:
        return False
    assert LIBC.unshare(CLONE_NEWNET) == 0
    ip("link set lo up")
    return True


class Network:
    """Moves the calling thread, and so the processes that it starts, onto the router until end() is called."""

    def __init__(self) -> None:
        self.former = os.open("/proc/thread-self/ns/net", os.O_RDONLY)
        if not enter_own_network():
            os.close(self.former)
            pytest.skip("needs root and iproute2")
        self.left, self.right = Host(1), Host(2)
        self.forward(True)

    def forward(self, forwards: bool) -> None:
        """Joins or partitions the hosts. The router itself always reaches both."""
        Path("/proc/sys/net/ipv4/ip_forward").write_text(str(int(forwards)))

    def end(self) -> None:
        for host in (self.left, self.right):
            host.holder.communicate()
        assert LIBC.setns(self.former, CLONE_NEWNET) == 0
        os.close(self.former)
