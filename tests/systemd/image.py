"""Builds the minimal Debian system from which the containers are copied."""

import platform
import re
import shutil
import subprocess

# The containers have no route to a Debian mirror, so the image holds everything that the test needs.
TOOLS = ["systemd", "systemd-sysv", "dbus", "sudo", "procps", "needrestart", "python3-pymodbus",
         "python3-serial-asyncio"]


def output(*command):
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


def names(field):
    """Returns the package names in a control field such as Depends, without versions and later alternatives."""
    return re.findall(r"(?:^|,)\s*([a-z0-9][a-z0-9.+-]+)", field)


def dependencies(packages):
    """Returns the names of the Debian packages that the .deb files depend on, excluding `packages` themselves."""
    own = {output("dpkg-deb", "--field", package, "Package").strip() for package in packages}
    depends = ",".join(output("dpkg-deb", "--field", package, "Depends") for package in packages)
    # debootstrap does not resolve a virtual package, so name the package that provides it on this machine.
    installed = output("dpkg-query", "--show", "--showformat=${Package}, ${Provides}\\n").splitlines()
    real = {names(line)[0] for line in installed}
    providers = {name: names(line)[0] for line in installed for name in names(line) if name not in real}
    return {providers.get(name, name) for name in names(depends)} - own


def mirror(release):
    """Returns the Debian mirror of this machine's apt."""
    mirrors = output("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", f"Codename: {release}")
    assert mirrors, f"apt has no source for Debian {release}: run apt-get update"
    return mirrors.split()[0]


def build(folder, packages):
    """Returns the root of an image that can install `packages`. Reuses the one in `folder` if it is suitable."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    options = ["--variant=minbase", "--include=" + ",".join(sorted({*TOOLS, *dependencies(packages)})), release]
    root, stamp = folder / "root", folder / "options"
    if stamp.exists() and stamp.read_text() == " ".join(options):
        return root
    stamp.unlink(missing_ok=True)
    if root.exists():
        shutil.rmtree(root)
    root.mkdir(parents=True)
    # debootstrap does not read apt's proxy. Its mounts stay in a private namespace, so an interruption leaves none.
    proxy = output("apt-config", "dump", "--format", "%v", "Acquire::http::Proxy").strip()
    environment = ["env", f"http_proxy={proxy}"] if proxy.startswith("http") else []
    subprocess.run(["unshare", "--mount", *environment, "debootstrap", *options, root, mirror(release)], check=True)
    for download in (root / "var/cache/apt/archives").glob("*.deb"):
        download.unlink()
    (root / "etc/machine-id").write_text("")  # each container generates its own
    stamp.write_text(" ".join(options))
    return root
