#!/usr/bin/env python3
"""Checks that everything in the recorded interface of each release still exists.

    check.py cpp include
    check.py python build/release/python
    check.py command_line build/release/bin/quorate

With --record VERSION, it writes the list of a new release instead. Change a recorded line only if its declaration was
respelled without any effect on callers, or if the changelog lists it as a correction. The check also fails if a
release, which is a heading "## VERSION" in CHANGELOG.md, has no list.

Each interface() function yields one list per element. The first line describes the element, and is recorded. Further
lines are shorter signatures that the element also satisfies, because its last parameters have defaults.
"""

import argparse
import importlib
import re
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent


def unrecorded_releases(kind: str) -> list[str]:
    """Returns an error message for each release whose list is missing or empty."""
    releases = re.findall(r"(?m)^## (\d+\.\d+\.\d+)\b", (HERE.parents[1] / "CHANGELOG.md").read_text())
    if not releases:
        return ['CHANGELOG.md names no release: expected headings such as "## 0.1.0"']
    lists = {version: HERE / version / f"{kind}.txt" for version in releases}
    return [f"release {version} has no list: run check.py {kind} PATH --record {version} on that release"
            for version, file in lists.items() if not (file.exists() and file.read_text().strip())]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kind", choices=["cpp", "python", "command_line"])
    parser.add_argument("path", type=Path)
    parser.add_argument("--record", metavar="VERSION")
    given = parser.parse_args()
    sys.dont_write_bytecode = True
    sys.path.append(str(HERE.parents[1] / "python"))
    elements = list(importlib.import_module(f"{given.kind}_interface").interface(given.path.resolve()))
    if given.record:
        (HERE / given.record).mkdir(exist_ok=True)
        lines = dict.fromkeys(each[0] + "\n" for each in elements)
        (HERE / given.record / f"{given.kind}.txt").write_text("".join(lines))
    offered = {line for each in elements for line in each}
    recorded = [(file.parent.name, line) for file in sorted(HERE.glob(f"*/{given.kind}.txt"))
                for line in file.read_text().splitlines()]
    missing = [f"removed or changed since {version}: {line}" for version, line in recorded if line not in offered]
    problems = missing + unrecorded_releases(given.kind)
    print(*problems, f"{len(recorded) - len(missing)} of {len(recorded)} recorded elements exist", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
