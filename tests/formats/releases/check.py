#!/usr/bin/python3 -B
"""Opens every sample of one release with the current code, and compares it with what the release recorded."""
import argparse
import json
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from members import (Programs, describe_files, expect_equal, probe_epoch, reopen, use_configuration, use_own_network,
                     work_directory)


def check(programs: Programs, folder: Path) -> None:
    sample = json.loads((folder / "sample.json").read_text())
    if "rosters" in sample:
        expect_equal("rosters", use_configuration(programs, folder), sample["rosters"])
    elif "volatile" in sample:
        probe_epoch(programs, folder, sample)
    else:
        expect_equal("stored", describe_files(programs, folder, sample), sample["stored"])
        expect_equal("probed", reopen(programs, folder, sample), sample["probed"])
    shutil.rmtree(folder)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bin", type=Path, help="the directory of quorate and sample_member")
    parser.add_argument("archive", type=Path)
    parser.add_argument("samples", nargs="*", help="default: all in the archive")
    arguments = parser.parse_args()
    programs = Programs(arguments.bin.resolve() / "sample_member", arguments.bin.resolve() / "quorate")
    use_own_network()
    # The samples run side by side, because they mostly wait for elections.
    with work_directory() as work, ThreadPoolExecutor(8) as pool:
        subprocess.run(["tar", "-xf", arguments.archive, "-C", work, *arguments.samples], check=True)
        runs = {folder.name: pool.submit(check, programs, folder) for folder in sorted(Path(work).iterdir())}
        for name, run in runs.items():
            print(f"{name}: {f'FAILED: {run.exception()!r}' if run.exception() else 'ok'}", flush=True)
    return 0 if runs and not any(run.exception() for run in runs.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
