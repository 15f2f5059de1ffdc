"""Parses the parts of a .riaps model that one actor needs: group types, components, ports and parameters.

Unlike RIAPS, the parser validates only those parts. It ignores settings that have no effect here, such as
resource limits.
"""

import ast
import os
import re
import socket
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import quorate

from .errors import BuildError
from .group import TIMING_FIELDS
from .ports import Ports
from .requests import SERVER_KINDS
from .settings import GroupType

_STRING = r""""(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'"""
_ARGUMENTS = r"(?:\(([^)]*)\))?"
_INSTANCE = rf"(\w+)\s*:\s*(\w+)\s*{_ARGUMENTS}\s*;"
_PORT_END = r"(?:\s*timed)?(?:\s*within\s*\d+\s*(?:msec|sec|min)?)?"
_SECONDS = {"": 0.001, "msec": 0.001, "sec": 1.0, "min": 60.0}


@dataclass
class Instance:
    """One component of an actor. Its class is named `type`, and is defined in the .py file of the same name."""

    name: str
    type: str
    arguments: dict[str, object]
    ports: Ports = field(default_factory=Ports)
    is_cpp: bool = False  # the model declares it `in C++`, so it cannot be started


def value_of(word: str) -> object:
    """Parses a number, a boolean or a quoted string. Returns any other word unchanged."""
    try:
        value = ast.literal_eval({"true": "True", "false": "False"}.get(word, word))
    except (ValueError, SyntaxError):
        return word
    return value if isinstance(value, (str, int, float)) else word


def read_source(file: Path) -> str:
    """Returns the text of a model or a deployment. Some editors begin it with a byte order mark."""
    text = file.read_text(encoding="utf-8-sig", errors="replace")
    if "\0" in text:
        raise BuildError(f"cannot read {file}: expected text in UTF-8")
    return text


class Source:
    """The text of a model or a deployment, without its comments and with its strings masked."""

    def __init__(self, text: str) -> None:
        self._strings: list[str] = []
        self._text = re.sub(rf"({_STRING})|//[^\n]*|/\*.*?\*/", self._mask, text, flags=re.DOTALL)

    def _mask(self, found: re.Match[str]) -> str:
        """Returns a space for a matched comment, or "$N" for a string literal, which it stores as `_strings[N]`.

        Masking keeps later patterns from matching inside comments and strings.
        """
        if not found[1]:
            return " "
        self._strings.append(found[1])
        return f"${len(self._strings) - 1}"


class Model(Source):
    def __init__(self, text: str) -> None:
        super().__init__(text)
        apps = re.findall(r"\bapp\s+(\w+)\s*\{", self._text)
        if len(apps) != 1:
            raise BuildError(f"expected exactly one app in the model, found {len(apps)}")
        self.app: str = apps[0]
        self._messages = re.findall(r"\bmessage\s+(\w+)", self._text)
        self.groups = {name: _group_type(bool(kind), rest) for name, kind, rest in re.findall(
            r"\bgroup\s+(\w+)\s+(with\s+\w+\s+)?using\b([^;]*);", self._text)}

    def component_types(self, actor: str) -> list[str]:
        return [type_ for _, type_, _ in re.findall(_INSTANCE, self._block("actor", actor)[2])]

    def is_cpp(self, type_: str) -> bool:
        """Returns whether the model declares the component `in C++`."""
        return bool(re.search(r"\bin\s+[cC]", self._block("component|device", type_)[1]))

    def parameters(self, actor: str) -> list[str]:
        return _names(self._block("actor", actor)[0])

    def typed(self, actor: str, words: Mapping[str, str]) -> dict[str, object]:
        """Converts a deployment's arguments for `actor` as RIAPS does: to the default's type, or by their spelling."""
        defaults = self._arguments(self._block("actor", actor)[0], {})
        values = {}
        for name, word in words.items():
            kinds: list[Any] = [type(defaults[name])] if name in defaults else [bool, int, float, str]
            for kind in reversed(kinds):
                with suppress(ValueError, KeyError):
                    values[name] = {"True": True, "False": False}[word] if kind is bool else kind(word)
            if name not in values:
                raise BuildError(f"invalid argument {name}={word}: expected the type of its default, {defaults[name]}")
        return values

    def instances(self, actor: str, given: Mapping[str, object], host: str | None = None) -> list[Instance]:
        """Returns the components of `actor` on `host`, by default this one. `given` holds the actor's arguments."""
        formals, _, body = self._block("actor", actor)
        values = self._bind(actor, formals, given)
        # A `local` message is delivered only on this host, and an `internal` message only within this actor.
        # Machines may share a name. Only the topics of an actor without a stated host rely on it alone, as in 0.5.0.
        host = host + _machine() if host else socket.gethostname()
        scopes = {name: f"@{host}" if scope == "local" else f"@{host}/{os.getpid()}"
                  for scope, names in reversed(re.findall(r"\b(local|internal)\s+(\w[\w\s,]*);", body))
                  for name in re.findall(r"\w+", names)}
        listed = re.search(r"\{([^{}]*)\}\s*$", body)
        if invalid := re.sub(_INSTANCE, "", listed[1] if listed else body).strip():
            raise BuildError(f"invalid instance `{invalid}` in actor {actor}: expected NAME : TYPE(ARGUMENTS);")
        return [self._instance(name, type_, self._arguments(actuals, values), scopes)
                for name, type_, actuals in re.findall(_INSTANCE, body)]

    def _instance(self, name: str, type_: str, given: Mapping[str, object], scopes: Mapping[str, str]) -> Instance:
        formals, _, body = self._block("component|device", type_)
        body = re.sub(r"\buses\s*\{[^{}]*\}", "", body)  # older models list a component's resources among its ports

        def scope_of(message: str) -> str:
            if message and message not in self._messages:
                raise BuildError(f"{type_} uses the message {message}, which the model does not declare")
            return scopes.get(message, "")

        ports = Ports(needs_handlers=False)
        for port in filter(None, map(str.strip, body.split(";"))):
            if timer := re.fullmatch(r"timer\s+(\w+)\s*(\d*)\s*(msec|sec|min|)" + _PORT_END, port):
                ports.timers[timer[1]] = int(timer[2] or 0) * _SECONDS[timer[3]] or None
            elif news := re.fullmatch(r"(pub|sub)\s+(\w+)\s*:\s*(\w+)" + _PORT_END, port):
                (ports.publishes if news[1] == "pub" else ports.subscribes)[news[2]] = news[3] + scope_of(news[3])
            elif pair := re.fullmatch(
                    r"(req|rep|clt|srv|qry|ans)\s+(\w+)\s*:\s*\(\s*(\w*)\s*,\s*(\w*)\s*\)" + _PORT_END, port):
                kind, port_name, request, reply = pair.groups()
                if (scope := scope_of(request)) != scope_of(reply):
                    raise BuildError(f"the messages of port `{port}` in {type_} must have the same scope")
                channel = f"{SERVER_KINDS.get(kind, kind)} {request}#{reply}{scope and scope + _machine()}"
                (ports.clients if kind in SERVER_KINDS else ports.servers)[port_name] = kind, channel
            elif inside := re.fullmatch(r"inside\s+(\w+)(?:\s+default)?", port):  # RIAPS ignores `default` too
                ports.insides.append(inside[1])
            else:
                raise BuildError(f"invalid or unsupported port `{port}` in {type_}")
        return Instance(name, type_, self._bind(type_, formals, given), ports, self.is_cpp(type_))

    def _block(self, keyword: str, name: str) -> tuple[str, str, str]:
        """Returns a definition's parameter list, the text between that list and the opening brace, and its body."""
        heads = {head[1]: head for head in re.finditer(
            rf"\b(?:{keyword})\s+(\w+)\s*{_ARGUMENTS}([^{{}}]*)\{{", self._text)}
        if name not in heads:
            raise BuildError(f"the model has no {keyword.split('|')[0]} {name}; it has {', '.join(heads) or 'none'}")
        head, depth = heads[name], 1
        for at in range(head.end(), len(self._text)):
            depth += {"{": 1, "}": -1}.get(self._text[at], 0)
            if depth == 0:
                return head[2] or "", head[3], self._text[head.end():at]
        raise BuildError(f"missing closing brace in the definition of {name}")

    def _arguments(self, text: str, known: Mapping[str, object]) -> dict[str, object]:
        values: dict[str, object] = {}
        for name, word in re.findall(r"(\w+)\s*=\s*([^,\s]+)", text):
            if re.fullmatch(r"\$\d+", word):
                values[name] = value_of(self._strings[int(word[1:])])
            elif word in known:
                values[name] = known[word]
            elif isinstance(value := value_of(word), str):
                raise BuildError(f"invalid argument {name}={word}: expected a literal or a parameter of the actor")
            else:
                values[name] = value
        return values

    def _bind(self, owner: str, formals: str, given: Mapping[str, object]) -> dict[str, object]:
        names = _names(formals)
        values = {**self._arguments(formals, {}), **given}
        for name in sorted(values.keys() ^ names):
            raise BuildError(f"{owner} needs a value for parameter {name}" if name in names else
                             f"{owner} has no parameter {name}; it has {', '.join(names) or 'none'}")
        return values


def _machine() -> str:
    """Returns a suffix that is equal only for the processes of this machine, or "" without /proc."""
    with suppress(OSError):
        return "/" + Path("/proc/sys/kernel/random/boot_id").read_text().strip()
    return ""


def _names(formals: str) -> list[str]:
    return re.findall(r"(?:^|,)\s*(\w+)", formals)


def _group_type(coordinated: bool, parameters: str) -> GroupType:
    given = {name: int(number) / 1000 for name, number in re.findall(r"(\w+)\s*=\s*(\d+)", parameters) if int(number)}
    timing = None
    # If the model sets any timing value, take the omitted values from the RIAPS defaults, as the model expects.
    if given.keys() & TIMING_FIELDS:
        usual = quorate.Timing.riaps()
        timing = quorate.Timing(**{ours: given.get(theirs, getattr(usual, ours))
                                   for theirs, ours in TIMING_FIELDS.items()})
    return GroupType(None, coordinated, timing, given.get("consensusTimeout", GroupType.vote_timeout))
