"""Connects a process to the Quorate group: runs the process's members, and the threads that dispatch their events.

Each tooz coordinator runs a member if the host has a free slot (see Place in _host.py). Otherwise it shares an existing
Link of its process or joins as an observer. In that case the Link starts a member later, when a slot becomes free,
unless the URL sets role=observer.
"""

import dataclasses
import functools
import logging
import threading
import time

import quorate
from quorate import _failures, _fork, _green

from ._host import Place, take_place
from ._url import Settings

LOG = logging.getLogger("quorate.tooz")

# The interval, in seconds, between checks for a free member slot. It also limits each wait for events.
PERIOD = 0.1


class _Member:
    """A participant in the Quorate group: a full member if it has a host slot (`place`), otherwise an observer."""

    def __init__(self, settings: Settings, name: str, place: Place | None) -> None:
        self._settings = settings
        self.place = place
        self.why_out = ""
        self.is_out = False
        self.coordinator = quorate.Coordinator(component=name)
        try:
            self.group = self.join()
        except BaseException:
            self.close()
            raise
        self.group.on_refused(lambda refused: setattr(self, "why_out", refused.reason))
        self.group.on_disk_changed(lambda disk: setattr(self, "why_out", disk.sentence))
        self.group.on_left(lambda _: setattr(self, "is_out", True))
        if not _failures.reaches_only_stderr(LOG):  # the member itself prints these to standard error
            self.group.on_security_notice(lambda notice: LOG.warning("%s", notice.sentence))
            self.group.on_split(lambda _: LOG.error("group %s has split: more members are running than its size allows",
                                                    self.group.name()))

    def join(self) -> quorate.Group:
        self.is_out = False
        settings = self._settings
        join = functools.partial(self.coordinator.join_group, settings.type, settings.instance, settings.spec)
        if self.place:
            return join(self.place.options)
        if settings.options.role == quorate.Role.observer:
            try:
                # Try the URL's port first, because a firewall may allow only that port.
                return join(dataclasses.replace(settings.options, data_dir=""))
            except quorate.Error as error:
                if error.code != quorate.ErrorCode.cannot_bind:
                    raise
        return join(settings.of_observer())

    def give_up_place(self) -> None:
        if self.place:
            self.place.claims.close()
        self.place = None

    def close(self) -> None:
        self.coordinator.close()
        self.give_up_place()


class Link:
    """A connection to the Quorate group, as a member or an observer. Tooz coordinators may share it. Thread-safe."""

    def __init__(self, settings: Settings, name: str, place: Place | None) -> None:
        self.settings = settings
        self.users = 1
        self.failure = ""  # the reason why the link failed permanently; empty while it works
        self.no_quorum_since: float | None = time.monotonic()
        self.dispatches = 0
        self._name = name
        self._own = _Member(settings, name, place)
        self.group = self._own.group
        self.registry = self.group.registry()
        # Extra members that this link starts when host slots become free. They only help to form a quorum. Promoting
        # `_own` from observer to member is not an option: it would have to rejoin, and would lose its locks.
        self._spares: list[_Member] = []
        self._was_refused = False
        self._closing = False
        self._dispatched = threading.Condition()
        self._thread = threading.Thread(target=self._run, name="quorate.tooz", daemon=True)
        self._thread.start()

    def wait_for_dispatch(self, seen: int, timeout: float) -> None:
        """Blocks until `dispatches` differs from `seen`, but for at most `timeout` or PERIOD, whichever is shorter."""
        with self._dispatched:
            self._dispatched.wait_for(lambda: self.dispatches != seen, min(timeout, PERIOD))
        if _green.is_active():  # if the patch left `threading` alone, the wait has blocked the other greenlets
            _green.sleep(0)

    def close(self) -> None:
        self._closing = True
        self._own.coordinator.close()
        self._thread.join()

    def _run(self) -> None:
        look_at = 0.0
        try:
            while not self._closing and not self.failure:
                self._own.coordinator.dispatch(PERIOD)
                now = time.monotonic()
                self.no_quorum_since = None if self.group.has_quorum() else self.no_quorum_since or now
                if self._own.is_out and not self._closing:
                    self._rejoin_as_observer()
                if now >= look_at and not self._closing:
                    look_at = now + PERIOD
                    self._maintain_spares()
                with self._dispatched:
                    self.dispatches += 1
                    self._dispatched.notify_all()
        except Exception as error:
            self.failure = str(error)
        finally:
            self.failure = self.failure or "the process is shutting down"
            for member in (self._own, *self._spares):
                member.close()

    def _rejoin_as_observer(self) -> None:
        if not (self._own.place and self._own.why_out.startswith("group_full")):
            self.failure = self._own.why_out or "this coordinator has left the Quorate group"
            return
        LOG.warning("group %s is full, so %s joins as an observer; set role=observer in its URL, because a group can "
                    "split if more members start than its size allows", self.group.name(), self._name)
        self._was_refused = True
        self._own.give_up_place()
        self._own.join()

    def _maintain_spares(self) -> None:
        for spare in list(self._spares):
            spare.coordinator.dispatch()
            if spare.is_out:
                LOG.warning("%s was not admitted to group %s: %s", self._name, self.group.name(), spare.why_out)
                self._was_refused = True
                self._spares.remove(spare)
                spare.close()
        if len(self._spares) + bool(self._own.place) >= self.users:
            return
        # The group has refused a member before, probably because members on other hosts fill it. So a free slot on this
        # host is not enough: wait until the roster has room too.
        if self._was_refused and not self._sees_free_place():
            return
        try:
            if place := take_place(self.settings):
                self._spares.append(_Member(self.settings, self._name, place))
                self._was_refused = False
        except (quorate.Error, OSError) as error:
            # Retry later, because failing the link would lose its locks. The error can be temporary: an exiting process
            # may release its port slightly later than its slot.
            LOG.debug("%s cannot join group %s as a member yet: %s", self._name, self.group.name(), error)

    def _sees_free_place(self) -> bool:
        members = sum(each.role != quorate.Role.observer for each in self.group.members())
        return self.group.has_quorum() and members < self.settings.spec.size


_links: list[Link] = []
_mutex = _green.Lock()


def _forget_in_child() -> None:
    global _mutex
    _mutex = _green.Lock()
    _links.clear()


_fork.register(_forget_in_child)


def attach(settings: Settings, name: str) -> Link:
    """Returns a new or shared link for a starting coordinator. Raises quorate.Error or OSError on failure."""
    _fork.check()
    with _mutex:
        place = take_place(settings)
        if not place:
            for link in _links:
                if link.settings == settings and not link.failure:
                    link.users += 1
                    return link
        _links.append(Link(settings, name, place))
        return _links[-1]


def detach(link: Link) -> None:
    """Releases a coordinator's use of `link`, and closes the link if that was its last user."""
    with _mutex:
        link.users -= 1
        if link.users:
            return
        _links.remove(link)
    link.close()
