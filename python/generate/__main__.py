"""python3 -m generate HEADERS OUT: writes __init__.py, __init__.pyi and generated.cpp to the folder OUT."""

import ast
import sys
from pathlib import Path

from . import headers, table
from .types import Types
from .write_native import NativeWriter
from .write_python import PythonWriter


def _join_fragments(folder: Path) -> ast.Module:
    """Returns one module that consists of prelude.py, followed by the other files without their docstrings."""
    files = sorted(folder.glob("*.py"), key=lambda each: (each.stem != "prelude", each))
    module, *others = (ast.parse(each.read_bytes(), str(each)) for each in files)
    for each in others:
        module.body += each.body[ast.get_docstring(each) is not None :]
    return module


def main(folder: Path, out: Path) -> None:
    types = Types(headers.read(folder, set(table.LEFT_OUT)))
    python = PythonWriter(types, _join_fragments(Path(__file__).parent.parent / "by_hand"))
    included = sorted({each.relative_to(folder).as_posix() for each in folder.rglob("*.h")} - set(table.LEFT_OUT))
    package = python.package()
    out.mkdir(parents=True, exist_ok=True)
    (out / "__init__.py").write_text(package)
    (out / "__init__.pyi").write_text(python.stub())
    (out / "generated.cpp").write_text(NativeWriter(types).write(included, package))


if __name__ == "__main__":
    try:
        main(Path(sys.argv[1]), Path(sys.argv[2]))
    except headers.Unknown as problem:
        sys.exit(f"{problem}\nto exclude the declaration from Python, add it to LEFT_OUT in python/generate/table.py")
