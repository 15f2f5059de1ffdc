#!/usr/bin/env python3
"""Runs the API, kit, C and Python tests and the examples of release 0.3.0 against the working tree's library.

Exits with 1 if a test fails that corrected.txt does not list, or if a listed test does not fail."""

import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

RELEASE = "e5af564d"
ROOT = Path(__file__).resolve().parents[2]
TREE = ROOT / "build/compatibility"
# The tests also compile the code in the manual.
FROM_RELEASE = ["tests", "examples", "docs", "README.md"]
SUITES = ["api", "kit", "c", "examples", "python"]


def assemble_tree() -> None:
    """Fills TREE with the release's tests, and with links to the rest of the working tree."""
    archive = subprocess.run(["git", "-C", ROOT, "archive", RELEASE, *FROM_RELEASE], stdout=subprocess.PIPE)
    if archive.returncode != 0:
        sys.exit(f"cannot read commit {RELEASE}: use a clone with the whole history (git fetch --unshallow)")
    TREE.mkdir(parents=True, exist_ok=True)
    for name in FROM_RELEASE:
        shutil.rmtree(TREE / name, ignore_errors=True)
    subprocess.run(["tar", "-x", "-C", TREE], input=archive.stdout, check=True)
    for entry in ROOT.iterdir():
        if entry.name not in (*FROM_RELEASE, "build", ".git") and not (TREE / entry.name).is_symlink():
            (TREE / entry.name).symlink_to(entry)


def failures_of(suite: str) -> set[str]:
    """Runs one folder of tests, and returns the names of those that failed."""
    report = TREE / f"build/{suite}.xml"
    report.unlink(missing_ok=True)
    subprocess.run(["ctest", "--test-dir", TREE / "build/release/tests" / suite, "-j", "6", "--output-on-failure",
                    "--output-junit", report])
    tests = list(ElementTree.parse(report).iter("testcase"))
    if not tests:
        sys.exit(f"tests/{suite} of {RELEASE} has no tests in this build: run script/bootstrap")
    # ctest reports a program that it cannot start like a skipped test, but with another message.
    return {test.attrib["name"] for test in tests if test.get("status") == "fail" or any(
        not skip.get("message", "").startswith("SKIP_") for skip in test.iter("skipped"))}


def main() -> int:
    assemble_tree()
    subprocess.run(["cmake", "--preset", "release"], cwd=TREE, check=True)
    subprocess.run(["cmake", "--build", "--preset", "release", "--target", "quorate_to_install", "examples/all",
                    *(f"tests/{suite}/all" for suite in SUITES)], cwd=TREE, check=True)
    failed = set().union(*map(failures_of, SUITES))
    lines = Path(__file__).with_name("corrected.txt").read_text().splitlines()
    corrected = dict(line.split(" ", 1) for line in lines if line and not line.startswith("#"))
    for name in sorted(failed | corrected.keys()):
        if name not in corrected:
            print(f"BROKEN: {name} passed with {RELEASE}")
        elif name not in failed:
            print(f"NOT FAILING: {name}: remove it from tests/compatibility/corrected.txt")
        else:
            print(f"fails as expected: {name}, because {corrected[name]}")
    return int(failed != corrected.keys())


if __name__ == "__main__":
    sys.exit(main())
