"""Members in the test's own process."""

from collections.abc import Iterator

import pytest
from members import Plant


@pytest.fixture
def plant() -> Iterator[Plant]:
    made = Plant()
    yield made
    for each in made.coordinators:
        each.close()
