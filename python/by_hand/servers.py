"""Registering servers and reading their properties."""

_registration_hook: Callable[[Registration], object] | None = None


def on_registration(add: Callable[[Registration], object] | None) -> None:
    global _registration_hook
    _check_function(add, "add")
    _registration_hook = add


def register_server(
    registry: Registry,
    path: str,
    address: str | tuple[str, int],
    properties: Mapping[str, Any] | None = None,
    told: Callable[[PartDone], object] | None = None,
    **values: Any,
) -> Presence:
    """Registers a server under `path` for as long as the returned Presence exists. The program must dispatch.

    `address` is "HOST:PORT" or (HOST, PORT), and an empty host stands for this machine. `properties` and the keyword
    arguments may be any JSON values; the process id is added as `pid`. Anyone may read the server's node, but only this
    component may change it. `told` is called as for Registry.announce().

    Symbolic links in `path` are followed as soon as this member has caught up with its group.
    """
    _check_type(registry, Registry, "registry")
    if isinstance(address, (tuple, list)):
        if len(address) != 2:
            raise ValueError(f"address must be (HOST, PORT), not {address!r}")
        host, port = address
        address = f"[{host}]:{port}" if ":" in host and not host.startswith("[") else f"{host}:{port}"
    if (address := os.fsdecode(address)).startswith(":"):
        with contextlib.suppress(Error):
            address = registry.host_address(address)
    given = {os.fsdecode(name): value for name, value in dict(properties or {}).items()}
    path = os.fsdecode(path)
    if path != "/":
        path = path.removesuffix("/")
    server = Registration(f"{_native.path_to_create(registry, path).removesuffix('/')}/{address}", given | values)
    if hook := _registration_hook:
        hook(server)
    data = _properties.encode({**server.properties, "pid": registry.process_id()})
    report = _failures.or_log(told, "register_server()")
    presence: Presence = _native.announce_server(registry, path, address, data, report)
    return presence


@overload
def properties_of(server: Node) -> dict[str, str]:
    """Returns the node's properties, as they were when the Node was found."""


@overload
def properties_of(registry: Registry, path: str) -> dict[str, str]:
    """Returns the properties of the node that `path` resolves to, with property links replaced by their values."""


def properties_of(*given: Any, **named: Any) -> dict[str, str]:
    """Like typed_properties_of(), but returns each value that is not a string as JSON text."""
    typed = sorted(typed_properties_of(*given, **named).items())
    return {name: value if isinstance(value, str) else _properties.to_json(value) for name, value in typed}


@overload
def typed_properties_of(server: Node) -> dict[str, Any]:
    """Returns the node's properties, as they were when the Node was found."""


@overload
def typed_properties_of(registry: Registry, path: str) -> dict[str, Any]:
    """Returns the properties of the node that `path` resolves to, with property links replaced by their values."""


def typed_properties_of(*given: Any, **named: Any) -> dict[str, Any]:
    """Returns the fields of the JSON object in a node's data, with their types. Any other data gives an empty dict.

    typed_properties_of(node) reads a Node. typed_properties_of(registry, path) follows symbolic links and property
    links; a dangling or circular property link is returned unchanged.
    """

    def of_node(server: Node) -> dict[str, Any]:
        _check_type(server, Node, "server")
        return _properties.parse(server.data()) or {}

    def of_path(registry: Registry, path: str) -> dict[str, Any]:
        return _properties.copy_of(_properties.Reader(registry, path).shared())

    return _call_overload((of_node, of_path), given, named)
