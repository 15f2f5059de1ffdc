#!/usr/bin/env python3
"""Checks that the table of options has a row for each field of the option structs.

Usage: check_options.py REPOSITORY; prints each difference and exits 1 if there is one."""

import pathlib
import re
import sys

STRUCTS = ("GroupSpec", "Timing", "MemberOptions", "Security", "RealTime", "ThreadOptions", "LogOptions")
# These fields hold structs whose own fields have rows, or a callback.
WITHOUT_ROW = {"MemberOptions::security", "MemberOptions::log", "MemberOptions::real_time", "RealTime::group",
               "RealTime::action", "LogOptions::sink"}
# These belong to one group, and not to a Coordinator.
NOT_FLAT = {"replay_from", "container_grace", "waits_for_place", "waits_for_resign"}
TABLE = "src/support/option_table.h"


def fields_of(headers: str, struct: str) -> set[str]:
    body = headers.split(f"\nstruct {struct} {{\n")[1].split("\n};")[0]
    return set(re.findall(r"^    (?!static |//)[\w:<>]+ (\w+)(?: = [^;]+)?;", body, re.MULTILINE))


def fields_in_table(table: str) -> set[str]:
    """Returns the field of each row in `table`, as STRUCT::NAME."""
    owners = {"SPEC": "GroupSpec", "MEMBER": "MemberOptions"}
    return {f"{owners.get(macro, struct)}::{name}"
            for macro, struct, name in re.findall(r"\.field = QUORATE_(\w+)\((?:(\w+), \S+, )?(\w+)\)", table)}


def main(root: pathlib.Path) -> int:
    headers = "".join(each.read_text() for each in (root / "include/quorate").glob("*.h"))
    table = (root / TABLE).read_text()
    fields = {f"{struct}::{name}" for struct in STRUCTS for name in fields_of(headers, struct)}
    wrong = [f"{TABLE}: the rows and the headers differ in {name}"
             for name in fields ^ (fields_in_table(table) | WITHOUT_ROW)]
    wrong += [f"CoordinatorOptions and MemberOptions differ in {name}"
              for name in (fields_of(headers, "CoordinatorOptions") - {"component"}) ^
              (fields_of(headers, "MemberOptions") - NOT_FLAT)]
    print("\n".join(sorted(wrong)) or f"{len(fields)} fields are described")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
