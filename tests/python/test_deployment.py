"""What a member must state to listen beyond the loopback, through the library, the commands and the RIAPS module."""

import json
import os
import socket
import subprocess
import sys

import pytest
from members import CALM, PATIENCE, Program, enter_own_network, until

import quorate

QUORATE = os.environ["QUORATE"]
TRUST = quorate.Security(trust_network=True)
LAN = "tcp://10.0.0.1:5600"


@pytest.fixture(scope="module", autouse=True)
def own_network():
    if not enter_own_network():
        pytest.skip("needs a network namespace")
    for command in ("link add lan type veth peer name other", "address add 10.0.0.1/24 dev lan", "link set lan up"):
        subprocess.run(["ip", *command.split()], check=True)


@pytest.fixture(autouse=True)
def clean_environment(monkeypatch):
    for name in ("QUORATE_TRUST_NETWORK", "QUORATE_DEFAULT_SIZE"):
        monkeypatch.delenv(name, raising=False)


def size_of(**fields):
    """Joins a group, and returns the size with which the member starts."""
    with quorate.Coordinator(beacon="") as coordinator:
        return coordinator.join_group("plant", "A", **fields).spec().size


def refusal_of(**fields):
    with pytest.raises(quorate.Error) as refused:
        size_of(**fields)
    assert refused.value.code == quorate.ErrorCode.bad_argument
    return refused.value.message


def run(*words):
    return subprocess.run([QUORATE, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE)


@pytest.mark.parametrize("host", ["*", "0.0.0.0", "[::]", "10.0.0.1", "lan"])
@pytest.mark.parametrize("fields", [{"size": 3}, {"role": quorate.Role.observer}, {"kind": quorate.Kind.membership}])
def test_a_member_on_a_network_needs_keys_or_trust(host, fields):
    listen = f"tcp://{host}:5600"
    message = refusal_of(listen=listen, **fields)
    assert message.index("trust_network") < message.index("stop of the whole group") < message.index("quorate keygen")
    assert size_of(listen=listen, security=TRUST, **fields) == 3


@pytest.mark.parametrize("host", ["127.0.0.1", "127.0.0.9", "[::1]", "localhost", "lo"])
def test_a_member_on_the_loopback_states_nothing(host):
    assert size_of(listen=f"tcp://{host}:0") == 3


def test_keys_replace_trust_but_not_the_size(tmp_path):
    keys = quorate.Security(secret_key=quorate.generate_keys().secret_key, authorized_keys=str(tmp_path))
    assert size_of(listen=LAN, security=keys, size=5) == 5
    assert "size" in refusal_of(listen=LAN, security=keys)
    assert "size" in refusal_of(listen=LAN, security=keys, role=quorate.Role.witness)
    assert size_of(listen=LAN, security=keys, pair=True) == 2


def test_the_environment_states_both(monkeypatch):
    monkeypatch.setenv("QUORATE_TRUST_NETWORK", "1")
    monkeypatch.setenv("QUORATE_DEFAULT_SIZE", "5")
    assert [size_of(listen=LAN), size_of(), size_of(listen=LAN, size=4), size_of(listen=LAN, pair=True)] == [5, 5, 4, 2]
    monkeypatch.setenv("QUORATE_TRUST_NETWORK", "0")
    assert "trust_network" in refusal_of(listen=LAN)


@pytest.mark.parametrize("name, value", [("QUORATE_TRUST_NETWORK", "no"), ("QUORATE_DEFAULT_SIZE", "0"),
                                         ("QUORATE_DEFAULT_SIZE", "3x"), ("QUORATE_DEFAULT_SIZE", "1001")])
def test_an_invalid_variable_is_named(monkeypatch, name, value):
    monkeypatch.setenv(name, value)
    assert f'{name} is "{value}"' in refusal_of(listen=LAN)


def test_a_data_directory_states_the_size_once_it_records_one(tmp_path):
    durable = {"listen": LAN, "security": TRUST, "durable": True, "data_dir": str(tmp_path / "data")}
    assert "size" in refusal_of(**durable)
    assert not (tmp_path / "data").exists()
    assert size_of(size=3, **durable) == 3  # alone, it founds no group
    assert "size" in refusal_of(**durable)
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.join_group("plant", "A", size=1, **durable)
        until(group.am_leader, coordinator)
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.join_group("plant", "A", **durable)
        until(group.am_leader, coordinator)
        assert group.spec().size == 1
        assert coordinator.join_group("plant", "A", **durable) is group


def test_a_damaged_directory_is_reported_or_repaired_without_a_stated_size(tmp_path):
    def start(number, **fields):
        hosts[number] = quorate.Coordinator(beacon="", seeds=[LAN], security=TRUST)
        return hosts[number].join_group("plant", "A", listen=f"tcp://10.0.0.1:{5600 + number}", timing=CALM,
                                        durable=True, data_dir=str(tmp_path / str(number)), **fields)

    hosts = {}
    try:
        groups = [start(number, size=4) for number in range(4)]
        until(lambda: all(group.status().may_fail == 1 and group.size() == 4 for group in groups), *hosts.values())
        hosts[3].close()
        for snapshot in (tmp_path / "3").glob("state-*"):
            snapshot.write_bytes(b"damaged")
        with pytest.raises(quorate.Error) as refused:
            start(3)
        assert refused.value.code == quorate.ErrorCode.unusable_data
        repaired = start(3, auto_repair=True)
        until(lambda: repaired.status().quorum and repaired.spec().size == 4, *hosts.values())
    finally:
        for host in hosts.values():
            host.close()


def test_an_observer_without_a_size_is_refused_for_the_field_that_differs():
    with quorate.Coordinator(beacon="") as member, quorate.Coordinator(beacon="", seeds=[LAN]) as observer:
        member.join_group("plant", "A", size=1, listen=LAN, security=TRUST)
        refusals = []
        observer.join_group("plant", "A", role=quorate.Role.observer, listen="tcp://10.0.0.1:0", security=TRUST,
                            timing=CALM).on_refused(refusals.append)
        assert "election_min" in until(lambda: refusals, member, observer)[0].reason


@pytest.mark.parametrize("size", [1, 5])
def test_an_observer_adopts_the_size_of_its_group(size):
    common = {"timing": CALM, "seeds": [LAN], "security": TRUST}
    hosts = [quorate.Coordinator(beacon="") for _ in range(size // 2 + 2)]
    try:
        for port, host in enumerate(hosts[1:], 5600):
            host.join_group("plant", "A", size=size, listen=f"tcp://10.0.0.1:{port}", **common)
        observer = hosts[0].join_group("plant", "A", role=quorate.Role.observer, listen="tcp://10.0.0.1:0", **common)
        until(lambda: observer.size() == len(hosts), *hosts)
        assert observer.spec().size == size
    finally:
        for host in hosts:
            host.close()


@pytest.mark.parametrize("port, suffix", [(5600, ":5600"), (0, f"-{os.getpid()}")])
def test_a_fixed_port_gives_a_default_name_that_survives_a_restart(port, suffix):
    with quorate.Coordinator(beacon="") as coordinator:
        group = coordinator.join_group("plant", "A", size=1, listen=f"tcp://127.0.0.1:{port}")
        assert until(group.members, coordinator)[0].name == socket.gethostname()[:64 - len(suffix)] + suffix


@pytest.mark.parametrize("command, program", [("member", []), ("run", ["--", "true"])])
def test_the_commands_exit_with_64_and_name_both_remedies(tmp_path, command, program):
    ended = run(command, "--group=plant.A", "--listen", LAN, "--data-dir", tmp_path / "data", *program)
    assert ended.returncode == 64
    assert ended.stderr.index("--trust-network") < ended.stderr.index("quorate keygen") < ended.stderr.index("--size")
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("lines, failed", [("", {"trust", "size"}), ("size = 3", {"trust"}),
                                           ("trust-network = true", {"size"}),
                                           ("pair = true\ntrust-network = true", set())])
def test_the_doctor_checks_a_configuration_file(tmp_path, lines, failed):
    (tmp_path / "conf").write_text(f"group = plant.A\nbeacon = off\nlisten = {LAN}\n{lines}\n")
    ended = run("doctor", "--json", "--config", tmp_path / "conf")
    findings = map(json.loads, ended.stdout.splitlines())
    assert {each["check"] for each in findings if each["verdict"] == "failed"} == failed
    assert ended.returncode == bool(failed)


@pytest.mark.parametrize("variable, options, output", [
    ("", [], "size 4"),
    ("3", ["--listen", LAN, "--trust-network"], "size 4"),
    ("6", ["--listen", LAN, "--trust-network"], "size 6"),
    ("", ["--listen", LAN, "--size=5"], "trust_network"),
    ("", ["--listen", LAN, "--trust-network"], "needs GroupSpec::size"),
    ("", ["--listen", LAN, "--trust-network", "--size=5"], "size 5"),
])
def test_the_minimum_of_a_riaps_group_states_no_size(tmp_path, monkeypatch, variable, options, output):
    monkeypatch.setenv("QUORATE_DEFAULT_SIZE", variable)
    (tmp_path / "Relay.py").write_text(
        "from quorate.riaps import Component\n"
        "class Relay(Component):\n"
        "    def handleActivate(self):\n"
        "        print('size', self.joinGroup('Feeder', 'A', 4).core.spec().size, flush=True)\n")
    program = Program(sys.executable, "-m", "quorate.riaps", tmp_path / "Relay.py", "--beacon=off", *options)
    try:
        program.says(output)
    finally:
        program.process.kill()
