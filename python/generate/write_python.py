"""Generates the package's __init__.py and its stub by adding the headers' declarations to by_hand.py."""

from __future__ import annotations

import ast
import copy
import re
import textwrap

from . import table
from .calls import Call, calls_of
from .headers import Scope, Unknown, Variable
from .types import Types, python_name

Definition = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)


def _in_python(comment: str) -> str:
    """Converts a C++ doc comment to a docstring.

    Drops indented lines (C++ examples) and the note "The component's thread.", because any Python thread may make any
    call. Replaces C++ spellings such as `::` and `null` with Python's.
    """
    text = re.sub(r"(?m)^  .*\n| ?The component's thread\.", "", comment)
    text = text.replace("::", ".").replace("await()", "wait()")
    return re.sub(r"\bnull\b", "None", re.sub(r"\n{3,}", "\n\n", text)).strip()


def _document(definition: Definition, text: str, depth: int) -> None:
    """Sets `text` as the docstring, unless by_hand.py already gives the definition a docstring."""
    if text and ast.get_docstring(definition) is None:
        indented = textwrap.indent(text, "    " * (depth + 1)).lstrip()
        definition.body.insert(0, ast.Expr(ast.Constant(indented)))


def _parsed(text: str) -> list[ast.stmt]:
    return ast.parse(text).body


def _find(body: list[ast.stmt], name: str) -> Definition | None:
    return next((each for each in body if isinstance(each, _DEFINITIONS) and each.name == name), None)


class PythonWriter:
    def __init__(self, types: Types, by_hand: str) -> None:
        self.types = types
        self.module = ast.parse(by_hand)
        namespace = types.scopes[""]
        # Emit definitions in dependency order, so that each name exists before it is used at import time.
        for constant in namespace.constants:
            self.module.body += self._constant(constant, namespace)
        for name in sorted(types.ids):
            self.module.body += _parsed(f"class {name}(Id):\n {_in_python(types.aliases[name].doc)!r}\n __slots__ = ()")
        for scope in sorted(namespace.inner, key=lambda each: ("enum", "struct", "class").index(each.kind)):
            self._add_class(scope, self.module.body, 0)
        self._add_functions(namespace, self.module.body, 0)
        events = re.findall(r"\w+", types.aliases["Event"].type.partition("<")[2])
        self.module.body += _parsed(f"Event: TypeAlias = Union[{', '.join(events)}]")
        public = [each.name for each in self.module.body if isinstance(each, _DEFINITIONS) and each.name[0] != "_"]
        public += ["Event", *(each.name for each in namespace.constants)]
        self.module.body += _parsed(f"__all__ = {sorted(set(public))}")

    def package(self) -> str:
        return f"# Written by python/generate.\n{ast.unparse(self.module)}\n_native.begin(globals())\n"

    def stub(self) -> str:
        module = copy.deepcopy(self.module)
        module.body = self._as_stub(module.body)
        return f"# Written by python/generate.\n{ast.unparse(module)}\n"

    def _constant(self, constant: Variable, scope: Scope) -> list[ast.stmt]:
        type = self.types.annotation(self.types.parse(constant.type, scope))
        native = scope.full_name(constant.name).replace("::", "_")
        return _parsed(f"{constant.name}: {'ClassVar' if scope.name else 'Final'}[{type}] = _native.{native}")

    def _add_class(self, scope: Scope, into: list[ast.stmt], depth: int) -> None:
        name = scope.name.rpartition("::")[2]
        base = {"enum": "StrEnum", "struct": "", "class": "_Object" if scope.name in table.PLAIN else "_Closing"}
        made = _find(into, name) or ast.ClassDef(name, [ast.Name(base[scope.kind])], [], [], [])
        assert isinstance(made, ast.ClassDef)
        if made in into and scope.name not in table.BY_HAND:
            into.remove(made)  # appended again below, in dependency order
        if made not in into:
            into.append(made)
        told = [f"{python_name(each.name)}: {_in_python(each.doc)}" for each in scope.fields if each.doc]
        listed = "\n".join(each.replace("\n", "\n    ") for each in told)
        _document(made, f"{_in_python(scope.doc)}\n\n{listed}".strip(), depth)
        if scope.name in table.BY_HAND:
            return
        for inner in scope.inner:
            self._add_class(inner, made.body, depth + 1)
        for constant in scope.constants:
            made.body += self._constant(constant, scope)
        if scope.kind == "struct":
            order = ", order=True" * (scope.name in table.ORDERED)
            made.bases, made.decorator_list = [], [ast.Name(f"dataclass(slots=True{order})")]
        for field in scope.fields:
            made.body += _parsed(self._field(field, scope))
        self._add_functions(scope, made.body, depth + 1)
        made.body = made.body or [ast.Pass()]

    def _field(self, field: Variable, scope: Scope) -> str:
        if scope.kind == "enum":
            if field.value and not field.value.isidentifier():
                raise Unknown(f"{scope.full_name(field.name)}: enumerators must count from 0")
            return f"{field.name} = {field.value or field.name!r}"
        type = self.types.parse(field.type, scope)
        default = self.types.default(field, scope).removeprefix(f"{scope.name}.")
        if field.name in table.SECRETS and type.name == "std::string":
            default = f"field(default={default}, repr=False)"
        elif type.name not in self.types.ids and (default.endswith(")") or default.startswith("[")):
            default = f"field(default_factory=lambda: {default})"
        annotation = self.types.annotation(type, of_bytes=field.name in table.BYTES)
        if type.name == "std::function":
            annotation = f"Optional[{annotation.removesuffix(' | None')}]"
        return f"{python_name(field.name)}: {annotation} = {default}"

    def _add_functions(self, scope: Scope, into: list[ast.stmt], depth: int) -> None:
        for calls in calls_of(scope).values():
            name = "__init__" if calls[0].is_constructor else python_name(calls[0].function.name)
            if not _find(into, name):
                into += self._overloads(calls, name) if calls[1:] else _parsed(self._function(calls[0], name))
            docs = dict.fromkeys(_in_python(call.function.doc) for call in calls)
            for options in filter(None, map(self._options_of, calls)):
                docs[f"Keywords are the fields of {self.types.parse(options.type, scope).name}."] = None
            for each in into:
                if isinstance(each, ast.FunctionDef) and each.name == name:
                    _document(each, "\n\n".join(docs).strip() or self._of_event(calls[0]), depth)

    def _overloads(self, calls: list[Call], name: str) -> list[ast.stmt]:
        """Returns a private function for each overload, and a public function that tries them in order."""
        forms = {f"_{call.native_name}": call for call in calls}
        texts = [self._function(call, own) for own, call in forms.items()]
        texts += [f"@overload\n{self._head(call, name)} ..." for call in calls]
        has_self = calls[0].has_self
        tried = f"_first_that_fits(({', '.join('self.' * has_self + own for own in forms)}), given, named)"
        body = f"None:\n {tried}" if calls[0].is_constructor else f"Any:\n return {tried}"
        return _parsed("\n".join([*texts, f"def {name}({'self, ' * has_self}*given: Any, **named: Any) -> {body}"]))

    def _of_event(self, call: Call) -> str:
        """Returns a docstring for an undocumented on_*() function, based on its event's comment; "" for other
        functions.
        """
        event = next((re.fullmatch(r"Handler<(\w+)>", each.type) for each in call.function.parameters), None)
        if not event:
            return ""
        return f"Sets the handler of {event[1]}; None removes it. {_in_python(self.types.scopes[event[1]].doc)}".strip()

    def _options_of(self, call: Call) -> Variable | None:
        """Returns the options parameter whose fields may be passed as keyword arguments, or None if there is none."""
        parameters = call.function.parameters
        for index, each in enumerate(parameters):
            is_last = all(later.value for later in parameters[index + 1 :])
            if each.type.rstrip("&").endswith("Options") and is_last and call.function.name != "find_problem":
                return each
        return None

    def _head(self, call: Call, name: str) -> str:
        options = self._options_of(call)
        listed = ["self"] * call.has_self
        for each in call.function.parameters:
            type = self.types.parse(each.type, call.scope)
            of_bytes = each.name in (*table.BYTES, "text")
            text = f"{python_name(each.name)}: {self.types.annotation(type, given=True, of_bytes=of_bytes)}"
            if type.name == "std::function" and not call.may_be_none(each):
                text = text.removesuffix(" | None")
            if each is options:
                text += " | None = None"
            elif each.value:
                text += " = " + self.types.default(each, call.scope).replace("list()", "()").replace("dict()", "{}")
            listed.append(text)
        listed += ["**fields: Any"] * bool(options)
        returned = self.types.parse(call.function.returns or "void", call.scope)
        returns = self.types.annotation(returned, of_bytes=call.function.name in table.BYTES)
        return "@staticmethod\n" * call.function.is_static + f"def {name}({', '.join(listed)}) -> {returns}:"

    def _function(self, call: Call, name: str) -> str:
        options = self._options_of(call)
        arguments = ["self"] * call.has_self
        for each in call.function.parameters:
            type = self.types.parse(each.type, call.scope)
            arguments.append(f"_with({type.name}, {each.name}, fields)" if each is options else python_name(each.name))
        head = self._head(call, name)
        if call.scope.name == "Node":  # The next dispatch invalidates a C++ Node, so Python reads from a copy.
            return f"{head}\n return self._read[{name!r}]"
        returns = "" if head.endswith("-> None:") else "return "
        return f"{head}\n {returns}_native.{call.native_name}({', '.join(arguments)})"

    def _as_stub(self, body: list[ast.stmt]) -> list[ast.stmt]:
        kept: list[ast.stmt] = []
        overloaded = set()
        for each in body:
            if isinstance(each, ast.ClassDef):
                each.body = self._as_stub(each.body) or [ast.Pass()]
            elif isinstance(each, (ast.FunctionDef, ast.AsyncFunctionDef)):
                if any(ast.unparse(decorator) == "overload" for decorator in each.decorator_list):
                    overloaded.add(each.name)
                elif each.name in overloaded or re.match(r"_[^_]", each.name):
                    continue
                each.body = each.body[: ast.get_docstring(each) is not None] + _parsed("...")
                self._spell_out_fields(each.args)
            elif isinstance(each, ast.AnnAssign) and "_native" in ast.unparse(each):
                each.value = None
            elif "_native" in ast.unparse(each):
                continue
            kept.append(each)
        return kept

    def _spell_out_fields(self, arguments: ast.arguments) -> None:
        """Replaces **fields with one keyword-only parameter for each field, with its type and default."""
        if not arguments.kwarg or arguments.kwarg.arg != "fields":
            return
        arguments.kwarg = None
        for each in arguments.args:
            found = re.fullmatch(r"(\w+(?:Options|Spec)) \| None", ast.unparse(each.annotation or ast.Name("")))
            for field in self.types.scopes[found[1]].fields if found else ():
                assert found
                scope = self.types.scopes[found[1]]
                annotation = self.types.annotation(self.types.parse(field.type, scope), given=True)
                default = self.types.default(field, scope)
                arguments.kwonlyargs.append(ast.arg(field.name, ast.Name(annotation)))
                arguments.kw_defaults.append(ast.Name("..." if default[-1] in ")]" else default))
