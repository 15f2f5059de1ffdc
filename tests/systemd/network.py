"""An isolated network for the test's containers, built from network namespaces and a bridge."""

import os
import subprocess


def ip(arguments):
    subprocess.run(["ip", *arguments.split()], check=True)


class Network:
    """One network namespace holds the bridge, the Modbus device and Prometheus. Each container has its own."""

    ADDRESS = "10.0.0.50"

    def __init__(self, cleanup):
        self._cleanup = cleanup
        self._switch = self._add_namespace("switch")
        ip(f"-n {self._switch} link add switch type bridge")
        ip(f"-n {self._switch} address add {self.ADDRESS}/24 dev switch")
        ip(f"-n {self._switch} link set switch up")

    def _add_namespace(self, name):
        namespace = f"quorate-{os.getpid()}-{name}"
        ip(f"netns add {namespace}")
        self._cleanup.callback(ip, f"netns delete {namespace}")
        ip(f"-n {namespace} link set lo up")
        return namespace

    def attach(self, name, address):
        """Connects a new namespace to the switch, and returns its path."""
        namespace = self._add_namespace(name)
        ip(f"-n {self._switch} link add name {name} up master switch type veth peer name eth0 netns {namespace}")
        ip(f"-n {namespace} address add {address}/24 dev eth0")
        ip(f"-n {namespace} link set eth0 up")
        return f"/run/netns/{namespace}"

    def start(self, *command, **options):
        """Starts a process at ADDRESS that runs until the test ends."""
        process = subprocess.Popen(["ip", "netns", "exec", self._switch, *command], **options)
        self._cleanup.callback(process.wait)
        self._cleanup.callback(process.kill)
        return process

    def get(self, url):
        """Requests `url` from the bridge's namespace. Returns the response body, or an empty string after an error."""
        curl = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "10", url]
        return subprocess.run(["ip", "netns", "exec", self._switch, *curl], text=True, stdout=subprocess.PIPE).stdout
