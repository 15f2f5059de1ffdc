"""python3 -m quorate.riaps: deployments, member options, and the modules that components import."""

import os
import re
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from members import PATIENCE, Program, free_beacon, until

import quorate
from quorate.riaps import BuildError
from quorate.riaps import __main__ as command
from quorate.riaps.deployment import Deployment, is_this_host, possible_members
from quorate.riaps.model import Model

MODEL = """
app Plant {
    message Q; message R;
    group Grid with leader using Q heartbeat = 100;
    group Spare with leader using Q;
    component Sensor(side) { rep port : (Q, R); }
    component Relay(side) { timer clock 50; req port : (Q, R); }
    component Broken { }
    device Inverter in C++ { pub power : R; }
    component Charger { timer clock 50; uses { library libcharge.so } }
    actor Relays(side) { local Q, R; { relay : Relay(side=side); } }
    actor Sensors(side, scale=1.0, label="x", fast=false) { local Q, R; { sensor : Sensor(side=side); } }
    actor Failing { { broken : Broken; } }
    actor Mixed { local R; { broken : Broken; inverter : Inverter; } }
    actor Unmarked { { charger : Charger; } }
}
"""
FILES = {
    "plant.riaps": MODEL,
    "Sensor.py": """
import os, threading
from riaps.run.comp import Component
class Sensor(Component):
    def __init__(self, side):
        super().__init__()
        self.reading = side + open("unit.txt").read()
        print("pid", os.getpid())
    def on_port(self): self.port.recv(); self.port.send_pyobj(self.reading)
    def __destroy__(self): print("destroyed")
""",
    "unit.txt": " volts",
    "member.py": """
from riaps.run.comp import Component
class Member(Component):
    def handleActivate(self): self.grid = self.joinGroup("Grid", self.side)
    def handleLeaderElected(self, group, leader): print("leads", group.groupInstance, group.core.spec().durable)
""",
    "Relay.py": """
from member import Member
class Relay(Member):
    def __init__(self, side): super().__init__(); self.side = side
    def on_clock(self): self.port.send(b"")
    def on_port(self): print("read", self.port.recv_pyobj(), "from", self.port.connected()); self.clock.halt()
""",
    "Broken.py": """
import threading
from riaps.run.comp import Component
class Broken(Component):
    def __init__(self):
        super().__init__()
        threading.Thread(target=threading.Event().wait).start()
        raise ValueError("no hardware")
""",
}
Launch = Callable[..., Program]


@pytest.fixture
def app(tmp_path: Path) -> Path:
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    return tmp_path


@pytest.fixture
def launch(app: Path) -> Iterator[Launch]:
    programs = []

    def start(placements: str, *options: str | Path) -> Program:
        (app / "plant.depl").write_text(f"app Plant {{ {placements} }}")
        programs.append(Program(sys.executable, "-m", "quorate.riaps", app / "plant.riaps", app / "plant.depl",
                                "--beacon", free_beacon(), "--profile", "wan", *options))
        return programs[-1]

    yield start
    for program in programs:
        program.process.kill()
        program.status()


def has_ended(pid: str) -> bool:
    try:
        return ") Z " in Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return True


def settings(*words: str) -> dict:
    asked = command._parser().parse_intermixed_args(command.with_explicit_switches([*words, "plant.riaps"]))
    return command._settings(asked, Model(MODEL))


def test_all_hosts_run_with_their_own_local_messages_and_data_until_ctrl_c(launch: Launch, app: Path) -> None:
    program = launch("on (one) Relays(side=north), Sensors(side='north', surplus=1, scale=1, label=a, fast=true);"
                     "on (two) Relays(side=south), Sensors(side=south);",
                     "--all-hosts", "--size", "Grid.north=1", "--size", "Grid.south=1", "--data-dir", app / "data")
    for host, side in (("one", "north"), ("two", "south")):
        program.says(rf"\[{host}/Relays\] read {side} volts from 1\n")
        program.says(rf"\[{host}/Relays\] leads {side} True\n")
        assert (app / f"data/{host}/Relays/Relays.relay/Grid.{side}").is_dir()
    assert program.says("hint: 2 of the deployment's components can join a group of type Grid")
    assert program.says("one/Sensors: ignoring the argument surplus")
    assert program.end(signal.SIGINT) == 0
    assert sorted(program.all(r"\[(\w+)/Sensors\] destroyed")) == ["one", "two"]
    assert "Spare" not in "".join(program.lines)


def test_only_this_hosts_actors_run_and_they_end_with_the_command(launch: Launch) -> None:
    program = launch("on (127.0.0.1) Sensors(side=a); on all Sensors(side=b); on (192.0.2.1) Failing;")
    pids = [program.first(rf"\[127.0.0.1/{name}\] pid (\d+)") for name in ("Sensors", r"Sensors\.2")]
    assert program.end(signal.SIGKILL) == -signal.SIGKILL
    until(lambda: all(map(has_ended, pids)))


def test_a_failed_actor_stops_the_others_although_it_leaves_a_thread_running(launch: Launch) -> None:
    program = launch("on (one) Sensors(side=a), Failing;", "--host", "one")
    assert program.status() == 1
    assert program.says(r"\[one/Failing\] ValueError: no hardware") and program.says("one/Failing exited with status 1")


def test_the_python_actors_of_a_deployment_run_without_its_cpp_actor(launch: Launch) -> None:
    program = launch("on (one) Mixed, Sensors(side=a);", "--host", "one")
    assert program.says(r"not starting one/Mixed: Inverter is written in C\+\+")
    assert program.says(r"\[one/Sensors\] pid")
    assert program.end(signal.SIGINT) == 64
    assert "[one/Mixed]" not in "".join(program.lines)


@pytest.mark.parametrize("actor, problem", [("Mixed", "Inverter is written in C++"), ("Unmarked", "Charger.py")])
def test_a_cpp_component_loads_and_is_refused_by_name_at_its_start(app: Path, actor: str, problem: str) -> None:
    assert Model(MODEL).instances(actor, {})
    ended = subprocess.run([sys.executable, "-m", "quorate.riaps", app / "plant.riaps", actor], capture_output=True,
                           text=True, timeout=PATIENCE)
    assert ended.returncode == 64 and f"{problem}: only Python components are supported" in ended.stderr


def test_a_handlers_exit_status_becomes_the_commands(launch: Launch, app: Path) -> None:
    (app / "Relay.py").write_text(FILES["Relay.py"].replace('self.port.send(b"")', "raise SystemExit(7)"))
    assert launch("on all Relays(side=a);").status() == 7


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_a_killed_actor_gives_its_signal_as_the_status(launch: Launch, number: int) -> None:
    program = launch("on all Sensors(side=a);")
    os.kill(int(program.first(r".* pid (\d+)")), number)
    assert program.status() == 128 + number


@pytest.mark.parametrize("deployment, options, problem", [
    ("\ufeffapp Other { on all Failing; }", "", "is for app Other"),
    ("app Plant { on all Failing }", "", "cannot parse `on all Failing`"),
    ("app Plant { on all Failing Relays; }", "", "cannot parse"),
    ("app Plant { on () Failing; }", "", "cannot parse"),
    ("app Plant { on all Sensors(side); }", "", "cannot parse"),
    ("app Plant { on all Relais; }", "", "no actor Relais"),
    ("app Plant { on all Relays; }", "", "needs a value for parameter side"),
    ("app Plant { on all Sensors(side=a, scael=2); }", "", "no parameter scael"),
    ("app Plant { on all Sensors(side=a, s=2); }", "", "no parameter s;"),
    ("app Plant { on all Sensors(side=a, scale=big); }", "", "invalid argument scale=big"),
    ("app Plant { on (192.0.2.1) Failing; }", "", "only on 192.0.2.1: pass --host NAME or --all-hosts"),
    ("app Plant { on (one) Failing; }", "--host two", "no host two; it has one"),
    ("app Plant { on all Failing; }", "side=a", "holds the actors' parameters"),
    ("app Plant { on all Failing; }", "--size Grd.north=2", "no group Grd"),
    ("app Plant { on all Failing; }", "--size Grid.=2", "invalid group `Grid.`"),
    ("app Plant { on all Failing; }", "--timer clock=2", "no timer clock"),
    ("app Plant { on all Failing; }", "--component-timeout 1s", "--component-timeout must be an integer from 0 to"),
    ("app Plant { on all Failing; }", "--priority 256", "priority"),
    ("app Plant { on all Failing; }", "--heartbeat-ms 500", "heartbeat"),
])
def test_a_mistake_is_reported_before_any_actor_starts(app, monkeypatch, capsys, deployment, options, problem) -> None:
    (app / "plant.depl").write_text(deployment, encoding="utf-8")
    monkeypatch.setattr(sys, "argv", ["riaps", str(app / "plant.riaps"), str(app / "plant.depl"), *options.split()])
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    monkeypatch.setattr(command, "run_actors", None)
    assert command.main() == 64 and problem in capsys.readouterr().err


def test_a_deployments_arguments_get_the_types_that_riaps_gives_them() -> None:
    deployment = Deployment("""app Plant {  // on all Commented;
        host all { network dns, 10.0.0.1; }  host one { network any; }
        on (one, bbb-2.local) Sensors(side = '7', scale = 2, label = 3, fast = true), Relays(side="a, (b); // c");
        on all Failing(); }""")
    assert [each.name for each in deployment.on_all_hosts()] == [
        f"{host}/{actor}" for host in ("one", "bbb-2.local") for actor in ("Sensors", "Relays", "Failing")]
    sensors, relays, _ = (Model(MODEL).typed(each.actor, each.arguments) for each in deployment.on(["one"]))
    assert repr(sensors) == "{'side': 7, 'scale': 2.0, 'label': '3', 'fast': True}"
    assert relays == {"side": "a, (b); // c"}
    assert is_this_host(socket.gethostname() + ".local") or "." in socket.gethostname()
    with pytest.raises(BuildError, match="expected `app NAME"):
        Deployment("")


def test_a_deployment_may_abbreviate_a_parameter() -> None:
    [placement] = Deployment("app Plant { on all Sensors(si=north); }").on(["one"])
    assert command._instances(Model(MODEL), placement)[0].arguments == {"side": "north"}


def test_the_hint_needs_a_known_number_of_components(app: Path, capsys) -> None:
    def hint(placements: str, *options: str) -> str:
        asked = command._parser().parse_intermixed_args([str(app / "plant.riaps"), *options])
        deployment = Deployment(f"app Plant {{ {placements} }}")
        command._hint_at_sizes(asked, Model(MODEL), deployment, settings(*options))
        return capsys.readouterr().err

    assert "--size Grid=3" in hint("on (a, b, c) Relays; on all Sensors;")
    assert "--size Grid=2" in hint("on all Relays; on (a, b) Sensors;", "--all-hosts")
    assert not hint("on all Relays; on (a, b) Sensors;") and not hint("on (a, b) Relays;", "--size", "Grid=2")
    (app / "Broken.py").write_text("self.joinGroup('Grid', 'A')")
    assert "--size Grid=3" in hint("on (a, b) Relays, Mixed; on (a) Failing;")  # Mixed has a C++ component
    (app / "Sensor.py").write_text("self.joinGroup(self.type, 'A')")
    assert len(possible_members(Model(MODEL), Deployment("app P { on (a) Sensors; }").on(["a"]), app, "Spare")) == 1


def test_every_option_of_quorate_member_is_accepted_unless_it_cannot_apply() -> None:
    usage = subprocess.run([os.environ["QUORATE"], "member", "--help"], capture_output=True, text=True).stdout
    theirs = set(re.findall(r"^  --([\w-]+)", usage, re.MULTILINE))
    ours = set(re.findall(r"--([\w-]+)", command._parser().format_help()))
    from_the_model, of_its_own_process = {"group", "name", "kind"}, {"config", "vote", "json", "hold", "metrics"}
    assert theirs - ours == from_the_model | of_its_own_process | {"clock", "replay-from"}


def test_member_options_have_the_units_of_quorate_member() -> None:
    given = settings(*"""--component-timeout 250 --clock-error-us 500 --clock-drift-ppm 100 --kept-bytes 2M --beacon off
        --seed tcp://127.0.0.1:1 --seed tcp://127.0.0.1:2 --trust-refusals false --profile wan --heartbeat-ms 100
        --refound-after-ms never --rt-priority 5 --cpus 0,2-3 --size Grid.north=2 --join-only""".split())
    threads = quorate.ThreadOptions(quorate.Scheduling.fifo, 5, [0, 2, 3])
    groups = given.pop("groups")
    assert (groups["Grid"].size, groups["Grid.north"].size, groups["Grid.north"].timing.heartbeat) == (None, 2, 0.1)
    assert given == dict(
        component_timeout=0.25, clock_error=0.0005, clock_drift=0.0001, kept_bytes=2 << 20, beacon="", app="Plant",
        seeds=["tcp://127.0.0.1:1", "tcp://127.0.0.1:2"], trust_refusals=False, refound_after=None, join_only=True,
        timing=quorate.Timing(0.1, 1.0, 2.0, 5.0), real_time=quorate.RealTime(threads, threads))


def test_components_import_installed_riaps_libraries_and_the_log_setup(tmp_path: Path, monkeypatch) -> None:
    for site, library in (("one", "modbus"), ("two", "mqtt")):
        (tmp_path / site / "riaps/interfaces").mkdir(parents=True)
        (tmp_path / site / f"riaps/interfaces/{library}.py").write_text("from riaps.run.comp import Component")
    (tmp_path / "one/riaps/__init__.py").touch()
    monkeypatch.setenv("PYTHONPATH", f"{os.environ['PYTHONPATH']}:{tmp_path}/one:{tmp_path}/two")
    (tmp_path / "riaps-log.conf").write_text('[[logger]]\nname = "plant"\nsinks = ["tcp"]\nlevel = "debug"\n')
    (tmp_path / "Meter.py").write_text("""
import logging, spdlog, riaps.interfaces.modbus, riaps.utils.spdlog_setup
from riaps.interfaces.mqtt import Component
from riaps.utils import spdlog_setup
class Meter(Component):
    def handleActivate(self):
        logging.basicConfig()
        spdlog_setup.get_logger("plant").debug(f"other {spdlog_setup.get_logger('other')}")
        self.logger.set_level(spdlog.LogLevel.WARN)
        self.logger.info("hidden")
        self.logger.error("the end")
""")
    program = Program(sys.executable, "-m", "quorate.riaps", tmp_path / "Meter.py")
    try:
        program.says("the end")
        assert [line.split(" ", 2)[2] for line in program.lines] == ["DEBUG plant: other None\n",
                                                                     "ERROR actor.Meter: the end\n"]
    finally:
        program.process.kill()
