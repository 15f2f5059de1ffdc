"""Checks the table of listening sockets in docs/how-to/security.md from a second network namespace."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from members import PATIENCE, Program, until
from test_networkzero import hosts  # noqa: F401

QUORATE = os.environ["QUORATE"]
HERE, OTHER = "10.9.0.1", "10.9.0.2"
PEER_PORT = f"tcp://{HERE}:2888"
OPEN_PEER_PORT = "can join as a server"

SERVES_ITS_REGISTRY = """
import quorate
coordinator = quorate.Coordinator(security=quorate.Security({security}))
group = coordinator.join_group("plant", "A", size=1)
coordinator.serve_registry(group, port=2181, tls=quorate.ServeTls(
    port=2281, key_file="tls.pem", certificates=quorate.ServeTls.Certificates.none, {host}), {host})
print("serves", flush=True)
while True:
    coordinator.dispatch(1)
"""
KEYS = "secret_key=quorate.load_secret_key('own'), authorized_keys='.'"


class Host:
    """Runs programs in one network namespace, without the environment's QUORATE_ settings."""

    def __init__(self, name: str) -> None:
        self.name = name
        unset = [f"--unset={variable}" for variable in os.environ if variable.startswith("QUORATE_")]
        self.enter = ["ip", "netns", "exec", name, "env", *unset]
        self.programs: list[Program] = []

    def start(self, *words: str) -> Program:
        self.programs.append(Program(*self.enter, *words))
        return self.programs[-1]

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*self.enter, *words], capture_output=True, text=True, input="", timeout=PATIENCE)

    def sockets(self) -> set[tuple[str, str, int]]:
        """Returns the protocol, address and port of each listening socket."""
        rows = [row.split() for row in self.run("ss", "-Hlntu").stdout.splitlines()]
        return {(row[0], row[4].rpartition(":")[0], int(row[4].rpartition(":")[2])) for row in rows}

    def exposed(self) -> set[tuple[str, int]]:
        return {(protocol, port) for protocol, address, port in self.sockets()
                if not address.startswith("127.") and address != "[::1]"}

    def reaches(self, address: str, port: int) -> bool:
        return self.run("bash", "-c", f"exec 3<>/dev/tcp/{address}/{port}").returncode == 0


class Network:
    def __init__(self, names: list[str]) -> None:
        self.here, self.other = Host(names[0]), Host(names[1])

    def open_ports(self) -> set[int]:
        """Returns the TCP ports of `here` to which the other host can connect."""
        return {port for protocol, _, port in self.here.sockets()
                if protocol == "tcp" and self.other.reaches(HERE, port)}

    def serve(self, settings: str, *options: str) -> Program:
        Path("myid").write_text("1\n")
        Path("zoo.cfg").write_text(f"dataDir=.\nclientPort=2181\nserver.1={HERE}:2888:3888\n{settings}\n")
        server = self.here.start(QUORATE, "serve", "zoo.cfg", *options)
        server.says("serves clients as")
        return server


@pytest.fixture
def network(hosts: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Network]:  # noqa: F811
    monkeypatch.chdir(tmp_path)
    subprocess.run([QUORATE, "keygen", "own"], check=True, capture_output=True)
    yield (made := Network(hosts))
    for program in made.here.programs + made.other.programs:
        program.end(signal.SIGTERM)


def test_members_and_the_page_listen_only_on_the_loopback_by_default(network: Network) -> None:
    here = network.here
    here.start(QUORATE, "member", "--group", "plant.A", "--size", "1", "--json").says('"joined"')
    here.start(QUORATE, "run", "--group", "plant.B", "--size", "1", "--", "sh", "-c",
               "echo is active; exec sleep 100").says("is active")
    here.start(QUORATE, "page", "--group", "plant.A").says("http://")
    here.start(QUORATE, "watch", "--group", "plant.A").says("leader")
    here.start(QUORATE, "demo", "--page", "--listen", "localhost:0").says("http://")
    assert {("tcp", "127.0.0.1", 8800), ("udp", "127.255.255.255", 17670)} <= here.sockets()
    assert here.exposed() == set() and network.open_ports() == set()


def test_a_member_with_keys_answers_no_client_without_a_key(network: Network) -> None:
    keys = ("--key", "own", "--authorized-keys", ".")
    network.here.start(QUORATE, "member", "--group", "plant.A", "--size", "1", "--listen", f"tcp://{HERE}:5600",
                       "--metrics", f"{HERE}:9100", "--json", *keys).says('"joined"')
    assert network.here.exposed() == {("tcp", 5600), ("udp", 5600), ("tcp", 9100)}
    connect = ("--connect", f"tcp://{HERE}:5600")
    assert network.other.run(QUORATE, "registry", "create", "/hidden", "swordfish", *connect, *keys).returncode == 0
    for words in (["status"], ["registry", "get", "/hidden"]):
        assert network.other.run(QUORATE, *words, *connect, "--timeout-ms", "500").returncode != 0
    scrape = f"import http.client as h; c = h.HTTPConnection('{HERE}:9100'); c.request('GET', '/metrics')"
    metrics = network.other.run(sys.executable, "-c", scrape + "; print(c.getresponse().read())").stdout
    assert "quorate_state" in metrics and not re.search("swordfish|/hidden", metrics)


@pytest.mark.parametrize("security, host, environment, is_open", [
    ("", "", (), False),
    (KEYS, "", (), False),
    (KEYS, f"host='{HERE}'", (), True),
    (KEYS + ", trust_network=True", "", (), True),
    (KEYS, "", ("QUORATE_TRUST_NETWORK=1",), True),
    ("trust_network=True", "", (), True),
], ids=["loopback_member", "keys", "stated_host", "keys_and_trust", "environment", "trust"])
def test_a_served_registry_is_closed_unless_opened(network: Network, security: str, host: str,
                                                   environment: tuple[str, ...], is_open: bool) -> None:
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=plant "
                   "-keyout key -out certificate && cat certificate key > tls.pem", shell=True, check=True)
    source = SERVES_ITS_REGISTRY.format(security=security, host=host)
    network.here.start(*environment, sys.executable, "-c", source).says("(?m)^serves$")
    assert network.open_ports() == ({2181, 2281} if is_open else set())
    if not host:
        has_ipv6 = "::1/" in network.here.run("ip", "address").stdout
        assert network.here.reaches("127.0.0.1", 2181) and network.here.reaches("::1", 2281) == has_ipv6


def test_the_peer_port_of_a_server_answers_registry_requests_only_from_its_own_host(network: Network) -> None:
    server = network.serve("clientPortAddress=127.0.0.1")
    assert network.here.exposed() == {("tcp", 2888), ("udp", 2888)}
    assert network.here.run(QUORATE, "registry", "create", "/limit", "253", "--connect", PEER_PORT).returncode == 0
    for words in (["get", "/limit"], ["ls", "/"], ["export"], ["watch", "/"], ["set", "/limit", "9999"],
                  ["create", "/more"], ["rm", "/limit"]):
        refused = network.other.run(QUORATE, "registry", *words, "--connect", PEER_PORT)
        assert refused.returncode != 0 and refused.stdout == "" and "without a key" in refused.stderr, words
    # A return address on the loopback does not make a client local.
    network.other.run(QUORATE, "registry", "create", "/local", "--connect", PEER_PORT, "--listen", "tcp://127.0.0.1:0")
    server.says(r'refused a change: create ."/local')
    assert "without a key" in network.other.run(QUORATE, "continue-alone", "--connect", PEER_PORT).stderr
    assert network.other.run(QUORATE, "status", "--connect", PEER_PORT).returncode == 0
    assert network.here.run(QUORATE, "registry", "get", "/limit", "--connect", PEER_PORT).stdout.strip() == "253"
    assert "".join(server.lines).count(OPEN_PEER_PORT) == 1


def test_the_page_shows_the_registry_on_the_host_of_each_server(network: Network) -> None:
    both = {HERE: network.here, OTHER: network.other}
    servers = "".join(f"server.{number}={address}:2888:3888\n" for number, address in enumerate(both, 1))
    for number, host in enumerate(both.values(), 1):
        Path(str(number)).mkdir()
        Path(f"{number}/myid").write_text(f"{number}\n")
        Path(f"{number}.cfg").write_text(f"dataDir={number}\nclientPort=2181\n{servers}")
        host.start(QUORATE, "serve", f"{number}.cfg")
    until(lambda: network.here.run(QUORATE, "registry", "create", "/limit", "--connect", PEER_PORT).returncode == 0)
    fetch = ("import urllib.request as web; "
             "print(web.build_opener(web.ProxyHandler({})).open('http://127.0.0.1:8800/data').read())")
    for address, host in both.items():
        host.start(QUORATE, "page", "--connect", f"tcp://{address}:2888").says("http://")
        until(lambda: '"/limit"' in host.run(sys.executable, "-c", fetch).stdout)


def test_a_server_with_keys_listens_as_its_file_says(network: Network) -> None:
    keys = ("--key", "own", "--authorized-keys", ".")
    server = network.serve("", *keys)
    assert network.open_ports() == {2181, 2888}
    assert network.other.run(QUORATE, "registry", "ls", "/", "--connect", PEER_PORT, *keys).returncode == 0
    assert OPEN_PEER_PORT not in "".join(server.lines)


def test_a_server_that_trusts_its_network_does_not_warn_and_still_guards_its_peer_port(network: Network) -> None:
    server = network.serve("quorumListenOnAllIPs=true", "--trust-network")
    assert "without a key" in network.other.run(QUORATE, "registry", "ls", "/", "--connect", PEER_PORT).stderr
    assert network.here.run(QUORATE, "registry", "ls", "/", "--connect", "tcp://127.0.0.1:2888").returncode == 0
    assert OPEN_PEER_PORT not in "".join(server.lines)


def test_a_standalone_server_opens_only_its_client_port(network: Network) -> None:
    Path("zoo.cfg").write_text("dataDir=.\nclientPort=2181\n")
    server = network.here.start(QUORATE, "serve", "zoo.cfg")
    server.says("serves clients as")
    assert network.here.exposed() == {("tcp", 2181)} and OPEN_PEER_PORT not in "".join(server.lines)


def test_networkzero_listens_on_all_addresses(network: Network) -> None:
    network.here.start(sys.executable, "-c", "import quorate.networkzero as nw0; nw0.advertise('echo'); input()")
    [port] = until(network.open_ports)
    until(lambda: network.here.exposed() == {("tcp", port), ("udp", port), ("udp", 17670)})


def test_a_server_serves_metrics_on_all_addresses_if_its_file_asks_for_them(network: Network) -> None:
    network.serve("metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
    assert until(lambda: network.open_ports() == {2181, 2888, 7000})


def test_the_response_port_of_a_client_serves_no_requests(network: Network) -> None:
    network.other.start(QUORATE, "member", "--group", "plant.A", "--size", "1", "--listen", f"tcp://{OTHER}:5600",
                        "--trust-network", "--json").says('"joined"')
    network.here.start(QUORATE, "watch", "--connect", f"tcp://{OTHER}:5600").says("leader")
    assert {address for _, address, _ in network.here.sockets()} == {HERE}
    for port in until(network.open_ports):
        query = network.other.run(QUORATE, "status", "--connect", f"tcp://{HERE}:{port}", "--timeout-ms", "500")
        assert query.returncode == 69


@pytest.mark.parametrize("program", [
    [QUORATE, "doctor", "--expect", "1"],
    [sys.executable, "-c", "from quorate import riaps; riaps.Component().joinGroup('Feeder', 'A'); input()"],
    [sys.executable, "-c", "from tooz import coordination; "
                           "coordination.get_coordinator('quorate://workers', b'anna').start(); input()"],
], ids=["doctor", "riaps", "tooz"])
def test_the_other_programs_listen_only_on_the_loopback_by_default(network: Network, program: list[str]) -> None:
    if "tooz" in program[-1]:
        pytest.importorskip("tooz")
    network.here.start(*program)
    until(lambda: {protocol for protocol, _, _ in network.here.sockets()} == {"tcp", "udp"})
    assert network.here.exposed() == set() and network.open_ports() == set()
