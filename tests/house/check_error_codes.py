#!/usr/bin/env python3
"""Checks that the table in docs/reference/errors.md has exactly one row for each ErrorCode, and no other rows.
Also checks that the C interface has the same codes in the same order.

Usage: check_error_codes.py REPOSITORY; prints each difference and exits 1 if there are any."""

import pathlib
import re
import sys

HEADER = "include/quorate/result.h"
C_HEADER = "include/quorate/c.h"
PAGE = "docs/reference/errors.md"


def declared_codes(header: str) -> list[str]:
    """Returns the enumerators of ErrorCode, or an empty list if the enum is not found."""
    source = re.sub(r"//[^\n]*|/\*.*?\*/", "", header, flags=re.DOTALL)
    enum = re.search(r"enum class ErrorCode\b[^{;]*\{([^}]*)\}", source)
    return re.findall(r"(?:^|,)\s*(\w+)", enum[1]) if enum else []


def documented_codes(page: str) -> list[str]:
    """Returns the name in backticks that starts each table row."""
    return re.findall(r"^\| *`([^`]+)`", page, flags=re.MULTILINE)


def main(root: pathlib.Path) -> int:
    declared = declared_codes((root / HEADER).read_text(encoding="utf-8"))
    documented = documented_codes((root / PAGE).read_text(encoding="utf-8"))
    problems = [] if declared else [f"{HEADER}: cannot find the enumerators of ErrorCode"]
    problems += [f"{PAGE}: add a row for `{code}`" for code in declared if code not in documented]
    problems += [f"{PAGE}: `{code}` is not an ErrorCode in {HEADER}" for code in documented if code not in declared]
    problems += [f"{PAGE}: `{code}` has more than one row" for code in declared if documented.count(code) > 1]
    in_c = (root / C_HEADER).read_text(encoding="utf-8")
    enumerators = [f"QUORATE_{code.upper()} = {value}" for value, code in enumerate(declared, 1)]
    problems += [f"{C_HEADER}: add {each}, and extend quorate_error_name()" for each in enumerators
                 if not re.search(rf"{each}\b", in_c)]
    print("\n".join(problems) or f"all {len(declared)} error codes are documented")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
