"""The life of keys in a running group, as docs/how-to/security.md describes it, with real processes."""

import collections
import json
import re
import shutil
import signal
import subprocess
import time
from pathlib import Path

import pytest
from keyed_hosts import Hosts
from members import until

ROOT = Path(__file__).parents[2]


def standby(folder, durable=False):
    site = Hosts(folder, 3, durable)
    site.hosts[0].runs_program = site.hosts[1].runs_program = True
    return site


def active(host):
    return host.status().get("standby", {}).get("active")


def await_redundancy(host):
    until(lambda: host.status().get("standby", {}).get("redundancy") == "good")


def test_a_read_only_key_reads_but_changes_nothing_and_cannot_join(tmp_path):
    with standby(tmp_path) as site:
        third = site.hosts[2]
        site.authorize(site.make_key("display"), "readers")
        site.start()
        await_redundancy(third)
        before = active(third)
        for words in ("status", "members", "elections", "polls", "history", "registry ls /", "registry export"):
            assert third.query(*words.split(), key="display").returncode == 0, words
        for words in ("switchover", "maintenance on m0", "registry create /limit", "registry set /quorate-run x"):
            done = third.query(*words.split(), key="display")
            assert done.returncode == 1 and "is read-only" in done.stdout, words
        until(lambda: 'refused a change: create "/limit" (key file "readers/display.pub", from 127.' in site.log())

        site.spare.key = "display"
        site.spare.start("--role=observer")
        assert site.spare.process.status() == 77
        site.spare.process.says("accepts this key only for queries")
        assert len(third.status()["members"]) == 3 and active(third) == before


def test_a_member_whose_key_becomes_read_only_is_evicted(tmp_path):
    with Hosts(tmp_path, 3) as site:
        site.start()
        demoted = site.leader()
        others = [host for host in site.hosts if host is not demoted]
        for host in others:
            shutil.move(host.keys / f"{demoted.key}.pub", host.keys / "readers")
        until(lambda: [event for event in others[0].events("member_left") if event["name"] == demoted.name])


@pytest.mark.parametrize("is_read_only", [False, True])
def test_an_observers_copy_is_carried_over_unless_its_key_is_read_only(tmp_path, is_read_only):
    with Hosts(tmp_path, 1) as site:
        (station,), robot = site.hosts, site.spare
        site.authorize(robot.key)
        site.start()
        robot.start("--role=observer")
        assert station.query("registry", "create", "/jobs").returncode == 0
        until(lambda: robot.status().get("commit_index") == station.status()["commit_index"])
        station.process.end(signal.SIGKILL)
        if is_read_only:
            shutil.move(station.keys / f"{robot.key}.pub", station.keys / "readers")
        site.start()
        if is_read_only:
            until(lambda: f"readers/{robot.key}.pub" in site.log())
        else:
            until(lambda: robot.events("group_reset"))
        site.leader()
        assert ("jobs" in station.query("registry", "ls", "/").stdout) != is_read_only


def test_the_log_and_the_history_name_the_key(tmp_path):
    with standby(tmp_path) as site:
        third = site.hosts[2]
        site.start()
        until(lambda: len(set(re.findall(r'admitting member "(m.)" \(key file "\1.pub", from 127\.', site.log()))) >= 2)
        for name in ("laptop", "tablet"):
            site.authorize(site.make_key(name))
            third.process.says(rf'authorized the key \S+ \(key file \\"{name}.pub')
        await_redundancy(third)
        assert third.query("switchover", key="laptop").returncode == 0
        await_redundancy(third)
        assert third.query("maintenance", "on", active(third), key="tablet").returncode == 0
        site.await_log(r'proposed a change: \w+ "/quorate-run/control" to .*maintenance.*m.*"tablet.pub", from 127')
        until(lambda: "maintenance, ordered with the key tablet.pub" in third.query("history").stdout)
        history = map(json.loads, third.query("history", "--json").stdout.splitlines())
        assert [entry.get("key") for entry in history][-2:] == ["laptop.pub", "tablet.pub"]
        site.revoke("laptop", [third])
        site.await_log(r'revoked the key \S+ \(key file "laptop.pub"\)')


def test_every_member_reports_a_host_that_missed_a_revocation(tmp_path):
    with Hosts(tmp_path, 3, durable=True) as site:
        site.authorize(site.make_key("laptop"))
        site.start()
        leader = site.leader()
        late, follower = (host for host in site.hosts if host is not leader)
        late.stop()
        site.revoke("laptop", [leader, follower])
        late.start()
        for host in leader, follower:
            until(lambda: host.status().get("keys_differ") == [late.name])
        until(lambda: len(late.status().get("keys_differ", [])) == 2)
        assert f"the authorized keys differ on {late.name}" in follower.query("status").stdout
        site.revoke("laptop", [late])
        for host in site.hosts:
            until(lambda: "keys_differ" not in (host.status() or {"keys_differ": None}))


class Load:
    """Writes through several hosts at once, without waiting for the replies."""

    def __init__(self, hosts):
        self.hosts = list(hosts)
        self.sent = collections.Counter()  # by process
        self.checked = collections.Counter()

    def write_until(self, condition):
        while True:
            for host in self.hosts:
                host.process.type("set /load x")
                self.sent[host.process] += 1
            next_write = time.monotonic() + 0.05
            assert max(self.sent.values()) < 5000, "the condition never held"
            if until(lambda: "done" if condition() else time.monotonic() > next_write) == "done":
                return

    def check(self, may_fail=False):
        """Waits for all replies, and checks those that are new."""
        for host in self.hosts:
            until(lambda: len(host.events("reply")) == self.sent[host.process])
            failed = [reply for reply in host.events("reply")[self.checked[host.process]:] if not reply["ok"]]
            assert may_fail or not failed, host.name
            self.checked[host.process] = self.sent[host.process]

    def remove(self, host):
        self.check()
        self.hosts.remove(host)


def test_rotating_all_keys_of_twelve_members_fails_no_write_outside_a_leader_change(tmp_path):
    with Hosts(tmp_path, 12, durable=True) as site:
        site.start()
        assert site.hosts[0].query("registry", "create", "/load").returncode == 0
        for host in site.hosts:
            site.authorize(site.make_key(f"{host.name}-new"))
        for host in site.hosts:
            until(lambda: len(re.findall("authorized the key", "".join(host.process.lines))) == 12)

        load = Load(site.hosts)
        for host in sorted(site.hosts, key=lambda each: each.status()["lease"]):
            load.remove(host)
            leads = host.status()["lease"]
            host.process.process.send_signal(signal.SIGTERM)
            load.write_until(lambda: host.process.process.poll() is not None)
            if leads:
                load.write_until(lambda: all(each.events("leader_elected")[-1]["name"] != host.name
                                             for each in load.hosts))
            load.check(may_fail=leads)
            host.key += "-new"
            host.start()
            load.write_until(lambda: host.status().get("may_fail") == 5)
            load.hosts.append(host)
        for host in site.hosts:
            site.revoke(host.name, site.hosts)
        load.write_until(lambda: site.log().count("revoked the key") == 12 * 12)
        load.check()
        site.await_complete()
        assert re.search(r'member "m\d+" uses a new key \(key file "m\d+-new.pub"', site.log())


def test_a_copy_with_another_key_takes_an_id_only_after_its_holder_has_fallen_silent(tmp_path):
    with Hosts(tmp_path, 3, durable=True) as site:
        site.authorize(site.spare.key)
        site.start()
        leader = site.leader()
        victim, other = (host for host in site.hosts if host is not leader)
        victim.process.process.send_signal(signal.SIGSTOP)
        shutil.copytree(tmp_path / f"data-{victim.name}", tmp_path / f"data-{site.spare.name}")
        victim.process.process.send_signal(signal.SIGCONT)

        def endpoints():
            return {member["endpoint"] for member in leader.status().get("members", [])}

        site.spare.start()
        for host in leader, other:
            host.process.says(rf'claims to be from member {victim.name} .* \(key file \\?"{site.spare.key}.pub')
        assert site.spare.endpoint not in endpoints()
        victim.process.process.send_signal(signal.SIGSTOP)
        until(lambda: site.spare.endpoint in endpoints())


@pytest.mark.parametrize("durable", [False, True])
def test_turning_keys_on_keeps_a_machine_in_maintenance(tmp_path, durable):
    order = "quorate maintenance on anna --absent"
    assert order in (ROOT / "docs/how-to/security.md").read_text()
    with standby(tmp_path, durable) as site:
        anna, bert, third = site.hosts
        for host in site.hosts:
            host.key = None
        site.start()
        await_redundancy(third)
        assert third.query("maintenance", "on", anna.name).returncode == 0

        anna.stop()
        for host in third, bert:
            host.stop()
        for host in third, bert:
            host.key = host.name
            host.start()
        until(lambda: active(third) == bert.name)
        until(lambda: third.query(*order.replace("anna", anna.name).split()[1:]).returncode == 0)
        anna.key = anna.name
        anna.start()
        until(lambda: "maintenance" in [member.get("program") for member in third.status().get("members", [])])
        assert "active" not in [event["state"] for event in anna.events("program")]
        assert active(third) == bert.name


@pytest.mark.parametrize("files, options", [([], ""), (["pump.key"], " --key CREDENTIALS/key"),
                                            (["pump.key", "pump.page.key"], " --key CREDENTIALS/page-key")])
def test_the_page_service_prefers_its_own_key(tmp_path, files, options):
    unit = (ROOT / "packaging/quorate-page@.service").read_text().replace("\\\n", " ")
    script = re.search(r"ExecStart=sh -c '(.*)'", unit)[1]
    for old, new in {"exec quorate": "echo", "$$": "$", "%i": "pump", "/etc/quorate/": ""}.items():
        script = script.replace(old, new)
    for name in files:
        (tmp_path / name).touch()
    assert "%" not in script, "systemd 249 lacks newer specifiers, such as %d"
    script = "CREDENTIALS_DIRECTORY=CREDENTIALS; " + script
    assert subprocess.check_output(["sh", "-c", script], cwd=tmp_path, text=True) == \
        f"page --config pump.conf{options}\n"
