from collections.abc import Iterator
from pathlib import Path

import pytest
from network import Network
from pair import Pair
from plant import Plant
from proxy import Nginx


@pytest.fixture
def plant() -> Iterator[Plant]:
    plant = Plant()
    yield plant
    plant.end()


@pytest.fixture(scope="module")
def network() -> Iterator[Network]:
    network = Network()
    yield network
    network.end()


@pytest.fixture
def pair(plant: Plant, tmp_path: Path) -> Iterator[Pair]:
    pair = Pair(plant, tmp_path)
    yield pair
    pair.end()


@pytest.fixture
def nginx(tmp_path: Path) -> Iterator[Nginx]:
    nginx = Nginx(tmp_path)
    yield nginx
    nginx.end()
