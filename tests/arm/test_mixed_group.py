"""A group with an armhf, an arm64 and a native member."""

import json

import pytest
from machines import NATIVE_PROGRAMS, Machine, output_of
from plant import Member, Plant, leader_of, work_together

Commands = dict[str, list[str]]


@pytest.fixture(scope="module")
def kinds(tmp_path_factory: pytest.TempPathFactory) -> Commands:
    arm = {name: Machine(name, tmp_path_factory.mktemp(name)).quorate for name in ("armhf", "arm64")}
    return {"native": [str(NATIVE_PROGRAMS / "quorate")], **arm}


def hand_on(members: list[Member], to: Member) -> None:
    status = to.do("status")
    if status["state"] != "leader":
        next(each for each in members if each.tells("started")["id"] == status["leader"]).do(f"transfer {to.name}")
        assert leader_of(members, after_term=status["term"]) is to


def test_each_architecture_leads_and_sends_a_snapshot_with_encryption(kinds: Commands, plant: Plant) -> None:
    keys = plant.folder / "keys"
    keys.mkdir()
    token = plant.folder / "token"
    output_of(*kinds["armhf"], "keygen", "--token", token)
    for kind, quorate in kinds.items():
        for name in (kind, f"late-{kind}"):
            output_of(*quorate, "keygen", plant.folder / name)
            (plant.folder / f"{name}.pub").rename(keys / f"{name}.pub")

    def start(name: str, kind: str, *options: str) -> Member:
        security = ["--key", str(plant.folder / name), "--authorized-keys", str(keys), "--token-file", str(token)]
        return plant.start(name, kinds[kind], *security, *options)

    members = [start(kind, kind) for kind in kinds]
    leader_of(members)
    for member in members:
        member.tells("seats", voters=3)
    # Make the snapshot span several frames.
    long = "0123456789abcde" * 40_000
    members[0].do(f"create /one {long}", f"create /two {long[::-1]}")

    for leader, other_width in zip(members, ("armhf", "native", "armhf")):
        hand_on(members, leader)
        work_together(members, leader)
        late = start(f"late-{other_width}", other_width, "--role", "observer")
        late.tells("joined")
        assert (late.reads("/one"), late.reads("/two")) == (long, long[::-1])
        late.do("leave")
        leader.tells("member_left", id=late.tells("started")["id"])


def test_data_directories_are_portable_between_architectures(kinds: Commands, plant: Plant) -> None:
    names = ("anna", "bert", "carl")
    commands = list(kinds.values())
    ids = set()
    for turn in range(3):
        members = [
            plant.start(name, commands[(place + turn) % 3], "--data-dir", str(plant.folder / name))
            for place, name in enumerate(names)
        ]
        leader_of(members).do(f"create /turn-{turn} {'ä' * (turn + 1)}")
        for member in members:
            assert [member.reads(f"/turn-{past}") for past in range(turn + 1)] == ["ä", "ää", "äää"][: turn + 1]
            ids.add(member.tells("started")["id"])
        plant.cut_power()
    assert len(ids) == 3, "they were the same members all along"

    told = [json.loads(output_of(*each, "inspect", "--data-dir", plant.folder / "anna", "--json")) for each in commands]
    assert told[0] == told[1] == told[2] and told[0]["runs"] == 3
