#!/usr/bin/env python3
"""Checks that the library's messages use the C++ names of options, and that the executable can translate each name.

Usage: check_words.py REPOSITORY; prints each name that is wrong or unknown and exits 1 if there is one."""

import pathlib
import re
import sys

sys.dont_write_bytecode = True
from check_options import TABLE, fields_in_table  # noqa: E402

STRING = re.compile(r'"(?:[^"\\\n]|\\.)*"')
COMMAND = re.compile(r"`[^`]*`")
OF_COMMAND_LINE = re.compile(r"--[a-z][a-z-]+")
OF_LIBRARY = re.compile(r"\b[A-Z]\w+::\w+")


def strings(file: pathlib.Path) -> str:
    lines = [line for line in file.read_text().splitlines() if not line.lstrip().startswith(("//", "#include"))]
    return COMMAND.sub("", "\n".join(text[1:-1] for line in lines for text in STRING.findall(line)))


def translated_names(root: pathlib.Path) -> set[str]:
    """Returns the names that user_names() in apps/common/option_words.cpp lists, or derives from the table."""
    rows = [line for line in (root / TABLE).read_text().splitlines() if ".section = " in line]
    names = fields_in_table("\n".join(rows))
    names |= {name.replace("MemberOptions", other) for name in names
              for other in ("CoordinatorOptions", "InspectorOptions")}
    names |= {f"{enum}::{word}" for enum, words in re.findall(r'"(\w+)", \.choices = "(.+?)"', "\n".join(rows))
              for word in words.split("|")}
    return names | set(OF_LIBRARY.findall(strings(root / "apps/common/option_words.cpp")))


def main(root: pathlib.Path) -> int:
    known = translated_names(root)
    wrong = []
    for file in sorted(path for path in (root / "src").rglob("*") if path.suffix in (".h", ".cpp")):
        # The table's help is written for the command line, and is no message of the library.
        text = strings(file) if file != root / TABLE else ""
        wrong += [f"{file.relative_to(root)}: {name} is no name in C++" for name in OF_COMMAND_LINE.findall(text)]
        wrong += [f"{file.relative_to(root)}: apps/common/option_words.cpp doesn't know {name}"
                  for name in OF_LIBRARY.findall(text) if name not in known]
    if len(known) < 20:
        wrong.append(f"only {len(known)} names found below {root}: is this the repository?")
    print("\n".join(wrong) or f"{len(known)} names are known")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
