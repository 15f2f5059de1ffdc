"""Follows docs/how-to/appliances.md with real processes: its configuration file and commands are read from the page."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from appliances import Site
from members import until

GUIDE = (Path(__file__).parents[2] / "docs/how-to/appliances.md").read_text()


def follow(machine, command, *more):
    """Runs the guide's `command` with the paths and addresses of `machine`, and returns the finished process."""
    assert command in GUIDE
    site = machine.site
    (settings,) = re.findall(r"```ini\n(.*?)```", GUIDE, re.DOTALL)
    settings = re.sub(r"(?m)^(listen|advertise) = .*", rf"\1 = {machine.endpoint}", settings)
    others = (each.endpoint for each in site.machines if each is not machine)
    settings = re.sub(r"(?m)^seed = .*", lambda _: f"seed = {next(others)}", settings)
    settings = settings.replace("/data/quorate/plant.key", str(machine.key))
    config = site.folder / "plant.conf"
    config.write_text(settings.replace("/data/quorate/keys", str(site.keys)))
    for path, own in {"/etc/quorate/plant.conf": config, "/data/quorate": machine.data_dir.parent,
                      "/mnt/backups": site.folder}.items():
        command = command.replace(path, str(own))
    return subprocess.run([os.environ["QUORATE"], *command.split()[1:], *more], stdout=subprocess.PIPE, text=True)


def is_ready(machine):
    return follow(machine, "quorate status --ready --config /etc/quorate/plant.conf").returncode == 0


def may_fail(machine):
    return json.loads(follow(machine, "quorate status --config /etc/quorate/plant.conf", "--json").stdout)["may_fail"]


def update(site):
    for machine in site.machines:
        until(lambda: may_fail(machine))
        machine.stop()
        assert not is_ready(machine)
        machine.boot(version=2, rollback_version=1)
        until(lambda: is_ready(machine))
        site.check()


def test_update_fall_back_confirm_back_up_drill_and_restore(tmp_path):
    with Site(tmp_path, 3) as site:
        first = site.machines[0]
        for machine in site.machines:
            machine.boot(version=1)
        site.check()

        update(site)
        site.cut_power()
        for machine in site.machines:
            machine.boot(version=1)
        site.check()

        update(site)
        for machine in site.machines:
            assert machine.ask("state")["common_version"] < 2
            machine.ask("confirm")
        until(lambda: first.ask("state")["common_version"] == 2)
        site.check()

        follow(first, "quorate backup --data-dir /data/quorate/plant.A "
               "--output /mnt/backups/plant-monday").check_returncode()
        follow(first, "quorate inspect --input /mnt/backups/plant-monday").check_returncode()
        backed_up = list(site.acknowledged)

        follow(site.spare, "quorate restore --input /mnt/backups/plant-monday --data-dir /data/quorate/plant.drill "
               "--group plant.drill").check_returncode()
        site.spare.data_dir = site.spare.data_dir.with_name("plant.drill")
        site.spare.boot(instance="drill", version=2)
        site.await_writes(site.spare)
        until(lambda: site.spare.ask("add only-in-the-drill"))
        site.check()
        site.spare.stop()

        site.cut_power()
        for machine in site.machines:
            shutil.rmtree(machine.data_dir)
        follow(first, "quorate restore --input /mnt/backups/plant-monday "
               "--data-dir /data/quorate/plant.A").check_returncode()
        site.acknowledged = backed_up
        first.boot(version=2)
        site.await_writes(first)
        for machine in site.machines[1:]:
            machine.boot(version=2)
        site.check()
