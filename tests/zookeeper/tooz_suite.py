"""Runs the ZooKeeper driver tests from tooz's package against an ensemble of `quorate serve`.

Usage: tooz_suite.py [ARGUMENTS OF PYTEST]"""

import os
import pathlib
import sys

import servers

try:
    import fixtures  # noqa: F401 (tooz's tests want both)
    import pytest
    import testtools  # noqa: F401
    import tooz
except ImportError as missing:
    servers.skip(f"{missing}: apt-get install python3-tooz python3-pytest python3-fixtures python3-testtools")

OF_ANY_DRIVER = ["test_coordination.py", "test_partitioner.py"]
OF_OTHERS = "Zake or IPC or File"


def main(arguments):
    folder = pathlib.Path(tooz.__file__).parent / "tests"
    with servers.Ensemble(3) as ensemble:
        # tooz's tests read TOOZ_TEST_URL on import. All clients use one server, because they expect to see each other's
        # writes immediately.
        os.environ["TOOZ_TEST_URL"] = f"zookeeper://{ensemble[0].address}"
        files = [str(folder / name) for name in OF_ANY_DRIVER]
        return pytest.main(["-p", "no:cacheprovider", "-k", f"not ({OF_OTHERS})", *files, *arguments])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
