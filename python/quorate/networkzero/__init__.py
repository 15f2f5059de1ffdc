"""The networkzero API on top of a Quorate group. A program changes only its import (docs/how-to/networkzero.md).

    import quorate.networkzero as nw0

    here = nw0.advertise("doubler")                     # one program
    while True:
        nw0.send_reply_to(here, 2 * nw0.wait_for_message_from(here))

    print(nw0.send_message_to(nw0.discover("doubler"), 21))     # another one

Unlike the rest of Quorate, this module uses the local network by default, and trusts every host on it.
Set QUORATE_BEACON=127.255.255.255:17670 in the environment to confine a program to its own machine.
"""

from .core import (
    DifferentThreadError,
    InvalidAddressError,
    NetworkZeroError,
    SocketAlreadyExistsError,
    SocketInterruptedError,
    SocketTimedOutError,
    action_and_params,
    address,
    bytes_to_string,
    string_to_bytes,
)
from .discovery import advertise, discover, discover_all, discover_group
from .messenger import send_message_to, send_news_to, send_reply_to, wait_for_message_from, wait_for_news_from

__all__ = [
    "DifferentThreadError",
    "InvalidAddressError",
    "NetworkZeroError",
    "SocketAlreadyExistsError",
    "SocketInterruptedError",
    "SocketTimedOutError",
    "action_and_params",
    "address",
    "advertise",
    "bytes_to_string",
    "discover",
    "discover_all",
    "discover_group",
    "send_message_to",
    "send_news_to",
    "send_reply_to",
    "string_to_bytes",
    "wait_for_message_from",
    "wait_for_news_from",
]
