"""Tests in Chromium how the page shows the holders of a budget."""

import os
import subprocess

from browser import Browser
from plant import QUORATE, Json, Page, Plant, until

NAMES = [f"fastcharger{i}" for i in range(1, 6)]
# A script that records every sum and number of rows that the panel shows from now on.
RECORD_SUMS = """
    const panel = document.getElementById("budgets");
    window.seen = [];
    new MutationObserver(() => seen.push([parseInt(panel.querySelector(".entry .aside").textContent),
                                          panel.querySelectorAll("tbody tr").length]))
        .observe(panel, {subtree: true, childList: true, characterData: true});"""


def shares(browser: Browser) -> list[str]:
    return browser.texts("#budgets tbody .number")[::2]


def records(data: Json) -> set[str]:
    return {node["name"] for node in data["registry"]["nodes"] if node["name"].startswith("share-")}


class Depot:
    """Runs five holders, and shows their page once they share the whole total."""

    def __init__(self, browser: Browser, plant: Plant, **timeouts: str) -> None:
        self.plant = plant
        self.seeds: list[str] = []
        self.holders = {name: self.start(name, timeout=timeouts.get(name, "none")) for name in NAMES}
        self.page: Page = plant.page("--connect", self.seeds[0])
        browser.driver.get(self.page.url)
        until(lambda: shares(browser), lambda seen: seen == ["80"] * 5)

    def start(self, name: str, floor: int = 6, timeout: str = "none") -> "subprocess.Popen[bytes]":
        process = subprocess.Popen([os.environ["QUORATE_HOLDER"], name, str(floor), timeout, *self.seeds],
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.plant.processes.append(process)
        assert process.stdout
        self.seeds.append(process.stdout.readline().decode().strip())
        return process

    def toggle_sleep(self, name: str) -> None:
        pipe = self.holders[name].stdin
        assert pipe
        pipe.write(b"\n")


def badges(browser: Browser) -> dict[str, str]:
    return {row.partition(" ")[0]: row.partition(" ")[2] for row in browser.texts("#budgets tbody th")}


def test_marks_the_holders_that_are_silent_or_refused(browser: Browser, plant: Plant) -> None:
    healthy, busy, sleeper, timed, refused = NAMES
    depot = Depot(browser, plant, **{busy: "0", timed: "2"})
    for name in (busy, sleeper):
        depot.toggle_sleep(name)
    # No share has to move, so only the silence shows.
    browser.shows("#problems", f'{sleeper}, a holder of "/depot/feed", is silent')
    until(lambda: badges(browser), lambda seen: seen == {**dict.fromkeys(NAMES, ""), sleeper: "silent"})
    status = subprocess.check_output([QUORATE, "status", "--connect", depot.seeds[0]], text=True)
    assert f"{sleeper}: share 80, wants 200, silent" in status and "health       warning" in status

    for name in (busy, sleeper, timed):
        depot.toggle_sleep(name)
    # The group has freed this holder's share, and has no record of it any more.
    depot.page.shows(lambda data: {"name": timed, "want": 0, "share": 6, "hung": False, "gone": False, "silent": True}
                     in data["budgets"][0]["holders"])
    until(lambda: badges(browser), lambda seen: seen == {**dict.fromkeys(NAMES, ""), timed: "silent"})
    browser.shows("#problems", f'{timed}, a holder of "/depot/feed", is silent')

    depot.holders[refused].kill()
    depot.start(refused, floor=7)
    browser.shows("#problems", f'{refused} gets nothing from the budget "/depot/feed": floor is 7')
    browser.shows("#budgets", f"{refused} refused")
    browser.check_layout("holders", laptop=(1280, 720), desk=(1366, 768))


def test_lists_a_restarted_holder_once_and_keeps_the_panel_while_all_are_down(browser: Browser, plant: Plant) -> None:
    depot = Depot(browser, plant)
    before = depot.page.shows(lambda data: data["health"] == "good" and len(records(data)) == 5)
    assert not browser.run("return document.getElementById('registry').offsetParent")

    browser.run(RECORD_SUMS)
    leader = before["leader"]["name"]
    depot.holders[leader].kill()
    depot.start(leader)
    depot.page.shows(lambda data: len(records(data)) == 5 and records(data) != records(before))
    until(lambda: shares(browser), lambda seen: seen == ["80"] * 5)
    sums, rows = zip(*browser.run("return window.seen"))
    assert (max(sums), max(rows)) == (400, 5)

    # With these, the page shows six panels.
    [console] = plant.start(["operatorconsole"], "--role", "observer", "--size", "5", "--vote", "yes",
                            "--heartbeat-ms", "50", *(f"--seed={seed}" for seed in depot.seeds))
    console.ask("create --parents /depot/tariff 0.31")
    console.ask("request-vote majority 9000 open breaker 7")
    console.ask("request-action majority 9000 3600000 close breaker 7")
    browser.shows("#actions", "waiting")
    browser.shows("#registry", "tariff")
    assert browser.texts("#registry .name") == ["depot", "feed", "tariff"]
    browser.check_layout("depot", laptop=(1280, 720), desk=(1366, 768))

    for process in plant.processes:
        if process is not depot.page.process:
            process.kill()
    browser.shows("#headline", "No member responds")
    assert browser.run("return document.getElementById('budgets').offsetParent !== null")
    assert "last known shares" in browser.text("#budgets") and len(shares(browser)) == 5
    browser.check_layout("depot-down", laptop=(1280, 720), desk=(1366, 768))
