"""Checks that the simulator violates no invariant on ARM, and that each seed gives the same trace as a native build."""

import pytest
from machines import NATIVE_PROGRAMS, Machine, output_of


@pytest.mark.parametrize("seed", range(1, 6))
@pytest.mark.parametrize("world", ["groups", "default", "durable", "packets", "core"])
def test_trace_matches_the_native_build(target: Machine, world: str, seed: int) -> None:
    def story(*simulator: str) -> list[str]:
        # Drop the last line, which holds the run time. A violated invariant exits with status 1, which raises.
        return output_of(*simulator, "--world", world, "--seed", str(seed), "--trace").splitlines()[:-1]

    here = story(str(NATIVE_PROGRAMS / "quorate_sim"))
    there = story(*target.qemu, str(target.build / "bin/quorate_sim"))
    assert len(here) > 10
    for line_here, line_there in zip(here, there, strict=True):
        assert line_here == line_there
