"""Errors, addresses and conversions. Nothing here joins the group."""

import base64
import re
import secrets
import shlex
import socket

import quorate

from .config import DYNAMIC_PORTS

# HOST:PORT, or one of the two.
Address = str | int


class NetworkZeroError(Exception):
    """The base of this module's errors."""


class SocketAlreadyExistsError(NetworkZeroError):
    """Another thread or process serves that address."""


class SocketTimedOutError(NetworkZeroError):
    """No reply came in time, or none can come any more."""

    def __init__(self, n_seconds: float, why: str = "") -> None:
        super().__init__(n_seconds, why)
        self.n_seconds = n_seconds

    def __str__(self) -> str:
        return self.args[1] or f"no reply came within {self.n_seconds} s"


class SocketInterruptedError(NetworkZeroError):
    """Ctrl-C ended a wait."""

    def __init__(self, after_n_seconds: float) -> None:
        super().__init__(after_n_seconds)
        self.after_n_seconds = after_n_seconds

    def __str__(self) -> str:
        return f"the wait was interrupted after {self.after_n_seconds:.1f} s"


class DifferentThreadError(NetworkZeroError):
    """Never raised. Programs may name it."""


class AddressError(NetworkZeroError):
    """An address is unusable."""


class NoAddressFoundError(AddressError):
    """This machine has no address that fits a wildcard."""


class InvalidAddressError(AddressError):
    """The host is unknown, or the address doesn't suit the call."""

    def __init__(self, address: object, errno: int | None = None, why: str = "it is not HOST:PORT") -> None:
        super().__init__(address, errno, why)
        self.address = address
        self.errno = errno

    def __str__(self) -> str:
        return f"the address {self.address} is unusable: {self.args[2]}"


_ports_given: set[int] = set()


def _new_port() -> int:
    # Not by `random`: programs that seed it alike would get the same ports.
    if len(_ports_given) >= len(DYNAMIC_PORTS):
        _ports_given.clear()
    while (port := secrets.choice(DYNAMIC_PORTS)) in _ports_given:
        pass
    _ports_given.add(port)
    return port


def _host_in_digits(host: str) -> str:
    if not re.fullmatch(r"[\w.*-]*", host):
        raise InvalidAddressError(host)
    if not host or "*" in host:
        try:
            own = quorate.address(f"{host or '*'}:1").rpartition(":")[0]
        except quorate.Error as error:
            raise NoAddressFoundError(error.message) from None
        return "127.0.0.1" if ":" in own else own  # networkzero's addresses are IPv4
    try:
        return socket.inet_ntoa(socket.inet_aton(host))
    except OSError:
        pass
    try:
        return socket.gethostbyname(host)
    except (OSError, UnicodeError) as error:
        raise InvalidAddressError(host, getattr(error, "errno", None), "no such host is known") from None


def address(address: Address | None = None) -> str:
    """Completes an address to IP:PORT.

    It takes nothing, a port, a host, or both. A host is a name, an IP address, or a wildcard like `192.168.*` for one
    of this machine's. Without a host it is this machine; without a port, a random one. Raises core.AddressError.
    """
    given = str(address or "").strip()
    host, _, port = ("", "", given) if given.isdecimal() else given.partition(":")
    if port and not (port.isdecimal() and int(port) < 65536):
        raise InvalidAddressError(given, None, "a port is a number up to 65535")
    return f"{_host_in_digits(host)}:{int(port) if port else _new_port()}"


def action_and_params(commandline: str) -> tuple[str, list[str]]:
    """Splits a line as a shell does, into its first word and the others."""
    words = shlex.split(commandline)
    return words[0], words[1:]


def bytes_to_string(data: bytes) -> str:
    """Bytes as Base64, so that a message can carry them."""
    return base64.b64encode(data).decode()


def string_to_bytes(data: str) -> bytes:
    """The reverse of bytes_to_string()."""
    return base64.b64decode(data)
