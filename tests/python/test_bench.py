"""The Python benchmarks print their measurements, or name the missing package. The tests set no speed target."""

import json
import os
import subprocess
import sys
from pathlib import Path


def bench(path: Path) -> "subprocess.CompletedProcess[str]":
    command = [os.environ["QUORATE"], "bench", "python", "--profile", "wan", "--json"]
    return subprocess.run(command, env=os.environ | {"PATH": str(path)}, capture_output=True, text=True)


def test_reports_each_measurement_with_a_cpp_baseline() -> None:
    done = bench(Path(sys.executable).parent)
    assert done.returncode == 0, done.stderr
    figures = [json.loads(line) for line in done.stdout.splitlines()]
    names = [figure["name"].removeprefix("python/") for figure in figures]
    assert names == ["echo", "commit", "events", "idle", "idle/thread"]
    assert all(figure["p50_us"] > 0 and figure["baseline_p50_us"] > 0 for figure in figures)
    assert figures[4]["p50_us"] < figures[3]["p50_us"], "a thread is a part of its process"


def test_features_prints_a_table_with_a_row_for_python() -> None:
    command = [os.environ["QUORATE"], "bench", "features", "--profile", "wan", "--only", "python/get/nodes"]
    path = {"PATH": str(Path(sys.executable).parent)}
    done = subprocess.run(command, env=os.environ | path, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    heading, row = done.stdout.splitlines()
    name, *numbers = row.split()
    assert (heading.split()[-1], name, len(numbers)) == ("excess", "python/get/nodes", 5)
    assert all(float(each) > 0 for each in numbers)


def test_names_the_package_to_install_if_python_is_missing(tmp_path: Path) -> None:
    done = bench(tmp_path)
    assert (done.returncode, done.stdout) == (70, "")
    (sentence,) = done.stderr.splitlines()
    assert "install the package python3-quorate" in sentence
