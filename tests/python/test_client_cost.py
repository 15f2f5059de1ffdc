"""The cost of a Client's reads follows their results. The tests count allocated bytes and parsed nodes."""

import copy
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
    copied = settings.copy()
    copied["list"].clear()
    assert copied.pop("same") == [{"a": 1}]
    assert dict(settings) == {"list": [{"a": 1}], "same": [{"a": 1}]}


def test_links_to_one_node_are_resolved_once_for_each_read(zk, monkeypatch):
    zk.create("/a/values", '{"x": 1, "y": 2, "z =>": "values"}', makepath=True)
    zk.create("/a/values/values", '{"z": 3}')  # the same link path leads here from /a/values
    zk.set("/a", '{"x =>": "values", "y =>": "values", "z =>": "values"}')
    settings, paths, resolve = zk.properties("/a"), [], quorate._native.resolve_path
    monkeypatch.setattr(quorate._native, "resolve_path", lambda *given: paths.append(given[1]) or resolve(*given))
    assert settings.copy() == {"x": 1, "y": 2, "z": 3}
    assert paths == ["/a/values", "/a/values/values"]


@pytest.fixture
def real_zk(plant):
    """Returns a Client outside the test kit, in which Properties cache their items. It has no background thread."""
    client = quorate.Client(plant.found(1)[0])
    client.create("/values", '{"n": 1}')
    client.create("/settings", '{"own": 0, "list": [1], "n =>": "/values"}')
    return client


def test_dict_reads_only_the_mutable_properties_one_by_one(real_zk, monkeypatch):
    settings, names, read = real_zk.properties("/settings"), [], quorate.Properties._read_item
    monkeypatch.setattr(quorate.Properties, "_read_item", lambda self, name: names.append(name) or read(self, name))
    assert dict(settings) == {"own": 0, "list": [1], "n": 1}
    assert names == ["list"]
    settings["list"].clear()
    assert copy.copy(settings)["list"] == [1]
    assert "n =>" not in settings and settings.get(5) is None
    flat = real_zk.properties("/values")
    flat.copy().clear()
    assert dict(flat) == {"n": 1}


def test_cached_properties_follow_a_wait_and_a_dispatch(plant, real_zk):
    settings = real_zk.properties("/settings")
    assert dict(settings)["n"] == 1
    real_zk.set("/values", '{"n": 2}')
    assert (settings["n"], dict(settings)["n"]) == (2, 2)
    in_handler = []
    real_zk.registry.set("/values", '{"n": 3}', done=lambda _: in_handler.append((settings["n"], dict(settings)["n"])))
    assert plant.until(lambda: in_handler) == [(3, 3)]
    assert settings["n"] == 3


def test_properties_are_not_cached_if_the_registry_advances_during_their_read(real_zk, monkeypatch):
    settings, shared = real_zk.properties("/settings"), quorate._properties.Reader.shared

    def read_then_change(reader):
        items = shared(reader)
        real_zk.set("/values", "{}")
        return items

    with monkeypatch.context() as patch:
        patch.setattr(quorate._properties.Reader, "shared", read_then_change)
        assert settings.copy()["n"] == 1
    assert "n" not in settings


def test_cached_properties_raise_left_once_the_coordinator_is_closed(plant, real_zk):
    settings = real_zk.properties("/settings")
    assert dict(settings)["own"] == 0
    plant.coordinators[0].close()
    with pytest.raises(quorate.Error, match="closed"):
        settings["own"]
