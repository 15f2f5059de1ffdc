"""Maps the headers' types and default values to Python, and to their spelling in the generated C++."""

from __future__ import annotations

import re
from dataclasses import dataclass

from . import table
from .headers import Scope, Unknown, Variable, split

_SIMPLE = {
    "bool": "bool",
    "double": "float",
    "Duration": "float",
    "std::chrono::steady_clock::time_point": "float",
    "std::string": "str",
    "std::string_view": "str",
    "std::span<const std::byte>": "ReadableBuffer",
    "std::span<std::byte>": "WriteableBuffer",
    "Payload": "bytes",
    "void": "None",
    "Done": "None",
    "Queue::Priority": "int",
    "JoinResult": "Group",
    "Node::Children": "list[Node]",
}
_EMPTY = {"bool": "False", "int": "0", "float": "0.0", "str": "''", "bytes": "b''"}
_SECONDS = {"milliseconds": 0.001, "seconds": 1.0, "hours": 3600.0}


@dataclass(frozen=True)
class Type:
    """A C++ type without const and &, with aliases resolved. For a std::function, arguments[0] is the return type."""

    name: str
    arguments: tuple[Type, ...] = ()
    spelled: str = ""  # the type's spelling in the generated C++

    def names(self) -> set[str]:
        return {self.name}.union(*(each.names() for each in self.arguments))


def python_name(name: str) -> str:
    return table.RENAMED.get(name, name).replace("::", ".")


class Types:
    def __init__(self, namespace: Scope) -> None:
        self.scopes = {scope.name: scope for scope in namespace.walk()}
        self.aliases = {scope.full_name(each.name): each for scope in namespace.walk() for each in scope.aliases}
        self.ids = {name for name, alias in self.aliases.items() if alias.type.startswith("Id<")}

    def kind(self, name: str) -> str:
        """Returns "class", "struct", "enum" or "namespace", or "" if `name` is not generated from the headers."""
        return self.scopes[name].kind if name in self.scopes and name not in table.BY_HAND else ""

    def parse(self, text: str, scope: Scope) -> Type:
        bare = text.removeprefix("const ").rstrip("&")
        if bare.endswith("*"):
            return Type("*", (self.parse(bare[:-1], scope),), text)
        name, _, rest = bare.partition("<")
        inside = rest.removesuffix(">")
        if name == "ByteArgument":
            return Type("Payload", (), "std::string")  # annotated like a Payload, and passed without its allocation
        if name == "std::span":
            return Type(bare, (), f"Buffer<{inside}>")
        if scope.full_name(name) in {*self.scopes, *self.aliases, *table.LEFT_OUT}:
            name = scope.full_name(name)
        if name in self.aliases and name not in self.ids and name not in ("Duration", "Event"):
            return self.parse(re.sub(r"\bE\b", inside, self.aliases[name].type), scope)
        if name == "std::function":
            returns, _, listed = inside.removesuffix(")").partition("(")
            texts = [re.sub(r"(?<!const) \w+$", "", each) for each in split(listed)]
            types = [self.parse(each, scope) for each in (returns, *texts)]
            spelled = (
                "const " * text.startswith("const ") + type.spelled + "&" * text.endswith("&")
                for text, type in zip(texts, types[1:])
            )
            return Type(name, tuple(types), f"{name}<{types[0].spelled}({', '.join(spelled)})>")
        arguments = tuple(self.parse(each, scope) for each in split(inside or "Done" * (name == "Result")))
        return Type(name, arguments, f"{name}<{', '.join(each.spelled for each in arguments)}>" if rest else name)

    def annotation(self, type: Type, *, given: bool = False, of_bytes: bool = False) -> str:
        """Returns the Python annotation for `type`.

        `given` marks a value that the program passes in. Inputs accept more types than outputs have, for example any
        Sequence instead of a list. `of_bytes` maps C++ strings to bytes instead of str.
        """
        name = type.name
        if name == "std::function":
            returns, *arguments = type.arguments
            told = [self.annotation(each, of_bytes=True) + " | Error" * (each.name == "Result") for each in arguments]
            result = "object" if returns.name == "void" else self.annotation(returns, given=True, of_bytes=True)
            return f"Callable[[{', '.join(told)}], {result}] | None"
        inner = [self.annotation(each, given=given, of_bytes=of_bytes) for each in type.arguments[:1]]
        if name == "Payload" or (of_bytes and _SIMPLE.get(name) == "str"):
            return "bytes | str" if given else "bytes"
        if name in _SIMPLE:
            return _SIMPLE[name]
        if re.fullmatch(r"int|std::(size_t|u?int\d+_t)", name):
            return "int"
        if name in ("std::vector", "std::array"):
            return f"{'Sequence' if given else 'list'}[{inner[0]}]"
        if name in ("std::map", "std::pair", "std::set"):
            kind = {"std::map": "Mapping" if given else "dict", "std::pair": "tuple", "std::set": "set"}[name]
            return f"{kind}[{', '.join(self.annotation(each, given=given) for each in type.arguments)}]"
        if name == "std::optional" or (name == "*" and not given):
            return f"{inner[0]} | None"
        if name in ("Result", "std::unique_ptr", "*"):
            return inner[0]
        if given and (name in self.ids or self.kind(name) == "enum"):
            return f"{python_name(name)} | str" + " | None" * (name in self.ids)
        if name in self.scopes or name in self.aliases:
            return python_name(name)
        raise Unknown(f"no Python type for {name}: add it to python/generate/types.py and python/native/convert.h")

    def default(self, variable: Variable, scope: Scope) -> str:
        """Returns the C++ default value of `variable` as a Python expression."""
        type = self.parse(variable.type, scope)
        value = variable.value or "{}"
        if same := re.fullmatch(r"(\w+)\{\}\.(\w+)", value):
            other = self.scopes[same[1]]
            return self.default(next(each for each in other.fields if each.name == same[2]), other)
        if time := re.fullmatch(r"std::chrono::(\w+)\((\d+)\)", value):
            return repr(round(int(time[2]) * _SECONDS[time[1]], 9))
        if self.kind(type.name) == "enum":
            word = self.scopes[type.name].fields[0].name if value == "{}" else value.rpartition("::")[2]
            return f"{python_name(type.name)}.{word}"
        if value not in ("{}", "Duration::zero()"):
            plain = value.replace("'", "_").replace("{", "[").replace("}", "]").replace("::", ".")
            return {"true": "True", "false": "False"}.get(plain, plain)
        if type.name == "std::array":
            element, count = type.arguments
            return f"[{self.default(Variable('', element.name), scope)}] * {count.name}"
        annotation = self.annotation(type, of_bytes=variable.name in table.BYTES)
        if annotation.endswith("| None"):
            return "None"
        return _EMPTY.get(annotation) or annotation.partition("[")[0] + "()"
