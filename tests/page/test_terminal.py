"""Output on a terminal is escaped, wrapped to its width, and coloured unless colour is disabled."""

import contextlib
import json
import os
import re
import subprocess
import termios

import pytest
from plant import PATIENCE, QUORATE, Plant

COLOUR = re.compile(r"\x1b\[\d+m")


def on_terminal(columns: int, *arguments: str, **environment: str) -> str:
    screen, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (24, columns))
    process = subprocess.Popen([QUORATE, *arguments], stdin=subprocess.DEVNULL, stdout=terminal,
                               env={**os.environ, "TERM": "xterm", "NO_COLOR": "", **environment})
    os.close(terminal)
    shown = b""
    with contextlib.suppress(OSError):  # a pseudo-terminal reports the end of output as an error
        while more := os.read(screen, 4096):
            shown += more
    os.close(screen)
    assert process.wait(PATIENCE) == 0
    return shown.decode()


@pytest.mark.parametrize("columns", [40, 80, 160])
def test_demo_output_wraps_between_words_at_the_terminal_width(columns: int) -> None:
    shown = on_terminal(columns, "demo", "--members", "3")
    assert COLOUR.search(shown)
    lines = COLOUR.sub("", shown).splitlines()
    assert columns - 20 < max(map(len, lines)) <= columns
    sentence = "All members send an ordered message at the same time. Every member receives the messages in the same"
    assert sentence in " ".join(" ".join(lines).split())
    assert not [line for line in lines if line.lstrip().startswith("ms")], "a number stays with its unit"


def test_status_is_coloured_only_on_a_terminal_that_allows_it(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    ada.told(event="lease")
    status = ("status", "--connect", ada.endpoint)
    assert "quorum       \x1b[32myes" in on_terminal(80, *status)
    assert "\x1b" not in on_terminal(80, *status, NO_COLOR="1") + on_terminal(80, *status, TERM="dumb")
    assert "\x1b" not in on_terminal(80, *status, "--json")
    assert b"\x1b" not in subprocess.check_output([QUORATE, *status])


HOSTILE = "a\x1b[31m\r\x7f\x9b\u202e\té\nb"


def test_registry_data_is_escaped_on_a_terminal_and_exact_in_a_pipe(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    ada.ask("create /x")
    connect = ("--connect", ada.endpoint)
    data = HOSTILE.encode() + b"\xff\n"
    subprocess.run([QUORATE, "registry", "set", "/x", data, *connect], check=True)
    assert subprocess.check_output([QUORATE, "registry", "get", "/x", *connect]) == data
    assert on_terminal(80, "registry", "get", "/x", *connect) == "a\\x1b[31m\\x0d\\u007f\\u009b\\u202e\té\r\nb\\xff\r\n"


def test_json_on_a_terminal_is_escaped_and_keeps_its_value(plant: Plant) -> None:
    [ada] = plant.start(["ada"], "--size", "1")
    ada.ask("create /x")
    connect = ("--connect", ada.endpoint)
    subprocess.run([QUORATE, "registry", "set", "/x", HOSTILE, *connect], check=True)
    shown = on_terminal(80, "registry", "get", "/x", "--json", *connect)
    assert shown.strip().isprintable()
    assert json.loads(shown)["data"] == HOSTILE


def test_names_and_paths_cannot_reorder_text_on_a_terminal(plant: Plant) -> None:
    [ada] = plant.start(["a\u202eda"], "--size", "1")
    ada.ask("create /a\u202eda")
    commands = [(*words, "--connect", ada.endpoint) for words in (["status"], ["members"], ["registry", "ls", "/"])]
    for command in commands:
        assert "a\u202eda" in subprocess.check_output([QUORATE, *command], encoding="utf-8")
    member = ("member", "--group", "plant.B", "--beacon", "off", "--name", "a\u202eda")
    for command in (*commands, member, (*member, "--json")):
        shown = on_terminal(80, *command)
        assert "a\\u202eda" in shown and "\u202e" not in shown
