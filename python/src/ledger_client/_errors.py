"""Exceptions. Invalid arguments and values raise the built-in ValueError and TypeError instead."""

import struct
from collections.abc import Sequence
from typing import Any

from ._wire import Code
from ._wording import worded


class LedgerError(Exception):
    """The base of all exceptions of this package."""

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self).__new__, (type(self), *self.args), self.__dict__  # subclasses have other constructors


class LedgerWarning(UserWarning):
    """A result may not be what was meant, as when it has busts or corrections that were not applied."""

    kind = ""  # of a server's note, such as "unknown_string": see docs/spec/wire.md


class UnavailableError(LedgerError):
    """No node could serve the request in time."""


class ConnectionLostError(UnavailableError):
    """One connection failed. Sessions retry this."""


class ProtocolError(LedgerError):
    """The peer does not follow the wire protocol."""


class UnsupportedError(LedgerError):
    """The operation is not available for this stream or this server's release."""


class AbortedError(LedgerError):
    """The batch was not appended, because an earlier batch of the same producer failed."""


class OutcomeUnknownError(LedgerError):
    """A batch may have been appended. Do not append its records again; see Producer.flush."""

    def __init__(self, name: str, cause: LedgerError) -> None:
        super().__init__(f"{name}: unacknowledged batches may have been appended: {cause}")
        self.cause = self.__cause__ = cause


class PartialAppendError(LedgerError):
    """Some partitions accepted their records before another one failed.

    appended has the sequence numbers by partition. unknown and remaining are indexes into the batch: of records
    that may have been appended, and of records that were not.
    """

    def __init__(self, cause: LedgerError, appended: dict[int, range], unknown: list[int], remaining: list[int]):
        super().__init__(f"only partitions {sorted(appended)} acknowledged their records: {cause}")
        self.cause, self.appended, self.unknown, self.remaining = cause, appended, unknown, remaining


class PartialTableError(LedgerError):
    """The server or the network failed after a part of a table was sent.

    unknown and remaining are ranges of the table's rows: those that may have been appended, which Stream.flush retries,
    and those that were not. All other rows were appended.
    """

    def __init__(self, cause: LedgerError, unknown: list[range], remaining: list[range]):
        doubtful, left = sum(map(len, unknown)), sum(map(len, remaining))
        super().__init__(f"{left} rows of the table were not appended, and {doubtful} more are in doubt: {cause}")
        self.cause, self.unknown, self.remaining = cause, unknown, remaining


class ServerError(LedgerError):
    """A request was refused. docs/spec/wire.md defines code, a, b and kinds."""

    params: tuple[str, ...] = ()  # that the message names, as a request spells them

    def __init__(
        self,
        code: int,
        text: str,
        *,
        a: int = 0,
        b: int = 0,
        retry: bool = False,
        unknown: bool = False,
        kinds: Sequence[str] = (),
    ) -> None:
        super().__init__(text)
        self.code, self.text, self.a, self.b = int(code), text, a, b
        self.retry, self.unknown, self.kinds = retry, unknown, tuple(kinds)

    def __str__(self) -> str:
        return f"{self.text} (error {self.code})" if self.code else self.text


class AccessError(ServerError):
    """The credential is unknown or lacks a role."""


class NotFoundError(ServerError):
    """The stream does not exist."""


class StreamChangedError(ServerError):
    """The name now belongs to a different stream, or the address to a different cluster."""


class ProducerBusyError(ServerError):
    """Another instance is using the producer ID."""


class FencedError(ServerError):
    """Another instance has taken the producer ID over. This is final."""


class ConsumerChangedError(ServerError):
    """Another client reset or removed the consumer. Nothing was committed; continue from its position()."""


class NotLeaderError(ServerError):
    """The request needs the leader, and the client does not have its address."""

    def __str__(self) -> str:
        if not self.text:
            return "the cluster has no leader"
        return f"the node is a follower and the leader is {self.text}: connect with the addresses of all nodes"


class GapError(ServerError):
    """Records were dropped or lost. text is the reason."""

    @property
    def missing(self) -> range:
        """The sequence numbers of the missing records."""
        return range(self.a, self.b)

    def __str__(self) -> str:
        return f"records [{self.a}, {self.b}) are missing: {self.text}"


class IncompleteError(ServerError):
    """The records do not decide some cells of a query. result has all rows, and their column note says why."""

    result: Any = None  # a QueryResult


class RewoundError(ServerError):
    """After a restore or a power loss, sequence numbers that were read now belong to other records."""

    @property
    def to(self) -> int:
        """The first sequence number that was reused."""
        return self.a


class CompactedError(ServerError):
    """The reader may have missed a deletion, because tombstones have expired. Discard its state and start again."""


_CLASSES: dict[int, type[ServerError]] = {
    Code.UNAUTHORIZED: AccessError,
    Code.ACCESS: AccessError,
    Code.PRODUCER_BUSY: ProducerBusyError,
    Code.FENCED: FencedError,
    Code.REWOUND: RewoundError,
    Code.CHANGED: StreamChangedError,
    Code.NOT_LEADER: NotLeaderError,
    Code.DROPPED: GapError,
    Code.NOT_FOUND: NotFoundError,
    Code.CONSUMER_REMOVED: ConsumerChangedError,
    Code.CONSUMER_MOVED: ConsumerChangedError,
}


def from_frame(body: bytes) -> ServerError:
    code, fate, retry, a, b = struct.unpack_from("<HBB4xQQ", body)
    text = body[24:].decode(errors="replace")
    return _CLASSES.get(code, ServerError)(code, text, a=a, b=b, retry=bool(retry & 1), unknown=bool(fate & 1))


def from_failure(failure: dict[str, Any], op: str = "scan") -> ServerError:
    """Decodes the failure item of a Call."""
    e = failure["error"]
    code = e["Code"]
    parts = failure.get("parts", ())
    text = e["Text"] if code in (Code.NOT_LEADER, Code.DROPPED) else worded(failure["message"], parts, op)
    kinds = failure.get("kinds", ())
    error = CompactedError if "compacted" in kinds else _CLASSES.get(code, ServerError)
    if "undecided" in kinds:
        error = IncompleteError
    result = error(code, text, a=e["A"], b=e["B"], retry=e["Retry"], unknown=e["Unknown"], kinds=kinds)
    result.params = tuple(part["param"] for part in parts if "param" in part)
    return result


def code_of(error: BaseException) -> int | None:
    return error.code if isinstance(error, ServerError) else None


def describe_interrupt(interrupt: BaseException, text: str, **progress: object) -> None:
    """Records in an interrupt how far an append has come. It keeps its type, so that it still ends the program."""
    vars(interrupt).update(progress)
    if not interrupt.args and isinstance(interrupt, KeyboardInterrupt):
        interrupt.args = (f"{text}; see the attributes {', '.join(progress)}",)
