"""Lists the public names and signatures of the built Python package.

It parses the modules instead of importing them, so the list depends neither on the interpreter's version nor on
optional packages such as tooz.
"""

import ast
from collections.abc import Iterator
from functools import cache
from pathlib import Path


def is_public(name: str) -> bool:
    return not name.startswith("_") or (name.endswith("__") and name not in ("__all__", "__slots__", "__post_init__"))


@cache
def statements_of(module: Path) -> list[ast.stmt]:
    """Returns the module's statements. Prefers its .pyi stub, which alone has the generated overloads and keywords."""
    files = module / "__init__.pyi", module / "__init__.py", module.with_suffix(".py")
    return next((ast.parse(each.read_bytes()).body for each in files if each.exists()), [])


def with_default(name: str, default: ast.expr | None) -> str:
    return name if default is None else f"{name}={ast.unparse(default)}"


def signatures(name: str, function: ast.FunctionDef | ast.AsyncFunctionDef) -> Iterator[list[str]]:
    given = function.args
    names = ["_"] * len(given.posonlyargs) + [each.arg for each in given.args]
    required = len(names) - len(given.defaults)
    positional = [*names[:required], *map(with_default, names[required:], given.defaults)]
    keywords = {each.arg: default for each, default in zip(given.kwonlyargs, given.kw_defaults)}
    needed = [f"*, {keyword}" for keyword, default in keywords.items() if default is None]
    kind = " async" if isinstance(function, ast.AsyncFunctionDef) else ""
    if any(ast.unparse(each).endswith("property") for each in function.decorator_list):
        yield [name]
        return
    yield [f"{name}({', '.join(positional[:count] + needed)}){kind}" for count in range(len(names), required - 1, -1)]
    yield from ([f"{name}: keyword {with_default(*each)}"] for each in keywords.items())
    yield from ([f"{name}: {text}"] for text, has in (("*args", given.vararg), ("**kwargs", given.kwarg)) if has)


def names_in(node: ast.stmt) -> list[str]:
    if isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
        return [node.name]
    targets = node.targets if isinstance(node, ast.Assign) else [node.target] if isinstance(node, ast.AnnAssign) else []
    return [each.id for target in targets for each in getattr(target, "elts", [target]) if isinstance(each, ast.Name)]


def describe_class(name: str, node: ast.ClassDef, module: Path) -> Iterator[list[str]]:
    bases = [ast.unparse(each).partition("[")[0] for each in node.bases]
    yield from ([f"{name}: base {base}"] for base in bases if is_public(base))
    for other in statements_of(module):
        if isinstance(other, ast.ClassDef) and other.name in bases and not is_public(other.name):
            yield from describe_class(name, other, module)
    has_fields = "NamedTuple" in bases or any("dataclass" in ast.unparse(each) for each in node.decorator_list)
    fields = 0
    for member in node.body:
        for word in filter(is_public, names_in(member)):
            if has_fields and isinstance(member, ast.AnnAssign) and "ClassVar" not in ast.unparse(member.annotation):
                yield [f"{name}: field {fields}: {with_default(word, member.value)}"]
                fields += 1
            elif isinstance(member, ast.Assign) and any(base.endswith("Enum") for base in bases):
                yield [with_default(f"{name}.{word}", member.value)]
            else:
                yield from describe(f"{name}.{word}", member, module)
    for each in ast.walk(node):
        if isinstance(each, ast.Attribute) and isinstance(each.ctx, ast.Store) and is_public(each.attr):
            if ast.unparse(each.value) == "self":
                yield [f"{name}.{each.attr}"]


def describe(name: str, node: ast.stmt, module: Path) -> Iterator[list[str]]:
    if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
        yield from signatures(name, node)
    else:
        yield [name]
        if isinstance(node, ast.ClassDef):
            yield from describe_class(name, node, module)


def look_up(name: str, word: str, module: Path) -> Iterator[list[str]]:
    """Yields the interface of the symbol `word` in `module`, labelled as `name`. Follows relative imports."""
    for node in statements_of(module):
        if word in names_in(node):
            yield from describe(name, node, module)
        elif isinstance(node, ast.ImportFrom) and node.level == 1 and node.module:
            for alias in node.names:
                if (alias.asname or alias.name) == word:
                    yield from look_up(name, alias.name, (module if module.is_dir() else module.parent) / node.module)


def interface(site: Path) -> Iterator[list[str]]:
    for file in sorted([*site.glob("quorate/**/*.py"), *site.glob("pytest_quorate.py")]):
        module = file.parent if file.stem == "__init__" else file.with_suffix("")
        parts = module.relative_to(site).parts
        if not all(map(is_public, parts)):
            continue
        name = ".".join(parts)
        yield [f"import {name}"]
        # These two modules have no __all__, but users access them directly, so list all their public names.
        is_open = name in ("pytest_quorate", "quorate.networkzero.config")
        for node in statements_of(module):
            words = [each for each in names_in(node) if each == "__version__" or (is_open and is_public(each))]
            if isinstance(node, ast.Assign) and names_in(node) == ["__all__"]:
                words = ast.literal_eval(node.value)
            for word in words:
                yield from look_up(f"{name}.{word}", word, module)
