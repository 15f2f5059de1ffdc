from collections.abc import Iterator
from pathlib import Path

import pytest
from machines import TARGET, Machine
from plant import Plant


@pytest.fixture(scope="session")
def target(tmp_path_factory: pytest.TempPathFactory) -> Machine:
    return Machine(TARGET, tmp_path_factory.mktemp(TARGET))


@pytest.fixture
def plant(tmp_path: Path) -> Iterator[Plant]:
    made = Plant(tmp_path)
    yield made
    made.cut_power()
