"""Generates the C++ of the module _native: a conversion for each struct and enum, and a wrapper for each function.

The generated code only converts and forwards values. All logic is in python/native.
"""

from __future__ import annotations

from . import table
from .calls import Call, calls_of
from .headers import Scope
from .types import Type, Types, python_name


class NativeWriter:
    def __init__(self, types: Types) -> None:
        self.types = types
        self.given = {"ErrorCode"}  # types that Python passes to C++, including the types nested in them
        self.made: set[str] = set()  # types that C++ returns by value or passes to a handler
        self.declarations: list[str] = []
        self.definitions: list[str] = []

    def write(self, headers: list[str], package: str) -> str:
        """Returns the C++ source. It wraps only the functions that are called in `package`, the generated Python
        source.
        """
        exports = []
        for scope in self.types.scopes.values():
            for call in (call for calls in calls_of(scope).values() for call in calls):
                if f"_native.{call.native_name}(" in package:
                    self.definitions.append(self._function(call))
                    exports.append(f'module.def("{call.native_name}", &call_{call.native_name});')
            for constant in scope.constants:
                name = scope.full_name(constant.name)
                exports.append(f'module.attr("{name.replace("::", "_")}") = to_python({name});')
        for name in [*self.types.scopes, *sorted(self.types.ids)]:
            self._conversions(name)
        structs = [f"to_python({name}{{}})" for name in self.types.scopes if self.types.kind(name) == "struct"]
        exports.append(f'module.def("defaults", [] {{ return py::make_tuple({", ".join(structs)}); }});')
        return "\n".join(
            [
                "// Written by python/generate from the public headers.",
                *(f'#include "quorate/{header}"' for header in headers),
                '#include "python/native/convert.h"',
                "namespace quorate::python {",
                *self.declarations,
                "}",
                '#include "python/native/containers.h"',
                "namespace quorate::python {",
                *self.definitions,
                _block("void add_generated(py::module_& module)", exports),
                "}\n",
            ]
        )

    def _is_given(self, type: Type) -> None:
        # Python passes the handler to C++, but the handler's arguments are converted in the other direction.
        for each in () if type.name == "std::function" else type.arguments:
            self._is_given(each)
        self.given.add(type.name)
        if self.types.kind(type.name) == "struct":
            scope = self.types.scopes[type.name]
            for field in scope.fields:
                self._is_given(self.types.parse(field.type, scope))

    def _conversions(self, name: str) -> None:
        kind = "id" if name in self.types.ids else self.types.kind(name)
        if kind in ("", "namespace") or name == "Node":
            return
        read = f"read(py::handle from, {name}& value, const char* what)"
        if kind == "class":
            if name in table.PLAIN:
                out = [f"return type.adopt(std::make_shared<{name}>(value), true);"]
                self._define(name, f"py::object to_python(const {name}& value)", out)
                self._define(name, f"void {read}", [f"value = *object_of<{name}>(from, what);"])
            elif f"std::unique_ptr<{name}>" in self.made:
                out = [f"return type.adopt(std::shared_ptr<{name}>(std::move(value)), false);"]
                self._define(name, f"py::object to_python(std::unique_ptr<{name}> value)", out)
            elif name in self.made:
                out = [f"return type.adopt(std::make_shared<{name}>(std::move(value)), false);"]
                self._define(name, f"py::object to_python({name}&& value)", out)
            return
        if kind == "id":
            out = ["return type.id(value ? value.hex() : std::string());"]
            into = [f"value = type.id_of<{name}>(from, what);"]
        elif kind == "enum":
            out = ["return type.enumerator(static_cast<std::size_t>(value));"]
            into = [f"value = static_cast<{name}>(type.index_of(from, what));"]
        else:
            fields = [each.name for each in self.types.scopes[name].fields]
            out = [f"return type.make({{{', '.join(_converted(each, f'value.{each}') for each in fields)}}});"]
            into = ["type.check(from, what);"] + [
                f'read(from.attr("{python_name(each)}"), value.{each}, "{python_name(name)}.{python_name(each)}");'
                for each in fields
            ]
        self._define(name, f"py::object to_python([[maybe_unused]] const {name}& value)", out)
        if name in self.given:
            self._define(name, f"void {read}", into)

    def _define(self, name: str, head: str, lines: list[str]) -> None:
        self.declarations.append(f"{head};")
        type = [f'static constinit Class type("{python_name(name)}");'] * any("type." in each for each in lines)
        self.definitions.append(_block(head, type + lines))

    def _function(self, call: Call) -> str:
        function, scope = call.function, call.scope
        given = [(f"given_{each.name}", each.name, self.types.parse(each.type, scope)) for each in function.parameters]
        if call.has_self and not call.is_constructor:
            given.insert(0, ("self", "self", Type(scope.name, (), scope.name)))
        values = [
            f'refuse_none(given_{each.name}, "{each.name}");'
            for each in function.parameters
            if self.types.parse(each.type, scope).name == "std::function" and not call.may_be_none(each)
        ]
        objects, arguments, handles = [], [], []
        for source, name, type in given:
            self._is_given(type)
            if type.name == "std::function":
                self.made |= type.names()
            stands_on = {each for each in type.names() if self.types.kind(each) == "class"} - table.PLAIN
            if type.name != "std::function" and (stands_on or type.name == "Node"):
                handles.append(source)
            if self.types.kind(type.name) == "class" and (name == "self" or source in handles):
                objects.append(f'auto the_{name} = object_of<{type.name}>({source}, "{name}");')
                arguments.append(f"*the_{name}")
            elif name == "done" and function.returns == "Request":
                values.append(f"Asking asking({source});")
                arguments.append("asking.completion()")
            else:
                spelled = type.spelled.replace("std::string_view", "std::string")
                values.append(f'auto the_{name} = read_as<{spelled}>({source}, "{name}");')
                arguments.append(f"std::move(the_{name})")
        if call.full_name == "Group::set_actuator":
            values = ["auto the_actuator = read_actuator(given_actuator);"]

        returns = self.types.parse(function.returns or scope.name, scope)
        if function.returns and function.returns[-1] not in "&*":
            self.made |= {each.spelled for each in (returns, *returns.arguments)}
        lines = []
        if handles and function.is_const and returns.name == "bool":
            lines.append("if (has_ended(self)) return py::bool_(false);")
        makes = any(self.types.kind(each) == "class" for each in returns.names() - table.PLAIN)
        if table.is_for_any_thread(scope.name, function.name, returns.name, function.is_const):
            lines.append("const Turn turn(Turn::not_needed, {self});")
        elif handles or makes:
            lines.append(f"const Turn turn(Turn::needed, {{{', '.join(handles)}}});")
        # Converting a value may run Python code, which lets another thread close an object. So convert the values
        # first: no Python code runs between looking up the objects and the call.
        lines += values + objects + self._outcome(call, returns, arguments)
        names = ["self"] * call.is_constructor + [source for source, _, _ in given]
        head = f"static py::object call_{call.native_name}({', '.join(f'py::handle {each}' for each in names)})"
        return _block(head, lines)

    def _outcome(self, call: Call, returns: Type, arguments: list[str]) -> list[str]:
        scope: Scope = call.scope
        if call.is_constructor:
            made = f"std::make_shared<{scope.name}>({', '.join(arguments)})"
            return [f"attach(self, {made}, {str(scope.name in table.PLAIN).lower()});", "return py::none();"]
        callee = call.full_name
        if call.has_self:
            callee = f"({arguments[0]}).{call.function.name}"
        expression = f"{callee}({', '.join(arguments[call.has_self :])})"
        if call.full_name in table.WAITING:
            expression = f"without_gil([&] {{ return {expression}; }})"
        if returns.name == "void":
            return [f"{expression};", "return py::none();"]
        if call.function.returns == f"{scope.name}&":
            return [f"{expression};", "return py::reinterpret_borrow<py::object>(self);"]
        if "asking.completion()" in arguments:
            return [f"return asking.asked(self, {expression});"]
        return [f"return {_converted(call.function.name, expression)};"]


def _converted(name: str, expression: str) -> str:
    return f"{'to_bytes' if name in table.BYTES else 'to_python'}({expression})"


def _block(head: str, lines: list[str]) -> str:
    return "\n".join([head + " {", *(f"    {line}" for line in lines), "}"])
