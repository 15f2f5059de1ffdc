"""The exceptions that components catch, under their RIAPS names."""

import errno as codes
from collections.abc import Iterator
from contextlib import contextmanager

import quorate


class RIAPSError(Exception):
    """The base class of all RIAPS exceptions."""


class BuildError(RIAPSError):
    """A component cannot be started as configured, cannot join a group, or has been refused by a group."""


class OperationError(RIAPSError):
    """A timer operation is invalid."""


class PortError(RIAPSError):
    """A message cannot be sent, or there is no message to receive. `errno` is one of the class constants."""

    EAGAIN = codes.EAGAIN  # too many requests are outstanding
    EFAULT = codes.EFAULT  # no message to receive; also used for any failure that has no other code here
    EPROTO = codes.EPROTO  # this kind of group does not support the operation
    ETERM = codes.ESHUTDOWN  # the component has left the group
    EROUTE = codes.EHOSTUNREACH  # never raised; defined because components compare errno with it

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
