"""A serverless tooz driver. The tooz coordinators themselves form a Quorate group (docs/how-to/tooz.md).

    coordinator = tooz.coordination.get_coordinator("quorate://workers?size=3", b"anna")
    coordinator.start()
    with coordinator.get_lock(b"disk"):
        write()
"""

import urllib.parse
from collections.abc import Mapping, Sequence
from typing import Any

from tooz import coordination, utils  # type: ignore[import]

import quorate

from ._groups import Groups, Id
from ._locks import Lock, Turn, end_turn, take_turn
from ._session import Session, to_id, to_name
from ._url import read_url

__all__ = ["Driver", "Lock"]

Result = Any  # stands for tooz.coordination.CoordAsyncResult


def _election(group_id: Id) -> str:
    return f"/tooz/leaders/{to_name(group_id)}"


class Driver(coordination.CoordinationDriverCachedRunWatchers):  # type: ignore[misc]
    """The driver for quorate://GROUP?size=N. It is thread-safe, and runs asynchronous requests in submission order."""

    CHARACTERISTICS = (
        coordination.Characteristics.DISTRIBUTED_ACROSS_THREADS,
        coordination.Characteristics.DISTRIBUTED_ACROSS_PROCESSES,
        coordination.Characteristics.DISTRIBUTED_ACROSS_HOSTS,
        # As with ZooKeeper, locks and memberships last as long as the session, and need no heartbeat() calls.
        coordination.Characteristics.NON_TIMEOUT_BASED,
        coordination.Characteristics.SEQUENTIAL,
        coordination.Characteristics.CAUSAL,
    )

    def __init__(self, member_id: Id, parsed_url: urllib.parse.SplitResult,
                 options: Mapping[str, Sequence[object]]) -> None:
        # Convert the id to bytes: get_members() returns bytes, and tooz's partitioner searches the result for this id.
        super().__init__(utils.to_binary(member_id, "utf-8"), parsed_url, options)
        self.requires_beating = False
        self._url = parsed_url
        self._options = options
        self._running: Groups | None = None
        self._leads: dict[str, Turn] = {}

    def _start(self) -> None:
        """Starts the session without waiting for the other members. The first request waits for them."""
        try:
            session = Session(read_url(self._url, self._options), self._member_id)
        except (ValueError, OSError, quorate.Error) as error:
            raise coordination.ToozConnectionError(str(error), cause=error) from error
        self._running = Groups(session, self._member_id)

    def stop(self) -> None:
        """Releases this coordinator's memberships, locks and leaderships. Does not wait for a quorum."""
        self._joined_groups.clear()  # otherwise tooz would send a leave request for each group and wait for it
        super().stop()

    def _stop(self) -> None:
        self._session().close()
        self._running = None
        self._leads = {}

    def _groups(self) -> Groups:
        if not (running := self._running):
            raise coordination.ToozConnectionError("the coordinator is not started")
        return running

    def _session(self) -> Session:
        return self._groups().session

    def heartbeat(self) -> float:
        """Returns the interval, in seconds, that tooz expects between calls. The session stays alive even without them.

        Raises ToozConnectionError if the session has failed, for example because the group refused this coordinator.
        """
        session = self._session()
        session.check()
        return session.settings.spec.timing.peer_timeout

    # ---- groups ----

    def get_groups(self) -> Result:
        groups = self._groups()
        return groups.session.submit(groups.all)

    def create_group(self, group_id: Id) -> Result:
        groups = self._groups()
        return groups.session.submit(lambda deadline: groups.create(deadline, group_id))

    def delete_group(self, group_id: Id) -> Result:
        groups = self._groups()
        return groups.session.submit(lambda deadline: groups.delete(deadline, group_id))

    def _destroy_group(self, group_id: Id) -> None:
        """Deletes a group together with its members. tooz's test suite calls this method by name."""
        groups = self._groups()
        groups.session.submit(lambda deadline: groups.destroy(deadline, group_id)).get()

    def join_group(self, group_id: Id, capabilities: object = b"") -> Result:
        groups, data = self._groups(), utils.dumps(capabilities)

        def join(deadline: float) -> None:
            groups.join(deadline, group_id, data)
            self._joined_groups.add(group_id)

        return groups.session.submit(join)

    def update_capabilities(self, group_id: Id, capabilities: object) -> Result:
        groups, data = self._groups(), utils.dumps(capabilities)
        return groups.session.submit(lambda deadline: groups.update(deadline, group_id, data))

    def leave_group(self, group_id: Id) -> Result:
        groups = self._groups()

        def leave(deadline: float) -> None:
            self._joined_groups.discard(group_id)
            groups.leave(deadline, group_id)

        return groups.session.submit(leave)

    def get_members(self, group_id: Id) -> Result:
        groups = self._groups()
        return groups.session.submit(lambda deadline: set(groups.member_ids(deadline, group_id)))

    def get_member_capabilities(self, group_id: Id, member_id: Id) -> Result:
        groups = self._groups()
        return groups.session.submit(lambda deadline: utils.loads(groups.member(deadline, group_id, member_id).data()))

    def get_members_with_capabilities(self, group_id: Id) -> Result:
        """Returns each member's capabilities, or None for a member that has none. Newer tooz versions call this."""
        groups = self._groups()

        def read(deadline: float) -> dict[bytes, object]:
            found = {id_: utils.loads(data) for id_, data in groups.members(deadline, group_id).items()}
            return {id_: None if each == b"" else each for id_, each in found.items()}

        return groups.session.submit(read)

    def get_member_info(self, group_id: Id, member_id: Id) -> Result:
        groups = self._groups()

        def read(deadline: float) -> dict[str, object]:
            member = groups.member(deadline, group_id, member_id)
            return {"capabilities": utils.loads(member.data()),
                    "created_at": utils.millis_to_datetime(member.created_ms()),
                    "updated_at": utils.millis_to_datetime(member.changed_ms())}

        return groups.session.submit(read)

    # ---- locks and elections (the leader of a tooz group is the holder of a lock) ----

    def get_lock(self, name: Id) -> Lock:
        return Lock(name, self._session)

    def run_watchers(self, timeout: float | None = None) -> list[object]:
        return [*super().run_watchers(timeout), *self.run_elect_coordinator()]

    def run_elect_coordinator(self) -> list[object]:
        """Tries to become the leader of each watched group that has none. Returns the election callbacks' results."""
        session = self._session()
        results = []
        for group_id, hooks in list(self._hooks_elected_leader.items()):
            path = _election(group_id)
            with session.translated():
                if (former := self._leads.get(path)) and not former.is_lost():
                    continue
                self.stand_down_group_leader(group_id)
                turn = take_turn(session, path, shared=False, timeout=0) if hooks else None
            if turn:
                self._leads[path] = turn
                results += hooks.run(coordination.LeaderElected(group_id, self._member_id))
        return results

    def stand_down_group_leader(self, group_id: Id) -> bool:
        turn = self._leads.pop(_election(group_id), None)
        if turn:
            with turn.session.translated():
                end_turn(turn)
        return turn is not None

    def get_leader(self, group_id: Id) -> Result:
        session = self._session()

        def read(deadline: float) -> bytes | None:
            session.sync(deadline)
            queue = quorate.contenders(session.registry, _election(group_id))
            return to_id(queue[0].name.partition(" ")[0]) if queue else None

        return session.submit(read)
