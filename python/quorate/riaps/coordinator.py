"""The RIAPS Coordinator, which creates a component's groups."""

from __future__ import annotations

from dataclasses import replace
from typing import Protocol

import quorate

from .group import RIAPS_PARAMETERS, TIMING_FIELDS, Group, GroupHandlers
from .loop import Loop
from .settings import GroupType, Settings


class _Runtime(Protocol):
    settings: Settings
    loop: Loop
    groups: dict[str, Group]


class _Parent(GroupHandlers):
    """The part of a Component that its Coordinator uses."""

    _riaps: _Runtime


class Coordinator:
    """The groups of one component, available as `self.coord`. Each group is created only once."""

    def __init__(self, parent: _Parent) -> None:
        self.parent = parent
        self.groupMembers = parent._riaps.groups  # the joined groups, keyed by groupName()

    def groupName(self, groupType: str, groupInstance: str) -> str:
        """Returns the group's name as TYPE.INSTANCE."""
        return f"{groupType}.{groupInstance}"

    def getGroup(self, groupType: str, groupInstance: str) -> Group | None:
        """Returns the group if the component has joined it, and otherwise None."""
        return self.groupMembers.get(self.groupName(groupType, groupInstance))

    def joinGroup(self, thread: object, groupType: str, groupInstance: str, componentId: object,
                  groupMinSize: int) -> Group:
        """Implements Component.joinGroup(). `thread` and `componentId` are ignored."""
        life = self.parent._riaps
        with life.loop.lock:
            if group := self.getGroup(groupType, groupInstance):
                return group
            settings, seconds = life.settings, {name: ms / 1000 for name, ms in Group.GROUP_PARAMETERS.items()}
            # As in RIAPS, a program may change the defaults. Unchanged, they do not override Quorate's faster timing.
            if any(Group.GROUP_PARAMETERS[name] != RIAPS_PARAMETERS[name] for name in TIMING_FIELDS):
                timing = quorate.Timing(**{ours: seconds[theirs] for theirs, ours in TIMING_FIELDS.items()})
                settings = replace(settings, timing=settings.timing or timing)
            of_type = settings.groups.get(groupType, GroupType())
            declared = settings.groups.get(self.groupName(groupType, groupInstance), of_type)
            vote_timeout = declared.vote_timeout
            if vote_timeout == RIAPS_PARAMETERS["consensusTimeout"] / 1000:
                vote_timeout = seconds["consensusTimeout"]
            core = life.loop.join(groupType, groupInstance, settings.spec(declared, groupMinSize))
            group = self.groupMembers[core.name()] = Group(self.parent, life.loop, core, vote_timeout)
            group.groupMinSize = groupMinSize
            group._announce()
            life.loop.wake()  # to schedule the check of its size
            return group

    def leaveGroup(self, group: Group) -> None:
        """Implements Component.leaveGroup()."""
        with self.parent._riaps.loop.lock:
            if self.groupMembers.get(group.getGroupName()) is group:
                del self.groupMembers[group.getGroupName()]
            group._leave()
