"""Coordinates the processes on one host through the kernel, independently of the Quorate group.

This module decides which processes may run a member, and detects locks that are still held from an earlier incarnation
of the group. Both use abstract Unix socket names: the kernel grants a name to one socket at a time, and frees it when
the process exits. Like the loopback interface, these names are scoped to one network namespace.
"""

import contextlib
import dataclasses
import errno
import hashlib
import os
import pathlib
import re
import socket
import uuid
import weakref
from collections.abc import Iterable

import quorate
from quorate import _fork

from ._url import Settings

_bound: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _close_in_child() -> None:
    for each in list(_bound):
        each.close()


_fork.register(_close_in_child)


def _name(settings: Settings, *parts: object) -> str:
    """Returns a socket name: a hash of `parts` and, to keep groups apart, of the group's name and beacon address."""
    whole = repr((settings.type, settings.instance, settings.options.beacon, *parts))
    return "quorate/" + hashlib.sha256(whole.encode()).hexdigest()[:24]


def _claim(name: str) -> socket.socket | None:
    claim = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    _bound.add(claim)
    try:
        claim.bind("\0" + name)
    except OSError as error:
        claim.close()
        if error.errno != errno.EADDRINUSE:
            raise
        return None
    return claim


@dataclasses.dataclass
class Place:
    """A slot that entitles a tooz coordinator to run a member of the Quorate group.

    A host has only as many slots as the group's size, so its members are too few to form two separate majorities.
    """

    options: quorate.MemberOptions
    claims: contextlib.ExitStack


def take_place(settings: Settings) -> Place | None:
    """Claims a free member slot on this host.

    Returns None if the role is observer, or if other coordinators on this host hold all slots, all data directories, or
    the port in `listen`.
    """
    options = settings.options
    if options.role == quorate.Role.observer:
        return None
    numbers = range(settings.spec.size)
    with contextlib.ExitStack() as claims:

        def first_free(things: Iterable[str]) -> str | None:
            for thing in things:
                if claim := _claim(_name(settings, "place", thing)):
                    claims.enter_context(claim)
                    return thing
            return None

        if not options.listen.endswith(":0") and not first_free([options.listen]):
            return None
        if not first_free(map(str, numbers)):
            return None
        if options.data_dir:
            directory = first_free(os.path.join(os.path.realpath(options.data_dir), str(n)) for n in numbers)
            if not directory:
                return None
            options = dataclasses.replace(options, data_dir=directory)
        kept = claims.pop_all()
    return Place(options, kept)


class Mark:
    """A host-wide record of a lock acquisition in one incarnation of the group. It lasts until the holder releases.

    A new incarnation starts without locks, so the group alone cannot exclude holders from earlier incarnations. In a
    group of size 1, the incarnation ends whenever the member's process exits.
    """

    def __init__(self, settings: Settings, path: str, incarnation: str, shared: bool) -> None:
        self._lock = _name(settings, "lock", path) + "/"
        self._incarnation = incarnation
        self._shared = shared
        self._own = f"{incarnation}/{'shared' if shared else 'alone'}/{uuid.uuid4().hex}"
        claim = _claim(self._lock + self._own)
        assert claim
        self._claim = claim

    def prevails(self) -> bool:
        """Returns whether no conflicting mark from another incarnation exists on this host.

        The caller must have just been granted the distributed lock. The owner of a conflicting mark from the same
        incarnation has therefore lost that lock, but might not notice before the incarnation ends. This method notifies
        that owner with a datagram (see is_overtaken()). It then scans the marks again, because the owner may have
        replaced its mark with one for a new incarnation before the datagram was sent.
        """
        if not (rivals := self._rivals()):
            return True
        for rival in rivals:
            if rival.startswith(self._incarnation):
                with contextlib.suppress(ConnectionRefusedError, BlockingIOError):
                    self._claim.sendto(b"!", f"\0{self._lock}{rival}")
        return all(rival.startswith(self._incarnation) for rival in self._rivals())

    def is_overtaken(self) -> bool:
        """Returns whether another contender on this host has reported, by datagram, that it now holds the lock."""
        try:
            return bool(self._claim.recv(1, socket.MSG_PEEK))
        except OSError:
            return False

    def close(self) -> None:
        self._claim.close()

    def _rivals(self) -> list[str]:
        marks = re.findall(rf"@{self._lock}(\S+)", pathlib.Path("/proc/net/unix").read_text("latin-1"))
        return [mark for mark in marks if mark != self._own and not (self._shared and "/shared/" in mark)]
