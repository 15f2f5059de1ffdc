#!/usr/bin/env python3
"""Compares libquorate-c and its header with abi.txt: the soname, symbols, prototypes, enumerators and fields.
Also checks that other languages can use the whole header: each function is exported, and each macro is a number.

Usage: check_abi.py HEADER LIBRARY; prints each difference and exits 1 if there is one.
Lines may be added to abi.txt, as docs/decisions/bindings.md describes. A released line never changes."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path


def code_of(header: str) -> str:
    """Returns the header on one line, without comments and preprocessor directives."""
    return " ".join(re.sub(r"//.*|#.*", "", Path(header).read_text()).split())


def symbols_of(library: str) -> list[str]:
    lines = subprocess.check_output(["nm", "-D", "--defined-only", library], text=True).splitlines()
    symbols = (line.split()[-1] for line in lines)
    return [each for each in symbols if not each.startswith("QUORATE_C_")]  # Some linkers define one for each version.


def hidden_from_bindings(header: str, library: str) -> Iterator[str]:
    exported = {symbol.partition("@")[0] for symbol in symbols_of(library)}
    for name in sorted(set(re.findall(r"\b(quorate_\w+) ?\((?!\*)", code_of(header))) - exported):
        yield f"not exported: {name}"
    for name, value in re.findall(r"^# *define +(\w+)(.*?) *(?://.*)?$", Path(header).read_text(), re.MULTILINE):
        if not re.fullmatch(r"( +\d+U?L{0,2})?", value):
            yield f"a macro that is not a decimal number: {name}"


def interface(header: str, library: str) -> Iterator[str]:
    dynamic = subprocess.check_output(["objdump", "-p", library], text=True)
    yield from (f"soname {name}" for name in re.findall(r"SONAME +(\S+)", dynamic))
    code = code_of(header)
    for name, body in re.findall(r"enum (\w+) \{(.*?)\}", code):
        yield from (f"enum {name}: {each.strip()}" for each in body.split(","))
    for name, body in re.findall(r"struct (\w+) \{(.*?); \}", code):
        yield from (f"struct {name} {index}: {each.strip()}" for index, each in enumerate(body.split(";")))
    yield from re.findall(r"typedef \w+ \([^;]*", code)

    prototypes = re.findall(r"(?<=[;}] )([\w *]+) (quorate_\w+)(\([^;{]*\));", code)
    types = {name: result + re.sub(r" \w+(?=[,)])", "", parameters) for result, name, parameters in prototypes}
    for symbol in symbols_of(library):
        yield f"{symbol}: {types.get(symbol.partition('@')[0], 'not declared')}"


def main(header: str, library: str) -> int:
    recorded = Path(__file__).with_name("abi.txt").read_text().splitlines()
    found = list(interface(header, library))
    problems = [f"removed or changed: {line}" for line in recorded if line not in found]
    problems += [f"not in abi.txt: {line}" for line in found if line not in recorded]
    problems += hidden_from_bindings(header, library)
    print("\n".join(problems) or f"all {len(found)} elements of the ABI are unchanged")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
