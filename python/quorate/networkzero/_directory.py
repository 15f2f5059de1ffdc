"""Tracks the facts that each program has announced: its adverts, listening addresses and news subscriptions.

Facts are sent as letters (see _post.py), because member properties are limited in number and size. A program broadcasts
each new fact, and sends all its facts to a peer whenever it sends that peer a hello or receives one from it. A
program's facts are dropped when it leaves, except for adverts that it has asked the other programs to keep (a
"bequest"). The caller of every method must hold Post.lock.
"""

import time
from dataclasses import dataclass, field
from typing import Any

from ._post import Post

_BEACON_WAIT = 0.5  # seconds to wait for running programs to respond to a new program's beacon
_FACTS_WAIT = 2.0  # maximum seconds after start-up to wait for the running programs to send their facts


@dataclass
class Facts:
    adverts: dict[str, tuple[float, str]] = field(default_factory=dict)  # name -> (creation time, address)
    listens: set[str] = field(default_factory=set)  # addresses that receive messages, as returned by place_of()
    # News subscriptions: the publisher's address, as returned by place_of() -> topic prefixes.
    reads: dict[str, set[str]] = field(default_factory=dict)


class Directory:
    def __init__(self, post: Post) -> None:
        self._post = post
        self._began = time.monotonic()
        self.own = Facts()
        self.programs = {post.me: self.own}
        # Adverts that outlive their program: name -> (expiry time, address). This program also forwards them to
        # programs that start later.
        self._orphans: dict[str, tuple[float, str]] = {}
        post.readers["facts"] = lambda sender, body, *facts: self._learn(sender, facts)
        post.on_left.append(self.forget)

    def tell(self, *fact: Any) -> None:
        self._learn(self._post.me, (fact,))
        for member in self._post.others:
            self._post.send(member, ["facts", fact])
        self._post.lock.notify_all()

    def tell_all_to(self, member: str) -> None:
        facts: list[Any] = [("advert", name, *advert) for name, advert in self.own.adverts.items()]
        facts += [("listens", place) for place in self.own.listens]
        facts += [("reads", place, prefix) for place, prefixes in self.own.reads.items() for prefix in prefixes]
        now = time.monotonic()
        facts += [("bequest", name, until - now, address) for name, (until, address) in self._live_orphans().items()]
        self._post.send(member, ["facts", *facts])

    def forget(self, member: str) -> None:
        if member != self._post.me:
            self.programs.pop(member, None)

    def settle(self) -> None:
        """Waits until this program has received the adverts and other facts of all programs that it has found.

        Measured from start-up, the wait ends no earlier than _BEACON_WAIT seconds and no later than _FACTS_WAIT.
        """
        self._post.wait(lambda: False, self._began + _BEACON_WAIT - time.monotonic())
        self._post.wait(lambda: self._post.others <= self.programs.keys(), self._began + _FACTS_WAIT - time.monotonic())

    def advertise(self, name: str, address: str) -> None:
        # The newest advert of a name wins. Use a later time than any existing advert, in case this machine's clock is
        # behind.
        self.tell("advert", name, max([time.time(), *(since + 0.001 for since, _ in self.living(name))]), address)

    def living(self, name: str) -> list[tuple[float, str]]:
        return [facts.adverts[name] for facts in self.programs.values() if name in facts.adverts]

    def find(self, name: str) -> str | None:
        if advert := max(self.living(name), default=None):
            return advert[1]
        orphan = self._orphans.get(name)
        return orphan[1] if orphan and orphan[0] > time.monotonic() else None

    def find_all(self, prefix: str = "") -> list[tuple[str, str]]:
        names = set(self._live_orphans()).union(*(facts.adverts for facts in self.programs.values()))
        wanted = sorted(name for name in names if name.startswith(prefix))
        return [(name, address) for name in wanted if (address := self.find(name))]

    def advertiser(self, address: str) -> str | None:
        """Returns the member id of a running program that advertises `address`, preferring this one; else None."""
        for member, facts in self.programs.items():
            if any(address == each for _, each in facts.adverts.values()):
                return member
        return None

    def listener(self, place: str) -> str | None:
        return next((member for member, facts in self.programs.items() if place in facts.listens), None)

    def _live_orphans(self) -> dict[str, tuple[float, str]]:
        now = time.monotonic()
        if any(until <= now for until, _ in self._orphans.values()):
            self._orphans = {name: bequest for name, bequest in self._orphans.items() if bequest[0] > now}
        return self._orphans

    def _learn(self, member: str, told: tuple[Any, ...]) -> None:
        facts = self.programs.setdefault(member, Facts())
        for fact in told:
            match fact:
                case ["advert", str(name), float(since), str(address)]:
                    facts.adverts[name] = (since, address)
                    self._orphans.pop(name, None)
                case ["listens", str(place)]:
                    facts.listens.add(place)
                case ["reads", str(place), str(prefix)]:
                    facts.reads.setdefault(place, set()).add(prefix)
                case ["bequest", str(name), float(seconds), str(address)]:
                    bequest = (time.monotonic() + seconds, address)
                    self._orphans[name] = max(bequest, self._orphans.get(name, bequest))
