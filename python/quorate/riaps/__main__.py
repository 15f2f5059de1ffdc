"""Runs an actor of a RIAPS model, or one component, until SIGINT or SIGTERM.

  python3 -m quorate.riaps plant.riaps RelayActor limit=0.8
  python3 -m quorate.riaps Relay.py limit=0.8 --timer clock=1000
"""

import argparse
import importlib
import inspect
import signal
import sys
import types
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import quorate
from quorate import riaps

from .model import Instance, Model, value_of

USAGE, REFUSED = 64, 77  # exit statuses, the same as for `quorate member`


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python3 -m quorate.riaps", description=__doc__, allow_abbrev=False,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("file", type=Path, help="a .riaps model (in its components' directory), or a single component file TYPE.py")
    add("words", nargs="*", metavar="WORD", help="the actor to run (for a model), then parameters as NAME=VALUE")
    add("--size", action="append", default=[], metavar="[TYPE=]N",
        help="planned number of members for all groups, or for groups of one TYPE "
             "(required beyond the loopback; default: 3, or joinGroup's groupMinSize if that is larger)")
    add("--timer", action="append", default=[], metavar="NAME[=MS]",
        help="set the period of timer NAME in milliseconds; without MS, the timer is sporadic")
    add("--profile", choices=["rt", "lan", "wan", "riaps"],
        help="timing profile for groups whose timing the model does not set (default: lan)")
    for name in ("listen", "advertise", "beacon", "beacon-interface", "key", "authorized-keys", "token-file"):
        add(f"--{name}", help="see `quorate member --help`")
    for name in ("seed", "also-advertise"):
        add(f"--{name}", action="append", default=[], help="see `quorate member --help`")
    add("--trust-network", action="store_true", help="see `quorate member --help`")
    add("--dscp", type=int, choices=range(64), metavar="N", help="see `quorate member --help`")
    return parser


def _number(option: str, word: str) -> int:
    if not word.isdecimal():
        raise riaps.BuildError(f"invalid value `{word}` for {option}: expected a non-negative integer")
    return int(word)


def _settings(asked: argparse.Namespace, groups: dict[str, riaps.GroupType]) -> dict[str, Any]:
    """Returns the keyword arguments for configure(), built from the command line."""
    settings = {name: value for name in ("listen", "advertise", "also_advertise", "dscp", "beacon", "beacon_interface")
                if (value := getattr(asked, name)) is not None}
    if asked.beacon == "off":
        settings["beacon"] = ""
    for type_, _, size in (word.rpartition("=") for word in asked.size):
        if type_:
            groups[type_] = replace(groups.get(type_, riaps.GroupType()), size=_number("--size", size))
        else:
            settings["size"] = _number("--size", size)
    security = quorate.Security(secret_key=quorate.load_secret_key(asked.key) if asked.key else "",
                                authorized_keys=asked.authorized_keys or "",
                                token=quorate.load_token(asked.token_file) if asked.token_file else "",
                                trust_network=asked.trust_network)
    timing = quorate.find_timing(asked.profile) if asked.profile else None
    return {**settings, "groups": groups, "seeds": asked.seed, "security": security, "timing": timing}


def _plan(asked: argparse.Namespace) -> tuple[list[Instance], dict[str, Any]]:
    actors = [word for word in asked.words if "=" not in word]
    given = {name: value_of(value) for name, is_pair, value in (word.partition("=") for word in asked.words) if is_pair}
    if asked.file.suffix == ".py":
        if actors:
            raise riaps.BuildError(f"invalid parameter `{actors[0]}`: expected NAME=VALUE")
        instances, settings = [Instance(asked.file.stem, asked.file.stem, given)], _settings(asked, {})
    else:
        if len(actors) != 1:
            raise riaps.BuildError(f"expected exactly one actor name after the model file, got {len(actors)}")
        model = Model(asked.file.read_text(errors="replace"))
        instances = model.instances(actors[0], given)
        settings = {**_settings(asked, dict(model.groups)), "app": model.app, "actor": actors[0]}
        for type_ in settings["groups"].keys() - model.groups:
            raise riaps.BuildError(f"--size: the model has no group {type_}")
    for name, _, period in (word.partition("=") for word in asked.timer):
        owners = [instance for instance in instances if asked.file.suffix == ".py" or name in instance.timers]
        if not owners:
            raise riaps.BuildError(f"--timer: the actor has no timer {name}")
        for instance in owners:
            instance.timers[name] = _number("--timer", period or "0") / 1000 or None
    return instances, settings


def _alias_riaps_modules() -> None:
    """Registers this package under the RIAPS module names, so that component files can keep their imports."""
    top, run = types.ModuleType("riaps"), types.ModuleType("riaps.run")
    vars(top).update(run=run)
    sys.modules.update({"riaps": top, "riaps.run": run})
    for name in ("comp", "dc", "exc", "fsm"):
        vars(run)[name] = sys.modules[f"riaps.run.{name}"] = riaps


def _make(directory: Path, name: str, arguments: dict[str, object]) -> riaps.Component:
    file = directory / f"{name}.py"
    if not file.is_file():
        raise riaps.BuildError(f"cannot find the component file {file}")
    found = getattr(importlib.import_module(name), name, None)
    if not (isinstance(found, type) and issubclass(found, riaps.Component)):
        raise riaps.BuildError(f"{file} has no class {name} that derives from Component")
    try:
        inspect.signature(found.__init__).bind(None, **arguments)
    except TypeError as error:
        raise riaps.BuildError(f"{name}: {error}; parameters are given as NAME=VALUE") from None
    return found(**arguments)


def _end(status: int, problem: Exception) -> int:
    print(f"quorate.riaps: {problem}", file=sys.stderr)
    return status


def main() -> int:
    try:
        asked = _parser().parse_intermixed_args()
    except SystemExit as end:
        return USAGE if end.code else 0
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    _alias_riaps_modules()
    sys.path.insert(0, str(asked.file.parent.resolve()))
    try:
        instances, settings = _plan(asked)
    except (riaps.BuildError, quorate.Error, OSError) as problem:
        return _end(USAGE, problem)
    components = []
    try:
        for instance in instances:
            riaps.configure(name=instance.name, **settings)
            components.append(_make(asked.file.parent, instance.type, instance.arguments))
        for instance, component in zip(instances, components):
            riaps.start(component, timers=instance.timers, publishes=instance.publishes, subscribes=instance.subscribes)
    except riaps.BuildError as problem:
        return _end(USAGE, problem)
    try:
        riaps.wait(*components)
    except riaps.BuildError as problem:
        return _end(REFUSED, problem)
    return 0


if __name__ == "__main__":
    # Exit quietly on Ctrl-C during start-up or shutdown. The atexit handler stops the remaining components.
    with suppress(KeyboardInterrupt):
        sys.exit(main())
