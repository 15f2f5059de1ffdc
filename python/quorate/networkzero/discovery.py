"""Names for addresses. The first call that looks at all adverts takes half a second, to hear the other programs."""

from collections.abc import Iterable

from . import core
from ._program import program, seconds_in
from .config import ADVERT_TTL_S


class _Pair(tuple[str, str]):
    """networkzero's manual promises tuples, and its discover_all() returns lists. Programs compare with either."""

    def __eq__(self, other: object) -> bool:
        return tuple(self) == (tuple(other) if isinstance(other, list | tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = tuple.__hash__


def advertise(
    name: str, address: core.Address | None = None, fail_if_exists: bool = False, ttl_s: float | None = ADVERT_TTL_S
) -> str | None:
    """Tells all programs that `name` is at `address`, and returns the whole address, as address() completes it.

    It replaces an earlier advert of that name. With `fail_if_exists` it returns None if a running program has one.
    The advert ends with this program. But if this program never waits for messages and sends no news, the others
    keep it for `ttl_s` seconds more.
    """
    whole, ttl = core.address(address), seconds_in(ttl_s)
    with program() as me:
        if fail_if_exists:
            me.directory.settle()
            if me.directory.living(str(name)):
                return None
        if me.directory.advertiser(whole):
            whole = core.address(address)  # another port, if it was a random one
        me.advertise(str(name), whole, ttl)
    return whole


def discover(name: str, wait_for_s: float | None = 60) -> str | None:
    """The address that is advertised under `name`; None if there is none within `wait_for_s` seconds."""
    with program() as me:
        if not me.post.wait(lambda: me.directory.find(str(name)), seconds_in(wait_for_s)):
            me.directory.settle()
        if found := me.directory.find(str(name)):
            me.discovered.add(found)
        return found


def discover_all(wait_for_s: float | None = 60) -> list[tuple[str, str]]:
    """All adverts as (name, address), sorted. If there is none, it waits for the first, up to `wait_for_s` seconds."""
    with program() as me:
        me.post.wait(me.directory.find_all, seconds_in(wait_for_s))
        me.directory.settle()
        return [_Pair(advert) for advert in me.directory.find_all()]


def discover_group(group: str, separator: str = "/", exclude: Iterable[str] | None = None) -> list[tuple[str, str]]:
    """The adverts whose names begin with `group` and `separator`. `exclude` is a name, or several, to leave out."""
    unwanted = {exclude} if isinstance(exclude, str) else set(exclude or ())
    return [each for each in discover_all(0) if each[0].startswith(f"{group}{separator}") and each[0] not in unwanted]
