"""Parses the public headers into classes, structs, enums, functions and constants, each with its doc comment.

The parser supports only the subset of C++ that those headers use, and raises Unknown at a declaration that it cannot
parse. It deliberately skips declarations that Python does not need, such as operators and private members.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path


class Unknown(Exception):
    """Raised for a declaration or type that the generator cannot translate to Python."""


@dataclass
class Variable:
    """A field, parameter, constant or enumerator. `type` and `value` are C++ source text from the header."""

    name: str
    type: str = ""
    value: str | None = None
    doc: str = ""


@dataclass
class Function:
    name: str  # for a constructor, the name of its class
    returns: str  # the return type; empty for a constructor
    parameters: list[Variable]
    doc: str
    is_static: bool = False
    is_const: bool = False


@dataclass
class Scope:
    """The namespace `quorate`, or a class, struct or enum inside it."""

    name: str  # the qualified name, such as Queue::Held; empty for the namespace
    kind: str
    doc: str = ""
    fields: list[Variable] = field(default_factory=list)  # for an enum, its enumerators
    constants: list[Variable] = field(default_factory=list)
    functions: list[Function] = field(default_factory=list)
    aliases: list[Variable] = field(default_factory=list)
    inner: list[Scope] = field(default_factory=list)

    def full_name(self, member: str) -> str:
        return f"{self.name}::{member}" if self.name else member

    def walk(self) -> Iterator[Scope]:
        yield self
        for each in self.inner:
            yield from each.walk()


@dataclass
class _Statement:
    code: str = ""
    doc: str = ""
    # The text between the braces of a namespace, class or enum. `code` contains {} in its place.
    body: str | None = None


_TOKEN = re.compile(r'//[^\n]*|"(?:[^"\\]|\\.)*"|[{}();,]|[^/"{}();,]+|/')
_SCOPE = re.compile(r"(?:template <[^>]*> )?(namespace|class|struct|enum class) ([\w:]+)[^(={]*")
_FUNCTION = re.compile(r"(.*?)(~?\w+)\((.*)\)( const)?(?: noexcept)?")
_NOISE = re.compile(r"\[\[.*?\]\]|\b(?:explicit|inline)\b")


def _tidy(code: str) -> str:
    return " ".join(_NOISE.sub("", code).split())


def _statements(text: str, end: str = ";") -> list[_Statement]:
    """Splits `text` into statements at each `end`, and after the body of each function and namespace."""
    done: list[_Statement] = []
    now = _Statement()
    depth = 0
    block = ""
    for token in _TOKEN.findall(text):
        if depth > 0 or token in "({":
            depth += (token in "({") - (token in ")}")
            block += token
            if depth > 0:
                continue
            head = _tidy(re.sub(r"\b(public|private):", "", now.code))
            is_scope = block[0] == "{" and now.body is None and _SCOPE.fullmatch(head)
            is_body = block[0] == "{" and re.search(r"\)( const| noexcept| &+)*$", head)
            if is_scope:
                now.body = block[1:-1]
            now.code += " {} " if is_scope else "" if is_body else block
            block = ""
            if is_body or (is_scope and head.startswith("namespace")):
                done.append(now)
                now = _Statement()
        elif token.startswith("///<"):
            (now if now.code.strip() else done[-1]).doc += token[4:].strip() + "\n"
        elif token.startswith("///"):
            now.doc += token[4:] + "\n"
        elif token == end:
            done.append(now)
            now = _Statement()
        elif not token.startswith("//"):
            now.code += token
    return [each for each in [*done, now] if each.code.strip()]


def split(text: str) -> list[str]:
    """Splits `text` at the commas that are outside all brackets."""
    parts = [""]
    depth = 0
    for letter in text:
        depth += (letter in "<({") - (letter in ">)}")
        if letter == "," and depth == 0:
            parts.append("")
        else:
            parts[-1] += letter
    return [part.strip() for part in parts if part.strip()]


def _variable(code: str, doc: str = "") -> Variable:
    found = re.fullmatch(r"(.+?[ &*])(\w+)(?: = (.+)|(\{\}))?", code)
    if not found:
        raise Unknown(f"cannot parse `{code}` as a field, parameter or constant")
    return Variable(found[2], found[1].strip(), found[3] or found[4], doc)


def _function(scope: Scope, code: str, doc: str) -> Function | None:
    """Parses a function declaration.

    Returns None for operators, destructors, deleted functions, and copy and move constructors.
    """
    own = scope.name.rpartition("::")[2]
    if re.search(r"\boperator\b|^~|= delete$", code) or re.match(rf"{own}\((const )?{own}&", code):
        return None
    found = _FUNCTION.fullmatch(re.sub(r"^template <[^>]*> | = default$| : \w+\(.*", "", code))
    if not found:
        raise Unknown(f"cannot parse `{code}` as a function declaration")
    parameters = [_variable(each) for each in split(found[3])]
    returns = found[1].removeprefix("static ").strip()
    return Function(found[2], returns, parameters, doc, found[1].startswith("static "), bool(found[4]))


def _read_scope(scope: Scope, text: str, left_out: set[str]) -> None:
    is_public = scope.kind != "class"
    for statement in _statements(text):
        code, doc = _tidy(statement.code), statement.doc
        if label := re.match(r"(public|private): ", code):
            is_public, code = label[1] == "public", code[label.end() :]
        if not is_public:
            continue
        if head := _SCOPE.match(code):
            name = scope.full_name(head[2])
            if statement.body is None or head[1] == "namespace" or name in left_out:
                continue  # skip forward declarations, nested (internal) namespaces and excluded classes
            inner = Scope(name, head[1].split()[0], doc)
            scope.inner.append(inner)
            if inner.kind == "enum":
                for each in _statements(statement.body, ","):
                    word, _, value = _tidy(each.code).partition(" = ")
                    inner.fields.append(Variable(word, value=value or None, doc=each.doc))
            else:
                _read_scope(inner, statement.body, left_out)
            if rest := code.partition("{}")[2].strip():
                scope.fields.append(_variable(f"{head[2]} {rest}", doc))
        elif alias := re.fullmatch(r"(?:template <[^>]*> )?using (\w+) = (.*)", code):
            scope.aliases.append(Variable(alias[1], alias[2], doc=doc))
        elif "constexpr " in code:
            scope.constants.append(_variable(code.partition("constexpr ")[2], doc))
        elif "operator" in code or re.match(r"(?!std::function)[^=]*\(", code):
            function = _function(scope, code, doc)
            if function and scope.full_name(function.name) not in left_out:
                scope.functions.append(function)
        else:
            scope.fields.append(_variable(code, doc))


def read(folder: Path, left_out: set[str]) -> Scope:
    """Parses all headers under `folder`, and returns the namespace `quorate` with their declarations.

    Omits the headers, classes and functions that are named in `left_out`.
    """
    namespace = Scope("", "namespace")
    for header in sorted(folder.rglob("*.h")):
        if header.relative_to(folder).as_posix() in left_out:
            continue
        text = header.read_text()
        about = re.sub(r"(?m)^// ?", "", text.partition("#pragma once")[0])
        classes, functions = len(namespace.inner), len(namespace.functions)
        try:
            for statement in _statements(re.sub(r"(?m)^#.*", "", text)):
                if _tidy(statement.code) == "namespace quorate {}":
                    _read_scope(namespace, statement.body or "", left_out)
        except Unknown as problem:
            raise Unknown(f"{header}: {problem}") from None
        # A header's opening comment documents the class or function that the header is named after.
        declared: list[Scope | Function] = [*namespace.inner[classes:], *namespace.functions[functions:]]
        for each in declared:
            if header.stem.replace("_", "") == each.name.replace("_", "").lower():
                each.doc = about + each.doc
    return namespace
