"""Parses member options from text, with the names, units and ranges that they have in `quorate member`."""

import re
from collections.abc import Iterable
from typing import Any, Final, NamedTuple

import quorate

from . import _native


class Option(NamedTuple):
    name: str  # with hyphens
    path: str  # of its field, such as spec->timing.heartbeat
    expected: str  # describes the valid texts
    is_switch: bool
    is_list: bool
    is_directory: bool


OPTIONS: Final = {row[0]: Option(*row) for row in _native.text_options()}


def parse(given: Iterable[tuple[str, str]]) -> tuple[quorate.GroupSpec, quorate.MemberOptions]:
    """Returns the options that the pairs of name and text state. Raises quorate.Error if a text is invalid.

    A name may start with -- and have _ for -. A later pair overrides an earlier one, or extends its list.
    """
    spec, member = _native.parse_options(list(given))
    return spec, member


def keywords(given: list[tuple[str, str]]) -> dict[str, Any]:
    """Like parse(), but returns only the fields of GroupSpec and MemberOptions that `given` states, by name."""
    parsed = dict(zip(("spec", "member"), parse(given)))
    paths = (re.findall(r"\w+", OPTIONS[name.removeprefix("--").replace("_", "-")].path) for name, _ in given)
    return {field: getattr(parsed[owner], field) for owner, field, *_ in paths}
