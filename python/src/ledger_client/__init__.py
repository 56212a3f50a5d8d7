"""Client for Ledger servers and clusters. See docs/python.md and docs/reference/clients.md in the repository.

Client, Stream, Producer and Consumer are thread safe. A Reader belongs to one thread, but any thread may close it.
"""

from ._client import Client, connect
from ._consumer import Consumer
from ._create import ExistsError
from ._errors import (
    AbortedError,
    AccessError,
    CompactedError,
    ConsumerChangedError,
    FencedError,
    GapError,
    IncompleteError,
    LedgerError,
    LedgerWarning,
    NotFoundError,
    NotLeaderError,
    OutcomeUnknownError,
    PartialAppendError,
    PartialTableError,
    ProducerBusyError,
    ProtocolError,
    RewoundError,
    ServerError,
    StreamChangedError,
    UnavailableError,
    UnsupportedError,
)
from ._pipeline import PendingAppend
from ._private import open as open  # not in __all__, because "import *" would replace the builtin
from ._producer import Producer
from ._query import QueryResult
from ._reader import Reader
from ._schema import Field, Schema
from ._sql_result import SQLResult
from ._stream import Stream
from ._time import Timestamp

__version__ = "1.14.0"

__all__ = [
    "AbortedError",
    "AccessError",
    "Client",
    "CompactedError",
    "Consumer",
    "ConsumerChangedError",
    "ExistsError",
    "FencedError",
    "Field",
    "GapError",
    "IncompleteError",
    "LedgerError",
    "LedgerWarning",
    "NotFoundError",
    "NotLeaderError",
    "OutcomeUnknownError",
    "PartialAppendError",
    "PartialTableError",
    "PendingAppend",
    "Producer",
    "ProducerBusyError",
    "ProtocolError",
    "QueryResult",
    "Reader",
    "RewoundError",
    "SQLResult",
    "Schema",
    "ServerError",
    "Stream",
    "StreamChangedError",
    "Timestamp",
    "UnavailableError",
    "UnsupportedError",
    "connect",
]
