"""Parses a .depl file, which places the actors of a model on hosts."""

import re
import socket
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from .errors import BuildError
from .model import Model, Source

_STATEMENT = re.compile(r"""\s*(?: host\s+[\w.-]+\s*(?:\{[^{}]*\})?  # its network rules have no effect here
                                 | on\b\s*(?:all\b|\((?P<hosts>[^()]*)\))(?P<actors>[^;{}]*);
                                 | ;)""", re.VERBOSE)
_ACTOR = r"\s*(\w+)\s*(?:\(([^()]*)\))?\s*"


@dataclass(frozen=True)
class Placement:
    """One process of a deployment."""

    host: str
    actor: str
    arguments: dict[str, str]  # as text, which is how RIAPS passes them to an actor
    name: str  # HOST/ACTOR, with a suffix from .2 on if the host runs that actor several times


class Deployment(Source):
    def __init__(self, text: str) -> None:
        super().__init__(text)
        whole = re.fullmatch(r"\s*app\s+(\w+)\s*\{(.*)\}\s*", self._text, re.DOTALL)
        if not whole:
            raise BuildError("invalid deployment: expected `app NAME { on (HOST) ACTOR; ... }`")
        self.app: str = whole[1]
        # Each entry holds the hosts (empty for `on all`), an actor and its arguments.
        self._entries: list[tuple[list[str], str, dict[str, str]]] = []
        rest = whole[2].rstrip()
        while rest:
            if not (statement := _STATEMENT.match(rest)) or not self._add(statement):
                raise BuildError(f"invalid deployment: cannot parse `{rest.strip().splitlines()[0].strip()}`")
            rest = rest[statement.end():]
        self.hosts = list(dict.fromkeys(host for hosts, _, _ in self._entries for host in hosts))
        self.everywhere = {actor for hosts, actor, _ in self._entries if not hosts}  # the actors that are `on all`

    def _add(self, statement: re.Match[str]) -> bool:
        """Records the actors of an `on` statement. Returns False if the statement is invalid."""
        if statement["actors"] is None:
            return True
        hosts = [] if statement["hosts"] is None else [host.strip() for host in statement["hosts"].split(",")]
        for actor, actuals in re.findall(_ACTOR, statement["actors"]):
            pairs = re.findall(r"(\w+)\s*=\s*([^,\s]+)", actuals)
            if len(pairs) != len(actuals.split(",") if actuals.strip() else []):
                return False
            self._entries.append((hosts, actor, {name: self._unmask(word) for name, word in pairs}))
        return (all(re.fullmatch(r"[\w.-]+", host) for host in hosts) and
                re.fullmatch(rf"{_ACTOR}(?:,{_ACTOR})*", statement["actors"]) is not None)

    def _unmask(self, word: str) -> str:
        if re.fullmatch(r"\$\d+", word):
            quoted = self._strings[int(word[1:])]
            return quoted[1:-1].replace("\\" + quoted[0], quoted[0])
        return {"true": "True", "false": "False"}.get(word, word)

    def on(self, names: list[str]) -> list[Placement]:
        """Returns the processes of the host that has all these names. The first name labels them."""
        placements = []
        counts: Counter[str] = Counter()
        for hosts, actor, arguments in self._entries:
            for _ in [host for host in hosts if host in names] if hosts else names[:1]:
                counts[actor] += 1
                suffix = f".{counts[actor]}" if counts[actor] > 1 else ""
                placements.append(Placement(names[0], actor, arguments, f"{names[0]}/{actor}{suffix}"))
        return placements

    def on_all_hosts(self) -> list[Placement]:
        """Returns the processes of all hosts that the file names, or of this machine if it names none."""
        return [placement for host in self.hosts or [socket.gethostname()] for placement in self.on([host])]


def is_this_host(name: str) -> bool:
    """Returns whether `name` is this machine's host name, or resolves to one of its addresses."""
    own = socket.gethostname().lower()
    if name.lower().rstrip(".") in (own, own.partition(".")[0], own.partition(".")[0] + ".local"):
        return True
    try:
        addresses = socket.getaddrinfo(name, 9, type=socket.SOCK_DGRAM)
    except (OSError, UnicodeError):
        return False
    for family, kind, _, _, address in addresses:
        try:
            # Connecting a datagram socket sends nothing. Unlike bind(), it is not misled by ip_nonlocal_bind.
            with socket.socket(family, kind) as probe:
                probe.connect(address)
                if probe.getsockname()[0] == address[0] or str(address[0]).startswith("127."):
                    return True
        except OSError:
            continue
    return False


def possible_members(model: Model, placements: list[Placement], directory: Path, group: str) -> list[Placement]:
    """Returns one placement for each component whose code can join a group of the type `group`.

    A model does not state that, so this looks for calls of joinGroup() that do not name another type.
    """
    def can_join(module: str, seen: set[str]) -> bool:
        file = directory.joinpath(*module.split(".")).with_suffix(".py")
        if module in seen or not file.is_file():
            return False
        seen.add(module)
        code = re.sub(r"#.*", "", file.read_text(errors="replace"))
        named = re.findall(r"""\.joinGroup\(\s*(?:groupName\s*=\s*)?(?:["'](\w+)["']\s*,)?""", code)
        return (any(name in ("", group) for name in named) or
                any(can_join(each, seen) for each in re.findall(r"^\s*(?:from|import)\s+(\w+(?:\.\w+)*)", code, re.M)))

    # An actor with a C++ component is not started.
    started = [each for each in placements if not any(map(model.is_cpp, model.component_types(each.actor)))]
    return [placement for placement in started for type_ in model.component_types(placement.actor)
            if can_join(type_, set())]
