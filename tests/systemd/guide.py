"""Extracts commands and configuration files from docs/, so that the test fails if the documentation is wrong."""

import pathlib
import re

DOCS = pathlib.Path(__file__).parents[2] / "docs"
PAGES = ["tutorials/standby.md", "how-to/standby.md", "how-to/security.md", "how-to/packages.md",
         "how-to/observability.md"]
TEXT = "\n".join((DOCS / page).read_text() for page in PAGES)
FENCE = re.compile(r"^```\w*\n(.*?)^```", re.MULTILINE | re.DOTALL)
BLOCKS = FENCE.findall(TEXT)
INLINE = re.findall(r"`([^`\n]+)`", FENCE.sub("", TEXT))


def only(candidates, part):
    matches = {candidate for candidate in candidates if part in candidate}
    assert len(matches) == 1, f"expected one match for {part!r} in the manual, but found {sorted(matches)}"
    return matches.pop()


def block(part):
    """Returns the one code block that contains `part`."""
    return only(BLOCKS, part)


def command(part):
    """Returns the one sudo command that contains `part`, from a code block or from the text."""
    lines = [line.removeprefix("$ ") for block in BLOCKS for line in block.splitlines()]
    return only((line for line in lines + INLINE if line.startswith("sudo ")), part)
