#!/usr/bin/env python3
"""Builds earlier releases from git, and runs test_rollback.py with them and build/release. Arguments go to pytest."""

import os
import subprocess
import sys
from pathlib import Path

COMMITS = {"0.3.0": "e5af564d", "0.2.0": "0599c711"}
ROOT = Path(__file__).resolve().parents[2]
PYTHON = "/usr/bin/python3"


def build_release(version: str, commit: str) -> None:
    """Builds the release's Python package and executable in build/releases/VERSION/build."""
    tree = ROOT / "build/releases" / version
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE)
    if archive.returncode != 0:
        sys.exit(f"cannot read commit {commit}: use a clone with the whole history (git fetch --unshallow)")
    tree.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)
    # Without optimization, the build takes half as long, and these tests wait for timers anyway.
    subprocess.run(["cmake", "--preset", "release", "-B", "build", "-DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG",
                    "-DQUORATE_BUILD_TESTS=OFF", "-DQUORATE_WERROR=OFF"], cwd=tree, check=True)
    subprocess.run(["cmake", "--build", "build", "-j", "2", "--target", "quorate_python", "quorate_cli"],
                   cwd=tree, check=True)


def main() -> int:
    for version, commit in COMMITS.items():
        build_release(version, commit)
    paths = f"{ROOT}/build/release/python:{ROOT}/tests/python"
    return subprocess.run([PYTHON, "-B", "-m", "pytest", "-v", "--tb=short", "-p", "no:cacheprovider",
                           Path(__file__).with_name("test_rollback.py"), *sys.argv[1:]],
                          env={**os.environ, "PYTHONPATH": paths, "PYTHONDONTWRITEBYTECODE": "1"}).returncode


if __name__ == "__main__":
    sys.exit(main())
