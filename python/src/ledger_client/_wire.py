"""Frame types, error codes and limits of docs/wire.md."""

import struct
import zlib
from enum import IntEnum
from typing import NamedTuple

HEADER = struct.Struct("<IBBHQ")
ANY = 2**64 - 1
BODY_MAX = 8 << 20
ROWS_MAX = BODY_MAX - 40  # bytes of records in one Append
CREDIT = 1 << 20
DEAD_SECONDS = 15.0

# Flags of Welcome.
HAS_MOVES, HAS_STREAM_ID, HAS_CALLS, HAS_VERSIONS, HAS_HORIZONS, HAS_SESSIONS = 2, 4, 8, 16, 32, 64
HAS_ID_FIELDS, HAS_ARROW = 128, 1024
# Flags of Open.
TAKEOVER, NEW_PRODUCER, BOUNDED, WITH_ID, WITH_TAG, KNOWS_ID_FIELDS = 1, 2, 4, 8, 16, 64
STALENESS_MAX_MS = 2**24 - 1


class Type(IntEnum):
    HELLO = 1
    WELCOME = 2
    OPEN = 3
    OPENED = 4
    APPEND = 5
    APPENDED = 6
    READ = 8
    TAIL = 9
    RECORDS = 10
    END = 11
    CANCEL = 12
    GRANT = 13
    PING = 14
    PONG = 15
    GOAWAY = 16
    ERROR = 17
    COMMIT = 18
    STATS = 19
    LEARN = 22
    CALL = 23
    RESULT = 24
    RELEASE = 25
    SESSION = 26


class Code(IntEnum):
    CHECKSUM = 2
    UNAUTHORIZED = 3
    ACCESS = 4
    READ_ONLY = 5
    OVERLOADED = 6
    SHUTDOWN = 7
    ABORTED = 8
    NO_HANDLE = 9
    PRODUCER_BUSY = 12
    FENCED = 13
    REWOUND = 14
    CHANGED = 15
    NOT_LEADER = 16
    DIVERGED = 17
    STALE = 18
    DROPPED = 32
    SEQ_MISMATCH = 36
    NUMBER_IN_USE = 45
    WINDOW = 46
    RANGE = 48
    CLOSED = 49
    NOT_FOUND = 50
    NUMBER_GAP = 52
    FORGOTTEN = 53
    CONSUMER_REMOVED = 55
    CONSUMER_MOVED = 56
    WRONG_PARTITION = 57
    SCHEMA_CHANGED = 60


CHECKSUMMED = (Type.APPEND, Type.RECORDS, Type.CALL, Type.RESULT)


class Frame(NamedTuple):
    """A received frame. The body excludes the checksum."""

    type: int
    body: bytes


def checksum(header: bytes, body: bytes) -> bytes:
    return struct.pack("<I", zlib.crc32(body, zlib.crc32(header)))


def encode(kind: int, request: int, body: bytes) -> bytes:
    """Returns a frame, with a checksum before the body if the type has one."""
    if kind not in CHECKSUMMED:
        return HEADER.pack(len(body), kind, 0, 0, request) + body
    header = HEADER.pack(len(body) + 4, kind, 0, 0, request)
    return b"".join((header, checksum(header, body), body))
