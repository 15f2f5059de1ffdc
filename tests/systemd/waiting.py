"""Waits for conditions."""

import time

# Containers boot slowly on a busy machine, and Prometheus delays an alert by up to a minute.
TIMEOUT = 120


def until(read, condition=bool):
    """Calls `read` until its result meets `condition`, and returns that result."""
    deadline = time.monotonic() + TIMEOUT
    while not condition(result := read()):
        assert time.monotonic() < deadline, f"timed out; the last result was {str(result)[-3000:]}"
        time.sleep(0.1)
    return result
