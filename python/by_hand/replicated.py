"""State machines and mirrors."""


class StateMachine(ABC):
    """The state that a Replicated replicates. Derive from this class and define its three methods.

    All replicas must be constructed in the same state, and only apply() and restore() may change it. The methods run
    inside dispatch(), wait() and next_event(), and must not call those functions. A returned str is encoded as UTF-8.

    If a method raises an exception or returns another type, the replica reports machine_failed, and the traceback goes
    to the logger "quorate". KeyboardInterrupt and SystemExit also count as failures, but propagate to the caller.
    """

    @abstractmethod
    def apply(self, command: bytes, info: CommandInfo) -> bytes | str | None:
        """Applies a command and returns the reply for its submitter. None is an empty reply.

        The new state may depend only on the old state, `command` and `info`: not on a clock, a random number, hash()
        or the order of a set. Reject an invalid command through the reply. After an exception, the replica is not
        current until it has been compared with the others.
        """

    @abstractmethod
    def snapshot(self) -> bytes | str:
        """Returns the whole state. Equal states must give equal bytes, unless compare_snapshots is False."""

    @abstractmethod
    def restore(self, snapshot: bytes) -> None:
        """Replaces the whole state with a result of snapshot(). Raises an exception to reject the snapshot."""


def _call_machine(reference: weakref.ref[StateMachine], name: str, propagated: tuple[type[Exception], ...],
                  method: str, *arguments: object) -> bytes | str:
    """Calls a state machine's method. Returns its result as bytes, or a description of its failure as str."""
    machine = reference()
    if machine is None:  # A Replicated that is collected during a dispatch runs until that dispatch ends.
        return "the Replicated has been garbage-collected"
    try:
        result = getattr(machine, method)(*arguments)
        if result is None and method != "snapshot":
            return b""
        if isinstance(result, (str, bytes, bytearray, memoryview)) and method != "restore":
            return result.encode(errors="surrogateescape") if isinstance(result, str) else bytes(result)
        wanted = {"apply": "bytes, str or None", "snapshot": "bytes or str", "restore": "None"}[method]
        raise TypeError(f"{type(machine).__name__}.{method}() must return {wanted}, not {type(result).__name__}")
    except propagated:
        raise
    except Exception as error:
        import traceback  # imported lazily, to keep `import quorate` fast

        _failures.log_exception(error, 'state machine "%s": %s() failed', name, method)
        return "".join(traceback.format_exception_only(type(error), error)).strip()


class Replicated(_Closing):
    """This member's replica of a named StateMachine. Members that use the same name share one state.

    The machine and the handlers run on the thread that calls dispatch(), wait() or next_event(). is_current() and the
    methods that return a Request never block. Closing the Replicated stops this replica; the group keeps the state.
    """

    def __init__(
        self, group: Group, name: str, machine: StateMachine, options: ReplicatedOptions | None = None, **fields: Any
    ) -> None:
        """Starts the replica in the next dispatch, and keeps a reference to `machine`.

        `name` must consist of 1 to 64 letters, digits, '_' or '-'. If the name or an option's value is invalid,
        problem() returns the reason. Keyword arguments set the fields of ReplicatedOptions.
        """
        if not isinstance(machine, StateMachine):
            raise TypeError(f"machine must be an instance of a StateMachine subclass, not {type(machine).__name__}")
        _check_type(group, Group, "group")
        self._group, self._machine = group, machine
        # C++ gets only a weak reference to the machine. The garbage collector cannot see references from C++, so a
        # strong one would leak a machine that refers to its own Replicated.
        call = partial(_call_machine, weakref.ref(machine), name, group._coordinator._dispatcher.test_failures)
        _native.replicate(self, group, name, call, _with(ReplicatedOptions, options, fields))
        self.on_error(None)  # installs the handler that logs


class Mirror(_Closing):
    """This member's copy of a named block of state, which the lease holder publishes to the other members.

    Blocks bypass the log and arrive without dispatch(). They are not acknowledged or stored on disk, and a slow
    receiver skips blocks. Use Replicated for changes that must not be lost. publish(), read() and info() do not wait
    for a handler that runs on another thread.
    """

    @overload
    def read(self) -> bytes | None:
        """Returns a copy of the newest block, or None if this member has no block yet."""

    @overload
    def read(self, into: WriteableBuffer) -> MirrorInfo | None:
        """Copies the newest block to the start of `into`. Returns None if there is no block, or if it does not fit."""

    def read(self, into: WriteableBuffer | None = None) -> bytes | MirrorInfo | None:
        """Reads the newest block, which may be this member's own. Returns None if this member has no block yet.

        read() returns the block as bytes. read(into) copies it to the start of a writable buffer and returns its
        MirrorInfo, or returns None if it does not fit.
        """
        if into is not None:
            return _native.Mirror_read(self, into)
        while newest := self.info():  # repeats if a longer block arrives between the two calls
            buffer = bytearray(newest.size)
            if copied := self.read(buffer):
                return bytes(buffer[: copied.size])
        return None
