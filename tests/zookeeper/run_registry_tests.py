"""Runs the tests of the registry's C++ API on a ZooKeeper ensemble.

Usage: run_registry_tests.py apache|serve|ensemble PROGRAM [ARGUMENT...]
apache: on Apache's server; serve: on one `quorate serve`;
ensemble: on three `quorate serve` processes, with the clients spread across them."""

import os
import subprocess
import sys

import servers


def run(hosts, command):
    return subprocess.run(command, env={**os.environ, "ENSEMBLE": hosts}, timeout=550, check=False).returncode


def main():
    kind, *command = sys.argv[1:]
    # By default, empty containers remain for up to a minute.
    soon = "znode.container.checkIntervalMs=100"
    if kind == "apache":
        with servers.Apaches(settings=[f"-D{soon}"]) as server:
            return run(f"127.0.0.1:{server.port}", command)
    with servers.Ensemble(3 if kind == "ensemble" else 1, settings=[soon]) as ensemble:
        return run(ensemble.hosts, command)


if __name__ == "__main__":
    sys.exit(main())
