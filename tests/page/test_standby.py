"""The data that `quorate page` serves for a group with members under `quorate run`."""

import json
import subprocess

from pair import Pair
from plant import PATIENCE, QUORATE, Json, Plant


def member(data: Json, name: str) -> Json:
    return next(each for each in data["members"] if each["name"] == name)


def moves(data: Json) -> list[tuple[str, str, str]]:
    return [(entry["from"], entry["to"], entry["cause"]) for entry in data["switchovers"]]


def test_health_degrades_to_warning_and_then_critical_as_the_programs_fail(pair: Pair) -> None:
    page = pair.start("anna", "bert")
    data = page.is_well(3)
    assert data["standby"] == {"redundancy": "good", "problem": None, "active": "anna", "ready": ["bert"]}
    assert {each["name"]: each.get("program") for each in data["members"]} == {
        "anna": "active", "bert": "ready", "third": None}

    pair.break_program("anna")
    data = page.shows(lambda data: data["standby"]["active"] == "bert" and member(data, "anna")["program"] == "failed"
                      and len(moves(data)) > 1)
    assert (data["health"], data["headline"]) == ("warning", "No standby is ready")
    assert moves(data)[0][1:] == ("bert", "crash") and moves(data)[-1] == (None, "anna", "start")

    pair.break_program("bert")
    data = page.shows(lambda data: all(member(data, name)["last_exit"] == "exit status 3" and
                                       member(data, name)["restarts"] > 2 and
                                       member(data, name)["program"] == "failed" for name in pair.controllers))
    assert (data["health"], data["headline"], data["quorum"]) == ("critical", "No program is active", True)
    assert member(data, "bert")["program_reason"] == "the program keeps failing"

    data = pair.leave_lease_to_third(page)
    assert (data["health"], data["standby"]["active"]) == ("critical", None)


def test_still_shows_the_switchover_history_after_both_controllers_are_killed(pair: Pair) -> None:
    page = pair.start("anna", "bert")
    pair.command("switchover")
    history = moves(page.shows(lambda data: moves(data)[0] == ("anna", "bert", "planned")))
    pair.controllers["anna"].kill()
    data = page.shows(lambda data: member(data, "anna")["condition"] == "gone")
    assert (data["headline"], member(data, "anna")["program"]) == ("No standby is ready", "failed")
    pair.controllers["bert"].kill()
    data = page.shows(lambda data: data["live"] and not data["quorum"])
    assert (data["health"], data["headline"], moves(data)) == ("critical", "No program is active", history)
    pair.plant.kill("third")
    data = page.shows(lambda data: not data["live"])
    assert (data["health"], data["standby"]["redundancy"], moves(data)) == ("critical", "unknown", history)


def test_health_is_critical_after_both_controllers_leave_even_with_a_quorum(pair: Pair) -> None:
    page = pair.start("anna", "bert", size=5)
    for controller in pair.controllers.values():
        controller.terminate()
        controller.wait(PATIENCE)
    # A `quorate page` that starts now can recognize a standby group only by its switchover history.
    for each in (page, pair.plant.page()):
        data = each.shows(lambda data: data.get("alive") == 3 and data["leader"] and data["switchovers"] and
                          data["headline"] == "No program is active")
        assert (data["health"], data["quorum"], data["standby"]["redundancy"]) == ("critical", True, "down")
    status = [QUORATE, "status", "--connect", pair.third.endpoint]
    verdict = json.loads(subprocess.check_output([*status, "--json"]))
    assert (verdict["health"], verdict["headline"]) == ("critical", "No program is active")
    assert "No program is active" in subprocess.check_output(status, text=True)


def test_a_group_with_only_one_controller_is_healthy_without_a_standby(pair: Pair) -> None:
    assert pair.start("anna").is_well(3)["standby"] == {
        "redundancy": "good", "problem": None, "active": "anna", "ready": []}


def test_escapes_the_switchover_history_and_stops_showing_it_once_deleted(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    page = plant.page()
    page.is_well(1)
    history = {"switchovers": [7, {"to": "a\u202eb", "cause": "new", "detail": "\x1b[2J", "time_ms": "noon"}]}
    ada.ask("transaction " + json.dumps([{"do": "create", "path": "/quorate-run"},
                                         {"do": "create", "path": "/quorate-run/switchovers",
                                          "data": json.dumps(history)}]))
    [entry] = page.shows(lambda data: data["switchovers"] and data["health"] == "critical")["switchovers"]
    assert (entry["to"], entry["cause"], entry["detail"]) == (r"a\xe2\x80\xaeb", "unknown", r"\x1b[2J")
    assert plant.run("registry", "rm", "/quorate-run/switchovers", "--connect", ada.endpoint).wait(PATIENCE) == 0
    assert page.is_well(1)["standby"] is None
