"""configuration: settings shared by all members. Each member prints the settings whenever they change. Type a line such
as threads=4 to change a setting for all members. Demonstrates watch(), update(), and descriptor() in your own loop.

To try it, in two terminals:
    python3 examples/python/configuration.py anna
    python3 examples/python/configuration.py bert
The members find each other through the beacon, or through a seed address: configuration.py bert tcp://127.0.0.1:40123
"""

import select
import signal
import sys
from contextlib import closing, suppress
from functools import partial

import quorate


def say(line: str) -> None:
    print(line, flush=True)  # flush even if stdout is a pipe


def settings_in(text: bytes) -> dict[str, str]:
    parts = (line.partition("=") for line in text.decode(errors="replace").splitlines())
    return {name: value for name, _, value in parts if name}


def with_setting(line: bytes, now: bytes) -> str:
    """Returns the settings `now` with `line` applied. update() retries after a concurrent write, so none is lost."""
    settings = settings_in(now) | settings_in(line)
    return "".join(f"{name}={value}\n" for name, value in sorted(settings.items()))


def show(now: quorate.Change) -> None:
    if now.node:
        say(f"version {now.node.version()}: {settings_in(now.node.data())}")


def check(done: quorate.RequestDone) -> None:
    if done.error:
        say(f"update failed: {done.error.message}")


def take_part(me: quorate.Coordinator) -> None:
    group = me.join_group("configuration", "A", size=2)
    say(f"listening at {group.status().endpoint}")
    registry = group.registry()
    registry.on_session(say)
    # Unbuffered, because select() cannot see buffered input.
    typed = open(sys.stdin.fileno(), "rb", buffering=0, closefd=False)
    waits = [me.descriptor(), typed.fileno()]
    with closing(registry.watch("/config", show)):  # the watch ends when its View is closed or collected
        while True:
            ready, _, _ = select.select(waits, [], [])
            me.dispatch()
            if typed.fileno() not in ready:
                continue
            if line := typed.readline():
                quorate.update(registry, "/config", partial(with_setting, line), done=check)
            else:  # end of input
                waits.remove(typed.fileno())


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: configuration.py NAME [SEED...]")
    name, *seeds = sys.argv[1:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # treat SIGTERM like Ctrl-C
    options = quorate.CoordinatorOptions(component=name, seeds=seeds)
    if seeds:
        options.beacon = ""
    with suppress(KeyboardInterrupt), quorate.Coordinator(options) as coordinator:
        take_part(coordinator)
