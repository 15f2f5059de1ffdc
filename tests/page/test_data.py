"""Tests the data that `quorate page` serves over HTTP, without a browser."""

import base64
import json
import re
import signal
import subprocess
from pathlib import Path

import pytest
from plant import PATIENCE, QUORATE, Json, Page, Plant, until

THREE = ["ada", "bob", "cleo"]


def conditions(data: Json) -> dict[str, str]:
    return {member["name"]: member["condition"] for member in data["members"]}


def problems(data: Json) -> str:
    return " ".join(problem["text"] for problem in data["problems"])


def nodes(data: Json) -> dict[str, Json]:
    return {node["path"]: node for node in data["registry"]["nodes"]}


def test_reports_the_leader_and_the_cause_of_the_election_after_a_kill(plant: Plant) -> None:
    plant.start(THREE)
    page = plant.page()
    page.is_well(3)
    before = page.shows(lambda data: data["elections"] and data["health"] == "good")
    assert (before["group"], before["may_fail"], before["leader"]["may_act"]) == ("plant.A", 1, True)
    assert before["elections"][-1]["trigger"] == "founding"
    assert (before["standby"], before["switchovers"]) == (None, []) and "program" not in before["members"][0]

    victim = before["leader"]["name"]
    plant.kill(victim)
    after = page.shows(lambda data: conditions(data).get(victim) == "gone" and data["leader"] and data["may_fail"] == 0
                       and data["elections"][0]["leader"] == data["leader"]["id"])
    assert after["health"] == "warning"
    assert f"1 of 3 members is missing: {victim} at" in problems(after) and "One more failure" in problems(after)
    assert after["elections"][0]["why"] in (f"{victim} left or failed", f"{victim} timed out")
    assert after["elections"][0]["took_us"] > 0

    plant.kill(after["leader"]["name"])
    assert page.shows(lambda data: data["headline"] == "No quorum")["health"] == "critical"


def test_follows_the_replacement_of_all_members_and_reports_when_none_responds(plant: Plant) -> None:
    plant.start(THREE)
    page = plant.page()
    for old, new in zip(THREE, ["dan", "eve", "fay"]):
        page.is_well(3)
        plant.kill(old)
        plant.start([new])
        page.shows(lambda data: conditions(data) == dict.fromkeys(plant.members, "well"))
    page.is_well(3)

    endpoint = plant.members["eve"].endpoint
    for name in list(plant.members):
        plant.kill(name)
    dead = page.shows(lambda data: not data["live"])
    assert (dead["headline"], dead["leader"]) == ("No member responds", None)
    assert set(conditions(dead).values()) == {"unknown"} and "may_fail" not in dead

    plant.start(["gus"], "--size", "1", "--listen", endpoint)
    assert page.is_well(1)["leader"]["name"] == "gus"


def test_a_frozen_member_does_not_block_page_updates(plant: Plant) -> None:
    ada, bob, _ = plant.start(THREE)
    # This timeout exceeds the test's deadline, so the test fails if the page waits for ada.
    page = plant.page("--connect", ada.endpoint, "--timeout-ms", "600000")
    if page.is_well(3)["leader"]["name"] != "ada":
        plant.members[page.is_well(3)["leader"]["name"]].ask("transfer ada")
    page.shows(lambda data: data["leader"] and data["leader"]["name"] == "ada")
    ada.process.send_signal(signal.SIGSTOP)
    page.shows(lambda data: conditions(data)["ada"] != "well" and data["leader"] and data["leader"]["name"] != "ada")
    bob.ask("create /after 1")
    page.shows(lambda data: "/after" in nodes(data))
    page.process.terminate()
    assert page.process.wait(PATIENCE) == 0


def test_shows_each_ballot_of_a_vote_and_each_members_lateness_for_an_action(plant: Plant) -> None:
    ada, bob, cleo = plant.start(THREE)
    page = plant.page()
    page.is_well(3)
    poll = ada.ask("request-vote majority 60000 open breaker 7?")["poll"]
    cleo.vote(poll, "no")
    page.shows(lambda data: [vote["outcome"] for vote in data["votes"]] == ["open"])
    ada.vote(poll, "yes")
    bob.vote(poll, "yes")
    vote = page.shows(lambda data: data["votes"][0]["outcome"] == "yes")["votes"][0]
    assert (vote["topic"], vote["requester"]) == ("open breaker 7?", "ada")
    assert {each["name"]: each["answer"] for each in vote["ballots"]} == {"ada": "yes", "bob": "yes", "cleo": "no"}

    poll = ada.ask("request-action consensus 1500 2000 close breaker 7")["poll"]
    for member in (ada, bob, cleo):
        member.vote(poll, "yes")
    action = page.shows(lambda data: data["actions"] and len(data["actions"][0]["members"]) == 3 and
                        all(each["fate"] != "armed" for each in data["actions"][0]["members"]))["actions"][0]
    for each in action["members"]:
        told = plant.members[each["name"]].told(event="action_due" if each["fate"] == "done" else "action_missed")
        if each["fate"] == "done":
            assert each["lateness_us"] == (told["actual_ns"] - told["scheduled_ns"]) // 1000


def test_escapes_binary_data_and_truncates_a_large_registry(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    page = plant.page()
    page.is_well(1)
    raw = base64.b64encode(b"\xff\x00\x1b[2J\n\xe2\x80\xae\xc3\xa9").decode()
    ada.ask(f'create /raw {{"base64": "{raw}"}}')
    ada.ask("create /long " + "é" * 50000)
    shown = nodes(page.shows(lambda data: "/long" in nodes(data)))
    assert shown["/raw"]["data"] == r"\xff\x00\x1b[2J\n\xe2\x80\xaeé"
    assert (shown["/long"]["data"], shown["/long"]["bytes"]) == ("é" * 60 + "…", 100000)

    ada.ask("create /crowd")
    for hundred in range(15):
        ada.ask("transaction " + json.dumps([{"do": "create", "path": f"/crowd/{hundred}-{i}"} for i in range(100)]))
    ada.ask("create --parents /z/behind/it 1")
    shown = nodes(page.shows(lambda data: "/z/behind/it" in nodes(data)))
    assert shown["/crowd"]["children"] == 1500 and len(shown) < 100


def test_leaderless_groups_witnesses_and_observers_count_as_healthy(plant: Plant) -> None:
    plant.start(["ada", "bob"], "--kind", "membership")
    data = plant.page().is_well(2)
    assert (data["coordinated"], data["leader"]) == (False, None)
    for name in list(plant.members):
        plant.kill(name)

    plant.start(["wes"], "--role", "witness")
    page = plant.page()
    page.shows(lambda data: data["headline"] == "No group yet")
    ada, _ = plant.start(["ada", "bob"])
    plant.start(["oda"], "--role", "observer")
    ada.ask("create /seen 1")
    page.shows(lambda data: len(data["members"]) == 4 and "/seen" in nodes(data))
    assert {each["name"]: each["role"] for each in page.is_well(3)["members"]} == {
        "ada": "member", "bob": "member", "oda": "observer", "wes": "witness"}


def test_hides_stale_registry_data_while_only_a_witness_responds(plant: Plant) -> None:
    members = plant.start(["ada", "bob"], "--refound-after-ms", "600000")
    [wes] = plant.start(["wes"], "--role", "witness", "--refound-after-ms", "600000")
    page = plant.page("--connect", wes.endpoint)
    page.is_well(3)
    members[0].ask("create /setpoint 1")
    page.shows(lambda data: "/setpoint" in nodes(data))
    for member in members:
        member.process.send_signal(signal.SIGSTOP)
    assert nodes(page.shows(lambda data: "witness" in (data["registry"]["problem"] or ""))) == {}
    for member in members:
        member.process.send_signal(signal.SIGCONT)
    page.shows(lambda data: "/setpoint" in nodes(data))


def test_discovers_a_group_by_name_and_ignores_members_of_other_groups(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    plant.page("--group", "plant.A", "--beacon", "off", "--seed", ada.endpoint).is_well(1)
    other = plant.page("--group", "plant.B", "--connect", ada.endpoint, "--timeout-ms", "300")
    assert other.shows(lambda data: data["headline"] == "No member responds")["members"] == []


def test_needs_a_key_to_show_an_encrypted_group(plant: Plant, tmp_path: Path) -> None:
    def keys_of(name: str) -> tuple[str, ...]:
        return ("--key", str(tmp_path / name), "--authorized-keys", str(tmp_path))
    for name in (*THREE, "page"):
        subprocess.run([QUORATE, "keygen", tmp_path / name], check=True, capture_output=True)
    ada, _, _ = [plant.start([name], *keys_of(name))[0] for name in THREE]
    page = plant.page("--connect", ada.endpoint, *keys_of("page"))
    page.is_well(3)
    without = plant.page("--connect", ada.endpoint, "--timeout-ms", "300")
    assert without.shows(lambda data: data["headline"] == "No member responds")["members"] == []
    plant.kill("ada")
    page.shows(lambda data: conditions(data) == {"ada": "gone", "bob": "well", "cleo": "well"})


def test_hides_the_data_of_a_group_with_keys_unless_asked_to_show_it(plant: Plant, tmp_path: Path) -> None:
    subprocess.run([QUORATE, "keygen", tmp_path / "key"], check=True, capture_output=True)
    keys = ("--key", str(tmp_path / "key"), "--authorized-keys", str(tmp_path))
    [ada] = plant.start(["ada"], "--size", "1", *keys)
    ada.ask("create /login secret-data")
    ada.ask("set-property login secret-property")
    ada.vote(ada.ask("request-vote majority 60000 secret-topic")["poll"], "yes")
    ada.vote(ada.ask("request-action majority 1500 2000 secret-action")["poll"], "yes")
    ada.ask("ready off secret-reason")

    def data_of(*options: str) -> Json:
        return plant.page("--connect", ada.endpoint, *keys, *options).shows(
            lambda data: "/login" in nodes(data) and data["votes"] and data["actions"]
            and any(each.get("program") == "failed" for each in data["members"]))
    hidden, shown = data_of(), data_of("--show-data")
    assert set(re.findall(r"secret-(\w+)", str(shown))) == {"data", "property", "topic", "action", "reason"}
    assert "secret" not in str(hidden)
    assert (hidden["data_hidden"], shown["data_hidden"]) == (True, False)
    assert (nodes(hidden)["/login"]["data"], nodes(hidden)["/login"]["bytes"]) == (None, 0)
    assert hidden["votes"][0]["topic"] is None


def test_rejects_write_methods_unknown_paths_and_foreign_hosts(plant: Plant) -> None:
    plant.start(["ada"], "--size", "1")
    page = plant.page()
    assert re.fullmatch(r"http://127\.0\.0\.1:\d+/", page.url)
    response, body = page.request("/")
    assert "default-src 'none'" in response.headers["Content-Security-Policy"] and b"<main>" in body
    response, nothing = page.request("/", "HEAD")
    assert (response.status, int(response.headers["Content-Length"]), nothing) == (200, len(body), b"")
    for method in ("POST", "PUT", "DELETE", "OPTIONS"):
        assert page.request("/data", method)[0].status == 405, method
    for path in ("/nothing", "/../CMakeLists.txt", "/data/"):
        assert page.request(path)[0].status == 404, path
    for host, status in {"localhost:9": 200, "[::1]:9": 200, "plant.example": 403, "127.0.0.1.example": 403}.items():
        assert page.request("/data", Host=host)[0].status == status, host
    until(lambda: page.request("/data", **{"If-None-Match": page.request("/data")[0].headers["ETag"]})[0].status == 304)


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGTERM])
def test_reports_startup_errors_and_exits_cleanly_on_a_signal(plant: Plant, ending: signal.Signals) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    page = plant.page()
    for options, status, words in [(["--connect", ada.endpoint, "--listen", page.address], 69, "already in use"),
                                   (["--connect", ada.endpoint, "--listen", "8800"], 64,
                                    'invalid --listen "8800": expected HOST:PORT'),
                                   (["--connect", "ada", "--listen", "127.0.0.1:0"], 64, "--connect"),
                                   ([], 64, "--connect")]:
        ended = subprocess.run([QUORATE, "page", *options], capture_output=True, text=True, timeout=PATIENCE)
        assert (ended.returncode, ended.stdout) == (status, "") and words in ended.stderr, ended
    page.process.send_signal(ending)
    assert page.process.wait(PATIENCE) == 0


def test_shows_the_steps_of_the_demo(plant: Plant) -> None:
    page = Page(plant.run("demo", "--members", "3", "--page", "--listen", "127.0.0.1:0", "--pause-ms", "300"))
    data = page.shows(lambda data: "fail-over" in [each["step"] for each in data["story"]["sentences"]])
    assert data["votes"] and data["actions"] and nodes(data)["/feeder/setpoint"]["data"] == "0.97"
    assert page.process.wait(PATIENCE) == 0
