"""Repeats a registry request until its outcome is known, without ever applying a change twice."""

from __future__ import annotations

from collections.abc import Callable

import quorate

TRANSIENT = ("unknown_outcome", "no_leader", "no_quorum", "would_block")
PAUSE = 0.02  # seconds between attempts


def until_known(group: quorate.Group, submit: Callable[[], quorate.Request], deadline: float,
                await_quorum: Callable[[float], bool], is_idempotent: bool = False) -> quorate.RequestDone | None:
    """Returns the outcome of submit(), or None if no attempt was accepted by `deadline`.

    Raises the request's error, which is unknown_outcome, lost or left if a change may have been applied.
    await_quorum(deadline) precedes each attempt. It returns False on timeout, and raises if the member is unusable.
    """
    dispatcher = group._coordinator._dispatcher
    attempt = 0  # the id of a change that must be repeated with Registry.retry(), or 0
    may_be_applied = False
    while await_quorum(deadline):
        request = 0
        try:
            request = group.registry().retry(attempt) if attempt else submit()
            return group.wait(request, max(deadline - dispatcher.now(), PAUSE))
        except quorate.Error as error:
            if is_idempotent:
                if error.code not in (*TRANSIENT, "lost", "left"):
                    raise
            elif error.code in TRANSIENT:
                attempt = attempt or request
                may_be_applied |= error.code == "unknown_outcome"
            elif error.code == "too_late" and may_be_applied:  # the group has forgotten the attempt
                break
            elif error.code in ("too_late", "rolled_back") and attempt:  # the attempt had no effect
                attempt, may_be_applied = 0, False
            else:
                raise
        if dispatcher.now() >= deadline:
            break
        dispatcher.sleep(PAUSE)
    if may_be_applied:
        raise quorate.Error(quorate.ErrorCode.unknown_outcome,
                            "the change may or may not have been applied: read the registry to check")
    return None
