"""The wheel's platform tag describes the interpreter, not the kernel."""

import runpy
from pathlib import Path

import pytest

platform_tag = runpy.run_path(str(Path(__file__).parents[2] / "python/build_wheel.py"))["platform_tag"]


@pytest.mark.parametrize(
    "abi, kernel, tag",
    [
        ("cpython-311-arm-linux-gnueabihf", "aarch64", "linux_armv7l"),
        ("cpython-311-arm-linux-gnueabihf", "armv8l", "linux_armv7l"),
        ("cpython-311-arm-linux-gnueabihf", "armv6l", "linux_armv6l"),
        ("cpython-311-aarch64-linux-gnu", "aarch64", "linux_aarch64"),
        ("cpython-311-i386-linux-gnu", "x86_64", "linux_i686"),
        ("cpython-313t-x86_64-linux-musl", "i686", "linux_x86_64"),
        ("cpython-311-powerpc64le-linux-gnu", "ppc64le", "linux_ppc64le"),
        ("cpython-311", "riscv64", "linux_riscv64"),
    ],
)
def test_platform_tag_prefers_the_interpreters_architecture_to_the_kernels(abi, kernel, tag):
    assert platform_tag(abi, kernel) == tag
