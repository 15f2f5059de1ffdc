"""The exceptions that components catch, by RIAPS's names."""

import errno as codes
from collections.abc import Iterator
from contextlib import contextmanager

import quorate


class RIAPSError(Exception):
    """The base of the others."""


class BuildError(RIAPSError):
    """A component can't be started as described, or its group refuses it."""


class OperationError(RIAPSError):
    """A timer can't do that."""


class PortError(RIAPSError):
    """A message can't be sent, or there is none to receive. `errno` is one of the constants."""

    EAGAIN = codes.EAGAIN  # too many requests are outstanding
    EFAULT = codes.EFAULT  # there is no message, or it is unusable
    EPROTO = codes.EPROTO  # this kind of group doesn't do that
    ETERM = codes.ESHUTDOWN  # the group was left
    EROUTE = codes.EHOSTUNREACH  # never raised here, but components compare with it

    def __init__(self, message: str, errno: int = EFAULT) -> None:
        super().__init__(message)
        self.errno = errno


@contextmanager
def as_port_error() -> Iterator[None]:
    try:
        yield
    except quorate.Error as error:
        numbers = {"would_block": PortError.EAGAIN, "left": PortError.ETERM}
        raise PortError(error.message, numbers.get(error.code, PortError.EFAULT)) from error
