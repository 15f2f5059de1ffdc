"""Maps names to addresses.

A call that needs all adverts waits until at least half a second after the program's first network call, so that the
other programs can be found.
"""

from collections.abc import Iterable

from . import core
from ._program import program, seconds_in
from .config import ADVERT_TTL_S


class _Pair(tuple[str, str]):
    """A tuple that also equals a list: networkzero documents tuples, but its discover_all() returns lists."""

    def __eq__(self, other: object) -> bool:
        return tuple(self) == (tuple(other) if isinstance(other, list | tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = tuple.__hash__


def advertise(
    name: str, address: core.Address | None = None, fail_if_exists: bool = False, ttl_s: float | None = ADVERT_TTL_S
) -> str | None:
    """Advertises `name` at `address` to all programs, and returns the full address as completed by address().

    The advert overrides any earlier advert of that name. With `fail_if_exists`, the call instead returns None if a
    running program advertises the name. The advert is removed when this program exits, and an overridden advert of a
    running program then applies again. However, if this program has neither waited for messages nor sent news, and
    exits normally, the other programs keep the advert as a fallback for another `ttl_s` seconds.
    """
    whole, ttl = core.address(address), seconds_in(ttl_s)
    with program() as me:
        if fail_if_exists:
            me.directory.settle()
            if me.directory.living(str(name)):
                return None
        if me.directory.advertiser(whole):
            whole = core.address(address)  # the address is already advertised: if its port was random, pick another
        me.advertise(str(name), whole, ttl)
    return whole


def discover(name: str, wait_for_s: float | None = 60) -> str | None:
    """Returns the address advertised under `name`, or None if no advert appears within `wait_for_s` seconds."""
    with program() as me:
        if not me.post.wait(lambda: me.directory.find(str(name)), seconds_in(wait_for_s)):
            me.directory.settle()
        if found := me.directory.find(str(name)):
            me.discovered.add(found)
        return found


def discover_all(wait_for_s: float | None = 60) -> list[tuple[str, str]]:
    """Returns all adverts as sorted (name, address) pairs. Waits up to `wait_for_s` seconds if there are none yet."""
    with program() as me:
        me.post.wait(me.directory.find_all, seconds_in(wait_for_s))
        me.directory.settle()
        return [_Pair(advert) for advert in me.directory.find_all()]


def discover_group(group: str, separator: str = "/", exclude: Iterable[str] | None = None) -> list[tuple[str, str]]:
    """Returns the adverts whose names start with `group` + `separator`, except the name or names in `exclude`."""
    unwanted = {exclude} if isinstance(exclude, str) else set(exclude or ())
    with program() as me:
        me.directory.settle()
        return [_Pair(each) for each in me.directory.find_all(f"{group}{separator}") if each[0] not in unwanted]
