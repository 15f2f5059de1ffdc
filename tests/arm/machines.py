"""The emulated ARM machines of these tests, which run the contents of their Debian packages."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

SOURCES = Path(__file__).resolve().parents[2]
# ctest sets these two environment variables.
TARGET = os.environ["QUORATE_ARCHITECTURE"]
NATIVE_PROGRAMS = Path(os.environ["QUORATE_NATIVE_PROGRAMS"])


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, timeout=600).stdout


@dataclass(frozen=True)
class Machine:
    """An emulated machine, with all packages of its architecture unpacked below `root`."""

    architecture: str
    root: Path

    def __post_init__(self) -> None:
        assert self.packages, f"script/packages {self.architecture} makes them"
        for package in self.packages.values():
            output_of("dpkg-deb", "--extract", package, self.root)

    @property
    def build(self) -> Path:
        return SOURCES / "build" / self.architecture

    @property
    def sysroot(self) -> Path:
        return SOURCES / "build/sysroot" / self.architecture

    @property
    def packages(self) -> dict[str, Path]:
        return {file.name.split("_")[0]: file for file in self.build.glob("*.deb")}

    @property
    def triplet(self) -> str:
        return {"armhf": "arm-linux-gnueabihf", "arm64": "aarch64-linux-gnu"}[self.architecture]

    @property
    def qemu(self) -> list[str]:
        """Returns the emulator's command prefix. The CPU models match cmake/cross.cmake."""
        program, processor = {"armhf": ("qemu-arm", "cortex-a8"), "arm64": ("qemu-aarch64", "cortex-a53")}[
            self.architecture
        ]
        libraries = f"LD_LIBRARY_PATH={self.root}/usr/lib/{self.triplet}"
        return [program, "-cpu", processor, "-L", str(self.sysroot), "-E", libraries]

    @property
    def quorate(self) -> list[str]:
        return [*self.qemu, str(self.root / "usr/bin/quorate")]
