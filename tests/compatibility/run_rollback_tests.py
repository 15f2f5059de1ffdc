#!/usr/bin/env python3
"""Builds the previous release, and runs the tests of this folder with it and build/release. Arguments go to pytest."""

import os
import subprocess
import sys
from pathlib import Path

from previous_release import BUILD, ROOT, TREE, extract

PYTHON = "/usr/bin/python3"


def build_release() -> None:
    """Builds the release's Python package and executable. It reuses an existing build, with that build's options."""
    if not (BUILD / "build.ninja").exists():
        extract(TREE)
        subprocess.run(["cmake", "--preset", "release", "-DQUORATE_BUILD_TESTS=OFF"], cwd=TREE, check=True)
    subprocess.run(["cmake", "--build", BUILD, "-j", "2", "--target", "quorate_python", "quorate_cli"], check=True)


def main() -> int:
    build_release()
    paths = f"{ROOT}/build/release/python:{ROOT}/tests/python"
    return subprocess.run([PYTHON, "-B", "-m", "pytest", "-v", "--tb=short", "-p", "no:cacheprovider",
                           Path(__file__).parent, *sys.argv[1:]],
                          env={**os.environ, "PYTHONPATH": paths, "PYTHONDONTWRITEBYTECODE": "1"}).returncode


if __name__ == "__main__":
    sys.exit(main())
