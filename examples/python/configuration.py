"""configuration: settings that all members share. Each prints them whenever they change; lines like threads=4 on
standard input set one, for all. Shows watch(), update(), and descriptor() in a loop of your own.

To try it, in two terminals:
    python3 examples/python/configuration.py anna
    python3 examples/python/configuration.py bert
The beacon brings them together, or seeds do: configuration.py bert tcp://127.0.0.1:40123
"""

import select
import signal
import sys
from contextlib import closing, suppress
from functools import partial

import quorate


def say(line: str) -> None:
    print(line, flush=True)  # at once, also into a pipe


def settings_in(text: bytes) -> dict[str, str]:
    parts = (line.partition("=") for line in text.decode(errors="replace").splitlines())
    return {name: value for name, _, value in parts if name}


def with_setting(line: bytes, now: bytes) -> str:
    """update() calls it again if another member was faster, so that nobody's setting is lost."""
    settings = settings_in(now) | settings_in(line)
    return "".join(f"{name}={value}\n" for name, value in sorted(settings.items()))


def show(now: quorate.Change) -> None:
    if now.node:
        say(f"version {now.node.version()}: {settings_in(now.node.data())}")


def check(done: quorate.RequestDone) -> None:
    if done.error:
        say(f"not taken: {done.error.message}")


def take_part(me: quorate.Coordinator) -> None:
    group = me.join_group("configuration", "A", size=2)
    say(f"listening at {group.status().endpoint}")
    registry = group.registry()
    registry.on_session(say)
    typed = open(sys.stdin.fileno(), "rb", buffering=0, closefd=False)  # select() doesn't see what a buffer holds
    waits = [me.descriptor(), typed.fileno()]
    with closing(registry.watch("/config", show)):  # a view lasts only as long as you keep it
        while True:
            ready, _, _ = select.select(waits, [], [])
            me.dispatch()
            if typed.fileno() not in ready:
                continue
            if line := typed.readline():
                quorate.update(registry, "/config", partial(with_setting, line), done=check)
            else:  # the end of the input
                waits.remove(typed.fileno())


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: configuration.py NAME [SEED...]")
    name, *seeds = sys.argv[1:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # as Ctrl-C
    options = quorate.CoordinatorOptions(component=name, seeds=seeds)
    if seeds:
        options.beacon = ""
    with suppress(KeyboardInterrupt), quorate.Coordinator(options) as coordinator:
        take_part(coordinator)
