"""Frame types, error codes and limits of docs/spec/wire.md."""

import struct
import zlib
from enum import IntEnum
from typing import NamedTuple

HEADER = struct.Struct("<IBBHQ")
ANY = 2**64 - 1
DEAD_SECONDS = 15.0

# Flags of Open.
TAKEOVER, NEW_PRODUCER, WITH_ID, WITH_TAG = 1, 2, 8, 16
STALENESS_MAX_MS = 2**24 - 1

# Begin of what TestConstants generates.
BODY_MAX = 8388608
CREDIT = 1048576

# Flags of Welcome.
HAS_READ_ONLY = 1
HAS_MOVES = 2
HAS_STREAM_IDS = 4
HAS_CALLS = 8
HAS_VERSIONS = 16
HAS_HORIZONS = 32
HAS_SESSIONS = 64
HAS_ID_FIELDS = 128
HAS_CONSUMER_LOCKS = 256
HAS_SHARED = 512
HAS_ARROW = 1024
HAS_UNIQUE = 2048
HAS_GROUPS = 4096
HAS_ALLOW_UNKNOWN = 8192


class Type(IntEnum):
    HELLO = 1
    WELCOME = 2
    OPEN = 3
    OPENED = 4
    APPEND = 5
    APPENDED = 6
    END = 11
    CANCEL = 12
    GRANT = 13
    PING = 14
    PONG = 15
    GO_AWAY = 16
    ERROR = 17
    COMMIT = 18
    STATS = 19
    MANAGE = 20
    SPAN = 21
    LEARN = 22
    CALL = 23
    RESULT = 24
    RELEASE = 25
    UNIQUE = 27
    APPEND_GROUP = 28
    APPENDED_GROUP = 29
    NUMBERS = 130


class Code(IntEnum):
    PROTOCOL = 1
    CHECKSUM = 2
    UNAUTHORIZED = 3
    ACCESS = 4
    READ_ONLY = 5
    OVERLOADED = 6
    SHUTDOWN = 7
    ABORTED = 8
    NO_HANDLE = 9
    CANCELED = 10
    DEADLINE = 11
    PRODUCER_BUSY = 12
    FENCED = 13
    REWOUND = 14
    CHANGED = 15
    NOT_LEADER = 16
    DIVERGED = 17
    STALE = 18
    DROPPED = 32
    POISONED = 33
    NO_SPACE = 34
    BUSY = 35
    SEQ_MISMATCH = 36
    BATCH_SIZE = 37
    TOO_LARGE = 38
    NOT_DURABLE = 39
    EXISTS = 40
    INVALID_NAME = 41
    LOCKED = 42
    VERSION = 43
    UNREADABLE = 44
    NUMBER_IN_USE = 45
    OLD_DUPLICATE = 46
    INVALID_OPTION = 47
    RANGE = 48
    CLOSED = 49
    NOT_FOUND = 50
    CORRUPT = 51
    NUMBER_GAP = 52
    FORGOTTEN = 53
    CONSUMER_BUSY = 54
    CONSUMER_REMOVED = 55
    CONSUMER_MOVED = 56
    WRONG_PARTITION = 57
    SCHEMA_CHANGED = 60
    NEEDS_MIGRATION = 61
    NO_SUCH_VERSION = 62
    NO_SIGNER = 63
    DUPLICATE_KEY = 64
    KEYS_GONE = 65


# End of what TestConstants generates.

REQUIRED_FLAGS = HAS_ALLOW_UNKNOWN * 2 - 2  # of Welcome: all but HAS_READ_ONLY
ROWS_MAX = BODY_MAX - 40  # bytes of records in one Append
CHECKSUMMED = (Type.APPEND, Type.CALL, Type.RESULT)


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
