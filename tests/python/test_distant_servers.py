"""`quorate serve` with Apache's sample zoo.cfg, between two network namespaces that are far apart."""

import fcntl
import os
import select
import signal
import struct
import subprocess
import threading
import time
from collections import deque

import pytest
from members import Program
from test_networkzero import hosts  # noqa: F401

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
ONE_WAY = 0.1


def open_tunnel(namespace, address):
    """Returns the descriptor of a new interface in `namespace`."""
    end = os.open("/dev/net/tun", os.O_RDWR)
    name = f"far{os.getpid()}"
    fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN | IFF_NO_PI))
    subprocess.run(["ip", "link", "set", name, "netns", namespace], check=True)
    for words in (["address", "add", f"{address}/24", "dev", name], ["link", "set", name, "up"]):
        subprocess.run(["ip", "-n", namespace, *words], check=True)
    return end


def forward(ends, stop):
    """Delivers each packet to the other end after ONE_WAY. Not every kernel has netem."""
    under_way = deque()
    while not stop.is_set():
        timeout = max(0, under_way[0][0] - time.monotonic()) if under_way else ONE_WAY
        for end in select.select(ends, [], [], timeout)[0]:
            under_way.append((time.monotonic() + ONE_WAY, ends[1 - ends.index(end)], os.read(end, 65536)))
        while under_way and under_way[0][0] <= time.monotonic():
            os.write(*under_way.popleft()[1:])


@pytest.mark.skipif(not os.access("/dev/net/tun", os.R_OK | os.W_OK), reason="needs /dev/net/tun")
def test_the_sample_file_serves_at_a_round_trip_of_200_ms(hosts, tmp_path):  # noqa: F811
    ends = [open_tunnel(namespace, f"10.8.0.{number}") for number, namespace in enumerate(hosts[:2], 1)]
    stop = threading.Event()
    link = threading.Thread(target=forward, args=(ends, stop))
    link.start()
    servers = []
    try:
        for number, namespace in enumerate(hosts[:2], 1):
            (folder := tmp_path / str(number)).mkdir()
            (folder / "myid").write_text(f"{number}\n")
            config = folder / "zoo.cfg"
            config.write_text(f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={folder}\nclientPort=2181\n"
                              "server.1=10.8.0.1:2888:3888\nserver.2=10.8.0.2:2888:3888\n")
            servers.append(Program("ip", "netns", "exec", namespace, os.environ["QUORATE"], "serve", config))
        for server in servers:
            server.says("serves clients as")
    finally:
        for server in servers:
            server.end(signal.SIGKILL)
        stop.set()
        link.join()
        for end in ends:
            os.close(end)
