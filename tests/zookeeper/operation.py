"""Checks the four-letter commands, metrics, systemd notifications and logs of three servers, from the first start until
the quorum is lost."""

import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import urllib.request

import servers
import wire
from servers import await_that

UNIT = pathlib.Path(__file__).parents[2] / "packaging/quorate-serve@.service"
PAGE = pathlib.Path(__file__).parents[2] / "docs/reference/metrics.md"
# The metrics that collectd's ZooKeeper plugin reads.
OF_ALL = """avg_latency min_latency max_latency packets_received packets_sent num_alive_connections outstanding_requests
    znode_count watch_count ephemerals_count approximate_data_size open_file_descriptor_count
    max_file_descriptor_count""".split()
OF_LEADERS = "followers synced_followers pending_syncs last_proposal_size min_proposal_size max_proposal_size".split()


class Service:
    """A server started with the command from its unit file. The test receives its notifications in place of systemd."""

    def __init__(self, folder, number, port, lines, options=()):
        self.name = f"server-{number}"
        self.port = port
        served = servers.Served(f"{folder}/{number}", port, lines, number)
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.manager.bind(f"{folder}/manager-{number}")
        self.manager.setblocking(False)
        self.heard = ""
        self.errors = served.folder / "errors"
        command = re.search(r"^ExecStart=quorate (.*)", UNIT.read_text(), re.M)[1]
        arguments = command.replace("/etc/quorate/%i.cfg", str(served.settings)).split() + list(options)
        with self.errors.open("w") as errors:
            self.process = subprocess.Popen(
                [os.environ["QUORATE"], *arguments, "--metrics", "127.0.0.1:0"], stdout=subprocess.PIPE, stderr=errors,
                env={**os.environ, "NOTIFY_SOCKET": self.manager.getsockname(), "WATCHDOG_USEC": "400000"}, text=True)
        self.process.stdout.readline()
        self.url = self.process.stdout.readline().split()[-1]

    def has_told(self, part):
        try:
            while True:
                self.heard += self.manager.recv(4096).decode()
        except BlockingIOError:
            return part in self.heard

    def has_logged(self, part):
        return part in self.errors.read_text()

    def monitored(self):
        """Returns the values of `mntr`, or an empty dict if the server is not serving."""
        lines = wire.word(self.port, "mntr").splitlines()
        return dict(line[len("zk_"):].split("\t") for line in lines if line.startswith("zk_"))

    def scraped(self):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(self.url, timeout=30) as answer:
            lines = answer.read().decode().splitlines()
        return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if line[0] != "#")}


def at_leader(three, **wanted):
    """Waits until the leader's `mntr` has the `wanted` values, and returns the leader and all its values. The leader
    may change meanwhile on a busy machine."""
    def find():
        for each in three:
            values = each.monitored()
            if "leader_uptime" in values and all(values[name] == str(wanted[name]) for name in wanted):
                return each, values
        return None
    return await_that(find, f"no leader has {wanted}")


def first_server_answers_probes_before_it_has_a_quorum(first):
    assert wire.word(first.port, "ruok") == "imok"
    assert not servers.serves(first.port)
    for part in ("READY=1\n", "STATUS=does not serve clients", "WATCHDOG=1\n"):
        await_that(lambda: first.has_told(part), part)
    await_that(lambda: first.has_logged("does not serve clients"), "the log doesn't say so")
    await_that(lambda: first.scraped().get("quorum_size") == 3, "it has no metrics")


def mntr_and_metrics_report_correct_values(three):
    leader, _ = at_leader(three, followers=2, synced_followers=2, quorum_size=3, global_sessions=0)
    follower = next(each for each in three if each is not leader)
    await_that(lambda: follower.has_logged(f"serves clients as follower; {leader.name} leads") or
               leader is not at_leader(three)[0], "the log doesn't say who leads")
    client = await_that(lambda: (c := wire.Connection(follower.port, (0, bytes(16), 20000))).session and c,
                        "no session")
    for name, mode in (("/kept", 0), ("/a", 1), ("/b", 1)):
        body = wire.data(name) + wire.data("") + wire.access(wire.OPEN) + wire.number(mode)
        assert client.call(wire.CREATE, body)["err"] == 0
    _, values = at_leader(three, ephemerals_count=2, znode_count=7, global_sessions=1, pending_syncs=0)
    assert set(OF_ALL + OF_LEADERS) <= set(values), values
    assert len(wire.word(leader.port, "mntr")) < 4096, "collectd reads no more"
    assert int(values["cnt_fsynctime"]) > 0, values
    change = wire.data("/kept") + wire.data("x" * 9000) + wire.number(-1)
    await_that(lambda: client.call(wire.SET_DATA, change) and
               9000 < int(at_leader(three)[1]["max_proposal_size"]) < 9500, "the longest command has another size")
    await_that(lambda: follower.monitored().get("open_file_descriptor_count") ==
               str(len(os.listdir(f"/proc/{follower.process.pid}/fd")) + 1),
               "other descriptors than it has, and the word's")
    await_that(lambda: follower.scraped().get("ephemerals_count") == 2, "the metrics port lags")
    scraped = follower.scraped()
    assert set(OF_ALL) | {"updatelatency_count", 'quorate_members{group="zookeeper.ensemble"}'} <= set(scraped)
    page = PAGE.read_text()
    for name in values:
        assert f"`{name}`" in page or f"`{name[len('cnt_'):]}`" in page, f"{PAGE} lacks {name}"
    assert client.call(wire.CLOSE)["err"] == 0
    at_leader(three, ephemerals_count=0, global_sessions=0)


def excess_connections_are_counted_and_logged_once(server):
    held = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(20)]
    await_that(lambda: server.scraped()["connection_rejected"] >= 15, "they aren't counted")
    await_that(lambda: server.has_logged("127.0.0.1: too many connections from that address (maxClientCnxns is 5)"),
               "not told")
    assert server.errors.read_text().count("too many connections") == 1
    for each in held:
        each.close()
    await_that(lambda: wire.word(server.port, "ruok") == "imok", "it takes no connections any more")


def losing_the_quorum_disconnects_clients_and_notifies_systemd(three):
    leader, _ = at_leader(three, synced_followers=2)
    last, other = (each for each in three if each is not leader)
    other.process.kill()
    at_leader([leader, last], followers=1, synced_followers=1)
    await_that(lambda: servers.serves(last.port), "it doesn't serve")
    expired = last.scraped()["sessionless_connections_expired"]
    # A stopped leader keeps its connections open, so the last server considers it alive for a while.
    leader.process.send_signal(signal.SIGSTOP)
    os.waitpid(leader.process.pid, os.WUNTRACED)
    assert wire.Connection(last.port).session is None
    assert wire.word(last.port, "ruok") == "imok"
    await_that(lambda: last.has_told("STATUS=does not serve clients: no quorum is reachable"), "systemd isn't told")
    uptime = last.scraped()["uptime"]
    await_that(lambda: last.scraped()["uptime"] > uptime, "the metrics stand still")
    assert last.scraped()["sessionless_connections_expired"] == expired, "the client was held until its time was over"
    last.process.terminate()
    assert last.process.wait(30) == 0
    assert last.has_told("STOPPING=1\n")


def error_message_names_the_invalid_option(folder):
    served = servers.Served(f"{folder}/alone", servers.free_ports(1)[0])
    for option in ("--log", "--metrics", "--trust-refusals"):
        ended = subprocess.run([os.environ["QUORATE"], "serve", str(served.settings), option, "nonsense"],
                               capture_output=True, text=True, timeout=60)
        assert ended.returncode == 64 and option in ended.stderr, ended


def start_three(folder, started, options=()):
    """Starts the servers of an ensemble one by one. Yields each, after adding it to `started`."""
    folder = tempfile.mkdtemp(dir=folder)
    ports = servers.free_ports(6)
    lines = ["maxClientCnxns=5", *(f"server.{i + 1}=127.0.0.1:{ports[3 + i]}:{ports[3 + i]}" for i in range(3))]
    for i in range(3):
        started.append(Service(folder, i + 1, ports[i], lines, options))
        yield started[-1]


def refusal_triggers_the_election_only_if_trusted(folder, started):
    metric = 'quorate_leader_changes_total{group="zookeeper.ensemble",trigger="%s"}'
    for options, trigger in (([], "leader_dead"), (["--trust-refusals", "false"], "timeout")):
        survivors = list(start_three(folder, started, options))
        leader, _ = at_leader(survivors, synced_followers=2)
        survivors.remove(leader)

        def elections(trigger):
            return sum(each.scraped().get(metric % trigger, 0) for each in survivors)

        before = elections(trigger)
        leader.process.kill()
        await_that(lambda: elections(trigger) > before, f"no election was triggered by {trigger}")
        assert trigger == "leader_dead" or elections("leader_dead") == 0
        for each in survivors:
            each.process.kill()


def main(folder, started):
    starting = start_three(folder, started)
    three = [next(starting)]
    first_server_answers_probes_before_it_has_a_quorum(three[0])
    three += starting
    mntr_and_metrics_report_correct_values(three)
    excess_connections_are_counted_and_logged_once(three[0])
    losing_the_quorum_disconnects_clients_and_notifies_systemd(three)
    error_message_names_the_invalid_option(folder)
    refusal_triggers_the_election_only_if_trusted(folder, started)


with tempfile.TemporaryDirectory(prefix="zookeeper_") as room:
    started = []
    try:
        main(room, started)
    finally:
        for service in started:
            service.process.kill()
            service.process.wait()
            print(service.errors.read_text())
