"""The lock of a Client."""


class BlockingLock(Lock):
    """A Lock whose acquire() waits, as in kazoo. Client.Lock() creates it.

    acquire() and `with` raise no_quorum if the member is without a quorum for longer than the Client's timeout.
    """

    def __init__(self, client: Client, path: str, options: LockOptions) -> None:
        super().__init__(client.registry, path, options)
        self._client = client

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> Any:  # a bool, unlike in Lock
        """Waits until the lock is held, and returns True. Raises the error `timeout` after `timeout` seconds.

        Without `blocking`, returns False instead of waiting for another contender. A `timeout` of 0 likewise waits only
        for the group. The lock is held until release() or the member's departure, even without a reference to it.
        """
        self._check_loop_can_block()
        self._check_not_pulled()
        client, dispatcher = self._client, self._dispatcher
        connected_at = dispatcher.now()
        deadline = connected_at + (timeout if timeout and timeout > 0 else math.inf)
        may_queue = blocking and (timeout is None or timeout > 0)
        timed_out = Error(ErrorCode.timeout, f"{self._path}: could not acquire the lock within {timeout} s")

        def wait_for(is_ready: Callable[[], bool], is_blocked: Callable[[], bool]) -> None:
            def is_decided() -> bool:
                nonlocal connected_at
                if is_ready():
                    return True
                if client.registry.session() == "connected":
                    connected_at = dispatcher.now()
                elif dispatcher.now() - connected_at >= client.timeout:
                    raise client._timed_out()
                if not may_queue and is_blocked():
                    raise BlockingIOError
                return False

            if not dispatcher.until(is_decided, deadline - dispatcher.now()):
                raise timed_out

        try:
            if self._users and not may_queue:
                raise BlockingIOError
            with self._queueing() as is_first:
                wait_for(is_first, lambda: True)
                with self._acquiring() as is_held:
                    wait_for(is_held, self.is_blocked)
        except BlockingIOError:
            if blocking:
                raise timed_out from None
            return False
        dispatcher.acquired_locks.add(self)
        return True

    def release(self) -> None:
        """Releases the lock, if acquire() or a `with` statement has acquired it."""
        if self in self._dispatcher.acquired_locks:
            self._dispatcher.acquired_locks.discard(self)
            super().__exit__()

    def close(self) -> None:
        """Releases the lock, and destroys the underlying C++ object."""
        super().close()
        self._dispatcher.acquired_locks.discard(self)

    def __enter__(self) -> BlockingLock:
        self.acquire()
        return self

    async def __aenter__(self) -> BlockingLock:
        await super().__aenter__()
        self._dispatcher.acquired_locks.add(self)
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()

    def _contend(self) -> None:
        super().acquire()

    def _withdraw(self) -> None:
        super().release()
