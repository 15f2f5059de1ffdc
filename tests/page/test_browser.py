"""Tests the status page (`quorate page`) in Chromium."""

import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest
from browser import FAINT_TEXTS, SCREENS, Browser, webdriver
from pair import Pair
from plant import QUORATE, Plant, until
from proxy import Nginx, documented_location

WATCH_FOR_SUCCESSOR = """
    const leader = document.getElementById("leader"), victim = arguments[0];
    window.shownAt = null;
    new MutationObserver((changes, observer) => {
        if ([victim, "none", "?"].includes(leader.textContent)) return;
        window.shownAt = Date.now();
        observer.disconnect();
    }).observe(leader, {subtree: true, characterData: true});"""


def test_shows_the_successor_of_a_killed_leader_within_half_a_second(browser: Browser, plant: Plant) -> None:
    plant.start(["ada", "bob", "cleo"], timing=())
    page = plant.page()
    browser.driver.get(page.url)
    took: list[float] = []
    # Require four fast failovers in a row, within 16 attempts: a single one may be slow under load, or fast by chance.
    while len(took) < 4 or (max(took[-4:]) >= 0.5 and len(took) < 16):
        victim = page.is_well(3)["leader"]["name"]
        browser.shows("#leader", victim)
        browser.run(WATCH_FOR_SUCCESSOR, victim)
        killed_at = time.time()
        plant.kill(victim)
        took.append(until(lambda: browser.run("return window.shownAt")) / 1000 - killed_at)
        assert browser.text("#leader") in [*plant.members, "none"]
        until(lambda: browser.text("#elections"),
              lambda text: f"{victim} left or failed" in text or f"{victim} timed out" in text)
        plant.start([f"new-{len(took)}"], timing=())
        page.shows(lambda data: {member["name"] for member in data["members"]} == set(plant.members))
    print("from the kill until the page shows a successor:", ", ".join(f"{each * 1000:.0f} ms" for each in took))
    assert max(took[-4:]) < 0.5


def test_markup_in_data_is_shown_as_text(browser: Browser, plant: Plant) -> None:
    markup = "<b id=x>&amp;\"'<img src=x>"
    [member] = plant.start([markup], "--size", "1", "--vote", "yes")
    browser.driver.get(plant.page().url)
    for command in ("create /a", "request-vote majority 9000", "request-action majority 900 1000", "set-property p"):
        member.ask(f"{command} {markup}")
    for part in ("#leader", "#members .where", "#elections", "#votes h3", "#actions h3", "#registry", "#spoken"):
        browser.shows(part, markup)
    assert browser.run("return document.querySelectorAll('#x, b, img').length") == 0


def test_a_tree_collapsed_by_keyboard_stays_collapsed_after_an_update(browser: Browser, plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    ada.ask("create --parents /feeder/setpoint 0.97")
    browser.driver.get(plant.page().url)
    browser.shows("#registry", "0.97")
    focus = "const at = document.activeElement; return [at.tagName, at.textContent.split(' ')[0], at.parentNode.open]"

    def tab() -> Any:
        browser.press(webdriver.Keys.TAB)
        return browser.run(focus)
    until(tab, lambda at: at == ["SUMMARY", "feeder", True])
    browser.press(webdriver.Keys.ENTER)
    ada.ask("create --parents /before/it 1")
    ada.ask("set /feeder/setpoint 1.02")
    browser.shows("#registry", "1.02")
    assert browser.run(focus) == ["SUMMARY", "feeder", False]

    tree = browser.driver.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
    heard = {(node["role"]["value"], node["name"]["value"].lower()) for node in tree if not node["ignored"]}
    assert {("main", ""), ("status", ""), ("table", "elections"), ("region", "registry"), ("button", "dark")} <= heard


def test_marks_the_data_as_not_live_when_the_server_or_the_group_stops_responding(
    browser: Browser, plant: Plant
) -> None:
    plant.start(["ada"], "--size", "1")
    page = plant.page()
    browser.driver.get(page.url)

    def is_not_live(headline: str) -> None:
        browser.shows("#headline", headline)
        assert (browser.text("#pulse"), browser.text("#leader")) == ("Not live", "?")
        assert "leader" not in browser.text("#members")
    browser.shows("#headline", "All is well")
    page.process.send_signal(signal.SIGSTOP)
    is_not_live("This page is not live")
    page.process.send_signal(signal.SIGCONT)
    browser.shows("#headline", "All is well")
    plant.kill("ada")
    is_not_live("No member responds")
    page.process.kill()
    is_not_live("This page is not live")


def test_fits_small_and_large_screens_and_has_enough_contrast_in_both_themes(browser: Browser, plant: Plant) -> None:
    ada, bob, cleo = plant.start(["ada", "bob", "relay-at-the-far-end-of-the-feeder-" + "7" * 29], "--vote", "yes")
    page = plant.page()
    page.is_well(3)
    ada.ask("create --parents /feeder/setpoint " + "9" * 300)
    ada.ask("request-vote consensus 9000 " + "open" * 100)
    ada.ask("request-action consensus 1900 2000 close breaker 7")
    browser.driver.get(page.url)
    page.shows(lambda data: [each["fate"] for action in data["actions"] for each in action["members"]] == ["done"] * 3)
    # The killed members lose this action, and ada misses it once she is alone. Those warnings make the banner tall.
    ada.ask("request-action consensus 9000 600000 open breaker 8")
    page.shows(lambda data: len(data["actions"]) == 2 and all(len(each["members"]) == 3 for each in data["actions"]))
    browser.shows("#actions", "open breaker 8")
    for state, victim in {"well": None, "short": bob, "down": cleo}.items():
        if victim:
            plant.kill(victim.name)
            browser.shows("#headline", "Needs attention" if victim is bob else "No quorum")
        if victim is cleo:
            browser.shows("#problems", "lost the timed action")
        for _ in range(2):
            browser.run("document.getElementById('theme').click()")
            theme = browser.run("return document.documentElement.dataset.theme")
            assert browser.run(FAINT_TEXTS) == [], (state, theme)
            for screen, (width, height) in SCREENS.items():
                browser.resize(width, height)
                assert browser.run("return document.documentElement.scrollWidth") <= width, screen
                assert screen == "phone" or browser.run("return document.documentElement.scrollHeight") <= height
                browser.save_picture(f"{state}-{theme}-{screen}")


def test_breaks_no_word_and_cuts_no_number_on_a_laptop_or_a_phone(browser: Browser, plant: Plant) -> None:
    options = ("--clock", "realtime", "--clock-error-us", "100", "--listen", "tcp://127.100.100.101:0")
    inverter, relay, _ = plant.start(["inverter", "relay-1", "relay-2"], "--vote", "yes", *options)
    browser.driver.get(plant.page().url)
    browser.shows("#headline", "All is well")
    inverter.ask("create --parents /feeder/setpoint 230")
    inverter.ask("set-property location substation north")
    relay.ask("request-vote majority 9000 resynchronisation of the transformer")
    relay.ask("request-action consensus 900 1000 disconnect photovoltaics")
    for part, words in {"#actions": "Allowed", "#votes": "yes", "#registry": "230", "#members": "±"}.items():
        browser.shows(part, words)
    until(lambda: browser.run(SHOWN_PANELS), lambda shown: len(shown) == 5)
    browser.check_layout("words", phone=(390, 844), laptop=(1280, 720), wide=(1300, 800), desk=(1366, 768))


SHOWN_PANELS = """
    return [...document.querySelectorAll(".panel > div")].filter((at) => at.offsetParent).map((at) => at.id);"""


def test_shows_the_active_and_ready_programs_of_a_standby_group_as_they_fail(browser: Browser, pair: Pair) -> None:
    anna, bert = "pump-controller-01", "pump-controller-in-the-north-hall-02"
    page = pair.start(anna, bert)
    browser.driver.get(page.url)
    browser.shows("#headline", "All is well")
    browser.shows("#switchovers", "start")
    assert (browser.text("#active"), browser.text("#ready")) == (anna, bert)
    until(lambda: browser.run(SHOWN_PANELS), lambda shown: shown == ["switchovers", "elections", "paths"])
    browser.check_layout("pair-good")

    pair.break_program(anna)
    browser.shows("#headline", "No standby is ready")
    browser.shows("#active", bert)
    browser.shows("#members li.critical", "last exit: exit status 3")
    browser.shows("#switchovers", f"{anna} → {bert}crash")
    browser.check_layout("pair-yellow")

    pair.break_program(bert)
    browser.shows("#headline", "No program is active")
    pair.leave_lease_to_third(page)
    browser.shows("#elections tbody tr", "third")
    assert (browser.text("#active"), browser.text("#ready")) == ("none", "none")
    assert "third" not in browser.text("#glance") and "lease" not in browser.text("#members li:last-child")
    browser.shows("#members li:last-child", "thirdvotes only, runs no program")
    browser.check_layout("pair-red")

    pair.repair_program(anna)
    pair.command("maintenance", "off", anna)
    browser.shows("#active", anna)
    pair.third.ask("create /setpoint 1")
    until(lambda: browser.run(SHOWN_PANELS), lambda shown: "registry" in shown)
    page.process.kill()
    browser.shows("#headline", "This page is not live")
    assert (browser.text("#active"), browser.text("#ready")) == ("?", "?") and "active" not in browser.text("#members")
    browser.check_layout("pair-stale")


def test_shows_a_failover_with_a_vote_and_an_action_as_in_the_guide(browser: Browser, plant: Plant) -> None:
    first, _, _ = plant.start(["relay-1", "relay-2", "inverter"], "--vote", "yes")
    page = plant.page()
    page.is_well(3)
    browser.driver.get(page.url)
    first.ask("create --parents /feeder/setpoint 230")
    first.ask("create /feeder/mode grid")
    first.ask("request-vote majority 9000 open breaker 7")
    first.ask("request-action consensus 1900 2000 close breaker 7")
    page.shows(lambda data: data["actions"] and len(data["actions"][0]["members"]) == 3 and
               all(each["fate"] != "armed" for each in data["actions"][0]["members"]))
    victim = page.shows(lambda data: data["leader"])["leader"]["name"]
    plant.kill(victim)
    browser.shows("#members .critical", "gone since")
    browser.shows("#members .leads", "has lease")
    until(lambda: browser.text(".timeline .now"), lambda text: text and victim not in text and "<" not in text)
    assert "lost" not in browser.text("#actions") + browser.text("#verdict")
    browser.check_layout("page", guide=(1600, 900))


def test_works_in_an_iframe_behind_nginx_only_for_an_allowed_origin(
    browser: Browser, plant: Plant, nginx: Nginx, tmp_path: Path
) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    page = plant.page("--connect", ada.endpoint, "--allow-host", "scada.example",
                      "--allow-embedding", f"http://grafana.example:{nginx.port}")
    (tmp_path / "screen.html").write_text(f'<iframe src="http://scada.example:{nginx.port}/pump/"></iframe>')
    nginx.start(documented_location(page))

    browser.driver.get(f"http://other.example:{nginx.port}/screen.html")
    until(lambda: [line for line in browser.driver.get_log("browser") if "frame-ancestors" in line["message"]])

    browser.driver.get(f"http://grafana.example:{nginx.port}/screen.html")
    browser.driver.switch_to.frame(0)
    browser.shows("#headline", "All is well")
    ada.ask("create /setpoint 0.97")
    browser.shows("#registry", "0.97")
    page.process.kill()  # nginx now responds with 502
    browser.shows("#headline", "This page is not live")


def test_works_behind_the_documented_nginx_block_with_tls_and_a_password(
    browser: Browser, plant: Plant, nginx: Nginx, tmp_path: Path
) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    page = plant.page("--connect", ada.endpoint, "--allow-host", "scada.example")
    (tmp_path / "users").write_text("operator:{PLAIN}secret\n")
    nginx.start(documented_location(page) + 'auth_basic "plant"; auth_basic_user_file users;', tls=True)
    # A kiosk has the password in its address. The browser then remembers it, as it would from its dialogue.
    browser.driver.get(f"https://operator:secret@scada.example:{nginx.port}/pump/")
    browser.shows("#headline", "All is well")
    ada.ask("create /setpoint 0.97")
    browser.shows("#registry", "0.97")
    browser.driver.get(f"https://scada.example:{nginx.port}/pump")
    browser.shows("#registry", "0.97")
    nginx.end()
    browser.shows("#headline", "This page is not live")


def test_shows_the_browser_requirements_if_javascript_cannot_run(browser: Browser, plant: Plant) -> None:
    plant.start(["ada"], "--size", "1")
    page = plant.page()
    browser.driver.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": True})
    try:
        browser.driver.get(page.url)
    finally:
        browser.driver.execute_cdp_cmd("Emulation.setScriptExecutionDisabled", {"value": False})
    assert "a browser from 2018 or later" in browser.text("#verdict")
    browser.driver.get(page.url)
    browser.shows("#headline", "All is well")
    assert browser.text("#verdict") == "All is well"


def test_says_why_the_data_of_a_group_with_keys_is_hidden(browser: Browser, plant: Plant, tmp_path: Path) -> None:
    subprocess.run([QUORATE, "keygen", tmp_path / "key"], check=True, capture_output=True)
    keys = ("--key", str(tmp_path / "key"), "--authorized-keys", str(tmp_path))
    [ada] = plant.start(["ada"], "--size", "1", *keys)
    ada.ask("create /login swordfish")
    ada.vote(ada.ask("request-vote majority 60000 swordfish")["poll"], "yes")
    browser.driver.get(plant.page("--connect", ada.endpoint, *keys).url)
    browser.shows("#registry", "login hidden")
    browser.shows("#votes", "(topic hidden)")
    browser.shows("#data-hidden:not([hidden])", "--show-data")


@pytest.mark.filterwarnings("ignore:events of depot.A are waiting")
def test_shows_each_share_of_a_budget_and_the_holder_that_delays_a_lower_total(browser: Browser, plant: Plant) -> None:
    quorate = pytest.importorskip("quorate", reason="needs the Python package")
    timing = quorate.Timing(heartbeat=0.05, election_min=0.5, election_max=1.0, peer_timeout=5.0)
    wishes = {"charger-1": 16, "charger-2": 2**64 - 1, "<b>charger-3": 32}
    hosts, groups, budgets = [], [], []

    def dispatching(look: Any, active: list[Any]) -> Any:
        return lambda: [host.dispatch(0) for host in active] and look()
    try:
        for name, wish in wishes.items():
            seeds = [group.status().endpoint for group in groups]
            hosts.append(quorate.Coordinator(component=name, beacon="", seeds=seeds))
            groups.append(hosts[-1].join_group("depot", "A", size=3, timing=timing))
            budgets.append(quorate.Budget(groups[-1].registry(), "/<i>feed", total=100, floor=6, release_time=0.1,
                                          hold_time=2))
            budgets[-1].want(wish)
            until(lambda: groups[-1].status().endpoint)
        browser.driver.get(plant.page("--connect", groups[0].status().endpoint).url)

        def rows() -> list[list[str]]:
            cells = browser.texts("#budgets tbody th, #budgets tbody .number")
            return [cells[i:i + 3] for i in range(0, len(cells), 3)]
        until(dispatching(rows, hosts),
              lambda seen: seen == [["<b>charger-3", "32", "32"], ["charger-1", "16", "16"],
                                    ["charger-2", "52", "all"]])
        assert browser.text("#budgets h3") == "/<i>feed" and "100 of 100" in browser.text("#budgets")

        budgets[0].set_total(40)
        until(dispatching(lambda: browser.text("#budgets") + browser.text("#verdict"), [hosts[0], hosts[2]]),
              lambda text: all(each in text for each in ("charger-2 hung", "falling to 40", "does not follow")))
        assert browser.run("return document.querySelectorAll('b, i').length") == 0
        browser.check_layout("budget")
    finally:
        budgets.clear()
        for host in hosts:
            host.close()
