"""Parses a URL of the form quorate://GROUP?OPTIONS."""

import dataclasses
import ipaddress
import math
import urllib.parse
from collections.abc import Mapping, Sequence

import quorate
from quorate import _options

# The driver needs a coordinated group that decides by majority. It uses neither the lease nor ordered messages.
_UNSUITABLE = ("kind", "pair", "tie-breaker", "replay-from")
_MEMBER_OPTIONS = {name.replace("-", "_"): row for name, row in _options.OPTIONS.items() if name not in _UNSUITABLE}
OPTIONS = ("timeout", *_MEMBER_OPTIONS)


@dataclasses.dataclass(frozen=True)
class Settings:
    """The settings parsed from a URL. Coordinators in one process may share a member if their settings are equal."""

    type: str
    instance: str
    spec: quorate.GroupSpec
    options: quorate.MemberOptions
    timeout: float = dataclasses.field(compare=False)

    @property
    def one_host(self) -> bool:
        """Whether the member listens only on the loopback interface, so that no other host can reach the group."""
        host = self.options.listen.removeprefix("tcp://").rpartition(":")[0].strip("[]")
        try:
            return ipaddress.ip_address(host).is_loopback
        except ValueError:
            return host in ("lo", "localhost")

    def of_observer(self) -> quorate.MemberOptions:
        """Returns the options for joining as an observer: any free port, and no data directory.

        Another coordinator on this host may be using the configured port and directory.
        """
        listen = self.options.listen.rpartition(":")[0] + ":0"
        return dataclasses.replace(self.options, role=quorate.Role.observer, listen=listen, advertise="",
                                   also_advertise=[], data_dir="")


def read_url(url: urllib.parse.SplitResult, given: Mapping[str, Sequence[object]]) -> Settings:
    """Returns the settings for `url`. Raises ValueError or quorate.Error if they are invalid.

    `given` holds the URL's options merged with the keyword arguments of get_coordinator().
    """
    # Ignore unknown keyword arguments, which may be meant for other drivers. Reject unknown URL options, because a typo
    # could create a second group.
    for name in urllib.parse.parse_qs(url.query, keep_blank_values=True):
        if name not in OPTIONS:
            raise ValueError(f"unknown URL option {name}: expected one of {', '.join(OPTIONS)}")
        if name not in given:
            raise ValueError(f"URL option {name} has no value")
    if url.path.strip("/") or ":" in url.netloc or not url.netloc:
        raise ValueError("the URL must name a group, not a server: quorate://GROUP?size=3&seed=tcp://HOST:PORT")

    def text(name: str, default: object = "") -> str:
        return str(given[name][-1] if name in given else default)

    if text("role", "member") not in ("member", "observer"):
        raise ValueError(f"invalid role `{text('role')}`: expected member or observer")
    try:
        timeout = float(text("timeout", 30))
    except ValueError:
        timeout = math.nan
    if not timeout > 0:
        raise ValueError(f"invalid timeout `{text('timeout')}`: expected a positive number of seconds")

    # Compact the log early: the default kept_entries costs over 100 MB per process, and tooz's snapshots are small.
    texts = [("size", "1"), ("kept_entries", "50000")]
    for name in given.keys() & _MEMBER_OPTIONS.keys():
        if _MEMBER_OPTIONS[name].is_list:
            texts += [(name, str(item)) for each in given[name]
                      for item in (each if isinstance(each, (list, tuple)) else str(each).split(","))]
        else:
            texts.append((name, text(name)))
    spec, options = _options.parse(texts)
    if spec.size > 7 and "refound_after_ms" not in given:
        # The spec must match that of earlier releases and of stored data, which disables refounding above 7 members.
        spec = dataclasses.replace(spec, refound_after=None)
    type_, dot, instance = url.netloc.partition(".")
    settings = Settings(*((type_, instance) if dot else ("tooz", type_)), spec, options, timeout)
    for problem in (quorate.find_problem(spec), quorate.find_problem(options)):
        if problem:
            raise problem
    if spec.size == 1 and options.role == quorate.Role.member and not settings.one_host:
        raise ValueError("a group that listens on a non-loopback address needs a size of 2 or more: "
                         "with size 1, each host would form a separate group")
    return settings
