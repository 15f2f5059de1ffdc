"""Shared fixtures and markers."""

from collections.abc import Iterator

import pytest
from members import MALLOC_IS_FORK_SAFE, Plant


def pytest_configure(config):
    config.addinivalue_line("markers", "forks: the test forks while a member runs; skipped under AddressSanitizer")


def pytest_runtest_setup(item):
    if item.get_closest_marker("forks") and not MALLOC_IS_FORK_SAFE:
        pytest.skip("AddressSanitizer can deadlock in a forked child; builds without it run this test")


@pytest.fixture
def plant() -> Iterator[Plant]:
    made = Plant()
    yield made
    for each in made.coordinators:
        each.close()
