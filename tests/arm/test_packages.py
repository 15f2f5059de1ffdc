"""Checks the metadata of the cross-built packages, and runs C++ and Python programs against them."""

import re
from pathlib import Path

from machines import SOURCES, Machine, output_of

CORE = {"libc6", "libstdc++6", "libzmq5", "libsodium23", "libssl3", "libcapnp-0.9.2"}
NEEDS = {
    "libquorate0.6": CORE,
    "libquorate-c1": CORE,
    "libquorate-dev": {"libquorate0.6", "libquorate-c1", "libquorate-testing0.6", "libcapnp-dev"},
    "libquorate-testing0.6": {"libquorate0.6"},
    "libquorate-ensemble0.6": {"libquorate0.6", "libzookeeper-mt2"},
    "libquorate-ensemble-dev": {"libquorate-ensemble0.6", "libquorate-dev"},
    "quorate": CORE | {"libboost-program-options1.74.0"},
    "python3-quorate": CORE | {"python3"},
    "quorate-doc": set(),
}


def field(package: Path, name: str) -> str:
    return output_of("dpkg-deb", "--field", package, name).strip()


def test_packages_declare_the_target_architecture_and_their_dependencies(target: Machine) -> None:
    assert target.packages.keys() == NEEDS.keys()
    for name, package in target.packages.items():
        assert field(package, "Architecture") == ("all" if name == "quorate-doc" else target.architecture)
        assert NEEDS[name] <= set(re.findall(r"(?:^|, )([^ ,]+)", field(package, "Depends"))), name


def test_no_packaged_file_refers_to_the_sysroot(target: Machine) -> None:
    files = [file for file in target.root.rglob("*") if file.is_file()]
    assert [file for file in files if f"{target.sysroot}/usr/lib".encode() in file.read_bytes()] == []
    assert target.root / "usr/share/man/man1/quorate-member.1.gz" in files


def test_a_program_builds_against_the_packages_and_runs(target: Machine, tmp_path: Path) -> None:
    """The program uses the system's default sizes of time_t and off_t, not the library's."""
    output_of("cmake", "-S", SOURCES / "tests/install/component", "-B", tmp_path, "-G", "Ninja",
              "--toolchain", SOURCES / "cmake/cross.cmake", f"-DQUORATE_ARCHITECTURE={target.architecture}",
              f"-DCMAKE_FIND_ROOT_PATH={target.root}", "-DCMAKE_CXX_FLAGS=-Wno-psabi")
    output_of("cmake", "--build", tmp_path, "--target", "component")
    output_of(*target.qemu, tmp_path / "component")


def test_a_c_program_builds_against_the_packages_and_runs(target: Machine, tmp_path: Path) -> None:
    output_of("cmake", "-S", SOURCES / "tests/install/c_only", "-B", tmp_path, "-G", "Ninja",
              "--toolchain", SOURCES / "cmake/cross.cmake", f"-DQUORATE_ARCHITECTURE={target.architecture}",
              f"-DCMAKE_FIND_ROOT_PATH={target.root}")
    output_of("cmake", "--build", tmp_path)
    output_of(*target.qemu, tmp_path / "hello")


def test_python_package_joins_a_group_on_arm(target: Machine) -> None:
    output_of(*target.qemu, "-E", f"PYTHONPATH={target.root}/usr/lib/python3/dist-packages",
              target.sysroot / "usr/bin/python3", SOURCES / "tests/install/component.py", target.root)
