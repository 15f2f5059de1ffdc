"""Output on a terminal is wrapped to its width, and coloured unless colour is disabled."""

import contextlib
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
    process = subprocess.Popen([QUORATE, *arguments], stdout=terminal,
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
