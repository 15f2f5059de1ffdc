"""The properties of a node: the fields of the JSON object in its data, with the links of recipes/links.h."""

from __future__ import annotations

import functools
import math
import os
import posixpath
from collections.abc import Callable, Mapping
from typing import Any

import quorate

LINK = " =>"  # the suffix of a property that names another node's property
_NODE_LINK = " ->"  # the suffix of a property that is a symbolic link to another node
_MOST_LINKS = 32  # a longer chain counts as a cycle


def _finite(text: str) -> float:
    if not math.isfinite(number := float(text)):
        raise ValueError(f"{text} is not a finite number")
    return number


@functools.cache
def _decoder() -> Callable[[str], Any]:
    import json  # imported lazily, to keep `import quorate` fast

    return json.JSONDecoder(parse_float=_finite, parse_constant=_finite).decode


def parse(data: bytes) -> dict[str, Any] | None:
    """Returns the JSON object in `data`, or None for anything else. As in C++, every number must be finite."""
    try:
        value = _decoder()(data.decode().removeprefix("\ufeff"))
    except (ValueError, RecursionError):
        return None
    return value if isinstance(value, dict) else None


def to_json(value: object) -> str:
    """Returns compact JSON. Raises TypeError or ValueError for a value that JSON cannot represent."""
    import json

    def as_text(other: object) -> str:
        if not isinstance(other, (bytes, bytearray, memoryview, os.PathLike)):
            raise TypeError(f"a property must be a JSON value, not {type(other).__name__}")
        return os.fsdecode(other if isinstance(other, os.PathLike) else bytes(other))

    return json.dumps(value, separators=(",", ":"), sort_keys=True, ensure_ascii=False, allow_nan=False,
                      default=as_text)


def encode(properties: Mapping[str, object], errors: str = "replace") -> bytes:
    """Returns the data of a node. `errors` applies to lone surrogates, whose escapes the C++ parser would reject."""
    for name in properties:
        if not isinstance(name, str):
            raise TypeError(f"a property's name must be str, not {type(name).__name__}")
    return to_json(dict(properties)).encode(errors=errors)


def own(registry: quorate.Registry, path: str) -> dict[str, Any]:
    """Returns the properties that the node at `path` stores. An empty `path` is a link that resolves to no node."""
    return (parse(registry.find(path).data()) if path else None) or {}


def resolved(registry: quorate.Registry, path: str) -> dict[str, Any]:
    """Returns the properties of the node that `path` resolves to, with property links replaced by their values."""
    path = quorate.resolve(registry, path)
    properties = own(registry, path)
    for link in [name for name in properties if name.endswith(LINK)]:
        name = link.removesuffix(LINK)
        try:
            properties[name] = _follow(registry, path, name)
            del properties[link]
        except KeyError:
            pass  # a dangling or circular link is returned unchanged
    return properties


def _follow(registry: quorate.Registry, path: str, name: str) -> object:
    for _ in range(_MOST_LINKS):
        properties = own(registry, path)
        if name in properties:
            return properties[name]
        target, name = [*(str(properties[name + LINK]).split() or [""]), name][:2]  # the link is PATH or PATH NAME
        path = quorate.resolve(registry, posixpath.join(path, target))
    raise KeyError(name)


def path_to_create(registry: quorate.Registry, path: str) -> str:
    """Returns `path` with each link replaced by its target, as src/recipes/path_to_create.h describes."""
    target = path
    for _ in range(_MOST_LINKS + 1 if path.startswith("/") else 0):
        parent, names = "/", target.split("/")[1:]
        while names and registry.find(parent).child(names[0]):
            parent = posixpath.join(parent, names.pop(0))
        if not names or not (link := own(registry, parent).get(names[0] + _NODE_LINK)):
            return target
        target = posixpath.normpath(posixpath.join(parent, str(link), *names[1:]))
    return path
