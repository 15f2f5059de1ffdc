"""Messages, each of which has a reply, and news. Both carry what JSON can: a tuple arrives as a list.

The thread that first waits for messages at an address, or sends news there, serves it. Other threads and processes
that try get SocketAlreadyExistsError. Any thread may send messages and read news.
"""

import json
import math
import time
from collections.abc import Iterable
from typing import Any

from . import core
from ._program import program, seconds_in
from .config import EVERYTHING, FOREVER

EMPTY = None

_TWICE = 2.0  # seconds between two Ctrl-C
_interrupted_at = -math.inf


def _one(address: core.Address | None) -> str:
    """None is what discover() returns when it gives up. Completed by a random port, it would be waited for in vain."""
    if not isinstance(address, str | int) or not address:
        raise core.InvalidAddressError(repr(address), None, "this call takes one address, as discover() finds it")
    return core.address(address)


def send_message_to(
    address: core.Address | None, message: Any = EMPTY, wait_for_reply_s: float | None = FOREVER
) -> Any:
    """Sends a message as soon as somebody waits at `address`, and returns the reply. It arrives at most once.

    Raises SocketTimedOutError after `wait_for_reply_s` seconds, or when the receiver is lost before its reply.
    """
    to, body = _one(address), json.dumps(message).encode()
    with program() as me:
        reply = me.ask(to, body, seconds_in(wait_for_reply_s))
    return json.loads(reply)


def wait_for_message_from(
    address: core.Address | None, wait_for_s: float | None = FOREVER, autoreply: bool = False
) -> Any:
    """The next message to `address`; None if none comes within `wait_for_s` seconds.

    Each message needs send_reply_to() before the next one is taken. `autoreply` replies None at once.
    """
    here = _one(address)
    with program() as me:
        body = me.take(here, seconds_in(wait_for_s))
        if body is None:
            return None
        if autoreply:
            me.reply(here, b"null")
    return json.loads(body)


def send_reply_to(address: core.Address | None, reply: Any = EMPTY) -> None:
    """Replies to the message that was taken last at `address`."""
    here, body = _one(address), json.dumps(reply).encode()
    with program() as me:
        me.reply(here, body)


def send_news_to(address: core.Address | None, topic: str, data: Any = None) -> None:
    """Sends news from `address` to all who read that topic there now. Bytes go as they are, for `is_raw`.

    The first news from an address waits half a second, for readers that are just starting.
    """
    here, body = _one(address), data if isinstance(data, bytes) else json.dumps(data).encode()
    with program() as me:
        me.publish(here, str(topic), body)


def wait_for_news_from(
    address: core.Address | list[str] | None,
    prefix: str | Iterable[str] = EVERYTHING,
    wait_for_s: float | None = FOREVER,
    is_raw: bool = False,
) -> tuple[Any, Any]:
    """The next (topic, data) whose topic begins with `prefix`. Either argument may be a list.

    From a thread's first call on, such news is kept for it. With `is_raw` the data is the bytes that were sent.
    Returns (None, None) after `wait_for_s` seconds, and at Ctrl-C. A second Ctrl-C within 2 s raises
    SocketInterruptedError, so that a loop which ignores None can be ended.
    """
    global _interrupted_at
    sources = [_one(each) for each in address] if isinstance(address, list | tuple) else [_one(address)]
    prefixes = [prefix] if isinstance(prefix, str) else [str(each) for each in prefix]
    try:
        with program() as me:
            news = me.read(sources, prefixes, seconds_in(wait_for_s))
    except core.SocketInterruptedError:
        before, _interrupted_at = _interrupted_at, time.monotonic()
        if _interrupted_at < before + _TWICE:
            raise
        news = None
    if not news:
        return None, None
    return news[0], news[1] if is_raw else json.loads(news[1])
