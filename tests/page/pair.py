"""Runs a standby group on the loopback: controllers under `quorate run`, and a member `third` that only votes."""

import os
import signal
import subprocess
from pathlib import Path

from plant import PATIENCE, QUORATE, Json, Member, Page, Plant, until

TIMING = ("--election-min-ms", "600", "--election-max-ms", "700", "--peer-timeout-ms", "3000")
# A program for `quorate run --warm`. It exits with status 3 if the file $0 exists, or else writes its PID to $0.pid.
PROGRAM = '[ -e "$0" ] && exit 3; echo $$ >"$0.pid"; while read -r line <&$QUORATE_FD; do :; done'


class Pair:
    third: Member

    def __init__(self, plant: Plant, folder: Path) -> None:
        self.plant = plant
        self.folder = folder
        self.controllers: dict[str, "subprocess.Popen[bytes]"] = {}

    def start(self, *names: str, size: int = 3) -> Page:
        """Starts the group, and returns its status page once the first controller is active and the others are ready.

        Members that run no program bring the group up to `size`."""
        others = ["third", "fourth", "fifth"][:size - len(names)]
        self.third = self.plant.start(others, "--size", str(size), "--priority", "0", timing=TIMING)[0]
        page = self.plant.page()
        for name in names:
            self.controllers[name] = subprocess.Popen(
                [QUORATE, "run", "--group", "plant.A", "--name", name, "--size", str(size), "--beacon", "off",
                 "--seed", self.third.endpoint, *TIMING, "--warm", "--", "sh", "-c", PROGRAM, self.folder / name],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
            page.shows(lambda data: data["standby"] and data["standby"]["active"] == names[0] and data["switchovers"])
        page.shows(lambda data: data["health"] == "good" and data["alive"] == size and
                   len(data["standby"]["ready"]) == len(names) - 1)
        return page

    def command(self, *arguments: str) -> None:
        subprocess.run([QUORATE, *arguments, "--connect", self.third.endpoint], check=True, capture_output=True)

    def break_program(self, name: str) -> None:
        """Kills the active program of this member, and makes every further start fail."""
        pid_file = self.folder / f"{name}.pid"
        pid = int(until(lambda: pid_file.exists() and pid_file.read_text()))
        (self.folder / name).touch()
        os.kill(pid, signal.SIGKILL)

    def repair_program(self, name: str) -> None:
        (self.folder / name).unlink()

    def leave_lease_to_third(self, page: Page) -> Json:
        """Puts every controller into maintenance, and returns the status page's data once the member `third` leads."""
        for name in self.controllers:
            self.command("maintenance", "on", name)
        return page.shows(lambda data: data["leader"] and data["leader"]["name"] == "third" and
                          [member.get("program") for member in data["members"]].count("maintenance") == 2)

    def end(self) -> None:
        for process in self.controllers.values():
            process.kill()  # the guard process of `quorate run` then kills the program
            process.wait(PATIENCE)
