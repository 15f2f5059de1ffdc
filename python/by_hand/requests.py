"""The handles through which a program waits for an outcome."""


class Request(int):
    """The id of an accepted request. RequestDone reports the same id.

    `await request` and Group.wait() return the RequestDone, or raise the request's error. Cancelling the wait does not
    cancel the request, which can be awaited again. A failure that the program never receives is logged.
    """

    _group: Group
    _handle: object  # owns the C++ RequestState, which stores the outcome
    _vote_results: list[VoteResult] | None = None  # for a vote or an action: empty until the result has arrived
    _departure = 0  # for leave_group() and stop_group(): the value of Outcomes.departures once the member has left

    def __await__(self) -> Generator[Any, None, RequestDone]:
        return self._outcome().__await__()

    async def _outcome(self) -> RequestDone:
        if self._departure:  # This request has no callback in C++, and cannot fail.
            await _until_async(self._group, lambda: self._group._outcomes.departures >= self._departure)
            return RequestDone(int(self))
        outcome: RequestDone = await _until_async(self._group, lambda: _native.known_outcome(self))
        if outcome.error:
            raise outcome.error
        return outcome

    async def result(self) -> VoteResult:
        """Waits until the vote of this request_vote() or request_action() has ended, and returns its result.

        Raises Error if the request fails, or if this member leaves before the vote ends.
        """
        if (results := self._vote_results) is None:
            raise TypeError("only request_vote() and request_action() have a result: use `await request`")
        await self
        result = (await _until_async(self._group, lambda: results))[0]
        if result.error:
            raise result.error
        return result

    def __eq__(self, other: object) -> bool:
        # Requests of different groups can have the same id. They must compare unequal, because asyncio.gather() awaits
        # equal arguments only once.
        own, others = getattr(self, "_group", None), getattr(other, "_group", None)
        if own and others and own is not others:
            return False
        return int(self) == other

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(int(self))

    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)


class Pending(Generic[_T]):
    """The outcome of update(), add() or remove_all(). Use `await` or wait(). An unread failure is logged."""

    def __init__(self, registry: Registry, function: str, done: Callable[[Any], object] | None) -> None:
        _check_type(registry, Registry, "registry")
        _check_function(done, "done")
        self._group, self._dispatcher = registry._group, registry._group._coordinator._dispatcher
        source = registry._group._outcomes.source(function)
        # Empty until completion. Then holds one tuple: the value, the error, and an object that logs the error if the
        # program never reads it.
        self._outcome: list[tuple[Any, Exception | None, _failures.Unread | None]] = []
        outcome = self._outcome

        # C++ holds this function, so a reference from it to the Coordinator would form an uncollectable cycle.
        def complete(value: Any) -> object:
            error = value if isinstance(value, Error) else getattr(value, "error", None)
            outcome.append((value, error, _failures.Unread(source, error) if error and not done else None))
            return done(value) if done else None

        self._complete = complete

    def __await__(self) -> Generator[Any, None, _T]:
        yield from _until_async(self._group, lambda: self._outcome).__await__()
        return self.wait(0)

    def wait(self, timeout: float = math.inf) -> _T:
        """Dispatches until the outcome is known, and returns it. Raises its error, or unknown_outcome on timeout."""
        if not self._dispatcher.until(lambda: self._outcome, timeout, self._group):
            raise Error(ErrorCode.unknown_outcome, f"no outcome within {timeout} s: the change may still be applied")
        value, error, report = self._outcome[0]
        if report:
            report.cancel()
        if error:
            raise error
        return value
