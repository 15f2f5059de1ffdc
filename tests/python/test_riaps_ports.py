"""quorate.riaps: request ports and inside ports. The test's thread uses the ports that have no handler."""

import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from members import CALM, PATIENCE, Program, enter_own_network, free_beacon, until

import quorate
from quorate import riaps
from quorate.riaps import Component, OperationError, PortError
from quorate.riaps.component import start_together
from quorate.riaps.model import Model
from quorate.riaps.requests import MAX_HELD

KINDS = ["req", "clt", "qry"]
MODEL = """
app Plant {
    message Q; message R;
    component Asker { req req : (Q, R) timed; clt clt : (Q, R); qry qry : (Q, R) within 5 msec; }
    component Doubler { rep rep : (Q, R) timed; srv srv : (Q, R); ans ans : (Q, R); }
    device Device { inside inner; pub out : Q; }
    component Display { sub inp : Q; }
    actor Client { { asker : Asker; } }
    actor Server { { doubler : Doubler; } }
    actor Both { { asker : Asker; doubler : Doubler; } }
    actor LocalClient { local Q, R; { asker : Asker; } }
    actor LocalServer { local Q, R; { doubler : Doubler; } }
    actor Internal { internal Q, R; { asker : Asker; doubler : Doubler; } }
    actor Mixed { local Q; { asker : Asker; } }
    actor Viewer { { display : Display; } }
    actor Hardware { { device : Device; } }
}
"""
DOUBLER = """
from riaps.run.comp import Component
class Doubler(Component):
    def on_rep(self): self.rep.send_pyobj(2 * self.rep.recv_pyobj())
    def on_srv(self): self.srv.send_pyobj(2 * self.srv.recv_pyobj())
    def on_ans(self): self.ans.send_pyobj(2 * self.ans.recv_pyobj())
"""


class Doubler(Component):
    """Replies with twice the request. It leaves the reply to a negative request to the test."""

    def __init__(self) -> None:
        super().__init__()
        self.requests: list[int] = []
        for name in ("rep", "srv", "ans"):
            setattr(self, f"on_{name}", lambda name=name: self.serve(getattr(self, name)))

    def serve(self, port: Any) -> None:
        self.requests.append(request := port.recv_pyobj())
        if request >= 0:
            port.send_pyobj(2 * request)


class Plant:
    def __init__(self) -> None:
        self.beacon = free_beacon()
        self.timing = CALM
        self.components: list[Component] = []
        self.programs: list[Program] = []

    def prepare_partition(self) -> None:
        if not enter_own_network():
            pytest.skip("a partition needs a network namespace")
        self.timing = quorate.Timing(peer_timeout=1.0)

    def actor(self, name: str, host: str = "here", **classes: type[Component]) -> Any:
        """Starts an actor in this process, and returns its component, or a list if it has several."""
        riaps.configure(beacon=self.beacon, timing=self.timing, app="Plant")
        instances = Model(MODEL).instances(name, {}, host)
        made = [{"doubler": Doubler, **classes}.get(each.name, Component)() for each in instances]
        self.components += made
        start_together([(component, each.ports) for component, each in zip(made, instances)])
        for component in made:
            for port in component._riaps.ports.values():
                port.set_recv_timeout(PATIENCE)
        return made if len(made) > 1 else made[0]


@pytest.fixture
def plant() -> Iterator[Plant]:
    made = Plant()
    yield made
    for component in made.components:
        riaps.stop(component)
    for program in made.programs:
        program.process.kill()
        program.status()


def cut() -> None:
    """Drops every packet. Call it only after Plant.prepare_partition()."""
    subprocess.run(["nft", "table inet cut { chain in { type filter hook input priority 0; policy drop; }; }"],
                   check=True)


def heal() -> None:
    subprocess.run(["nft", "delete table inet cut"], check=True)


def ports(client: Component, servers: int = 1) -> list[Any]:
    """Returns the three client ports, once each has that many servers."""
    all_ = [getattr(client, kind) for kind in KINDS]
    until(lambda: all(port.connected() == servers for port in all_))
    return all_


def exchange(port: Any, request: int) -> int:
    assert port.send_pyobj(request) is True
    return port.recv_pyobj()


def fails(errno: int, call: Any, *arguments: object) -> None:
    with pytest.raises(PortError) as raised:
        call(*arguments)
    assert raised.value.errno == errno


def times_out(port: Any) -> None:
    port.set_recv_timeout(0.1)
    fails(PortError.EAGAIN, port.recv)
    port.set_recv_timeout(PATIENCE)


def test_a_port_that_never_had_a_server_sends_and_receives_nothing(plant: Plant) -> None:
    for port in ports(plant.actor("Client"), 0):
        assert (port.send(b"x"), port.recv(), port.recv_pyobj()) == (False, None, None)
        with pytest.raises(OperationError):
            port.set_recv_timeout(-1.0)


def test_an_actors_ports_are_connected_at_activation_even_without_a_beacon(plant: Plant) -> None:
    calls = []

    class Asker(Component):
        def handleActivate(self) -> None:
            self.req.send_pyobj(1)
            self.qry.send_pyobj(2)
            calls.append(("clt", exchange(self.clt, 3)))  # the other two replies arrive meanwhile

        def on_req(self) -> None:
            calls.append(("req", self.req.recv_pyobj()))

        def on_qry(self) -> None:
            calls.append(("qry", self.qry.recv_pyobj()))

    plant.beacon = ""
    before = time.time()
    asker, doubler = plant.actor("Both", asker=Asker)
    until(lambda: len(calls) == 3)
    assert calls[0] == ("clt", 6) and sorted(calls[1:]) == [("qry", 4), ("req", 2)]
    times = [port() for each in (doubler.rep, asker.req) for port in (each.get_sendTime, each.get_recvTime)]
    assert [before, *times] == sorted([before, *times])


def test_requests_go_to_the_servers_in_turn(plant: Plant) -> None:
    servers = [plant.actor("Server"), plant.actor("Server")]
    for port in ports(plant.actor("Client"), 2):
        assert [exchange(port, number) for number in range(4)] == [0, 2, 4, 6]
    assert [len(server.requests) for server in servers] == [6, 6]


def test_clt_must_alternate_and_req_gets_only_the_latest_reply(plant: Plant) -> None:
    asker, doubler = plant.actor("Both")
    fails(PortError.EPROTO, doubler.srv.send, b"unasked")
    for client, server in ((asker.clt, doubler.srv), (asker.req, doubler.rep)):
        doubler.requests.clear()
        fails(PortError.EPROTO, client.recv)
        client.send_pyobj(-1)
        times_out(client)
        if client is asker.clt:
            fails(PortError.EPROTO, client.send, b"too early")
            client.reset()
        client.send_pyobj(2)
        times_out(client)
        assert until(lambda: doubler.requests) == [-1], "the second request waits for the reply to the first"
        fails(PortError.EPROTO, server.recv)
        server.send_pyobj("late")
        assert client.recv_pyobj() == 4


def test_a_server_continues_after_its_handler_has_raised(plant: Plant) -> None:
    asker, _ = plant.actor("Both")
    asker.req.send(b"no pickle")
    assert exchange(asker.req, 1) == 2


def test_a_query_has_any_number_of_answers(plant: Plant) -> None:
    server, first, second = plant.actor("Server"), plant.actor("Client"), plant.actor("Client")
    ports(first), ports(second)
    for round_ in range(1, 11):  # more unanswered queries than a member may have outstanding requests
        for _ in range(500):
            first.qry.send_pyobj(-1)
        until(lambda: len(server.requests) == 500 * round_)
    identity = server.ans.get_identity()
    for number in range(300):
        second.qry.send_pyobj(number)
    assert [second.qry.recv_pyobj() for _ in range(300)] == list(range(0, 600, 2))
    server.ans.set_identity(identity)
    for answer in "abc":
        server.ans.send_pyobj(answer)
    assert [first.qry.recv_pyobj() for _ in range(3)] == list("abc")
    riaps.stop(first)
    until(lambda: len(server.ans._peers) == 1)
    fails(PortError.EROUTE, server.ans.send, b"gone")
    server.ans.identity = b"unknown"
    fails(PortError.EROUTE, server.ans.send, b"x")


def test_scopes_keep_requests_on_their_host_or_in_their_actor(plant: Plant) -> None:
    others = [plant.actor("LocalServer", "there"), plant.actor("Server")]
    near, client = plant.actor("LocalServer"), plant.actor("LocalClient")
    inner_client, inner = plant.actor("Internal")
    until(lambda: all(len(each._riaps.application.shown("advert:riaps-servers")) == 12 for each in plant.components))
    assert [exchange(port, 1) for port in ports(client) + ports(inner_client)] == [2] * 6
    assert [len(server.requests) for server in (near, inner, *others)] == [3, 3, 0, 0]
    with pytest.raises(riaps.BuildError, match="must have the same scope"):
        plant.actor("Mixed")


def test_stopping_ends_a_handlers_wait_for_a_reply(plant: Plant) -> None:
    errors = []

    class Asker(Component):
        def on_qry(self) -> None:
            self.clt.set_recv_timeout(None)
            with pytest.raises(PortError) as raised:
                exchange(self.clt, -1)
            errors.append(raised.value.errno)

    asker, doubler = plant.actor("Both", asker=Asker)
    asker.qry.send_pyobj(1)
    until(lambda: -1 in doubler.requests)
    riaps.stop(asker)
    assert errors == [PortError.ETERM]


def test_a_request_to_a_dead_server_times_out_and_a_restarted_one_is_found(plant: Plant, tmp_path: Path) -> None:
    (tmp_path / "plant.riaps").write_text(MODEL)
    (tmp_path / "Doubler.py").write_text(DOUBLER)
    client = plant.actor("Client")
    for _ in range(2):
        plant.programs.append(Program(sys.executable, "-m", "quorate.riaps", tmp_path / "plant.riaps", "Server",
                                      "--beacon", plant.beacon, "--election-min-ms=500", "--election-max-ms=1000",
                                      "--peer-timeout-ms=5000"))
        assert [exchange(port, 21) for port in ports(client)] == [42] * 3
        plant.programs[-1].process.kill()
        plant.programs[-1].status()
        for servers in (None, 0):  # before and after the client has noticed
            for port in ports(client, servers) if servers == 0 else [client.req, client.clt, client.qry]:
                assert port.send_pyobj(1) is True
                times_out(port)
            client.clt.reset()


def test_a_server_serves_a_restarted_client(plant: Plant) -> None:
    server = plant.actor("Server")
    for _ in range(2):
        client = plant.actor("Client")
        assert [exchange(port, 21) for port in ports(client)] == [42] * 3
        riaps.stop(client)
    assert server.requests == [21] * 6


@pytest.mark.parametrize("lost", ["request", "reply", "neither"])
def test_an_exchange_completes_once_after_a_partition(plant: Plant, lost: str) -> None:
    plant.prepare_partition()
    server, client = plant.actor("Server"), plant.actor("Client")
    all_ = ports(client)
    if lost == "reply":
        assert all(port.send_pyobj(-1) for port in all_)
        until(lambda: len(server.requests) == 3)
    cut()
    if lost == "neither":  # the client sends only after it has evicted the server
        ports(client, 0)
    if lost == "reply":
        assert all(port.send_pyobj(42) for port in (server.rep, server.srv, server.ans))
    else:
        assert all(port.send_pyobj(21) for port in all_)
    ports(client, 0)
    until(lambda: server.ans._exchange.application.core.size() == 1)
    heal()
    assert [port.recv_pyobj() for port in all_] == [42] * 3
    assert [exchange(port, 1) for port in ports(client)] == [2] * 3
    assert server.requests == [-1 if lost == "reply" else 21] * 3 + [1] * 3


def test_queries_and_answers_wait_for_the_end_of_a_partition_up_to_a_limit(plant: Plant) -> None:
    plant.prepare_partition()
    server, client = plant.actor("Server"), plant.actor("Client")
    assert exchange(ports(client)[2], 0) == 0
    cut()
    assert all(client.qry.send_pyobj(-1) and server.ans.send_pyobj("in flight") for _ in range(10))
    until(lambda: client.qry._exchange.departed and server.ans._exchange.departed)
    for port, errno in ((client.qry, PortError.EAGAIN), (server.ans, PortError.EROUTE)):
        sent = 0
        with pytest.raises(PortError) as raised:
            while sent <= MAX_HELD:
                sent += port.send_pyobj(-2 - sent)
        assert raised.value.errno == errno and sent >= MAX_HELD - 10
        port.expected = list(range(-2, -2 - sent, -1))
    heal()
    assert [client.qry.recv_pyobj() for _ in range(10)] == ["in flight"] * 10
    assert [client.qry.recv_pyobj() for _ in server.ans.expected] == server.ans.expected
    ports(client)
    until(lambda: not client.qry._exchange.departed)
    assert exchange(client.qry, 1) == 2
    assert server.requests == [0, *[-1] * 10, *client.qry.expected, 1]


def test_local_ports_of_two_machines_with_one_name_do_not_connect(monkeypatch: pytest.MonkeyPatch) -> None:
    def channels(host: str | None) -> set[str]:
        return {channel for _, channel in Model(MODEL).instances("LocalClient", {}, host)[0].ports.clients.values()}

    here = channels(None) | channels("localhost")
    monkeypatch.setattr("quorate.riaps.model._machine", lambda: "/another")
    assert not here & (channels(None) | channels("localhost"))


@pytest.mark.parametrize("right, wrong, problem", [
    ("asker : Asker; doubler", "asker : Asker doubler", "invalid instance `asker : Asker`"),
    ("clt clt : (Q, R);", "timer clock 0.5 sec;", "port `timer clock 0.5 sec`"),
    ("clt clt : (Q, R);", "timer clock 300", "port `timer clock 300 qry"),
    ("clt clt : (Q, R)", "clt clt : (Qq, R)", "message Qq, which the model does not declare"),
])
def test_a_typo_in_a_model_is_refused(right: str, wrong: str, problem: str) -> None:
    with pytest.raises(riaps.BuildError, match=problem):
        Model(MODEL.replace(right, wrong)).instances("Both", {})


def test_an_inside_port_may_be_declared_default() -> None:
    [device] = Model(MODEL.replace("inside inner;", "inside inner default;")).instances("Hardware", {})
    assert device.ports.insides == ["inner"]


def test_an_inside_port_connects_each_thread_of_a_device_also_after_a_restart(plant: Plant) -> None:
    zmq = pytest.importorskip("zmq")

    class Worker(threading.Thread):
        """Sends 2,000 messages, which exceeds ZeroMQ's queue, and then records what it receives."""

        def __init__(self, port: Any) -> None:
            super().__init__()
            self.plug, self.received, self.calls = port.setupPlug(self), [], []

        def run(self) -> None:
            for number in range(2000):
                self.plug.send_pyobj((self.name, number))
            poller = zmq.Poller()
            poller.register(self.plug, zmq.POLLIN)
            while "terminate" not in self.calls:
                if poller.poll(10):
                    self.received.append(self.plug.recv_pyobj())
            self.plug.close()

        def activate(self) -> None:
            self.calls.append("activate")

        def terminate(self) -> None:
            self.calls.append("terminate")

    class Device(Component):
        def handleActivate(self) -> None:
            self.workers = [Worker(self.inner), Worker(self.inner)]
            self.inner.set_identity(self.inner.get_plug_identity(self.workers[1].plug))
            self.inner.send_pyobj("first")
            self.inner.activate()
            for worker in self.workers:
                worker.start()

        def on_inner(self) -> None:
            name, number = self.inner.recv_pyobj()
            if number % 1000 == 999:
                self.inner.send_pyobj(name)

    for _ in range(2):
        device = plant.actor("Hardware", device=Device)
        one, other = device.workers
        until(lambda: (one.received, other.received) == ([one.name] * 2, ["first", other.name, other.name]))
        times_out(device.inner)
        with pytest.raises(OperationError, match="already has a plug"):
            device.inner.setupPlug(one)
        riaps.stop(device)
        assert one.calls == other.calls == ["activate", "terminate"]


def test_a_device_keeps_its_threads_in_a_partition_and_is_heard_after_it_and_after_a_restart(plant: Plant) -> None:
    pytest.importorskip("zmq")
    plant.prepare_partition()
    relayed, shown = [], []

    class Device(Component):
        def on_inner(self) -> None:
            relayed.append(self.inner.recv())
            self.out.send(relayed[-1])

    class Display(Component):
        def on_inp(self) -> None:
            shown.append(self.inp.recv())

    display = plant.actor("Viewer", display=Display)
    for run in (b"first", b"second"):
        device = plant.actor("Hardware", device=Device)
        with device.inner.setupPlug(threading.current_thread()) as plug:
            until(lambda: plug.send(run) or run in shown)
            if run == b"first":
                cut()
                until(lambda: display.inp.connected() == 0)
                plug.send(b"cut")
                until(lambda: b"cut" in relayed)
                heal()
                until(lambda: plug.send(b"healed") or b"healed" in shown)
        riaps.stop(device)


def test_an_inside_port_names_the_missing_package(plant: Plant, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "zmq", None)
    with pytest.raises(riaps.BuildError, match="python3-zmq"):
        plant.actor("Hardware")
