"""Sets every option of the table through each Python module that reads options from text."""

import argparse
import dataclasses
import functools
import re
import urllib.parse
from pathlib import Path
from typing import Any

import pytest

import quorate
from quorate import _options
from quorate.networkzero import _network
from quorate.riaps import options as riaps_options

# For each option that the general rule in sample() does not fit: its text, and the value of its field.
SAMPLES: dict[str, tuple[str, Any]] = {
    "application": ("grid", "grid"), "role": ("observer", "observer"), "max-voters": ("5", 5),
    "listen": ("tcp://127.0.0.2:0", "tcp://127.0.0.2:0"), "advertise": ("tcp://a:1", "tcp://a:1"),
    "also-advertise": ("tcp://b:1", ["tcp://b:1"]), "seed": ("tcp://c:1", ["tcp://c:1"]), "beacon": ("off", ""),
    "beacon-interface": ("lo", "lo"), "data-dir": ("/data", "/data"), "profile": ("wan", quorate.Timing.wan()),
    "heartbeat-ms": ("20", 0.02), "election-min-ms": ("200", 0.2), "election-max-ms": ("400", 0.4),
    "peer-timeout-ms": ("2000", 2.0), "refound-after-ms": ("never", None), "clock-drift-ppm": ("100", 0.0001),
    "clock": ("tai", "tai"), "clock-error-us": ("500", 0.0005), "rt-policy": ("other", "other"),
    "cpus": ("0,2-3", [0, 2, 3]), "log": ("debug", quorate.parse_log_levels("debug")),
}
# The options that some option needs beside it.
CONTEXT = {"also-advertise": [("listen", "tcp://0.0.0.0:1"), ("size", "3")]}
SECRETS = {"key", "authorized-keys", "token-file"}


def field_of(name: str, spec: quorate.GroupSpec, member: quorate.MemberOptions) -> Any:
    owner, *path = re.findall(r"\w+", _options.OPTIONS[name].path)
    return functools.reduce(getattr, path, spec if owner == "spec" else member)


def sample(name: str) -> tuple[str, Any]:
    """Returns a valid text for the option, and the value that it must store. That value is not the default."""
    option, default = _options.OPTIONS[name], field_of(name, quorate.GroupSpec(), quorate.MemberOptions())
    if name in SAMPLES:
        return SAMPLES[name]
    if option.is_switch:
        return str(not default).lower(), not default
    if "K, M or G" in option.expected:
        return "3M", 3 << 20
    number = int(re.findall(r"\d+", option.expected)[0]) + 2
    return str(number), number / 1000 if "(in ms)" in option.expected else number


def through_riaps(given: list[tuple[str, str]]) -> tuple[quorate.GroupSpec, quorate.MemberOptions]:
    parser = argparse.ArgumentParser()
    riaps_options.add_member_options(parser)
    fields = riaps_options.member_settings(parser.parse_args([f"--{n}={text}" for n, text in given if n != "size"]))
    agreed = {name: fields.pop(name) for name in list(fields) if name in quorate.GroupSpec.__dataclass_fields__}
    flat = quorate.CoordinatorOptions(**fields)
    return quorate.GroupSpec(**agreed), dataclasses.replace(flat.member(), data_dir=flat.data_dir)


def through_tooz(given: list[tuple[str, str]]) -> tuple[quorate.GroupSpec, quorate.MemberOptions]:
    pytest.importorskip("tooz")
    from quorate.tooz._url import read_url
    url = urllib.parse.urlsplit("quorate://a?" + urllib.parse.urlencode([(n.replace("-", "_"), t) for n, t in given]))
    settings = read_url(url, urllib.parse.parse_qs(url.query))
    return settings.spec, settings.options


@pytest.mark.parametrize("parse, left_out", [(through_riaps, {"size", "kind", "clock", "replay-from"}),
                                             (through_tooz, {"kind", "pair", "tie-breaker", "replay-from"})])
def test_every_option_reaches_its_field(parse: Any, left_out: set[str]) -> None:
    for name in _options.OPTIONS.keys() - left_out - SECRETS:
        text, value = sample(name)
        assert field_of(name, *parse([*CONTEXT.get(name, []), (name, text)])) == value, name


def through_networkzero(given: list[tuple[str, str]]) -> tuple[quorate.GroupSpec, quorate.MemberOptions]:
    with pytest.MonkeyPatch.context() as patch:
        for name, text in [("beacon", "off"), *given]:
            patch.setenv("QUORATE_" + name.replace("-", "_").upper(), text)
        return quorate.GroupSpec(), _network.options().member()


@pytest.mark.parametrize("parse", [through_riaps, through_tooz, through_networkzero])
def test_the_secrets_are_loaded(parse: Any, tmp_path: Path) -> None:
    keys, key, token = quorate.generate_keys(), str(tmp_path / "key"), str(tmp_path / "token")
    quorate.save_keys(keys, key)
    quorate.save_token(token)
    security = parse([("key", key), ("authorized-keys", "/keys"), ("token-file", token)])[1].security
    assert (security.secret_key, security.authorized_keys, security.token) == (
        keys.secret_key, "/keys", quorate.load_token(token))


def test_networkzero_reads_its_addresses() -> None:
    member = through_networkzero([("listen", "tcp://lo:0"), ("seeds", "tcp://a:1, tcp://b:1"),
                                  ("beacon-interface", "lo")])[1]
    assert (member.listen, member.seeds, member.beacon, member.beacon_interface, member.security.trust_network) == (
        "tcp://lo:0", ["tcp://a:1", "tcp://b:1"], "", "lo", True)


def test_a_coordinator_passes_on_every_field_but_its_own() -> None:
    names = _options.OPTIONS.keys() - SECRETS - {"kind"}
    member = dataclasses.replace(_options.parse([(name, sample(name)[0]) for name in sorted(names)])[1],
                                 autoreply=True, keeps_lease=True, replay_from=None)
    shared = quorate.CoordinatorOptions.__dataclass_fields__.keys() - {"component"}
    flat = quorate.CoordinatorOptions(**{name: getattr(member, name) for name in shared})
    assert all(getattr(flat, name) != getattr(quorate.CoordinatorOptions(), name) for name in shared)
    assert flat.member() == dataclasses.replace(member, data_dir="")


def test_tooz_keeps_its_own_defaults() -> None:
    spec, member = through_tooz([])
    assert (spec.size, member.kept_entries) == (1, 50_000)
    assert through_tooz([("size", "9")])[0].refound_after is None
    assert through_tooz([("size", "9"), ("refound-after-ms", "5000")])[0].refound_after == 5
