import contextlib
import os
import pathlib
import signal
import tempfile

import image
import pytest
from plant import Plant

# The development packages are left out, because they would add a compiler's worth of dependencies to the image.
PACKAGES = ["quorate", "quorate-doc", "libquorate0.6", "python3-quorate"]


@pytest.fixture(scope="session")
def booted_plant():
    build = pathlib.Path(os.environ["QUORATE_BUILD"]).resolve()
    packages = [package for name in PACKAGES for package in build.glob(f"{name}_*.deb")]
    assert len(packages) == len(PACKAGES), f"expected one version of each of {PACKAGES} in {build}: run script/packages"
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # clean up after SIGTERM too
    root = image.build(build / "systemd-image", packages)
    with contextlib.ExitStack() as cleanup:
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="quorate-systemd-")))
        yield Plant(root, packages, folder, cleanup)


@pytest.fixture
def plant(booted_plant):
    yield booted_plant
    for machine in booted_plant.machines:  # pytest shows this only after a failure
        print(f"== {machine.name}\n{machine.journal()}")
