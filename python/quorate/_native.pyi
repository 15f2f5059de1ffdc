# What python/native and the generated calls offer. The package gives each of them its types.
from typing import Any

def __getattr__(name: str) -> Any: ...
