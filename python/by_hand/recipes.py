"""Leases, queues, and the recipes that change nodes."""


class Lease(_Object):
    def __copy__(self) -> Lease:
        return self

    def __deepcopy__(self, memo: object) -> Lease:
        return self

    def __repr__(self) -> str:
        return f"<quorate.Lease with token {self.token()}, {self.left():.3f} s left>"


class Budget(_Closing):
    """Shares a hard limit, such as amperes or bandwidth, among the components of a group.

    Each holder states what it wants with want(), and reads what it may use with held(), in every cycle of its control
    loop. The holders' held() never sum to more than the total. Keyword arguments set the fields of BudgetOptions.
    """

    def __init__(self, registry: Registry, path: str, options: BudgetOptions | None = None, **fields: Any) -> None:
        _native.Budget_Budget(self, registry, path, _with(BudgetOptions, options, fields))
        self._group = registry._group


class Queue(_Closing):
    def __init__(self, registry: Registry, path: str) -> None:
        _native.Queue_Queue(self, registry, path)
        self._group = registry._group
        self.on_refused(None)  # installs the handler that logs


def _edited_bytes(result: Any) -> bytes | None:
    """Converts an edit function's result to bytes. Doing so in Python lets update() report a wrong type."""
    result = result.__fspath__() if hasattr(result, "__fspath__") else result
    if isinstance(result, str):
        return result.encode(errors="surrogateescape")
    try:
        return None if result is None else bytes(memoryview(result))
    except TypeError:
        raise TypeError(f"edit must return bytes, str or None, not {type(result).__name__}") from None


def update(
    registry: Registry,
    path: str,
    edit: Callable[[bytes], bytes | str | None],
    done: Callable[[RequestDone], object] | None = None,
) -> Pending[RequestDone]:
    pending: Pending[RequestDone] = Pending(registry, "update", done)
    if not callable(edit):
        raise TypeError(f"edit must be a function, not {type(edit).__name__}")
    outcome = pending._outcome

    def edit_or_fail(data: bytes) -> object:
        try:
            return _edited_bytes(edit(data))
        except Exception as error:  # C++ abandons the update without reporting an outcome
            outcome.append((None, error, None))
            raise

    _native.update(registry, path, edit_or_fail, pending._complete)
    return pending


def add(
    registry: Registry, path: str, amount: int, done: Callable[[int | Error], object] | None = None
) -> Pending[int]:
    pending: Pending[int] = Pending(registry, "add", done)
    _native.add(registry, path, amount, pending._complete)
    return pending


def remove_all(
    registry: Registry, path: str, done: Callable[[RequestDone], object] | None = None
) -> Pending[RequestDone]:
    pending: Pending[RequestDone] = Pending(registry, "remove_all", done)
    _native.remove_all(registry, path, pending._complete)
    return pending
