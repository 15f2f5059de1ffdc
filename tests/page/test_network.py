"""The traffic that `quorate page` causes in a large group, and the failures that it must still notice there."""

import signal
import time

from network import Network
from plant import Page, Plant, until
from test_data import conditions, problems

SLOW = ("--heartbeat-ms", "500", "--election-min-ms", "2000", "--election-max-ms", "3000", "--peer-timeout-ms", "60000")


def test_a_group_of_50_causes_less_than_300_kb_a_second(network: Network, plant: Plant) -> None:
    host = network.left
    members = plant.start([f"relay-{i}" for i in range(50)], "--size", "50", "--trust-network",
                          "--listen", f"tcp://{host.router}:0", timing=SLOW)
    page = Page(plant.run("page", "--connect", members[0].endpoint, "--listen", f"{host.address}:0",
                          prefix=host.prefix))
    leader = page.is_well(50)["leader"]["name"]

    def bytes_per_second() -> float:
        """Averages over 1 MB, in which every member has a turn. A busy machine only lowers the result."""
        began, before = time.monotonic(), host.traffic()
        after = until(host.traffic, lambda now: now > before + 1e6)
        return (after - before) / (time.monotonic() - began)
    # The first megabytes include the queries for each member's history.
    print(f"{until(bytes_per_second, lambda rate: rate < 300e3) / 1000:.0f} kB/s")

    frozen, killed = [member for member in members if member.name != leader][-2:]
    frozen.process.send_signal(signal.SIGSTOP)
    page.shows(lambda data: conditions(data)[frozen.name] != "well" and frozen.name in problems(data))
    plant.kill(killed.name)
    page.shows(lambda data: conditions(data)[killed.name] == "gone")
    plant.kill(leader)
    page.shows(lambda data: data["leader"] and data["leader"]["name"] != leader and data["leader"]["may_act"])
