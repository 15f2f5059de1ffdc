"""Lists the declarations of the public C++ headers.

Unlike the Python generator, whose tokenizer it uses, it includes operators, templates and nested namespaces.
"""

import re
from collections.abc import Iterator
from pathlib import Path

from generate.headers import _SCOPE, _statements, _tidy, split

FUNCTION = re.compile(r"([^=(]*operator[^(]*(?:\(\))?|(?:template <[^>]*> )?(?!std::function)[^=(]*)\((.*)\)([^()]*)")


def without_name(parameter: str) -> str:
    declaration, equals, default = parameter.partition(" = ")
    return re.sub(r" \w+$", "", declaration) + equals + default


def declarations(scope: str, text: str, is_public: bool = True) -> Iterator[list[str]]:
    fields = 0
    for statement in _statements(text):
        code = _tidy(statement.code)
        if label := re.match(r"(public|protected|private): ", code):
            is_public, code = label[1] != "private", code[label.end():]
        if not is_public or re.match(r"friend (class|struct) |static_assert|.*= delete$", code):
            continue
        if head := _SCOPE.match(code):
            if statement.body is None or head[2].endswith("detail"):
                continue
            name = f"{scope}::{head[2]}".removeprefix("::")
            yield [f"{name}: {head[0].strip()}"]
            if head[1] == "enum class":
                base, offset = "", 0
                for each in _statements(statement.body, ","):
                    word, _, value = _tidy(each.code).partition(" = ")
                    if value:
                        base, offset = ("", int(value)) if value.isdigit() else (f"({value}) + ", 0)
                    yield [f"{name}: {word} = {base}{offset}"]
                    offset += 1
            else:
                yield from declarations(name, statement.body, head[1] != "class")
            if not code.partition("{}")[2].strip():
                continue
        if variant := re.fullmatch(r"using (\w+) = std::variant<(.*)>", code):
            for index, alternative in enumerate(split(variant[2])):
                yield [f"{scope}::{variant[1]}: alternative {index}: {alternative}"]
        elif function := FUNCTION.fullmatch(re.sub(r" : \w+\(.*| = default$| noexcept\b", "", code)):
            parameters = [without_name(each) for each in split(function[2])]
            required = sum(" = " not in each for each in parameters)
            yield [f"{scope}: {function[1]}({', '.join(parameters[:count])}){function[3]}"
                   for count in range(len(parameters), required - 1, -1)]
        elif re.search(r"\busing ", code):
            yield [f"{scope}: {code}"]
        elif re.search(r"\b(constexpr|concept|static) ", code):
            # A constant's value may change: limits rise, and counts of enumerators grow.
            yield [scope + ": " + re.split(" = |{", code)[0]]
        else:
            yield [f"{scope}: field {fields}: {code.removesuffix(' = {}').removesuffix('{}')}"]
            fields += 1


def interface(include: Path) -> Iterator[list[str]]:
    for header in sorted([*include.rglob("*.h"), *include.rglob("*.h.in")]):
        yield [f"#include <{header.relative_to(include).as_posix().removesuffix('.in')}>"]
        if header.name == "c.h":  # tests/c/check_abi.py checks its declarations
            continue
        text = re.sub(r"(?s)//[^\n]*|/\*.*?\*/|(\"(?:[^\"\\\n]|\\.)*\")|\\\n", r"\1", header.read_text())
        yield from ([macro] for macro in re.findall(r"(?m)^#define \w+", text))
        # The tokenizer recognises a function's body only directly after its parameters and qualifiers.
        text = re.sub(r"(?m)^#.*|\s+override\b", "", text).replace(") const&", ") const &")
        yield from declarations("", text)
