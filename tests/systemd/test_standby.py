"""The life of a standby under systemd, from its installation to its removal, as the manual describes it.

The tests are the steps of one scenario, and each starts from the state that the previous one left."""

import json
import shutil

import guide
from plant import HERE
from waiting import until

CONTROLLER = (HERE / "controller.py").read_text()
UPDATED_CONTROLLER = CONTROLLER.replace("VERSION = 1", "VERSION = 2")
# With the default timing, a stall of the machine that runs the test would cause an election.
SLOW_TIMING = "election-min-ms = 1500\nelection-max-ms = 3000\npeer-timeout-ms = 8000\n"
FIRING = "ALERTS%7Balertstate=%22firing%22%7D"


def install_program(machine, text):
    machine.write("/root/controller", text, mode=0o755)
    machine.run(guide.command("install controller"))


def restart_controller(machine):
    machine.run(guide.command("restart quorate-run@pump"))


def restarts_of(plant, machine):
    metrics = until(lambda: plant.network.get(f"http://{machine.address}:9464/metrics"), bool)
    return sum(float(line.split()[-1]) for line in metrics.splitlines()
               if line.startswith("quorate_program_restarts_total"))


def history(plant):
    lines = plant.third.run(guide.command("quorate history") + " --json").splitlines()
    return [json.loads(line) for line in lines]


def services(machine):
    """Returns the main process of each running Quorate service."""
    return machine.run("systemctl show --property=Id,MainPID 'quorate*'")


def quorate_processes(machine):
    """Returns the command lines of all members, guards, pages and programs under /etc/quorate."""
    return [line for line in machine.run("ps -ww -e -o args").splitlines() if "quorate" in line or "lease-" in line]


def assert_one_planned_hand_over(plant, before):
    """Checks that the program has moved once since the activations `before`, and that it had time to finish."""
    previous, _ = plant.activations()[len(before) - 1:]
    assert previous.finished
    assert not plant.has_overlap()


def test_installation_creates_directories_and_starts_nothing(plant):
    for machine in plant.machines:
        machine.run(guide.command("apt install ./build") + " --yes")
        assert machine.path("/etc/quorate/keys").is_dir()
        assert services(machine) == ""


def test_pair_is_commissioned_with_keys(plant):
    plant.anna.run(guide.command("keygen --token"))
    for machine in plant.machines:
        machine.run(guide.command("keygen /etc/quorate/pump.key"))
        for other in plant.machines:
            shutil.copy(machine.path("/etc/quorate/pump.key.pub"), other.path(f"/etc/quorate/keys/{machine.name}.pub"))
        if machine is not plant.anna:
            shutil.copy(plant.anna.path("/etc/quorate/pump.token"), machine.path("/etc/quorate"))
        options = guide.block("size = 3\nname = anna").replace("anna", machine.name)
        if machine is plant.third:
            options = options.removesuffix("key = /etc/quorate/pump.key\n") + guide.block("tie-breaker = true")
        token = "token-file = /run/credentials" if machine is plant.third else "token-file = /etc/quorate"
        options += next(line for line in guide.block(token).splitlines(keepends=True) if line.startswith(token))
        machine.write("/etc/quorate/pump.conf", f"{options}metrics = {machine.address}:9464\n{SLOW_TIMING}")
    for machine in plant.controllers:
        machine.write("/etc/pump.set-point", "40")
        install_program(machine, CONTROLLER)
        machine.run(guide.command("--no-block quorate-run@pump"))
    plant.third.run(guide.command("--no-block quorate@pump"))
    plant.await_status("redundancy good")
    plant.await_write(set_point=40)


def test_page_and_prometheus_show_a_healthy_pair(plant):
    plant.third.write("/etc/quorate/pump.page", guide.block("OPTIONS="))
    plant.third.run(guide.command("--now quorate-page@pump"))
    plant.await_health("good")
    plant.start_prometheus()
    until(lambda: plant.query("quorate_may_fail==1", "instance"), lambda instances: len(instances) == 3)
    assert plant.query(FIRING, "alertname") == set()


def test_switchover_without_a_key_is_refused(plant):
    before = plant.activations()
    assert plant.third.attempt("quorate switchover --connect tcp://10.0.0.1:5600").returncode != 0
    assert plant.await_write().process == before[-1].process


def test_switchover_moves_the_program(plant):
    if plant.await_write().machine == "bert":
        plant.third.run(guide.command("# to a ready standby"))
    plant.await_redundancy(active=plant.anna)
    for command, target in (("pump.conf --to bert", plant.bert), ("# to a ready standby", plant.anna)):
        before = plant.activations()
        plant.third.run(guide.command(command))
        plant.await_redundancy(active=target)
        assert_one_planned_hand_over(plant, before)


def test_systemctl_status_shows_the_state_of_the_program(plant):
    for machine, state in ((plant.anna, "program active"), (plant.bert, "program ready")):
        until(lambda: machine.run("systemctl status --lines=0 quorate-run@pump"), lambda status: state in status)


def test_reload_reaches_the_program(plant):
    process = plant.await_write().process
    for machine in plant.controllers:
        machine.write("/etc/pump.set-point", "55")
        machine.run(guide.command("reload quorate-run@pump"))
    assert plant.await_write(set_point=55).process == process
    plant.await_redundancy(active=plant.anna)


def test_maintenance_survives_a_reboot(plant):
    before = plant.activations()
    plant.anna.run(guide.command("maintenance on anna"))
    plant.await_write(machine="bert")
    plant.anna.attempt(guide.command("sudo reboot"))  # the shutdown may kill the command
    plant.anna.await_shutdown()
    plant.await_write(machine="bert")
    plant.anna.boot()
    plant.await_status("program anna: maintenance", "redundancy degraded", "may_fail 1")
    plant.await_health("warning")
    plant.anna.run(guide.command("maintenance off anna"))
    plant.await_redundancy(active=plant.bert)
    assert_one_planned_hand_over(plant, before)


def test_reboot_of_the_active_machine_hands_over_as_planned(plant):
    before = plant.activations()
    plant.bert.attempt(guide.command("sudo reboot"))
    plant.bert.await_shutdown()
    plant.bert.boot()
    plant.await_redundancy(active=plant.anna)
    assert_one_planned_hand_over(plant, before)


def test_program_is_updated_with_one_hand_over(plant):
    before, entries = plant.activations(), history(plant)
    install_program(plant.bert, UPDATED_CONTROLLER)
    restart_controller(plant.bert)
    plant.await_redundancy(active=plant.anna)
    plant.bert.run(guide.command("pump.conf --to bert"))
    install_program(plant.anna, UPDATED_CONTROLLER)
    restart_controller(plant.anna)
    plant.await_redundancy(active=plant.bert)
    plant.await_write(version=2)
    assert_one_planned_hand_over(plant, before)
    assert [entry["cause"] for entry in history(plant)[len(entries):]] == ["planned"]


def test_upgrade_restarts_no_service(plant):
    process = plant.await_write().process
    for machine in plant.machines:
        before = services(machine)
        # dpkg runs the scripts of an upgrade for a reinstallation too. Mode `a` lets needrestart restart services.
        output = machine.run("NEEDRESTART_MODE=a apt install --reinstall --yes ./build/release/quorate_*.deb")
        assert "run the previous version" in output
        assert "Service restarts being deferred" in output
        assert services(machine) == before
    assert plant.await_write().process == process


def test_restarts_after_an_upgrade_take_one_hand_over(plant):
    before = plant.activations()
    # The controller needs longer than this timeout to stop, so `quorate run` must extend it.
    drop_in = "/etc/systemd/system/quorate-run@pump.service.d/short.conf"
    plant.bert.write(drop_in, "[Service]\nTimeoutStopSec=2\n")
    plant.bert.run("systemctl daemon-reload")
    plant.third.run(guide.command("restart quorate@pump"))
    plant.await_redundancy(active=plant.bert)
    restart_controller(plant.anna)
    plant.await_redundancy(active=plant.bert)
    restart_controller(plant.bert)
    plant.await_redundancy(active=plant.anna)
    assert_one_planned_hand_over(plant, before)
    plant.bert.run(f"rm {drop_in} && systemctl daemon-reload")


def test_killed_member_fails_over_and_is_restarted(plant):
    plant.anna.run("systemctl kill --kill-whom=main --signal=KILL quorate-run@pump")
    plant.await_redundancy(active=plant.bert)
    assert not plant.has_overlap()


def test_killed_program_fails_over_while_its_member_keeps_running(plant):
    for machine, other in ((plant.bert, plant.anna), (plant.anna, plant.bert)):
        # systemd detects a real OOM kill only with cgroup v2, so the test checks the policy and sends the same signal.
        assert machine.run("systemctl show --value --property=OOMPolicy quorate-run@pump").strip() == "continue"
        before = services(machine)
        _, pid, _ = plant.await_write(machine=machine.name).process
        machine.run(f"kill -KILL {pid}")
        plant.await_redundancy(active=other)
        assert services(machine) == before
    assert not plant.has_overlap()


def test_two_broken_programs_turn_the_page_red_and_raise_alerts(plant):
    plant.await_health("good")
    for machine in plant.controllers:
        machine.write("/etc/pump.set-point", "not a number")
    restarts = [restarts_of(plant, machine) for machine in plant.controllers]
    plant.bert.run(guide.command("reload quorate-run@pump"))
    # A member is ready again after one failure. The second one starts a crash loop.
    for machine, before in zip(plant.controllers, restarts):
        until(lambda: restarts_of(plant, machine), lambda count: count >= before + 2)
    plant.await_health("critical")
    writes = plant.writes()

    def alerts():
        assert plant.page()["health"] != "good"
        return plant.query(FIRING, "alertname")

    until(alerts, {"QuorateNoActiveProgram", "QuorateProgramCrashLoop"}.issubset)
    assert plant.writes() == writes
    for machine in plant.controllers:
        until(lambda: machine.run("systemctl status --lines=0 quorate-run@pump"),
              lambda status: "program failed" in status)


def test_repaired_programs_recover_without_a_command(plant):
    for machine in plant.controllers:
        machine.write("/etc/pump.set-point", "60")
    plant.await_write(set_point=60)
    plant.await_status("redundancy good")
    plant.await_health("good")
    assert not plant.has_overlap()


def test_purge_stops_everything_and_keeps_the_keys(plant):
    active = plant.await_write().machine
    for machine in sorted(plant.machines, key=lambda machine: machine.name != active):
        assert quorate_processes(machine)
        output = machine.run(guide.command("apt purge") + " --yes")
        assert "keeping your files in /etc/quorate" in output
        assert machine.path("/etc/quorate/pump.key").exists()
        assert quorate_processes(machine) == []
        assert machine.run("systemctl list-units --all --no-legend 'quorate*'") == ""
        assert machine.run("find /etc/systemd/system -type l -name 'quorate*'") == ""
    assert [write for write in plant.activations() if write.machine == active][-1].finished
    assert not plant.has_overlap()


def test_device_detects_two_controllers_without_quorate(plant):
    for machine in plant.controllers:
        machine.run("systemd-run /root/controller")
    until(plant.has_overlap)
