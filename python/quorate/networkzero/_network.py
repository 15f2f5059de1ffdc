"""Finds this machine's addresses, and reads the network options from the environment (default: the local network)."""

import array
import fcntl
import functools
import os
import socket
import struct
from pathlib import Path

import quorate
from quorate import _options

from . import core

LONGEST_MESSAGE = 1 << 29

_BROADCAST = "255.255.255.255:17670"
_LOOPBACK_BROADCAST = "127.255.255.255:17670"
_SIOCGIFCONF = 0x8912


def _interfaces() -> dict[str, str]:
    """Returns a map from each IPv4 address of this machine to the name of its interface."""
    ifreq = struct.calcsize("16sLLHBBB0L")
    table = array.array("B", bytes(1024 * ifreq))
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        ifconf = fcntl.ioctl(probe, _SIOCGIFCONF, struct.pack("iP", len(table), table.buffer_info()[0]))
    rows = (struct.unpack_from("16s4x4s", table, at) for at in range(0, struct.unpack("iP", ifconf)[0], ifreq))
    return {socket.inet_ntoa(host): os.fsdecode(label).rstrip("\0").partition(":")[0] for label, host in rows}


@functools.cache
def _machine() -> str:
    """Returns an id that is equal in all processes that share a loopback interface."""
    try:
        return Path("/proc/sys/kernel/random/boot_id").read_text().strip() + os.readlink("/proc/self/ns/net")
    except OSError:
        return socket.gethostname()


def place_of(address: str) -> str:
    """Returns the "place" of IP:PORT, which is the address plus, for a loopback address, this machine's id.

    Unlike a loopback address, a place identifies the same endpoint on every machine.
    """
    if address.startswith("0.0.0.0:"):
        address = address.replace("0.0.0.0", "127.0.0.1")
    return f"{address}@{_machine()}" if address.startswith("127.") else address


def places_served_at(address: str) -> list[str]:
    """Returns the places (see place_of()) of all addresses at which a socket bound to IP:PORT would be reachable.

    Raises InvalidAddressError if the IP address does not belong to this machine.
    """
    host, _, port = address.partition(":")
    if host == "0.0.0.0":
        return [place_of(f"{each}:{port}") for each in _interfaces()]
    if not host.startswith("127.") and host not in _interfaces():
        raise core.InvalidAddressError(address, None, "cannot listen or publish on another machine's address")
    return [place_of(address)]


def _interface_of(host: str) -> str:
    """Returns the name of the interface for the host part of a listen address, or "lo" if no interface matches.

    For a wildcard such as 0.0.0.0, returns the interface of this machine's default address.
    """
    interfaces = _interfaces()
    if host in interfaces.values():
        return host
    if host == "[::1]":
        return "lo"
    host = core.address("1" if host == "0.0.0.0" or ":" in host else f"{host}:1").partition(":")[0]
    return interfaces.get(host, "lo")


def options() -> quorate.CoordinatorOptions:
    """Returns the options set by the QUORATE_* variables. Raises quorate.Error if the key or token is unreadable."""

    def setting(name: str) -> str:
        return os.environ.get(f"QUORATE_{name}", "")

    beacon, interface, listen = setting("BEACON"), setting("BEACON_INTERFACE"), setting("LISTEN")
    # By default, listen on loopback if the beacon is confined to loopback, and otherwise on all interfaces.
    listen = listen or ("tcp://127.0.0.1:0" if beacon.startswith("127.") or interface == "lo" else "tcp://0.0.0.0:0")
    if beacon in ("", _BROADCAST):
        # Without a default route, the kernel can broadcast only on a named interface, so derive one from `listen`.
        interface = interface or _interface_of(listen.removeprefix("tcp://").rpartition(":")[0])
        beacon = _LOOPBACK_BROADCAST if interface == "lo" else _BROADCAST
    # Like networkzero, find the other programs on the LAN without any configuration.
    given = [("listen", listen), ("beacon", beacon), ("beacon_interface", interface), ("trust_network", "true")]
    given += [("seed", seed) for seed in setting("SEEDS").replace(",", " ").split()]
    given += [(name, text) for name in ("key", "authorized_keys", "token_file") if (text := setting(name.upper()))]
    return quorate.CoordinatorOptions(
        **_options.keywords(given),
        link_bytes=2 * LONGEST_MESSAGE,
        mailbox_events=1_000_000,
        mailbox_bytes=2 * LONGEST_MESSAGE,  # the default could not hold the pieces of one long message
    )
