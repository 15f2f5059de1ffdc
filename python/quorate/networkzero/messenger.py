"""Request-reply messages and published news. Data is sent as JSON, so a tuple arrives as a list; news may be raw bytes.

The first thread that waits for messages at an address, or sends news from it, owns that address. Other threads and
processes that try to do either get SocketAlreadyExistsError. Any thread may send messages and read news.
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

# In wait_for_news_from(), a second Ctrl-C within this many seconds raises SocketInterruptedError.
_SECOND_INTERRUPT = 2.0
_interrupted_at = -math.inf


def _one(address: core.Address | None) -> str:
    """Validates and completes a single address.

    Rejects None, which discover() returns on timeout. Completing it with a random port would make the caller wait for
    an address that no program uses.
    """
    if not isinstance(address, str | int) or not address:
        raise core.InvalidAddressError(repr(address), None, "expected a single address, such as discover() returns")
    return core.address(address)


def send_message_to(
    address: core.Address | None, message: Any = EMPTY, wait_for_reply_s: float | None = FOREVER
) -> Any:
    """Waits until a program listens at `address`, sends it `message` at most once, and returns the reply.

    Raises SocketTimedOutError after `wait_for_reply_s` seconds, or if the receiver is lost before it replies.
    """
    to, body = _one(address), json.dumps(message).encode()
    with program() as me:
        reply = me.ask(to, body, seconds_in(wait_for_reply_s))
    return json.loads(reply)


def wait_for_message_from(
    address: core.Address | None, wait_for_s: float | None = FOREVER, autoreply: bool = False
) -> Any:
    """Returns the next message sent to `address`, or None if none arrives within `wait_for_s` seconds.

    Call send_reply_to() for each message before receiving the next. With `autoreply`, None is sent as the reply
    immediately.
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
    """Replies to the message most recently received at `address`."""
    here, body = _one(address), json.dumps(reply).encode()
    with program() as me:
        me.reply(here, body)


def send_news_to(address: core.Address | None, topic: str, data: Any = None) -> None:
    """Publishes news from `address` to the current subscribers whose prefix matches `topic`.

    `data` is encoded as JSON, except that bytes are sent unchanged, to be read with `is_raw`. The first call for an
    address waits at least half a second for subscribers that are still starting.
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
    """Returns the next (topic, data) from `address` whose topic starts with `prefix`.

    `address` and `prefix` may each be a list. A thread's first call for an address and prefix subscribes that thread,
    and matching news is queued for it from then on. With `is_raw`, the data is returned as undecoded bytes.

    Returns (None, None) after `wait_for_s` seconds or on Ctrl-C. A second Ctrl-C within 2 s raises
    SocketInterruptedError, so that the user can stop a loop that ignores None.
    """
    global _interrupted_at
    sources = [_one(each) for each in address] if isinstance(address, list | tuple) else [_one(address)]
    prefixes = [prefix] if isinstance(prefix, str) else [str(each) for each in prefix]
    try:
        with program() as me:
            news = me.read(sources, prefixes, seconds_in(wait_for_s))
    except core.SocketInterruptedError:
        before, _interrupted_at = _interrupted_at, time.monotonic()
        if _interrupted_at < before + _SECOND_INTERRUPT:
            raise
        news = None
    if not news:
        return None, None
    return news[0], news[1] if is_raw else json.loads(news[1])
