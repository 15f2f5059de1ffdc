"""python3 -m generate HEADERS OUT: writes __init__.py, __init__.pyi and generated.cpp to the folder OUT."""

import sys
from pathlib import Path

from . import headers, table
from .types import Types
from .write_native import NativeWriter
from .write_python import PythonWriter


def main(folder: Path, out: Path) -> None:
    types = Types(headers.read(folder, set(table.LEFT_OUT)))
    python = PythonWriter(types, (Path(__file__).parent.parent / "by_hand.py").read_text())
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
