"""Loads the components of one actor, and runs them in this process."""

import atexit
import importlib
import importlib.util
import inspect
import os
import pkgutil
import sys
import threading
import time
import types
from pathlib import Path
from typing import Any, Final

from quorate import riaps

from . import logs, spdlog
from .component import start_together
from .launcher import report
from .model import Instance

# How long a stopped actor waits for the threads that its components have left running, in seconds.
_THREAD_TIMEOUT: Final = 3.0
_ONLY_PYTHON: Final = "only Python components are supported"


def _alias_riaps_modules() -> None:
    """Registers this package under the RIAPS module names, so that component files can keep their imports.

    Other modules below `riaps`, such as the riaps.interfaces libraries, are still found where they are installed.
    """
    installed = importlib.util.find_spec("riaps")
    top, run, utils = map(types.ModuleType, ("riaps", "riaps.run", "riaps.utils"))
    top.__path__ = pkgutil.extend_path(list(installed and installed.submodule_search_locations or []), "riaps")
    utils.__path__ = [os.path.join(directory, "utils") for directory in top.__path__]
    aliases = {"riaps.run": run, "riaps.utils": utils, "riaps.utils.spdlog_setup": logs,
               **{f"riaps.run.{name}": riaps for name in ("comp", "dc", "exc", "fsm")}}
    sys.modules.update(aliases, riaps=top)
    for name, module in aliases.items():
        parent, _, child = name.rpartition(".")
        setattr(sys.modules[parent], child, module)
    if not importlib.util.find_spec("spdlog"):
        sys.modules["spdlog"] = spdlog


def _make(directory: Path, name: str, arguments: dict[str, object]) -> riaps.Component:
    file = directory / f"{name}.py"
    if not file.is_file():
        raise riaps.BuildError(f"cannot find the component file {file}: {_ONLY_PYTHON}")
    found = getattr(importlib.import_module(name), name, None)
    if not (isinstance(found, type) and issubclass(found, riaps.Component)):
        raise riaps.BuildError(f"{file} has no class {name} that derives from Component")
    try:
        inspect.signature(found.__init__).bind(None, **arguments)
    except TypeError as error:
        raise riaps.BuildError(f"{name}: {error}; parameters are given as NAME=VALUE") from None
    return found(**arguments)


def find_cpp(instances: list[Instance]) -> str | None:
    """Returns an error message that names the first C++ component, or None if there is none."""
    return next((f"{each.type} is written in C++: {_ONLY_PYTHON}" for each in instances if each.is_cpp), None)


def start_actor(directory: Path, instances: list[Instance], settings: dict[str, Any]) -> list[riaps.Component]:
    """Creates and starts the components, whose files are in `directory`. `settings` are passed to configure()."""
    if refusal := find_cpp(instances):
        raise riaps.BuildError(refusal)
    sys.path.insert(0, str(directory))
    _alias_riaps_modules()
    if (log_configuration := directory / "riaps-log.conf").is_file():
        try:
            logs.from_file(str(log_configuration))
        except riaps.BuildError as problem:
            report(problem)  # RIAPS continues too
    components = []
    for instance in instances:
        riaps.configure(name=instance.name, **settings)
        components.append(_make(directory, instance.type, instance.arguments))
    start_together([(component, instance.ports) for component, instance in zip(components, instances)])
    return components


def exit_despite_threads(status: int) -> None:
    """Ends the process if a component's own thread keeps running. RIAPS does, so devices need not end their threads."""
    deadline = time.monotonic() + _THREAD_TIMEOUT
    while any(not (thread.daemon or thread is threading.current_thread()) for thread in threading.enumerate()):
        if time.monotonic() > deadline:
            atexit._run_exitfuncs()
            sys.stdout.flush()
            os._exit(status)
        time.sleep(0.01)
