"""The cost of a Client's reads follows their results. The tests count allocated bytes and parsed nodes."""

import json
import tracemalloc

import pytest

import quorate
from quorate.testing import Cluster

pytestmark = pytest.mark.filterwarnings("error")

BIG = 100_000  # bytes
LITTLE = BIG // 5


@pytest.fixture
def cluster():
    with Cluster(seed=1) as made:
        made.elect(made.add(program=lambda host: quorate.Client(host.join_group("plant", "A", size=1))))
        yield made


@pytest.fixture
def zk(cluster):
    return cluster.components()[0]


@pytest.fixture
def parsed(monkeypatch):
    """Returns a list that receives the data of each node whose properties are parsed."""
    all_data, parse = [], quorate._properties.parse
    monkeypatch.setattr(quorate._properties, "parse", lambda data: all_data.append(data) or parse(data))
    return all_data


def cheaply(call):
    """Returns call(), and checks that it never holds a big node's data or the names of many children."""
    tracemalloc.start()
    try:
        result = call()
        peak = tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
    assert peak < LITTLE
    return result


def create_children(zk, parent, count):
    for first in range(0, count, 500):
        parts = quorate.Transaction()
        for number in range(first, first + 500):
            parts.create(f"{parent}/{number}", make_parents=True)
        zk.commit(parts)


def test_names_and_metadata_are_read_without_the_data(zk):
    for path in "/big", "/big/a", "/big/b":
        zk.create(path, bytes(BIG))
    stat = zk.get("/big/a")[1]
    assert cheaply(lambda: zk.get_children("/big")) == ["a", "b"]
    assert cheaply(lambda: zk.exists("/big/a")) == stat
    assert cheaply(lambda: zk.ensure_path("/big")) is True
    assert cheaply(lambda: zk.resolve("/big")) == "/big"
    assert cheaply(lambda: list(zk.walk("/big"))) == ["/big", "/big/a", "/big/b"]
    assert cheaply(lambda: list(zk.children("/big"))) == ["a", "b"]
    assert cheaply(lambda: zk.register_server("/big", "10.0.0.7:80")).exists()


def test_membership_and_length_do_not_list_the_children(zk):
    create_children(zk, "/many", 3000)
    zk.create("/many/5/below")
    names = zk.children("/many")
    assert cheaply(lambda: ("5" in names, "x" in names, len(names))) == (True, False, 3000)
    assert not any(name in names for name in ("", "5/", "5/below", ".", b"5", 5, None, "\ud800"))
    assert "many" in zk.children("/")


def test_watches_do_not_read_again_after_a_change_that_they_do_not_report(cluster, zk):
    zk.create("/many", json.dumps({"text": "x" * BIG}))
    zk.create("/links", '{"main ->": "/many"}')
    create_children(zk, "/many", 3000)
    calls = []
    zk.ChildrenWatch("/many", lambda names: calls.append("children"))
    zk.DataWatch("/many", lambda data, stat: calls.append("data"))
    zk.exists("/many", watch=lambda node: calls.append("exists"))
    zk.get_children("/many", watch=lambda node: calls.append("get_children"))
    for path in "/many", "/links/main":
        zk.children(path)(lambda names: calls.append("live children"))
        zk.properties(path)(lambda values: calls.append("live properties"))
    calls.clear()
    cheaply(lambda: (zk.set("/many/5", "changed"), cluster.run_for(1.0)))
    assert calls == []
    zk.delete("/many/5")
    cluster.run_for(1.0)
    assert sorted(calls) == ["children", "get_children", "live children", "live children"]


def test_children_are_listed_again_after_each_kind_of_change(zk):
    parts = quorate.Transaction().create("/a/1", make_parents=True).create("/b/2", make_parents=True)
    zk.commit(parts.create("/links", '{"main ->": "/a"}'))
    names = zk.children("/links/main")
    assert list(names) == ["1"]
    zk.set("/links", '{"main ->": "/b"}')  # /a and /b have the same change numbers
    assert list(names) == ["2"]
    zk.commit(quorate.Transaction().remove("/b/2").remove("/b").create("/b/3", make_parents=True))
    assert list(names) == ["3"]
    zk.delete("/b", recursive=True)
    assert (list(names), len(names), "links" in names) == ([], 0, False)


def test_properties_are_parsed_once_for_each_version_of_a_node(zk, parsed):
    values = {f"k{number}": number for number in range(300)}
    zk.create("/values", json.dumps(values))
    zk.create("/links", json.dumps({f"{name} =>": "/values" for name in values}))
    settings = zk.properties("/links")
    assert dict(settings) == {**settings} == settings.copy() == values and len(settings) == 300
    assert len(parsed) == 2
    zk.set("/values", '{"k1": "new"}')
    assert settings["k1"] == "new" and "k1 =>" not in settings
    assert settings["k2 =>"] == "/values" and "k2" not in settings
    assert dict(settings) == settings.copy()
    assert len(parsed) == 3


def test_modifying_a_returned_value_does_not_affect_later_reads(zk):
    zk.create("/settings", '{"list": [{"a": 1}], "same =>": ". list"}')
    settings = zk.properties("/settings")
    settings["list"][0]["a"] = settings["same"][0]["a"] = 2
    copy = settings.copy()
    copy["list"].clear()
    assert copy.pop("same") == [{"a": 1}]
    assert dict(settings) == {"list": [{"a": 1}], "same": [{"a": 1}]}
