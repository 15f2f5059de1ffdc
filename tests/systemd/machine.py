"""A container that boots systemd under systemd-nspawn."""

import os
import pathlib
import signal
import subprocess

from waiting import TIMEOUT, until

REBOOT_STATUS = 133  # with --keep-unit, systemd-nspawn exits with this status and leaves the restart to its caller


def own_cgroups():
    """Returns this process's directories in the cgroup hierarchies that systemd uses to track processes."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    mounts = {"": paths.get(""), "/unified": paths.get(""), "/systemd": paths.get("name=systemd")}
    folders = [pathlib.Path(f"/sys/fs/cgroup{mount}{path}") for mount, path in mounts.items() if path]
    return [folder for folder in folders if (folder / "cgroup.procs").exists()]


def remove_directories(top):
    for folder, _, _ in os.walk(top, topdown=False):
        os.rmdir(folder)


class Machine:
    def __init__(self, name, address, image, folder, network, cleanup):
        self.name = name
        self.address = address
        self.root = folder / name
        self._console = folder / f"{name}.console"
        self._id = f"quorate-{os.getpid()}-{name}"
        self._namespace = network.attach(name, address)
        # The three instances of systemd would otherwise share one cgroup, and manage each other's services.
        self._cgroups = [parent / self._id for parent in own_cgroups()]
        self._nspawn = None
        self._init = None
        subprocess.run(["cp", "--archive", "--reflink=auto", image, self.root], check=True)
        (self.root / "etc/hostname").write_text(f"{name}\n")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost {name}\n")
        cleanup.callback(self._power_off)

    def boot(self):
        for cgroup in self._cgroups:
            cgroup.mkdir()
        enter = "".join(f"echo $$ >'{cgroup}/cgroup.procs' && " for cgroup in self._cgroups)
        with self._console.open("a") as console:
            self._nspawn = subprocess.Popen(
                ["sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--boot", f"--directory={self.root}",
                 f"--machine={self._id}", f"--network-namespace-path={self._namespace}",
                 "--register=no", "--keep-unit", "--link-journal=no", "--resolv-conf=off", "--console=read-only"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)
        self._init = until(self._find_init)
        until(lambda: self.attempt("systemctl is-active basic.target").returncode == 0)

    def _find_init(self):
        assert self._nspawn.poll() is None, f"systemd-nspawn failed:\n{self._console.read_text()}"
        children = ["pgrep", "--parent", str(self._nspawn.pid), "--exact", "systemd"]
        return int(subprocess.run(children, stdout=subprocess.PIPE).stdout or 0)

    def await_shutdown(self):
        """Waits until the machine has shut down after a `reboot` command."""
        assert self._nspawn.wait(TIMEOUT) == REBOOT_STATUS
        self._power_off()

    def _power_off(self):
        if self._nspawn and self._nspawn.poll() is None:
            # The kernel kills all processes of a container when its init dies.
            os.kill(self._init or self._nspawn.pid, signal.SIGKILL)
            self._nspawn.wait(TIMEOUT)
        self._nspawn = self._init = None
        for cgroup in self._cgroups:
            remove_directories(cgroup)
        # systemd-nspawn removes this empty directory only if /run is a tmpfs.
        remove_directories(f"/run/systemd/nspawn/propagate/{self._id}")

    def attempt(self, command):
        """Runs a shell command as root in /root. The result's `stdout` includes standard error."""
        return subprocess.run(
            ["nsenter", f"--target={self._init}", "--all", "sh", "-ec", f"cd /root\n{command}"],
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LANG": "C.UTF-8"},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=2 * TIMEOUT)

    def run(self, command):
        """Runs a shell command that must succeed, and returns its output."""
        result = self.attempt(command)
        assert result.returncode == 0, f"{self.name}: `{command}` exited with {result.returncode}:\n{result.stdout}"
        return result.stdout

    def path(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text, mode=0o644):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_text(text)
        self.path(path).chmod(mode)

    def journal(self):
        if not self._init:
            return self._console.read_text()[-3000:]
        return self.attempt("journalctl --no-pager --lines=40 --unit='quorate*'").stdout
