"""The PEP 517 build backend that pip calls. CMake builds and installs the package; this module packs the result.

The backend uses only the standard library, so pip downloads nothing. Industrial machines are often offline.
"""

import base64
import hashlib
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
ADVICE = "cannot build quorate: on Debian, script/bootstrap installs the build dependencies (docs/how-to/python.md)"


def _cmake(*arguments: object) -> None:
    if not shutil.which("cmake") or subprocess.run(["cmake", *map(str, arguments)]).returncode != 0:
        sys.exit(ADVICE)


def _install_into(folder: Path, build: Path) -> None:
    if not (build / "CMakeCache.txt").exists():
        options = ["CMAKE_BUILD_TYPE=Release", "CMAKE_UNITY_BUILD=ON", "CMAKE_UNITY_BUILD_BATCH_SIZE=24"]
        options += [f"QUORATE_BUILD_{each}=OFF" for each in ("EXECUTABLE", "EXAMPLES", "TESTS")]
        options.append(f"Python3_EXECUTABLE={sys.executable}")
        _cmake("-S", ROOT, "-B", build, *(f"-D{each}" for each in options))
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or len(os.sched_getaffinity(0))
    _cmake("--build", build, "--target", "quorate_python", "--parallel", jobs)
    _cmake("--install", build, "--component", "wheel", "--prefix", folder, "--strip")


def _recorded(name: str, data: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(data)}\n"


def platform_tag(abi: str, kernel: str) -> str:
    """Returns the wheel's platform tag for an interpreter with the SOABI `abi`, on a kernel for the machine `kernel`.

    The interpreter decides, because a 64-bit kernel also runs 32-bit systems. An ABI name such as
    cpython-311-arm-linux-gnueabihf does not include the ARM version, so that comes from the kernel, up to ARMv7.
    """
    found = re.search(r"(\w+)-linux", abi)
    machine = found[1] if found else kernel
    if machine == "arm":
        machine = kernel if re.match("armv[4-6]", kernel) else "armv7l"
    as_in_uname = {"i386": "i686", "mips64el": "mips64", "powerpc64": "ppc64", "powerpc64le": "ppc64le"}
    return f"linux_{as_in_uname.get(machine, machine)}"


def build_wheel(
    wheel_directory: str, config_settings: dict[str, str] | None = None, metadata_directory: str | None = None
) -> str:
    """Builds the wheel and returns its file name.

    The config setting `build-dir` selects the CMake build directory. An existing build in it is reused.
    """
    python = f"cp{sys.version_info.major}{sys.version_info.minor}"
    tag = f"{python}-{python}{sys.abiflags}-{platform_tag(str(sysconfig.get_config_var('SOABI')), os.uname().machine)}"
    with tempfile.TemporaryDirectory() as room:
        folder = Path(room, "installed")
        _install_into(folder, Path((config_settings or {}).get("build-dir") or Path(room, "build")))
        described = next(folder.glob("*.dist-info")).name
        files = {str(each.relative_to(folder)): each.read_bytes() for each in folder.rglob("*") if each.is_file()}
    about = f"Wheel-Version: 1.0\nGenerator: quorate\nRoot-Is-Purelib: false\nTag: {tag}\n"
    files[f"{described}/WHEEL"] = about.encode()
    record = "".join(_recorded(*each) for each in sorted(files.items())) + f"{described}/RECORD,,\n"
    files[f"{described}/RECORD"] = record.encode()
    name = f"{described.removesuffix('.dist-info')}-{tag}.whl"
    with zipfile.ZipFile(Path(wheel_directory, name), "w", zipfile.ZIP_DEFLATED) as wheel:
        for path, data in sorted(files.items()):
            wheel.writestr(path, data)
    return name


def build_sdist(sdist_directory: str, config_settings: dict[str, str] | None = None) -> str:
    """Archives the committed sources (HEAD) and returns the archive's file name."""
    version = re.findall(r"project\(quorate VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
    described = (ROOT / "python/METADATA.in").read_text().replace("@PROJECT_VERSION@", version)
    name = f"quorate-{version}"
    archive = Path(sdist_directory, f"{name}.tar.gz").resolve()
    command = ["git", "archive", f"--prefix={name}/", f"--add-virtual-file={name}/PKG-INFO:{described}"]
    subprocess.run([*command, "-o", archive, "HEAD"], cwd=ROOT, check=True)
    return archive.name
