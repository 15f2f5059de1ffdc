"""Tests in Chromium that the page shows no failure as a success."""

import json
import signal
import subprocess
import time
from pathlib import Path

import pytest
from browser import Browser
from plant import PATIENCE, QUORATE, Json, Member, Page, Plant, Site, until

THREE = ["ada", "bob", "cleo"]


def show(browser: Browser, plant: Plant, alive: int) -> Page:
    page = plant.page()
    page.is_well(alive)
    browser.driver.get(page.url)
    return page


def kill_all(browser: Browser, plant: Plant) -> list[Member]:
    members = list(plant.members.values())
    # A member that outlived the others for a moment would report their loss.
    for member in members:
        member.process.send_signal(signal.SIGSTOP)
    for member in members:
        plant.kill(member.name)
    browser.shows("#headline", "No member responds")
    return members


def restart_page(browser: Browser, plant: Plant, page: Page) -> Page:
    page.process.kill()
    page = plant.page()
    browser.driver.get(page.url)
    return page


def agree(page: Page, requester: Member, in_ms: int, topic: str) -> None:
    voters = len(page.shows(bool)["members"])
    requester.ask(f"request-action consensus {min(in_ms - 100, 15000)} {in_ms} {topic}")
    page.shows(lambda data: [len(each["members"]) for each in data["actions"] if each["topic"] == topic]
               == [voters])


def time_of_day(milliseconds: int) -> str:
    return time.strftime("%H:%M:%S", time.localtime(milliseconds // 1000))


def await_outage_of_a_second(page: Page) -> None:
    page.shows(lambda data: not data["timeline"][0]["leader"] and
               data["updated_ms"] > data["timeline"][0]["from_ms"] + 1000)


def test_an_action_and_a_leader_are_lost_when_all_volatile_members_restart(browser: Browser, plant: Plant) -> None:
    ada, _, _ = plant.start(THREE, "--vote", "yes")
    page = show(browser, plant, 3)
    agree(page, ada, 3600000, "close breaker 7")
    browser.shows("#actions .badge", "agreed")
    former = page.is_well(3)["leader"]["name"]
    members = kill_all(browser, plant)
    await_outage_of_a_second(page)
    for member in members:
        plant.restart(member, "--vote", "yes")

    browser.shows("#actions .badge.critical", "lost")
    browser.shows("#problems", 'ada, bob and cleo lost the timed action "close breaker 7"')
    browser.shows("#elections table", "founded again")
    until(lambda: browser.texts(".timeline bdi"),
          lambda names: [former, "no leader"] in (names[i:i + 2] for i in range(3)) and names[-1] in THREE)
    assert "<" not in browser.text(".timeline .gap")

    # A later success does not remove the warning.
    page.shows(lambda data: data.get("alive") == 3 and data["may_fail"] == 1)
    plant.members["ada"].ask("request-action majority 900 1000 open breaker 8")
    page.shows(lambda data: len(data["actions"]) == 2 and data["actions"][0]["outcome"] != "open" and
               data["actions"][0]["state"] != "armed" and "close breaker 7" in str(data["problems"]))
    browser.shows("#headline", "Needs attention")
    browser.check_layout("lost")

    # No member knows of the action any more.
    restart_page(browser, plant, page)
    browser.shows("#problems", 'ada, bob and cleo lost the timed action "close breaker 7"')


def test_a_durable_group_keeps_its_action_but_shows_the_time_without_a_leader(
    browser: Browser, plant: Plant, tmp_path: Path
) -> None:
    def options(name: str) -> tuple[str, ...]:
        return ("--vote", "yes", "--data-dir", str(tmp_path / name))
    ada, _, _ = [plant.start([name], *options(name))[0] for name in THREE]
    page = show(browser, plant, 3)
    agree(page, ada, 3600000, "close breaker 7")
    members = kill_all(browser, plant)
    await_outage_of_a_second(page)
    for member in members:
        plant.restart(member, *options(member.name))
    until(lambda: (browser.text("#headline"), browser.text("#actions .badge"), browser.texts("#actions .number")),
          lambda seen: seen == ("All is well", "agreed", ["waiting"] * 3))
    browser.shows(".timeline .gap:not(.now)", "no leader")
    assert "requested by ada" in browser.text("#actions")

    # The members have stored the action, but not the time of its request.
    page = restart_page(browser, plant, page)
    until(lambda: browser.texts("#actions .number"), lambda seen: seen == ["waiting"] * 3)
    assert "0000" not in browser.text("#actions") and page.shows(bool)["actions"][0]["opened_ms"] is None


def test_an_action_stays_agreed_if_one_member_restarts_and_is_in_doubt_if_all_die(
    browser: Browser, plant: Plant
) -> None:
    options = ("--size", "5", "--vote", "yes")
    members = plant.start([*THREE, "dan", "eve"], *options)
    page = show(browser, plant, 5)
    agree(page, members[0], 3600000, "close breaker 7")
    follower = plant.members["dan" if page.is_well(5)["leader"]["name"] == "eve" else "eve"]
    plant.kill(follower.name)
    plant.restart(follower, *options).told(event="action_missed")

    # This page has never seen the former process, so it shows the new one's report.
    browser.driver.get(plant.page().url)
    until(lambda: (browser.text("#actions .badge"), sorted(browser.texts("#actions .number"))),
          lambda seen: seen == ("agreed", ["waiting"] * 4 + ["will not act"]))
    page.is_well(5)
    browser.driver.get(page.url)
    until(lambda: (browser.text("#actions .badge"), sorted(browser.texts("#actions .number"))),
          lambda seen: seen == ("agreed", ["lost"] + ["waiting"] * 4))

    members = kill_all(browser, plant)
    browser.shows("#problems", 'No member can confirm the timed action "close breaker 7"')
    assert browser.text("#actions .badge") == "unknown" and "waiting" not in browser.text("#actions")
    for member in members[:3]:
        plant.restart(member, *options)
    browser.shows("#problems", 'ada, bob, cleo and 2 more lost the timed action "close breaker 7"')


def test_a_freeze_of_all_members_is_a_period_without_a_leader(browser: Browser, plant: Plant) -> None:
    # With one member, the same leadership is certain to continue.
    [ada] = plant.start(["ada"], "--size", "1")
    page = show(browser, plant, 1)
    browser.shows(".timeline .now", "ada")
    ada.process.send_signal(signal.SIGSTOP)
    await_outage_of_a_second(page)
    browser.shows("#problems", "running and not stalled")
    ada.process.send_signal(signal.SIGCONT)
    until(lambda: browser.texts(".timeline bdi"), lambda names: names[-3:] == ["ada", "no leader", "ada"])


def test_the_survivor_of_a_pair_waits_with_the_advice_of_status_and_the_metrics(browser: Browser, plant: Plant) -> None:
    members = [plant.start([name], "--pair", "--metrics", "127.0.0.1:0")[0] for name in ("anna", "bert")]
    for member in members:
        member.ask("ready on")
    page = plant.page()
    active = page.shows(lambda data: data["health"] == "good" and data["standby"] and data["standby"]["ready"])
    browser.driver.get(page.url)
    browser.shows("#figures", "can take over")
    plant.kill(active["standby"]["active"])
    [survivor] = plant.members.values()
    browser.shows("#problems", "run `quorate continue-alone` on this one")
    assert browser.text("#ready") == "none" and "can take over" not in browser.text("#figures")
    browser.check_layout("survivor")

    status = (QUORATE, "status", "--connect", survivor.endpoint)
    metrics = Site(survivor.told(event="metrics")["url"].removeprefix("http://").removesuffix("/metrics"))

    def agrees() -> bool:
        problems = json.loads(subprocess.check_output([*status, "--json"]))["problems"]
        text = subprocess.check_output(status, text=True)
        raised = {line.split('"')[3] for line in metrics.request("/metrics")[1].decode().splitlines()
                  if line.startswith("quorate_finding{") and line.endswith(" 1")}
        return (browser.texts("#problems li")[:len(problems)] == [each["text"] for each in problems] and
                all(each["text"] in text for each in problems) and raised == {each["finding"] for each in problems})
    until(agrees)


def test_an_action_is_partly_lost_if_one_member_dies_before_it_is_due(browser: Browser, plant: Plant) -> None:
    ada, _, cleo = plant.start(THREE, "--vote", "yes")
    page = show(browser, plant, 3)
    agree(page, ada, 8000, "close breaker 7")
    plant.kill("cleo")
    browser.shows("#actions tr.critical", "cleolost")
    plant.restart(cleo, "--vote", "yes")
    browser.shows("#actions .badge.critical", "partly lost")
    browser.shows("#problems", 'cleo lost the timed action "close breaker 7"')


def test_an_open_vote_on_an_action_is_lost_with_the_group(browser: Browser, plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    show(browser, plant, 1)
    ada.ask("request-action majority 60000 3600000 close breaker 7")
    browser.shows("#actions .badge", "open")
    kill_all(browser, plant)
    plant.restart(ada, "--size", "1")
    browser.shows("#actions .badge", "lost")
    browser.shows("#problems", 'The open vote on the timed action "close breaker 7" was lost.')


def test_the_tiles_keep_the_times_of_their_loss_across_a_stop_of_all_members(browser: Browser, plant: Plant) -> None:
    members = plant.start([*THREE, "dan", "eve"], "--size", "5")
    page = show(browser, plant, 5)

    def losses(data: Json) -> dict[str, int]:
        return {each["name"]: each["gone_ms"] for each in data["members"] if each["gone_ms"]}
    times = {}
    for member in members:
        plant.members.pop(member.name).process.terminate()
        member.process.wait(PATIENCE)
        times[member.name] = losses(page.shows(lambda data: member.name in losses(data)))[member.name]
    browser.shows("#headline", "No member responds")
    # The last two had no quorum, so each may briefly have reported the other as silent.
    times |= {name: lost for name, lost in losses(page.shows(bool)).items() if name in ("dan", "eve")}
    until(lambda: [words[:14] + words[-9:] for words in browser.texts("#members .words")],
          lambda shown: shown == [f"not seen since {time_of_day(lost)}" for lost in times.values()])

    # The page was given ada's endpoint, so it must remember the others.
    for member in members[1:4]:
        plant.restart(member, "--size", "5")
    page.shows(lambda data: data["leader"] and losses(data) == {name: times[name] for name in ("ada", "eve")})
    until(lambda: [words[-8:] for words in browser.texts("#members .critical .words")],
          lambda shown: shown == [time_of_day(times["ada"]), time_of_day(times["eve"])])


@pytest.mark.parametrize("size", [("--size", "3"), ()])
def test_warns_about_the_departed_members_of_a_leaderless_group(
    browser: Browser, plant: Plant, size: tuple[str, ...]
) -> None:
    plant.start(THREE, "--kind", "membership", *size)
    show(browser, plant, 3)
    plant.kill("bob")
    plant.kill("cleo")
    until(lambda: browser.texts("#members .critical .name"), lambda names: names == ["bob", "cleo"])
    browser.shows("#problems", "2 of 3 members are missing: bob at")
    assert (browser.text("#headline"), browser.text("#figures .warning")) == ("Needs attention", "Members1of 3")

    # A page that starts now knows only the stated size.
    browser.driver.get(plant.page().url)
    browser.shows("#verdict", "2 of 3 members are missing" if size else "All is well")


def test_a_group_that_lost_its_majority_is_not_described_as_new(browser: Browser, plant: Plant) -> None:
    plant.start(THREE)
    page = show(browser, plant, 3)
    leader = page.is_well(3)["leader"]["name"]
    for name in [each for each in THREE if each != leader]:
        plant.kill(name)
    page.shows(lambda data: "waiting" in [each["condition"] for each in data["members"]])
    for each in (page, plant.page()):
        browser.driver.get(each.url)
        browser.shows("#problems", "The group has lost its quorum")
        browser.shows(".timeline .gap.now", "no leader")
        assert browser.text("#headline") == "No quorum" and "not joined" not in browser.text("#verdict")


def test_shows_the_due_time_of_an_action_and_the_yes_votes_that_a_poll_needs(browser: Browser, plant: Plant) -> None:
    ada, _ = plant.start(["ada", "bob"], "--vote", "yes")
    plant.start(["cleo"])  # never votes
    page = show(browser, plant, 3)
    for terms, words in {"majority 60000": "2 yes, 0 no of 3 · needs 2 yes",
                         "consensus 500": "of 3 · needs 3 yes (unanimous)",
                         "majority min-yes=3 500": "of 3 · needs 3 yes"}.items():
        ada.ask(f"request-vote {terms} {terms}")
        until(lambda: browser.text("#votes .entry"), lambda text: text.startswith(terms) and words in text)
    plant.kill("cleo")
    page.shows(lambda data: [each["condition"] for each in data["members"]].count("gone") == 1 and data["leader"])
    ada.ask("request-vote consensus 60000 without cleo")
    browser.shows("#votes .entry", "of 2 · needs 3 yes")

    at_ns = ada.ask("request-action majority 60000 3600000 close breaker 7")["at_ns"]
    due_ms = int(1000 * (time.time() - time.monotonic()) + at_ns / 1e6)
    until(lambda: browser.text("#actions .due")[-8:],
          lambda shown: shown in [time_of_day(due_ms + error) for error in (-1000, 0, 1000)])


@pytest.mark.parametrize("clock, words", [("realtime", "Due at "), ("tai", " TAI"), ("group", "s on the group clock")])
def test_names_the_clock_of_a_due_time(browser: Browser, plant: Plant, clock: str, words: str) -> None:
    [ada] = plant.start(["ada"], "--size", "1", "--clock", clock)
    show(browser, plant, 1)
    at_ms = ada.ask("request-action majority 60000 3600000 close breaker 7")["at_ns"] // 10**6
    browser.shows("#actions .due", words)
    if clock == "group":
        assert float(browser.text("#actions .due").split()[2]) == pytest.approx(at_ms / 1000, abs=0.1)
    else:
        browser.shows("#actions .due", time_of_day(at_ms))
