"""Tests the page in Chromium while a router partitions the group. `quorate page` reaches both sides."""

from collections.abc import Iterator

import pytest
from browser import Browser
from network import Host, Network
from plant import Plant, until


@pytest.fixture(scope="module", autouse=True)
def router(network: Network) -> None:
    """Creates the network first, so that Chromium starts in it."""


@pytest.fixture(autouse=True)
def heal(network: Network) -> Iterator[None]:
    yield
    network.forward(True)


def start(plant: Plant, host: Host, names: list[str], *options: str) -> None:
    plant.start(names, "--listen", f"tcp://{host.address}:0", "--trust-network", *options, prefix=host.prefix)


def test_follows_the_majority_when_the_leader_is_cut_off(browser: Browser, plant: Plant, network: Network) -> None:
    start(plant, network.left, ["ada"], "--size", "3", "--priority", "1")
    start(plant, network.right, ["bob", "cleo"], "--size", "3")
    browser.driver.get(plant.page().url)
    until(lambda: (browser.text("#headline"), browser.text("#leader")), lambda seen: seen == ("All is well", "ada"))

    network.forward(False)
    browser.shows("#problems", "ada is running but is not in the group")
    until(lambda: (browser.text("#headline"), browser.text("#leader"), browser.texts("#members .critical .name")),
          lambda seen: seen[0] == "Needs attention" and seen[1] in ("bob", "cleo") and seen[2] == ["ada"])
    browser.check_layout("partition")

    network.forward(True)
    until(lambda: (browser.text("#alive"), browser.text(".timeline .now bdi"), browser.texts("#members .critical")),
          lambda seen: seen == ("3", "ada", []))


def test_shows_a_split_brain_if_both_sides_elect_a_leader(browser: Browser, plant: Plant, network: Network) -> None:
    options = ("--size", "3", "--refound-after-ms", "2000")
    start(plant, network.left, ["ada", "bob"], *options)
    start(plant, network.right, ["cleo"], *options)
    page = plant.page()
    page.is_well(3)
    browser.driver.get(page.url)
    network.forward(False)
    browser.shows("#members .critical .name", "cleo")
    # With a fourth member, each side has a majority of the planned three.
    start(plant, network.right, ["dan"], *options)
    browser.shows("#headline", "Split brain")
    assert browser.run("return document.body.dataset.health") == "critical"


def test_warns_about_the_other_side_of_a_leaderless_group(browser: Browser, plant: Plant, network: Network) -> None:
    start(plant, network.left, ["ada", "bob", "cleo"], "--kind", "membership")
    start(plant, network.right, ["dan"], "--kind", "membership")
    page = plant.page()
    page.is_well(4)
    browser.driver.get(page.url)
    network.forward(False)
    browser.shows("#problems", "dan is running but is not in the group")
    network.forward(True)
    until(lambda: (browser.text("#headline"), browser.text("#alive")), lambda seen: seen == ("All is well", "4"))
