"""What the processes of one host settle without a group: who is a member, and who has a lock from before a founding.

Both are names of abstract Unix sockets. The kernel gives a name to one socket, and frees it when the process ends. The
names reach as far as the loopback does: through one network namespace. Nobody can connect to these sockets.
"""

import contextlib
import dataclasses
import errno
import hashlib
import os
import pathlib
import socket
import uuid
import weakref
from collections.abc import Iterable

import quorate

from ._url import Settings

_bound: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def _close_in_child() -> None:
    for each in list(_bound):
        each.close()


os.register_at_fork(after_in_child=_close_in_child)


def _name(settings: Settings, *parts: object) -> str:
    """Name and beacon tell the groups of one host apart."""
    whole = repr((settings.type, settings.instance, settings.options.beacon, *parts))
    return "quorate/" + hashlib.sha256(whole.encode()).hexdigest()[:24]


def _claim(name: str) -> socket.socket | None:
    claim = socket.socket(socket.AF_UNIX)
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
    """The right to run a member. A host has `size` of them, so its processes never make two groups."""

    options: quorate.MemberOptions
    claims: contextlib.ExitStack


def take_place(settings: Settings) -> Place | None:
    """None: other coordinators of this host have all places, or the port that `listen` names."""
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
    """Shows that somebody on this host got a lock in that incarnation of the group, and has not released it.

    A group that is founded anew knows no locks, and with size 1 that happens whenever the member's process ends.
    """

    def __init__(self, settings: Settings, path: str, incarnation: str, shared: bool) -> None:
        self._lock = "@" + _name(settings, "lock", path)
        self._incarnation = incarnation
        self._shared = shared
        kind = "shared" if shared else "alone"
        self._claim = _claim(f"{self._lock[1:]}/{incarnation}/{kind}/{uuid.uuid4().hex}")

    def is_contested(self) -> bool:
        """Whether a holder from another incarnation excludes this one."""
        for rest in pathlib.Path("/proc/net/unix").read_text("latin-1").split(self._lock + "/")[1:]:
            incarnation, kind, _ = rest.split("/", 2)
            if incarnation != self._incarnation and not (self._shared and kind == "shared"):
                return True
        return False

    def close(self) -> None:
        if self._claim:
            self._claim.close()
