"""The properties of a node: the fields of the JSON object in its data, with the links of recipes/links.h."""

from __future__ import annotations

import functools
import marshal
import math
import os
import posixpath
from collections.abc import Callable, Mapping
from typing import Any

import quorate

from . import _native

LINK = " =>"  # the suffix of a property that names another node's property
_MOST_LINKS = 32  # a longer chain counts as a cycle
_MAX_LINKED_NODES = 256  # how many targets of property links a Reader keeps parsed
_MUTABLE: frozenset[type] = frozenset((dict, list))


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


def _detached(value: Any) -> Any:
    """Returns a deep copy of a JSON value, many times faster than copy.deepcopy(). Version 2 shares no parts."""
    return marshal.loads(marshal.dumps(value, 2))


def copy_of(properties: dict[str, Any]) -> dict[str, Any]:
    """Returns a copy that shares no list or dict with `properties`."""
    is_flat = _MUTABLE.isdisjoint(map(type, properties.values()))
    copied: dict[str, Any] = properties.copy() if is_flat else _detached(properties)
    return copied


class _Stored:
    """The properties that a node stores at one moment. An empty `path` is a link that resolves to no node."""

    def __init__(self, registry: quorate.Registry, path: str) -> None:
        data, stat = _native.data_and_stat(registry, path) or (b"", None)
        self.path = path
        self.changed_at = stat.changed_at if stat else None
        self.values: dict[str, Any] = (parse(data) if stat else None) or {}
        self.linked_names = [name.removesuffix(LINK) for name in self.values if name.endswith(LINK)]

    def merged(self, linked: dict[str, Any]) -> dict[str, Any]:
        """Returns the values, with those of `linked` in place of their links. The caller must not modify them."""
        if not linked:
            return self.values
        return {name: value for name, value in self.values.items()
                if not (name.endswith(LINK) and name.removesuffix(LINK) in linked)} | linked


class Reader:
    """Reads the current properties of the node that a path resolves to, with property links replaced by their values.

    A dangling or circular link is returned unchanged. A node's data is parsed again only after it has changed. Any
    thread may make any call, because a _Stored is never modified, and is checked against the registry before each use.
    """

    def __init__(self, registry: quorate.Registry, path: str) -> None:
        self._registry, self._path = registry, os.fsdecode(path)
        self._own = _Stored(registry, "")
        self._targets: dict[str, _Stored] = {}
        self._json = self._own, "{}", "{}"  # a node, the JSON of its linked values, and the JSON of both together

    def shared(self) -> dict[str, Any]:
        """Returns all properties. The caller must not modify the result."""
        own = self._current()
        return own.merged(self._linked_values(own))

    def get(self, name: str) -> Any:
        """Returns a copy of shared()[name]."""
        # The usual case avoids the call of _current().
        own = self._own
        if own.path != self._path or _native.changed_at(self._registry, own.path) != own.changed_at:
            own = self._current()
        value = own.values[name] if not own.linked_names else self._get_with_links(own, name)
        return _detached(value) if type(value) in _MUTABLE else value

    def json(self) -> str:
        """Returns to_json(shared())."""
        own = self._current()
        linked = self._linked_values(own)
        key, known = (own, to_json(linked)), self._json
        if known[:2] != key:
            known = self._json = *key, to_json(own.merged(linked))
        return known[2]

    def has_links(self) -> bool:
        return bool(self._current().linked_names)

    def _current(self) -> _Stored:
        own, path = self._own, self._path
        if (changed_at := _native.changed_at(self._registry, path)) is None:
            path = _native.resolve_path(self._registry, path)
            changed_at = _native.changed_at(self._registry, path)
        if own.changed_at != changed_at or own.path != path:
            own = self._own = _Stored(self._registry, path)
        return own

    def _target(self, path: str) -> _Stored:
        target = self._targets.get(path)
        if not target or target.changed_at != _native.changed_at(self._registry, path):
            if len(self._targets) >= _MAX_LINKED_NODES:
                self._targets.clear()
            target = self._targets[path] = _Stored(self._registry, path)
        return target

    def _get_with_links(self, own: _Stored, name: str) -> object:
        if isinstance(name, str) and (found := self._follow(own, name, {})):
            is_replaced = name.endswith(LINK) and name in own.values and self._follow(own, name.removesuffix(LINK), {})
            if not is_replaced:
                return found[0]
        raise KeyError(name)

    def _linked_values(self, own: _Stored) -> dict[str, Any]:
        resolved: dict[tuple[str, str], _Stored] = {}
        return {name: found[0] for name in own.linked_names if (found := self._follow(own, name, resolved))}

    def _follow(self, node: _Stored, name: str, resolved: dict[tuple[str, str], _Stored]) -> tuple[object] | None:
        """Returns the property's value in a tuple, or None if it is missing, or its link is dangling or circular.

        `resolved` collects the target of each node's path and link path, so that one read resolves them only once.
        """
        for _ in range(_MOST_LINKS):
            if name in node.values:
                return (node.values[name],)
            if name + LINK not in node.values:
                break
            path, name = [*(str(node.values[name + LINK]).split() or [""]), name][:2]  # the link is PATH or PATH NAME
            if (link := (node.path, path)) not in resolved:
                resolved[link] = self._target(_native.resolve_path(self._registry, posixpath.join(*link)))
            node = resolved[link]
        return None
