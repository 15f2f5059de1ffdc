"""Runs a client against an ensemble of three `quorate serve` processes.

Usage: run_client.py c PROGRAM | run_client.py curator CuratorRecipes.java"""

import subprocess
import sys

import servers


def command_for(kind, what, hosts):
    if kind == "c":
        return [what, hosts]
    return [*servers.java_with_curator(), what, hosts]


def main():
    command_for(*sys.argv[1:3], "")  # skips the test early if the client is not installed
    with servers.Ensemble(3) as ensemble:
        return subprocess.run(command_for(*sys.argv[1:3], ensemble.hosts), timeout=300, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
