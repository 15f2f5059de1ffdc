"""The member options of the command line."""

import argparse
import os
from typing import Any, Final

import quorate
from quorate import _options

from .errors import BuildError

# This package sets the other options itself, or they would break RIAPS's semantics.
_ALL: Final = [option for name, option in _options.OPTIONS.items()
               if name not in ("size", "kind", "clock", "replay-from")]


def add_member_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument_group("member options", "They apply to each component, and the timing to groups whose "
                                    "timing the model does not set; see `quorate member --help`.").add_argument
    for option in _ALL:
        value: dict[str, Any] = {"nargs": "?", "const": "true"} if option.is_switch else {}
        add(f"--{option.name}", dest=option.name, action="append", metavar="VALUE", help=option.expected, **value)


def with_explicit_switches(words: list[str]) -> list[str]:
    """Appends =true to each switch that has no value, which would otherwise take the next argument as its value."""
    switches = {f"--{option.name}" for option in _ALL if option.is_switch}
    return [f"{word}=true" if word in switches and following not in ("true", "false") else word
            for word, following in zip(words, [*words[1:], ""])]


def member_settings(asked: argparse.Namespace) -> dict[str, Any]:
    """Returns the keyword arguments for configure() that the member options state. Raises BuildError if invalid."""
    # A deployed actor changes its working directory.
    given = [(f"--{option.name}", os.path.abspath(text) if option.is_directory and text else text)
             for option in _ALL for text in getattr(asked, option.name) or ()]
    try:
        spec, member = _options.parse(given)
    except quorate.Error as error:
        raise BuildError(error.message) from None
    # A model may set another timing, so only the join can check the rest of the spec.
    if problem := (quorate.find_problem(member) or
                   quorate.find_problem(quorate.GroupSpec(timing=spec.timing, refound_after=None))):
        raise BuildError(problem.message)
    return _options.keywords(given)
