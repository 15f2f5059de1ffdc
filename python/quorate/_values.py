"""Makes `if result.yes:` correct. A plain method would always be true without its parentheses."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

_F = TypeVar("_F", bound=Callable[[Any], bool])


class _Bound:
    __slots__ = ("_function", "_value")

    def __init__(self, function: Callable[[Any], bool], value: object) -> None:
        self._function, self._value = function, value

    def __call__(self) -> bool:
        return self._function(self._value)

    __bool__ = __call__

    def __eq__(self, other: object) -> bool:
        return self() == other

    def __hash__(self) -> int:
        return hash(self())

    def __repr__(self) -> str:
        return repr(self())


class _Predicate:
    def __init__(self, function: Callable[[Any], bool]) -> None:
        self._function = function
        self.__doc__ = function.__doc__

    def __get__(self, value: object, owner: object = None) -> object:
        return self._function if value is None else _Bound(self._function, value)


def predicate(method: _F) -> _F:
    """Decorates a method without arguments, so that the bound method has the truth value of its result."""
    return cast(_F, _Predicate(method))
