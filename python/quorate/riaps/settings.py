"""What RIAPS takes from a model and its deployment."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import quorate

from .errors import BuildError


@dataclass(frozen=True)
class GroupType:
    """A `group` of a model. All members need the same size, kind and timing. None: as configure() says for all."""

    size: int | None = None
    coordinated: bool = True  # `with leader` or `with consensus`
    timing: quorate.Timing | None = None
    vote_timeout: float = 1.5  # RIAPS's consensusTimeout


@dataclass(frozen=True)
class Settings:
    size: int | None = None
    timing: quorate.Timing | None = None
    groups: Mapping[str, GroupType] = field(default_factory=dict)
    app: str = ""
    actor: str = "actor"
    name: str = ""
    options: Mapping[str, Any] = field(default_factory=dict)

    def group_type(self, name: str) -> GroupType:
        return self.groups.get(name, GroupType())

    def spec(self, name: str, min_size: int) -> quorate.GroupSpec:
        own = self.group_type(name)
        # RIAPS's default minimum is 2, and a third member may come. A size of 3 allows both.
        size = next(size for size in (own.size, self.size, max(3, min_size)) if size is not None)
        kind = quorate.Kind.coordinated if own.coordinated else quorate.Kind.membership
        return quorate.GroupSpec(size=size, kind=kind, timing=own.timing or self.timing or quorate.Timing())


current = Settings()


def configure(*, size: int | None = None, timing: quorate.Timing | None = None,
              groups: Mapping[str, GroupType] | None = None, app: str = "", actor: str = "actor", name: str = "",
              **options: Any) -> None:
    """Holds for the components that are made from now on. Each call replaces all of the one before.

    `size` and `timing` are for all groups; `groups` has exceptions, by the group's type. `app`, `actor` and `name` are
    the names of a model. The other keywords are quorate.Coordinator's, such as `beacon`, `listen` and `security`.
    """
    global current
    if quorate.CoordinatorOptions(**options).clock != "realtime":
        raise BuildError("the moment of an action is a time.time(), so the clock must be realtime")
    current = Settings(size, timing, dict(groups or {}), app, actor, name, options)
