"""Lists the executable's subcommands, with their options, defaults, operations and exit statuses, from --help."""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

OPTION = re.compile(r"(?m)^  (?:(-\w) \[ )?(--[\w-]+)(?: \])?( arg\b)?( \(=.*?\))?")


def interface(executable: Path) -> Iterator[list[str]]:
    def help_of(*subcommand: str) -> str:
        return subprocess.check_output([str(executable), *subcommand, "--help"], text=True, timeout=60)

    for name in re.findall(r"(?m)^  ([a-z][\w-]*) ", help_of()):
        yield [name]
        text = help_of(name)
        for short, option, argument, default in OPTION.findall(text):
            yield [f"{name} {option}{argument}{default}", f"{name} {option}{argument}"]
            if short:
                yield [f"{name} {short}"]
        for heading, body in re.findall(r"(?m)^(Operations|Commands|Exit status).*:\n((?: .*\n)+)", text):
            yield from ([f"{name}: {heading.lower()}: {word}"] for word in re.findall(r"(?m)^ {2,3}([\w-]+)", body))
