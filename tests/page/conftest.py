from collections.abc import Iterator

import pytest
from plant import Plant


@pytest.fixture
def plant() -> Iterator[Plant]:
    plant = Plant()
    yield plant
    plant.end()
