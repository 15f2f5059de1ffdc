"""A seed keeps all rules on the target, and tells the same story there as here."""

import pytest
from machines import NATIVE_PROGRAMS, Machine, output_of


@pytest.mark.parametrize("seed", range(1, 6))
@pytest.mark.parametrize("world", ["groups", "default", "durable", "core"])
def test_a_seed_tells_the_same_story(target: Machine, world: str, seed: int) -> None:
    def story(*simulator: str) -> list[str]:
        # The last line says how long it took. A rule that is broken makes the exit status 1.
        return output_of(*simulator, "--world", world, "--seed", str(seed), "--trace").splitlines()[:-1]

    here = story(str(NATIVE_PROGRAMS / "quorate_sim"))
    there = story(*target.qemu, str(target.build / "bin/quorate_sim"))
    assert len(here) > 10
    for line_here, line_there in zip(here, there, strict=True):
        assert line_here == line_there
