"""component.py FOLDER: uses the Python package, and checks that it is the one installed below FOLDER."""

import sys
from importlib import metadata, resources

import quorate
import quorate.networkzero
import quorate.riaps

assert quorate.__file__.startswith(sys.argv[1]), quorate.__file__
assert all(resources.files(quorate).joinpath(name).is_file() for name in ("py.typed", "__init__.pyi"))
assert metadata.version("quorate") == quorate.__version__
assert metadata.entry_points(group="tooz.backends")["quorate"].module == "quorate.tooz"

with quorate.Coordinator(beacon="") as me:
    alone = me.join_group("installed", "A", size=1)
    alone.wait(alone.registry().create("/greeting", "hello"), 20)
    assert alone.registry().find("/greeting").data() == b"hello"
