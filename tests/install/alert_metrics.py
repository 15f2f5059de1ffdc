#!/usr/bin/env python3
"""Checks that `quorate run` exports every series that the alert rules select, and that the manual lists each metric and
each alert.

Usage: alert_metrics.py EXECUTABLE REPOSITORY"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import time
import urllib.request

SELECTOR = re.compile(r'\b(quorate_\w+)(?:\{(\w+="\w+")\})?')


def missing_series(selectors, url):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=20) as response:
        lines = [line for line in response.read().decode().splitlines() if 'group="test.alerts"' in line]
    return [(name, label) for name, label in selectors
            if not any(line.startswith(name + "{") and label in line for line in lines)]


def await_series(executable, options, selectors):
    command = [executable, "run", "--group", "test.alerts", *options, "--beacon", "off", "--json",
               "--listen", "tcp://127.0.0.1:0", "--metrics", "127.0.0.1:0", "--", "sleep", "600"]
    with (tempfile.TemporaryDirectory() as state,
          subprocess.Popen(["env", f"XDG_STATE_HOME={state}", *command], stdin=subprocess.DEVNULL,
                           stdout=subprocess.PIPE) as member):
        try:
            url = next(event["url"] for event in map(json.loads, member.stdout) if event["event"] == "metrics")
            deadline = time.monotonic() + 20
            while missing := missing_series(selectors, url):
                assert time.monotonic() < deadline, f"quorate run does not export {missing}"
                time.sleep(0.05)
        finally:
            member.terminate()
            member.communicate()


def main(executable, root):
    rules = (root / "packaging/alerts.yml").read_text()
    findings = re.findall(r'\bfinding="\w+"', rules)
    selectors = sorted({*SELECTOR.findall(rules), *(("quorate_finding", each) for each in findings)})
    alerts = re.findall(r"- alert: (\w+)", rules)
    assert findings and alerts
    manual = (root / "docs/reference/metrics.md").read_text()
    for name in [name for name, _ in selectors] + alerts:
        assert f"`{name}`" in manual, f"metrics.md does not list {name}"

    # Skip the metrics that need a peer. tests/python/test_paths.py checks those.
    selectors = [each for each in selectors if not each[0].startswith("quorate_path_")]
    of_fence = [each for each in selectors if each[0].startswith("quorate_fence_")]
    await_series(executable, ["--size", "1"], [each for each in selectors if each not in of_fence])
    await_series(executable, ["--pair", "--fence", "exit 3"], of_fence)


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
