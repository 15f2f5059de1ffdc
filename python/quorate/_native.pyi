# Untyped stub for the extension module. The wrappers in quorate/__init__.py supply the types.
from typing import Any

class CachedItems:
    def __getitem__(self, name: str, /) -> Any: ...

def __getattr__(name: str) -> Any: ...
