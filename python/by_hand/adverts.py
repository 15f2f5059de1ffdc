"""Advertising and discovering addresses."""


@overload
def discover(group: Group, /, name: str) -> Advert | None:
    """Returns the advert called `name`, or None if this member knows of none."""


@overload
def discover(coordinator: Coordinator, group: Group, /, name: str, wait: float) -> Advert | None:
    """Dispatches until the advert exists and returns it, or returns None on timeout. Do not call it from a handler."""


def discover(*given: Any, **named: Any) -> Advert | None:
    """Returns the advert called `name`, or None if this member knows of none.

    discover(group, name) returns immediately. discover(coordinator, group, name, wait) first dispatches until the
    advert exists, for at most `wait` seconds.
    """

    def at_once(group: Group, name: str) -> Advert | None:
        return _native.discover_1(group, name)

    def waiting(coordinator: Coordinator, group: Group, name: str, wait: float) -> Advert | None:
        coordinator._dispatcher.until(lambda: discover(group, name), wait)
        return discover(group, name)

    return waiting(*given, **named) if given and isinstance(given[0], Coordinator) else at_once(*given, **named)


@overload
def advertise(group: Group, name: str) -> str:
    """Chooses an address with a free port, advertises it, and returns it. Start listening on the port immediately."""


@overload
def advertise(group: Group, name: str, address: str, options: AdvertOptions | None = None, **fields: Any) -> Request:
    """Advertises `address` under `name`. An empty address withdraws the advert."""


def advertise(
    group: Group, name: str, address: str = _OMITTED, options: AdvertOptions | None = None, **fields: Any
) -> Request | str:
    # Reimplements the C++ advertise(), which takes no callback. A request needs one to be awaited or to log its
    # failure.
    _check_type(group, Group, "group")
    options, name = _with(AdvertOptions, options, fields), os.fsdecode(name)
    if options.fail_if_exists and (known := discover(group, name)):
        raise Error(ErrorCode.node_exists, f"{name} is already advertised at {known.address}")
    if address is not _OMITTED:
        return group.set_property(f"advert:{name}", address)
    chosen: str = group.registry().host_address(group.status().endpoint.removeprefix("tcp://").rpartition(":")[0])
    advertise(group, name, chosen)
    return chosen
