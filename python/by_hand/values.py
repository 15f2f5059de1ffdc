"""Errors, ids and other values."""


class Error(Exception):
    """A failed operation, with a stable `code` for programs and a `message` for people."""

    def __init__(self, code: ErrorCode, message: str) -> None:
        super().__init__(code, message)

    @property
    def code(self) -> ErrorCode:
        """The error code. It compares equal to its name as a string, such as "no_leader"."""
        return ErrorCode(self.args[0])

    @property
    def message(self) -> str:
        """A human-readable description of the problem, often with advice on how to fix it."""
        return str(self.args[1])

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Error) and self.args == other.args

    def __hash__(self) -> int:
        return hash(self.args)


class Id(str):
    """A random 128-bit id, as 32 hexadecimal digits. The null id is the empty string, and so is false."""

    __slots__ = ()

    def hex(self) -> str:
        """Returns the id as 32 lower-case hexadecimal digits, all zero for the null id."""
        return str(self) or "0" * 32

    @classmethod
    def from_hex(cls: type[_IdT], text: str) -> _IdT | None:
        """Parses the output of hex(). Returns None unless `text` is exactly 32 hexadecimal digits."""
        if len(text) != 32 or text.strip("0123456789abcdefABCDEF"):
            return None
        return cls(text.lower() if text.strip("0") else "")


def to_string(value: StrEnum) -> str:
    """Returns the enumerator's name, the same as str(value)."""
    return str(value)


class DurationHistogram(_Object):
    def __iter__(self) -> Iterator[int]:
        """Iterates over the sample count of each bucket."""
        return (self.in_range(index) for index in range(self.ranges))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, DurationHistogram) and (self.sum(), *self) == (other.sum(), *other)

    def __repr__(self) -> str:
        return f"<quorate.DurationHistogram of {self.count()} samples, total {self.sum():.6f} s>"

    def __reduce__(self) -> Any:
        return DurationHistogram, (), _native.save_histogram(self)

    def __setstate__(self, state: list[int]) -> None:
        _native.restore_histogram(self, state)

    def __deepcopy__(self, memo: object) -> DurationHistogram:
        return copy.copy(self)

    def in_range(self, i: int) -> int:
        return _native.DurationHistogram_in_range(self, range(self.ranges)[i])


class Session(StrEnum):
    def __eq__(self, other: object) -> bool:
        """Also accepts the upper-case name, which kazoo uses."""
        if not isinstance(other, str):
            return NotImplemented
        return str(other) in (str(self), self.upper())

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(str(self))
