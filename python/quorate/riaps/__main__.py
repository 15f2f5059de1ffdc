"""Runs a RIAPS application, one of its actors, or one component, until SIGINT or SIGTERM.

  python3 -m quorate.riaps plant.riaps plant.depl --all-hosts
  python3 -m quorate.riaps plant.riaps RelayActor limit=0.8
  python3 -m quorate.riaps Relay.py limit=0.8 --timer clock=1000
"""

import argparse
import os
import signal
import socket
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from itertools import compress
from pathlib import Path
from typing import Any

import quorate
from quorate import riaps

from .actor import exit_despite_threads, find_cpp, start_actor
from .component import stop_all
from .deployment import Deployment, Placement, is_this_host, possible_members
from .launcher import attach_to_launcher, report, run_actors
from .model import Instance, Model, read_source, value_of
from .options import add_member_options, member_settings, with_explicit_switches

FAILED, USAGE, REFUSED = 1, 64, 77  # exit statuses; the last two are the same as for `quorate member`
_signals: list[int] = []  # those that have stopped this actor


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python3 -m quorate.riaps", "%(prog)s FILE [WORD ...] [OPTION ...]", __doc__,
                                     allow_abbrev=False, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("file", type=Path, metavar="FILE",
        help="a .riaps model (in its components' directory), or a single component file TYPE.py")
    add("words", nargs="*", metavar="WORD",
        help="for a model, a .depl file or the actor to run; then the actor's or component's parameters as NAME=VALUE")
    hosts = parser.add_mutually_exclusive_group().add_argument
    hosts("--all-hosts", action="store_true", help="run the deployment's actors of every host on this machine")
    hosts("--host", metavar="NAME", help="act as this host of the deployment (default: the one with this machine's "
                                         "name or address)")
    add("--size", action="append", default=[], metavar="[TYPE[.INSTANCE]=]N",
        help="planned number of members for all groups, for the groups of one TYPE, or for one group "
             "(required beyond the loopback; default: 3, or joinGroup's groupMinSize if that is larger)")
    add("--timer", action="append", default=[], metavar="NAME[=MS]",
        help="set the period of timer NAME in milliseconds; without MS, the timer is sporadic")
    # The launcher repeats its command line for each actor, and adds the actor, its host's names and its own process id.
    add("--deployed", nargs=3, help=argparse.SUPPRESS)
    add_member_options(parser)
    return parser


def _number(option: str, word: str) -> int:
    if not word.isdecimal():
        raise riaps.BuildError(f"invalid value `{word}` for {option}: expected a non-negative integer")
    return int(word)


def _settings(asked: argparse.Namespace, model: Model | None) -> dict[str, Any]:
    """Returns the keyword arguments for configure(), built from the command line."""
    settings = member_settings(asked)
    groups = dict(model.groups if model else {})
    for name, _, word in (word.rpartition("=") for word in asked.size):
        type_, size = name.partition(".")[0], _number("--size", word)
        if size > quorate.GroupSpec.max_size:
            raise riaps.BuildError(f"--size: {size} exceeds the limit of {quorate.GroupSpec.max_size} members")
        if not name:
            settings["size"] = size
        elif model and type_ not in model.groups:
            raise riaps.BuildError(f"--size: the model has no group {type_}")
        elif problem := next(filter(None, map(quorate.find_problem_in_name, name.split(".", 1))), None):
            raise riaps.BuildError(f"--size: invalid group `{name}`: {problem.message}")
        else:
            groups[name] = replace(groups.get(type_, riaps.GroupType()), size=size)
    return {**settings, "groups": groups, "app": model.app if model else ""}


def _set_timers(asked: argparse.Namespace, instances: list[Instance], must_exist: bool = True) -> None:
    for name, _, period in (word.partition("=") for word in asked.timer):
        owners = [each for each in instances if asked.file.suffix == ".py" or name in each.ports.timers]
        if must_exist and not owners:
            raise riaps.BuildError(f"--timer: there is no timer {name}")
        for instance in owners:
            instance.ports.timers[name] = _number("--timer", period or "0") / 1000 or None


def _run(directory: Path, instances: list[Instance], settings: dict[str, Any]) -> int:
    """Runs the components until they stop, and returns the exit status."""
    components = start_actor(directory, instances, settings)
    try:
        riaps.wait(*components)
    except riaps.BuildError as problem:
        report(problem)
        return REFUSED
    return 0


def _run_one(asked: argparse.Namespace) -> int:
    """Runs the actor or the component that the command line names."""
    actors = [word for word in asked.words if "=" not in word]
    given = {name: value_of(value) for name, is_pair, value in (word.partition("=") for word in asked.words) if is_pair}
    if asked.file.suffix == ".depl":
        raise riaps.BuildError("the model must come before the deployment: APP.riaps APP.depl")
    if asked.all_hosts:
        raise riaps.BuildError("--all-hosts needs a model and a .depl file")
    if asked.file.suffix == ".py":
        if actors:
            raise riaps.BuildError(f"invalid parameter `{actors[0]}`: expected NAME=VALUE")
        instances, settings = [Instance(asked.file.stem, asked.file.stem, given)], _settings(asked, None)
    else:
        if len(actors) != 1:
            raise riaps.BuildError(f"expected a .depl file or one actor name after the model file, got {len(actors)}")
        model = Model(read_source(asked.file))
        instances = model.instances(actors[0], given, asked.host)
        settings = {**_settings(asked, model), "actor": actors[0]}
    _set_timers(asked, instances)
    return _run(asked.file.parent.resolve(), instances, settings)


def _instances(model: Model, placement: Placement, warns: bool = False) -> list[Instance]:
    try:
        arguments, known = {}, model.parameters(placement.actor)
        for name, word in placement.arguments.items():
            matches = [each for each in known if each.startswith(name)]  # RIAPS's getopt() accepts a unique prefix
            arguments[matches[0] if len(matches) == 1 else name] = word
        # RIAPS tolerates surplus arguments. One is an error here only if it may be a misspelling of an omitted one.
        for surplus in sorted(arguments.keys() - known) if arguments.keys() >= set(known) else ():
            del arguments[surplus]
            if warns:
                report(f"{placement.name}: ignoring the argument {surplus}; the actor's parameters are "
                       f"{', '.join(known) or 'none'}")
        return model.instances(placement.actor, model.typed(placement.actor, arguments), placement.host)
    except riaps.BuildError as problem:
        raise riaps.BuildError(f"{placement.name}: {problem}") from None


def _run_deployed(asked: argparse.Namespace, model: Model, deployment: Deployment) -> int:
    name, host_names, launcher = asked.deployed
    attach_to_launcher(int(launcher))
    [placement] = [each for each in deployment.on(host_names.split(",")) if each.name == name]
    instances, settings = _instances(model, placement), {**_settings(asked, model), "actor": placement.actor}
    _set_timers(asked, instances, must_exist=False)
    if "data_dir" in settings:
        settings["data_dir"] = os.path.join(settings["data_dir"], name)
    os.chdir(directory := asked.file.parent.resolve())  # as in RIAPS, where parameters often name files
    signal.signal(signal.SIGINT, _interrupt)
    # The launcher decides whether a signal is a failure, because only it knows whether it has sent that.
    return _run(directory, instances, settings) or (128 + _signals[0] if _signals else 0)


def _host_names(asked: argparse.Namespace, deployment: Deployment) -> list[list[str]]:
    """Returns the hosts whose actors this machine runs, each as the list of its names."""
    if asked.all_hosts:
        return [[host] for host in deployment.hosts or [socket.gethostname()]]
    if asked.host:
        if "," in asked.host or (deployment.hosts and not deployment.everywhere and asked.host not in deployment.hosts):
            raise riaps.BuildError(f"--host: the deployment has no host {asked.host}; it has "
                                   f"{', '.join(deployment.hosts) or 'none'}")
        return [[asked.host]]
    with ThreadPoolExecutor(32) as pool:  # resolving the name of an absent host can take seconds
        return [list(compress(deployment.hosts, pool.map(is_this_host, deployment.hosts))) or [socket.gethostname()]]


def _hint_at_sizes(asked: argparse.Namespace, model: Model, deployment: Deployment, settings: dict[str, Any]) -> None:
    for type_, group in model.groups.items():
        if not group.coordinated or settings.get("size") or settings["groups"][type_].size:
            continue
        members = possible_members(model, deployment.on_all_hosts(), asked.file.parent, type_)
        # `on all` includes the hosts that the file does not name.
        if members and (asked.all_hosts or not any(each.actor in deployment.everywhere for each in members)):
            report(f"hint: {len(members)} of the deployment's components can join a group of type {type_}. If they all "
                   f"join the same one, pass --size {type_}={len(members)}; otherwise, --size {type_}.INSTANCE=N")


def _run_deployment(asked: argparse.Namespace) -> int:
    if len(asked.words) > 1 or asked.file.suffix == ".py":
        raise riaps.BuildError("expected only a model and a .depl file, which holds the actors' parameters")
    model = Model(read_source(asked.file))
    deployment = Deployment(read_source(Path(asked.words[0])))
    if deployment.app != model.app:
        raise riaps.BuildError(f"the deployment is for app {deployment.app}, but the model defines {model.app}")
    if asked.deployed:
        return _run_deployed(asked, model, deployment)
    settings = _settings(asked, model)
    placements = [(placement, names) for names in _host_names(asked, deployment) for placement in deployment.on(names)]
    if not placements:
        raise riaps.BuildError(f"the deployment places no actor on this host, {socket.gethostname()}, but only on "
                               f"{', '.join(deployment.hosts) or 'none'}: pass --host NAME or --all-hosts")
    actors = {placement.name: _instances(model, placement, warns=True) for placement, _ in placements}
    _set_timers(asked, [each for instances in actors.values() for each in instances])
    refused = {name: refusal for name, instances in actors.items() if (refusal := find_cpp(instances))}
    for name, refusal in refused.items():
        report(f"not starting {name}: {refusal}")
    _hint_at_sizes(asked, model, deployment, settings)
    command = [sys.executable, *(["-B"] if sys.dont_write_bytecode else []), "-m", __package__, *sys.argv[1:]]
    status = run_actors({placement.name: [*command, "--deployed", placement.name, ",".join(names), str(os.getpid())]
                         for placement, names in placements if placement.name not in refused})
    return status or (USAGE if refused else 0)


def _interrupt(number: int, frame: object) -> None:
    """Stops the actor. A service manager and the launcher may both send SIGTERM, so only the first one counts."""
    signal.signal(signal.SIGTERM, lambda *_: None)
    _signals.append(number)
    raise KeyboardInterrupt


def main() -> int:
    try:
        asked = _parser().parse_intermixed_args(with_explicit_switches(sys.argv[1:]))
    except SystemExit as end:
        return USAGE if end.code else 0
    signal.signal(signal.SIGTERM, _interrupt)
    is_deployment = any(word.endswith(".depl") and "=" not in word for word in asked.words[:1])
    try:
        return _run_deployment(asked) if is_deployment else _run_one(asked)
    except (riaps.BuildError, quorate.Error) as problem:
        report(problem)
        return USAGE
    except KeyboardInterrupt:  # during start-up or shutdown
        return 128 + _signals[0] if asked.deployed and _signals else 0
    except SystemExit as end:  # from a component
        if end.code is None or isinstance(end.code, int):
            return end.code or 0
        report(end.code)
        return FAILED
    except Exception as error:
        if isinstance(error, OSError) and error.filename in (str(asked.file), *asked.words[:1]):
            report(error)
            return USAGE
        traceback.print_exc()  # from a component's module, constructor or handleActivate
        return FAILED


if __name__ == "__main__":
    status = main()
    try:
        stop_all()
        exit_despite_threads(status)
    except KeyboardInterrupt:
        os._exit(status)
    sys.exit(status)
