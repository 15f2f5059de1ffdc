#!/usr/bin/env python3
"""Runs the examples, README programs and tutorial of the previous release against the working tree's library.

Exits with 1 if a test fails that CORRECTED does not list, or if a listed test does not fail."""

import os
import re
import shutil
import subprocess
import sys
from xml.etree import ElementTree

from previous_release import ROOT, VERSION, extract

TREE = ROOT / "build/compatibility"
BUILD = TREE / "build/release"
FROM_RELEASE = ["tests", "examples", "docs", "README.md"]
# The tutorial installs the library, so it needs quorate_to_install.
TARGETS = ["quorate_to_install", "examples/all", "examples_test", "example_components_test", "readme_program",
           "tutorial"]
# The folders of the release's tests that run those programs, with the options of ctest that select them.
SUITES = {
    "examples": [],
    "kit": ["-E", r"_NOT_BUILT$|^KitGuide\."],  # TARGETS builds only the tests in examples/tests
    "python": ["-R", r"^Python\.(examples|c)$"],
    "tutorial": [],
}
# The tests that must fail because the changelog corrects a result: the name in ctest, and the result that it expects.
CORRECTED = {
    **dict.fromkeys([
        "Consensus.is_decided_all_the_same_when_the_leader_is_killed_that_had_asked",
        "Consensus.is_no_when_a_member_is_killed_that_was_asked_and_had_not_voted",
        "FileComparison.FinishesTheVoteAndStartsAnotherAfterTheLeaderDies",
        "Python.c",
        "Python.examples",
        *(f'WhoeverItIs/TimedActionKilled.in_the_middle_is_gone_on_with_by_the_others/"{name}"'
          for name in ("anna", "bert", "carl")),
    ], "it expects a consensus without a member that was killed"),
    "ReplicatedProcesses.VolatileGroupReportsLossAndConvergesAfterMajorityIsKilled":
        "it expects the survivor to discard its state",
}

# The upgrade step that gives the seeds of run_with_faults() the faults of the release.
FORMER_FAULTS = ("{.long_hangs = false, .busy_components = false, .stops = false, .crashes_after_commit = false, "
                 ".clock_steps = false}")


def select_former_faults() -> None:
    """Adds FORMER_FAULTS to the calls of run_with_faults() in the examples' tests, which all end with a lambda."""
    for test in (TREE / "examples/tests").glob("*_test.cpp"):
        test.write_text(re.sub(r"(run_with_faults\(.*?\})\);", rf"\1, {FORMER_FAULTS});", test.read_text(), flags=re.S))


def assemble_tree() -> None:
    """Fills TREE with the release's programs and tests, and with links to the rest of the working tree."""
    for name in FROM_RELEASE:
        shutil.rmtree(TREE / name, ignore_errors=True)
    extract(TREE, *FROM_RELEASE)
    select_former_faults()
    for entry in ROOT.iterdir():
        if entry.name not in (*FROM_RELEASE, "build", ".git") and not (TREE / entry.name).is_symlink():
            (TREE / entry.name).symlink_to(entry)


def failures_of(suite: str) -> set[str]:
    """Runs one folder of tests, and returns the names of those that failed."""
    report = TREE / f"build/{suite}.xml"
    report.unlink(missing_ok=True)
    # The tutorial runs relays on a LAN without keys, so it needs that upgrade step.
    upgrade_steps = {"QUORATE_TRUST_NETWORK": "1"} if suite == "tutorial" else {}
    subprocess.run(["ctest", "--test-dir", BUILD / "tests" / suite, *SUITES[suite], "-j", "6", "--output-on-failure",
                    "--output-junit", report], env={**os.environ, **upgrade_steps})
    tests = list(ElementTree.parse(report).iter("testcase")) if report.exists() else []
    if not tests:
        sys.exit(f"tests/{suite} of {VERSION} has no tests in this build: run script/bootstrap")
    # ctest reports a program that it cannot start like a skipped test, but with another message.
    return {test.attrib["name"] for test in tests if test.get("status") == "fail" or any(
        not skip.get("message", "").startswith("SKIP_") for skip in test.iter("skipped"))}


def readme_failures() -> set[str]:
    """Runs the README's programs, and returns the names of those that failed."""
    commands = {
        "README.cpp": [str(TREE / "tests/install/run_relays.sh"), str(BUILD / "bin/readme_program")],
        "README.python": ["env", f"PYTHONPATH={BUILD}/python", f"QUORATE={BUILD}/bin/quorate", "/usr/bin/python3", "-B",
                          "-m", "pytest", "-q", "--tb=short", "-p", "no:cacheprovider",
                          "test_process.py::test_the_readmes_program_completes_a_vote"],
    }
    return {name for name, command in commands.items()
            if subprocess.run(command, cwd=TREE / "tests/python").returncode != 0}


def main() -> int:
    assemble_tree()
    subprocess.run(["cmake", "--preset", "release"], cwd=TREE, check=True)
    subprocess.run(["cmake", "--build", "--preset", "release", "--target", *TARGETS], cwd=TREE, check=True)
    failed = readme_failures().union(*map(failures_of, SUITES))
    for name in sorted(failed | CORRECTED.keys()):
        if name not in CORRECTED:
            print(f"BROKEN: {name} passed with {VERSION}")
        elif name not in failed:
            print(f"NOT FAILING: {name}: remove it from CORRECTED in {__file__}")
        else:
            print(f"fails as expected: {name}, because {CORRECTED[name]}")
    return int(failed != CORRECTED.keys())


if __name__ == "__main__":
    sys.exit(main())
