"""`reconfig` needs a connected majority of the new participants.

The expected codes are those of Apache's server 3.8.0."""

import contextlib
import signal
import tempfile
from collections.abc import Iterable

import wire
from changing_ensembles import Site
from servers import await_that

RECONFIG = 16
OK, NEW_CONFIG_NO_QUORUM = 0, -13
SETTINGS = ["reconfigEnabled=true", "skipACL=yes"]


def call(site: Site, server: int, operation: int, body: bytes) -> dict:
    """Returns the server's response to a request. Retries until there is one, since an election may be under way."""
    def attempt() -> dict | None:
        with contextlib.closing(wire.Connection(site.ports[server - 1])) as connection:
            return connection.session and connection.call(operation, body)
    return await_that(attempt, f"server {server} answers")


def reconfig(site: Site, server: int, joining: str | None = None, leaving: str | None = None,
             members: Iterable[int] = ()) -> int:
    everybody = ",".join(map(site.line, members)) or None
    body = b"".join(map(wire.data, (joining, leaving, everybody))) + wire.long_number(-1)
    return call(site, server, RECONFIG, body)["err"]


def config(site: Site) -> bytes:
    call(site, 1, wire.SYNC, wire.data("/"))
    return call(site, 1, wire.GET_DATA, wire.data("/zookeeper/config") + wire.flag(False))["data"]


def check(site: Site) -> None:
    for n in (1, 2, 3):
        site.start(n, [1, 2, 3], SETTINGS)
    site.await_participants(1, 2, 3)
    before = config(site)
    for n in (1, 2, 3):
        assert reconfig(site, n, members=[1, 4, 5]) == NEW_CONFIG_NO_QUORUM

    # A hung server keeps its connections open, but must not count towards the new configuration's quorum.
    site.all[3].process.send_signal(signal.SIGSTOP)
    for n in (1, 2):
        await_that(lambda: len(site.status(n).get("members", ())) == 2, "server 3 is evicted")
        assert reconfig(site, n, leaving="2") == NEW_CONFIG_NO_QUORUM
        assert reconfig(site, n, joining=site.line(2, "observer")) == NEW_CONFIG_NO_QUORUM
        assert reconfig(site, n, joining=site.line(4)) == NEW_CONFIG_NO_QUORUM
    assert config(site) == before
    await_that(lambda: reconfig(site, 1, joining=site.line(4, "observer")) == OK,
               "an observer that is down can be added")
    site.all[3].kill()
    site.all[3].start()
    site.await_participants(1, 2, 3)

    # New servers that are waiting to join count towards the new quorum, even if a follower receives the request.
    for n in (4, 5):
        site.start(n, [1, 2, 3, n], SETTINGS)
    follower = await_that(lambda: next((n for n in (1, 2, 3) if site.mode(n) == "follower"), None),
                          "there is a follower")
    await_that(lambda: reconfig(site, follower, members=[1, 4, 5]) == OK, "the request is accepted")
    await_that(lambda: site.mode(2) == site.mode(3) == "observer", "2 and 3 observe")
    site.await_participants(1, 4, 5)

    site.all[5].kill()
    await_that(lambda: reconfig(site, 1, leaving="5") == OK, "a server that is down can be removed")
    site.await_participants(1, 4)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="zookeeper_") as where, contextlib.closing(Site(where)) as machines:
        check(machines)
