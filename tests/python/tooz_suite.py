"""Runs the driver tests of the installed tooz package against quorate://.

Usage: tooz_suite.py one|three [ARGUMENTS OF PYTEST]
one: the URL sets no group size, so the group has one voter.
three: the group has three voters. This script starts two, and the tests' coordinators compete to be the third."""

import importlib.util
import multiprocessing
import os
import pathlib
import sys

from members import MALLOC_IS_FORK_SAFE, free_beacon

SKIPPED = 77
# The long timeouts of members.CALM, as URL options. They prevent elections on a busy machine.
CALM_IN_URL = "election_min_ms=500&election_max_ms=1000&peer_timeout_ms=5000"
OF_ANY_DRIVER = ["test_coordination.py", "test_partitioner.py"]
OF_OTHERS = "Zake or IPC or File"


def main(size: str, *arguments: str) -> int:
    if not all(map(importlib.util.find_spec, ["tooz", "pytest", "fixtures", "testtools"])):
        print("skipped: apt-get install python3-tooz python3-pytest python3-fixtures python3-testtools")
        return SKIPPED
    import pytest
    from tooz import coordination  # type: ignore[import]

    if not MALLOC_IS_FORK_SAFE:
        multiprocessing.set_start_method("spawn")  # for the tests that use a process pool
    url = f"quorate://suite?beacon={free_beacon()}&{CALM_IN_URL}" + {"one": "", "three": "&size=3"}[size]
    # These coordinators keep the group alive between tests. Re-creating it for each test would add 30 s in total.
    for number in range(1 if size == "one" else 2):
        coordination.get_coordinator(url, b"there-%d" % number).start()
    os.environ["TOOZ_TEST_URL"] = url
    folder = pathlib.Path(coordination.__file__).parent / "tests"
    files = [str(folder / name) for name in OF_ANY_DRIVER]
    # These tests wait without deadlines, so print every thread's stack if one hangs.
    options = ["-p", "no:cacheprovider", "-o", "faulthandler_timeout=120", "-k", f"not ({OF_OTHERS})"]
    return int(pytest.main([*options, *files, *arguments]))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:] or ["one"]))
