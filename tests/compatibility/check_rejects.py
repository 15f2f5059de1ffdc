#!/usr/bin/env python3
"""Checks that check.py fails for a release without a list and for a renamed field, in a copy of the sources."""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def expect_failure(tree: Path, *messages: str) -> None:
    command = [sys.executable, str(tree / "tests/compatibility/check.py"), "cpp", str(tree / "include")]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    assert result.returncode == 1 and all(each in result.stdout for each in messages), result


def main(tree: Path) -> None:
    for folder in ("include", "python/generate", "tests/compatibility"):
        shutil.copytree(ROOT / folder, tree / folder)
    changelog = (ROOT / "CHANGELOG.md").read_text()

    (tree / "CHANGELOG.md").write_text("## 99.0.0\n" + changelog)
    expect_failure(tree, "release 99.0.0 has no list")

    (tree / "CHANGELOG.md").write_text(changelog)
    for name, field in (("group.h", "min_yes"), ("spec.h", "join_only")):
        header = tree / "include/quorate" / name
        header.write_text(header.read_text().replace(field, "renamed"))
    expect_failure(tree, "since 0.2.0: quorate::VoteOptions", "since 0.3.0: quorate::MemberOptions")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(temporary))
