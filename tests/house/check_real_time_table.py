#!/usr/bin/env python3
"""Checks that the real-time table of the manual names every function of Group and Coordinator.

Usage: check_real_time_table.py REPOSITORY; prints the missing names and exits 1 if there are any."""

import pathlib
import re
import sys

root = pathlib.Path(sys.argv[1])
sys.dont_write_bytecode = True
sys.path.insert(0, str(root / "python"))

from generate import headers, table  # noqa: E402

page = (root / "docs/concepts/real_time.md").read_text()
page = page.partition("## Calls from a control loop")[2].partition("\n## ")[0]
listed = set(re.findall(r"`(\w+)\(\)`", "\n".join(re.findall(r"(?m)^\|[^|]*", page))))
functions = {
    function.name
    for scope in headers.read(root / "include/quorate", set(table.LEFT_OUT)).walk()
    if scope.name in ("Group", "Coordinator")
    for function in scope.functions
    if function.returns and not function.name.startswith("on_")
}
missing = sorted(functions - listed)
print(f"docs/concepts/real_time.md lacks: {' '.join(missing)}" if missing else f"{len(functions)} functions are listed")
sys.exit(1 if missing or not functions else 0)
