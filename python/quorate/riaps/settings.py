"""The settings that RIAPS would read from a model and its deployment."""

import os
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

import quorate

from .errors import BuildError


@dataclass(frozen=True)
class GroupType:
    """The settings of one `group` declaration in a model.

    All members must use the same `size`, `coordinated` and `timing`. A field that is None takes the default set by
    configure().
    """

    size: int | None = None
    coordinated: bool = True  # true for a group declared `with leader` or `with consensus`
    timing: quorate.Timing | None = None
    vote_timeout: float = 1.5  # in seconds; consensusTimeout in RIAPS


@dataclass(frozen=True)
class Settings:
    size: int | None = None
    timing: quorate.Timing | None = None
    groups: Mapping[str, GroupType] = field(default_factory=dict)
    app: str = ""
    actor: str = "actor"
    name: str = ""
    options: Mapping[str, Any] = field(default_factory=dict)
    agreed: Mapping[str, Any] = field(default_factory=dict)  # further fields of each coordinated group's GroupSpec

    def spec(self, own: GroupType, min_size: int) -> quorate.GroupSpec:
        spec = quorate.GroupSpec(size=own.size or self.size or 0, timing=own.timing or self.timing or quorate.Timing())
        if own.coordinated:
            spec = replace(spec, **{"durable": bool(self.options.get("data_dir")), **self.agreed})
        else:
            spec.kind = quorate.Kind.membership
        # RIAPS's minimum is no upper bound, so it states no size. It only raises a default that applies anyway.
        if spec.size == 0 and min_size > 3:
            findings = quorate.examine_join(spec, quorate.CoordinatorOptions(**self.options).member())
            if all(each.check != "size" for each in findings):
                spec.size = max(min_size, int(os.environ.get("QUORATE_DEFAULT_SIZE") or 0))
        return spec


current = Settings()


def configure(*, size: int | None = None, timing: quorate.Timing | None = None,
              groups: Mapping[str, GroupType] | None = None, app: str = "", actor: str = "actor", name: str = "",
              **options: Any) -> None:
    """Sets the configuration for components created after this call, replacing all earlier settings.

    `size` and `timing` apply to all groups, and `groups` overrides them per TYPE or TYPE.INSTANCE. `app`, `actor` and
    `name` are the application, actor and component names that a model would supply. Components with two different
    application names ignore each other. Other keywords, such as `beacon`, `security` and `pair`, set the fields of
    quorate.CoordinatorOptions and quorate.GroupSpec. With `data_dir`, the groups with a leader are durable, and each
    component uses the subdirectory ACTOR.NAME.
    """
    global current
    agreed = {key: options.pop(key) for key in list(options) if key in quorate.GroupSpec.__dataclass_fields__}
    if quorate.CoordinatorOptions(**options).clock != "realtime":
        raise BuildError("`clock` must be realtime, because RIAPS action times are time.time() values")
    current = Settings(size, timing, dict(groups or {}), app, actor, name, options, agreed)
