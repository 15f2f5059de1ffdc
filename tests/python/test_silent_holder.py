"""Tests how the commands report a lease holder whose component is silent, and how they move its lease."""

import json
import os
import signal
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from members import PATIENCE, Plant, Program, until

import quorate


class SilentPlant:
    """Three members. The component of anna has seen its lease, and has made no call since."""

    def __init__(self, plant: Plant, reports_readiness: bool = False, **fields: Any) -> None:
        self.holder = plant.join("anna", 3, priority=5, **fields)
        self.others = [plant.join(name, 3, **fields) for name in ("bert", "carl")]
        for each in self.others:
            each.resign(3600)  # With waits_for_resign, a member that got the lease first would keep it.
        for each in (self.holder, *self.others) if reports_readiness else ():
            each.set_ready(True)
        plant.until(lambda: self.holder.am_leader() and self.holder.status().may_fail == 1)
        for each in self.others:
            each.resign(0)
        self.endpoints = [each.status().endpoint for each in (self.holder, *self.others)]
        self.running = plant.coordinators[1:]
        until(lambda: all(each.status().silent_holder for each in self.others), *self.running)

    def command(self, *words: str, member: int = 1) -> str:
        """Runs a subcommand against a member while the other components dispatch, and returns its output."""
        line = [os.environ["QUORATE"], *words, f"--connect={self.endpoints[member]}"]
        with ThreadPoolExecutor() as pool:
            output = pool.submit(subprocess.check_output, line, text=True, timeout=PATIENCE)
            until(output.done, *self.running)
            return output.result()


def test_the_status_the_page_and_the_metrics_report_a_silent_holder(plant: Plant) -> None:
    silent = SilentPlant(plant)
    for member in range(3):
        (line,) = [each for each in silent.command("status", member=member).splitlines() if each.startswith("silent ")]
        assert all(each in line for each in ("anna", "keeps the lease", "quorate switchover", "component_timeout"))
        assert json.loads(silent.command("status", "--json", member=member))["silent_holder"] is True
    page = Program(os.environ["QUORATE"], "page", "--listen=127.0.0.1:0", f"--connect={silent.endpoints[1]}")
    try:
        url = page.says(r"http://\S+/")[0] + "data"
        client = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        until(lambda: b"anna keeps the lease" in client.open(url, timeout=PATIENCE).read(), *silent.running)
    finally:
        page.end(signal.SIGKILL)
    for group, value in (silent.holder, 1), (silent.others[0], 0):
        text = quorate.prometheus_text("feeder.A", group.metrics())
        assert f'quorate_silent_holder{{group="feeder.A"}} {value}' in text
        assert f'finding="silent_holder",severity="warning"}} {value}' in text

    plant.until(lambda: not silent.others[0].status().silent_holder)
    assert silent.holder.am_leader()
    assert "silent_holder" not in json.loads(silent.command("status", "--json"))


@pytest.mark.parametrize("reports_readiness", [False, True], ids=["plain", "set_ready"])
@pytest.mark.parametrize("waits", [False, True], ids=["", "waits_for_resign"])
def test_switchover_moves_the_lease_from_a_silent_holder(plant: Plant, reports_readiness: bool, waits: bool) -> None:
    silent = SilentPlant(plant, reports_readiness, keeps_lease=waits, waits_for_resign=waits)
    assert silent.command("switchover", "--to=carl").startswith("carl ")
    assert silent.others[1].am_leader()
    assert not silent.others[1].status().silent_holder


def test_only_the_leader_accepts_a_transfer_from_an_inspector(plant: Plant) -> None:
    groups = plant.found(3)
    leader = next(each for each in groups if each.am_leader())
    follower = next(each for each in groups if each is not leader)
    refused = quorate.Inspector.open(endpoint=follower.status().endpoint).transfer_leadership(follower.id())
    assert refused.error and refused.error.code == "not_leader"
    assert not quorate.Inspector.open(endpoint=leader.status().endpoint).transfer_leadership(follower.id()).error
    plant.until(follower.am_leader)
