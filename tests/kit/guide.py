#!/usr/bin/env python3
"""Checks that the code and output shown in docs/how-to/testing.md match what the test kit does.

guide.py extract GUIDE BUG FIXED   writes the guide's C++ code to BUG, and with the guide's diff applied to FIXED
guide.py check GUIDE PROGRAM       exits 1 unless PROGRAM, built from BUG, fails with the output that the guide shows
"""

import re
import subprocess
import sys
from pathlib import Path

command, guide, *paths = sys.argv[1:]


def blocks(language):
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```", Path(guide).read_text())


if command == "extract":
    code = "\n".join(blocks("cpp"))
    bug, fix = (line[1:] for line in blocks("diff")[0].splitlines())
    assert code.count(bug) == 1, "the guide's diff does not apply to its code"
    Path(paths[0]).write_text(code)
    Path(paths[1]).write_text(code.replace(bug, fix))
else:
    run = subprocess.run(paths, capture_output=True, text=True)
    if run.returncode != 1 or blocks("text")[0] not in run.stdout:
        sys.exit(f"{guide} does not show the failure that its test prints. Update it from this output:\n{run.stdout}")
