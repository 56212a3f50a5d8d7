package com.example.ledger;

/** The numbers of docs/spec/wire.md. */
final class Wire {
    static final int HEADER = 16;
    static final long ANY = -1;
    static final int OPTIONAL_TYPES = 128;

    // Begin of what TestConstants generates.
    static final int BODY_MAX = 8388608;
    static final int CREDIT = 1048576;

    // Frame types.
    static final int HELLO = 1;
    static final int WELCOME = 2;
    static final int OPEN = 3;
    static final int OPENED = 4;
    static final int APPEND = 5;
    static final int APPENDED = 6;
    static final int END = 11;
    static final int CANCEL = 12;
    static final int GRANT = 13;
    static final int PING = 14;
    static final int PONG = 15;
    static final int GO_AWAY = 16;
    static final int ERROR = 17;
    static final int COMMIT = 18;
    static final int STATS = 19;
    static final int MANAGE = 20;
    static final int SPAN = 21;
    static final int LEARN = 22;
    static final int CALL = 23;
    static final int RESULT = 24;
    static final int RELEASE = 25;
    static final int UNIQUE = 27;
    static final int APPEND_GROUP = 28;
    static final int APPENDED_GROUP = 29;
    static final int NUMBERS = 130;

    // Flags of Welcome.
    static final int HAS_READ_ONLY = 1;
    static final int HAS_MOVES = 2;
    static final int HAS_STREAM_IDS = 4;
    static final int HAS_CALLS = 8;
    static final int HAS_VERSIONS = 16;
    static final int HAS_HORIZONS = 32;
    static final int HAS_SESSIONS = 64;
    static final int HAS_ID_FIELDS = 128;
    static final int HAS_CONSUMER_LOCKS = 256;
    static final int HAS_SHARED = 512;
    static final int HAS_ARROW = 1024;
    static final int HAS_UNIQUE = 2048;
    static final int HAS_GROUPS = 4096;
    static final int HAS_ALLOW_UNKNOWN = 8192;

    // Error codes.
    static final int PROTOCOL = 1;
    static final int CHECKSUM = 2;
    static final int UNAUTHORIZED = 3;
    static final int ACCESS = 4;
    static final int READ_ONLY = 5;
    static final int OVERLOADED = 6;
    static final int SHUTDOWN = 7;
    static final int ABORTED = 8;
    static final int NO_HANDLE = 9;
    static final int CANCELED = 10;
    static final int DEADLINE = 11;
    static final int PRODUCER_BUSY = 12;
    static final int FENCED = 13;
    static final int REWOUND = 14;
    static final int CHANGED = 15;
    static final int NOT_LEADER = 16;
    static final int DIVERGED = 17;
    static final int STALE = 18;
    static final int DROPPED = 32;
    static final int POISONED = 33;
    static final int NO_SPACE = 34;
    static final int BUSY = 35;
    static final int SEQ_MISMATCH = 36;
    static final int BATCH_SIZE = 37;
    static final int TOO_LARGE = 38;
    static final int NOT_DURABLE = 39;
    static final int EXISTS = 40;
    static final int INVALID_NAME = 41;
    static final int LOCKED = 42;
    static final int VERSION = 43;
    static final int UNREADABLE = 44;
    static final int NUMBER_IN_USE = 45;
    static final int OLD_DUPLICATE = 46;
    static final int INVALID_OPTION = 47;
    static final int RANGE = 48;
    static final int CLOSED = 49;
    static final int NOT_FOUND = 50;
    static final int CORRUPT = 51;
    static final int NUMBER_GAP = 52;
    static final int FORGOTTEN = 53;
    static final int CONSUMER_BUSY = 54;
    static final int CONSUMER_REMOVED = 55;
    static final int CONSUMER_MOVED = 56;
    static final int WRONG_PARTITION = 57;
    static final int SCHEMA_CHANGED = 60;
    static final int NEEDS_MIGRATION = 61;
    static final int NO_SUCH_VERSION = 62;
    static final int NO_SIGNER = 63;
    static final int DUPLICATE_KEY = 64;
    static final int KEYS_GONE = 65;
    // End of what TestConstants generates.

    /** The flags of Welcome that this client needs. It has no use for shared producers and Arrow. */
    static final int REQUIRED_FLAGS = HAS_MOVES | HAS_STREAM_IDS | HAS_CALLS | HAS_VERSIONS | HAS_HORIZONS
            | HAS_SESSIONS | HAS_ID_FIELDS | HAS_CONSUMER_LOCKS | HAS_UNIQUE | HAS_GROUPS | HAS_ALLOW_UNKNOWN;

    // Flags of Open.
    static final int TAKEOVER = 1;
    static final int NEW_PRODUCER = 2;
    static final int WITH_ID = 8;
    static final int WITH_TAG = 16;

    private Wire() {}
}
