"""Implements tooz groups. A group is a node under /tooz/groups, and each member is an ephemeral child of it."""

from tooz import coordination  # type: ignore[import]

import quorate
from quorate import ErrorCode, _native

from ._session import DISMISSED, UNKNOWN, Session, to_id, to_name

GROUPS = "/tooz/groups"

Id = bytes | str


def _path(*ids: Id) -> str:
    return "/".join((GROUPS, *map(to_name, ids)))


class _Membership:
    """A membership in a tooz group. Its node is recreated automatically when the Quorate member rejoins."""

    def __init__(self, session: Session, path: str, capabilities: bytes) -> None:
        self._session = session
        self.path = path
        self._refusal: quorate.Error | None = None
        self._made_at = 0
        self.closed = False
        self._presence = session.registry.announce(path, capabilities, told=self._on_result)
        self._view = session.registry.watch(path, self._close_if_dismissed)
        session.holdings.add(self)

    def shows(self, capabilities: bytes) -> bool:
        if self._refusal:
            raise self._refusal
        return self.closed or self._presence.exists() and self._session.registry.find(self.path).data() == capabilities

    def set(self, capabilities: bytes) -> None:
        self._refusal = None
        self._presence.set(capabilities)

    def close(self) -> None:
        self.closed = True
        self._view.close()
        self._presence.close()

    def is_gone(self) -> bool:
        node = self._session.registry.find(self.path)
        return not node or node.created_at() != self._made_at

    def _on_result(self, made: quorate.PartDone) -> None:
        self._refusal = made.error
        self._made_at = made.created_at or self._made_at

    def _close_if_dismissed(self, change: quorate.Change) -> None:
        if change.node.data().startswith(DISMISSED) and change.node.created_at() == self._made_at:
            self.close()


class Groups:
    """The operations on tooz groups. Only the session's worker thread calls them.

    Each operation sees every change that any coordinator completed before it.
    """

    def __init__(self, session: Session, member_id: bytes) -> None:
        self.session = session
        self._member_id = member_id
        self._registry = session.registry
        self._memberships: dict[str, _Membership] = {}
        self._used: set[str] = set()  # paths of the groups that this coordinator has used
        # Creation time (ms) of the GROUPS node when last read, or 0. A different value reveals a registry reset.
        self._since = 0

    def all(self, deadline: float) -> list[bytes]:
        self._catch_up(deadline)
        return self._ids_below(GROUPS)

    def create(self, deadline: float, group_id: Id) -> None:
        self._catch_up(deadline)
        made = self._make(deadline, _path(group_id))
        self._used.add(_path(group_id))
        self._since = self._since or self._registry.find(GROUPS).created_ms()
        if not made:
            raise coordination.GroupAlreadyExist(group_id)

    def delete(self, deadline: float, group_id: Id) -> None:
        self._group(deadline, group_id)
        try:
            self.session.ask(deadline, self._registry.remove, _path(group_id))
        except quorate.Error as error:
            if error.code == ErrorCode.not_empty:
                raise coordination.GroupNotEmpty(group_id) from None
            if error.code == ErrorCode.no_node:
                raise coordination.GroupNotCreated(group_id) from None
            raise
        self._used.discard(_path(group_id))

    def destroy(self, deadline: float, group_id: Id) -> None:
        for member_id in self.member_ids(deadline, group_id):
            self.session.dismiss(deadline, _path(group_id, member_id))
        self.delete(deadline, group_id)

    def member_ids(self, deadline: float, group_id: Id) -> list[bytes]:
        self._group(deadline, group_id)
        return self._ids_below(_path(group_id))

    def members(self, deadline: float, group_id: Id) -> dict[bytes, bytes]:
        """Returns the serialized capabilities of the group's members, keyed by member id."""
        children = self._group(deadline, group_id).children()
        return {to_id(member.name()): member.data().removeprefix(DISMISSED) for member in children}

    def member(self, deadline: float, group_id: Id, member_id: Id) -> quorate.Node:
        member = self._group(deadline, group_id).child(to_name(member_id))
        if not member or member.data().startswith(DISMISSED):
            raise coordination.MemberNotJoined(group_id, member_id)
        return member

    def join(self, deadline: float, group_id: Id, capabilities: bytes) -> None:
        if self._group(deadline, group_id).child(self.session.name) or self._own(group_id):
            raise coordination.MemberAlreadyExist(group_id, self._member_id)
        membership = _Membership(self.session, _path(group_id, self._member_id), capabilities)
        try:
            self.session.wait(deadline, lambda: membership.shows(capabilities))
        except Exception as error:
            self.session.give_up(deadline, membership)
            if isinstance(error, quorate.Error) and error.code == ErrorCode.node_exists:
                raise coordination.MemberAlreadyExist(group_id, self._member_id) from None
            raise
        self._memberships[to_name(group_id)] = membership

    def update(self, deadline: float, group_id: Id, capabilities: bytes) -> None:
        self._group(deadline, group_id)
        membership = self._own(group_id)
        if not membership:
            raise coordination.MemberNotJoined(group_id, self._member_id)
        membership.set(capabilities)
        self.session.wait(deadline, lambda: membership is not None and membership.shows(capabilities))

    def leave(self, deadline: float, group_id: Id) -> None:
        if membership := self._own(group_id):
            self.session.give_up(deadline, membership)
            del self._memberships[to_name(group_id)]
            self.session.wait(deadline, membership.is_gone)
        else:
            # This coordinator has not joined, but another one may have joined with the same member id. Revoke that
            # membership; member() raises MemberNotJoined if there is none.
            self.member(deadline, group_id, self._member_id)
            self.session.dismiss(deadline, _path(group_id, self._member_id))

    def _ids_below(self, path: str) -> list[bytes]:
        return [to_id(name) for name in _native.child_names(self._registry, path) or ()]

    def _own(self, group_id: Id) -> _Membership | None:
        membership = self._memberships.get(to_name(group_id))
        return membership if membership and not membership.closed else None

    def _group(self, deadline: float, group_id: Id) -> quorate.Node:
        self._catch_up(deadline)
        if group := self._registry.find(_path(group_id)):
            self._used.add(_path(group_id))
            return group
        self._used.discard(_path(group_id))
        raise coordination.GroupNotCreated(group_id)

    def _catch_up(self, deadline: float) -> None:
        """Syncs with the Quorate group. After a registry reset, recreates the tooz groups this coordinator has used."""
        self.session.sync(deadline)
        if self._registry.find(GROUPS).created_ms() != self._since:
            for path in self._used:
                self._make(deadline, path)
            self._since = self._registry.find(GROUPS).created_ms()

    def _make(self, deadline: float, path: str) -> bool:
        """Creates the node of a tooz group. Returns False if it existed before."""
        incarnation = self.session.group.status().incarnation
        try:
            self.session.ask(deadline, self._registry.create, path, make_parents=True)
        except quorate.Error as error:
            if error.code == ErrorCode.node_exists:
                return False
            if error.code not in UNKNOWN or self.session.group.status().incarnation == incarnation:
                raise
            # The Quorate group was reset, so the outcome is unknown. Retrying is safe, because _catch_up() would
            # recreate the node anyway.
            self._make(deadline, path)
        return True
