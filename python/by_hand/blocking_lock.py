"""The lock of a Client."""


class BlockingLock(Lock):
    """A Lock whose acquire() waits, as in kazoo. Client.Lock() creates it.

    acquire() and `with` raise no_quorum if the member is without a quorum for longer than the Client's timeout.
    Unlike a plain Lock, it does not queue again after it has lost the lock: call release(), and then acquire().
    """

    def __init__(self, client: Client, path: str, options: LockOptions) -> None:
        super().__init__(client.registry, path, options)
        self._client = client
        self._token = 0  # the fencing token of the latest grant
        self._is_acquired = False  # true until release(), even if the lock has been lost
        self._views: list[View] = []  # the watches that detect the loss of the lock

    def acquire(self, blocking: bool = True, timeout: float | None = None) -> Any:  # a bool, unlike in Lock
        """Waits until the lock is held, and returns True. Raises the error `timeout` after `timeout` seconds.

        If `blocking` is false, returns False instead of waiting for another contender. With a `timeout` of 0, the call
        also waits only for the group's response. The lock stays held until release() or until the member leaves, even
        if the program drops its reference to this object.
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

        has_contended = False
        try:
            if self._users and not may_queue:
                raise BlockingIOError
            with self._queueing() as is_first:
                wait_for(is_first, lambda: True)
                with self._acquiring() as is_held:
                    has_contended = True
                    wait_for(is_held, self.is_blocked)
        except BlockingIOError:
            if has_contended:
                self._await_removal()
            if blocking:
                raise timed_out from None
            return False
        self._keep()
        return True

    def release(self) -> Any:  # a bool, unlike in Lock
        """Releases the lock, and returns False if it was not acquired.

        While there is a quorum, it waits until the group has committed the release.
        """
        if was_acquired := self._release():
            self._await_removal()
        return was_acquired

    def close(self) -> None:
        """Releases the lock, and destroys the underlying C++ object."""
        self._forget()
        super().close()

    def __enter__(self) -> BlockingLock:
        self.acquire()
        return self

    async def __aenter__(self) -> BlockingLock:
        await super().__aenter__()
        self._keep()
        return self

    def __exit__(self, *exception: object) -> None:
        self.release()

    async def __aexit__(self, *exception: object) -> None:
        self._release()

    def _is_granted(self) -> bool:
        self._token = self.token()
        return self._token != 0

    def _keep(self) -> None:
        """Keeps this object alive while it holds the lock. Stops contending if its node or its session is lost."""
        registry, token, views = self._client.registry, self._token, self._views

        def abandon(_: object) -> None:
            if views is self._views:
                self._withdraw()
                self._forget()

        def check_node(change: Change) -> None:
            if self.token() != token and all(each.created_at() != token for each in change.node.children()):
                abandon(change)

        def check_session(state: Session) -> None:
            # Withdrawing now would suppress the on_lost() handler. Defer it to a new watch, whose first callback runs
            # after that handler.
            if state == "lost":
                views.append(registry.watch(self._path, abandon))

        self._is_acquired = True
        self._dispatcher.acquired_locks.add(self)
        views.append(registry.watch_session(check_session))
        views.append(registry.watch(self._path, check_node))
        if views is not self._views:  # another thread has already dispatched the loss
            for view in views:
                view.close()

    def _forget(self) -> None:
        views, self._views = self._views, []
        for view in views:
            view.close()
        self._dispatcher.acquired_locks.discard(self)

    def _release(self) -> bool:
        was_acquired, self._is_acquired = self._is_acquired, False
        if was_acquired:
            try:
                self._forget()
            finally:
                super().__exit__()
        return was_acquired

    def _await_removal(self) -> None:
        """Waits until this contender's node is removed, by committing a no-op after the removal.

        Otherwise the next acquire() could see the old node as a contender.
        """
        client = self._client
        deadline = self._dispatcher.now() + client.timeout
        request = None
        # A request can stay pending for seconds after the quorum is lost, so wait in slices.
        while client.state == "connected" and self._dispatcher.now() < deadline:
            try:
                request = request or client.registry.commit(Transaction().check("/"), lambda _: None)
                self._group.wait(request, self._dispatcher.longest_sleep)
                return
            except Error as error:
                if error.code != "unknown_outcome" or _native.is_complete(request):
                    return  # the removal itself is retried until it succeeds

    def _contend(self) -> None:
        super().acquire()

    def _withdraw(self) -> None:
        super().release()
