#!/usr/bin/env python3
"""Compares libquorate-c and its header with abi.txt: the soname, symbols, prototypes, enumerators and fields.

Usage: check_abi.py HEADER LIBRARY; prints each difference and exits 1 if there is one.
Lines may be added to abi.txt, as docs/decisions/038-c-interface.md describes. A released line never changes."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path


def interface(header: str, library: str) -> Iterator[str]:
    dynamic = subprocess.check_output(["objdump", "-p", library], text=True)
    yield from (f"soname {name}" for name in re.findall(r"SONAME +(\S+)", dynamic))
    code = " ".join(re.sub(r"//.*|#.*", "", Path(header).read_text()).split())
    for name, body in re.findall(r"enum (\w+) \{(.*?)\}", code):
        yield from (f"enum {name}: {each.strip()}" for each in body.split(","))
    for name, body in re.findall(r"struct (\w+) \{(.*?); \}", code):
        yield from (f"struct {name} {index}: {each.strip()}" for index, each in enumerate(body.split(";")))
    yield from re.findall(r"typedef \w+ \([^;]*", code)

    prototypes = re.findall(r"(?<=[;}] )([\w *]+) (quorate_\w+)(\([^;{]*\));", code)
    types = {name: result + re.sub(r" \w+(?=[,)])", "", parameters) for result, name, parameters in prototypes}
    for line in subprocess.check_output(["nm", "-D", "--defined-only", library], text=True).splitlines():
        symbol = line.split()[-1]
        if not symbol.startswith("QUORATE_C_"):  # Some linkers define a symbol for each version.
            yield f"{symbol}: {types.pop(symbol.partition('@')[0], 'not declared')}"
    yield from (f"{name}: not exported" for name in types)


def main(header: str, library: str) -> int:
    recorded = Path(__file__).with_name("abi.txt").read_text().splitlines()
    found = list(interface(header, library))
    problems = [f"removed or changed: {line}" for line in recorded if line not in found]
    problems += [f"not in abi.txt: {line}" for line in found if line not in recorded]
    print("\n".join(problems) or f"all {len(found)} elements of the ABI are unchanged")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
