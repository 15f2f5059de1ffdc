"""Lock, with its `with` and `async with` statements."""


class Lock(_Closing):
    """A distributed lock. Components queue at a path in their group's registry, and are granted the lock in order.

    The lock is exclusive unless `shared` is set or `holders` exceeds 1. acquire() returns immediately, and the
    on_granted() handler runs when the lock is granted. `with lock:` dispatches until the lock is held, and releases it
    at the end of the block. In a coroutine, use `async with lock:`, which can be cancelled. Several threads or tasks
    may share one Lock; they enter the block one at a time, in order of arrival.

    A holder that stays paused or partitioned loses the lock. Check held() just before acting, or guard registry changes
    with Transaction.held(lock).
    """

    _refused: Callable[[Error], object] | None = None
    # The Locks that have been used in a `with` statement, keyed by id(). Unlike a WeakSet, it can be listed atomically.
    _in_use: ClassVar[weakref.WeakValueDictionary[int, Lock]] = weakref.WeakValueDictionary()

    def __init__(self, registry: Registry, path: str, options: LockOptions | None = None, **fields: Any) -> None:
        options = _with(LockOptions, options, fields)
        _native.Lock_Lock(self, registry, path, options)
        self._group, self._path, self._shared, self._holders = registry._group, path, options.shared, options.holders
        self._dispatcher = registry._group._coordinator._dispatcher
        # The thread and asyncio task of each `with` statement. Only the first may contend for the lock or hold it.
        self._users: deque[tuple[int, object]] = deque()
        self.on_refused(None)

    def on_refused(self, handler: Callable[[Error], object] | None) -> None:
        _native.Lock_on_refused(self, _failures.or_log(handler, "Lock"))
        self._refused = handler

    def __enter__(self) -> Lock:
        self._check_loop_can_block()
        with self._queueing() as is_first:
            self._dispatcher.until(is_first)
            return self._within(math.inf)

    async def __aenter__(self) -> Lock:
        with self._queueing() as is_first:
            await _until_async(self._group, is_first)
            try:
                with self._acquiring() as is_held:
                    await _until_async(self._group, is_held)
            except BaseException:
                from ._asyncio import dispatch_earlier_writes

                # If the contender's node is still being created, only a later dispatch removes it.
                dispatch_earlier_writes(self._group.registry())
                raise
        return self

    def __exit__(self, *exception: object) -> None:
        try:
            if not _native.has_ended(self):
                self._withdraw()
        finally:
            if self._users:
                self._users.popleft()
            self._dispatcher.notify()

    async def __aexit__(self, *exception: object) -> None:
        self.__exit__()

    def _is_granted(self) -> bool:
        return self.held()

    def _contend(self) -> None:
        self.acquire()

    def _withdraw(self) -> None:
        self.release()

    @contextlib.contextmanager
    def _queueing(self) -> Iterator[Callable[[], bool]]:
        """Queues the caller in `_users`, and yields a function that returns whether the caller is first.

        An exception removes the caller from the queue.
        """
        me = _green.get_ident(), _current_task()
        if me in self._users.copy():
            raise Error(ErrorCode.bad_argument, f"{self._path}: the caller already holds this Lock, or waits for it")
        self._in_use[id(self)] = self
        try:
            self._users.append(me)
            yield lambda: self._users[0] is me
        except BaseException:
            with contextlib.suppress(ValueError):
                self._users.remove(me)
            self._dispatcher.notify()
            raise

    @contextlib.contextmanager
    def _acquiring(self) -> Iterator[Callable[[], bool]]:
        """Requests the lock, and yields a function that returns whether it is held, or raises if it was refused.

        An exception withdraws the request.
        """
        refusals: list[Error] = []

        def is_held() -> bool:
            if refusals:
                raise refusals[0]
            if not self._group._coordinator.get_group(*self._group._name.split(".")):
                raise Error(ErrorCode.left, f"{self._path}: this member has left {self._group._name}")
            if _native.has_ended(self):
                raise Error(ErrorCode.bad_argument, f"{self._path}: the Lock was closed during the wait")
            return self._is_granted()

        _native.Lock_on_refused(self, refusals.append)
        try:
            self._contend()
            yield is_held
        except BaseException:
            if not _native.has_ended(self):
                self._withdraw()
            raise
        finally:
            if not _native.has_ended(self):
                self.on_refused(self._refused)

    def _check_not_pulled(self) -> None:
        if (name := self._group._name) in self._dispatcher.pulled:
            raise Error(
                ErrorCode.bad_argument,
                f"{self._path}: cannot wait for a lock because group {name} uses pull_events(): use on_granted() or "
                "`async with`",
            )

    def _within(self, wait: float) -> Lock:
        self._check_not_pulled()
        with self._acquiring() as is_held:
            if not self._dispatcher.until(is_held, wait):
                raise Error(ErrorCode.timeout, f"{self._path}: could not acquire the lock within {wait} s")
        return self

    def _check_loop_can_block(self) -> None:
        """Raises bad_argument if the caller would wait for another task of its own event loop, which cannot run."""
        if not (task := _current_task()):
            return
        thread, incarnation = _green.get_ident(), self._group.status().incarnation

        def is_rival(other: Lock) -> bool:
            users = list(other._users.copy())[: None if other is self else 1]
            if not any(user[0] == thread and user[1] is not task for user in users) or _native.has_ended(other):
                return False
            same = other._path == self._path and other._group.status().incarnation == incarnation
            return other is self or (same and not (self._shared and other._shared))

        rivals = [other for each in self._in_use.valuerefs() if (other := each()) and is_rival(other)]
        if self in rivals or len(rivals) >= (1 if self._shared else self._holders):
            raise Error(
                ErrorCode.bad_argument,
                f"{self._path}: `with` would block the event loop, on which the lock's holder runs: use `async with`",
            )


def _current_task() -> object:
    """Returns the calling asyncio task, or None."""
    with contextlib.suppress(KeyError, RuntimeError):  # asyncio is not imported, or no event loop is running
        return sys.modules["asyncio"].current_task()
    return None


def lock_within(
    dispatcher: Coordinator,
    registry: Registry,
    path: str,
    wait: float,
    options: LockOptions | None = None,
    **fields: Any,
) -> Lock:
    """Dispatches until the lock is held, for at most `wait` seconds, and returns the Lock.

    Use the result in a `with` statement to release it at the end of the block.

    Errors: timeout, left, any error reported by Lock.on_refused(), and bad_argument if called from a handler, if the
    group uses pull_events(), or if `dispatcher` is not the registry's Coordinator.
    """
    if dispatcher is not registry._group._coordinator:
        raise Error(ErrorCode.bad_argument, "the registry belongs to a different Coordinator than `dispatcher`")
    return Lock(registry, path, options, **fields)._within(wait)


def contenders(registry: Registry, path: str, holders: int = 1) -> list[Contender]:
    if not (found := _native.contenders(registry, _trimmed(path), holders)):
        _check_path(path)
    return found
