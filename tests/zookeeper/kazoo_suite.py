"""Runs the test suite from kazoo's package against an ensemble of `quorate serve`.

Usage: kazoo_suite.py [ARGUMENTS OF PYTEST]"""

import pathlib
import sys

import servers

try:
    import kazoo.testing.harness as harness
    import kazoo.tests
    import mock  # noqa: F401 (kazoo's tests want it)
    import pytest
except ImportError as missing:
    servers.skip(f"{missing}: apt-get install python3-kazoo python3-pytest python3-mock python3-objgraph")

# Unsupported features, as listed in docs/how-to/zookeeper.md.
NOT_DONE = ["sasl"]


def main(arguments):
    unfit = " or ".join(NOT_DONE)
    folder = pathlib.Path(kazoo.tests.__file__).parent
    settings = ["reconfigEnabled=true", f"DigestAuthenticationProvider.superDigest={servers.SUPER}"]
    with servers.Ensemble(3, settings=settings) as ensemble:
        harness.get_global_cluster = lambda: ensemble
        return pytest.main(["-p", "no:cacheprovider", "-k", f"not ({unfit})", str(folder), *arguments])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
