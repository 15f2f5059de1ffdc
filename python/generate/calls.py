"""Selects the C++ functions to bind, and numbers their overloads."""

from __future__ import annotations

from dataclasses import dataclass

from . import table
from .headers import Function, Scope, Variable


@dataclass
class Call:
    scope: Scope
    function: Function
    number: int  # position among the overloads of this name, from 1; 0 if the function is not overloaded

    @property
    def full_name(self) -> str:
        return self.scope.full_name(self.function.name)

    @property
    def native_name(self) -> str:
        """Returns the function's name in the extension module _native."""
        return self.full_name.replace("::", "_") + (f"_{self.number}" if self.number else "")

    @property
    def is_constructor(self) -> bool:
        return not self.function.returns

    def may_be_none(self, handler: Variable) -> bool:
        """Returns whether `handler` accepts None: it has a default, or the function is an on_ or set_ function."""
        return handler.value is not None or self.function.name.startswith(("on_", "set_"))

    @property
    def has_self(self) -> bool:
        return bool(self.scope.name) and not self.function.is_static


def calls_of(scope: Scope) -> dict[str, list[Call]]:
    """Returns the calls to bind for `scope`, grouped by C++ function name."""
    functions = list(scope.functions)
    if scope.name in table.PLAIN and all(each.returns for each in functions):
        functions.insert(0, Function(scope.name, "", [], ""))
    by_name: dict[str, list[Function]] = {}
    for function in functions:
        by_name.setdefault(function.name, []).append(function)
    return {
        name: [Call(scope, each, number if len(all) > 1 else 0) for number, each in enumerate(all, 1)]
        for name, all in by_name.items()
    }
