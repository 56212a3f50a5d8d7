package com.example.ledger;

/** The numbers of docs/wire.md. */
final class Wire {
    static final int HEADER = 16;
    static final int BODY_MAX = 8 << 20;
    static final int CREDIT = 1 << 20;
    static final long ANY = -1;

    // Frame types.
    static final int HELLO = 1;
    static final int WELCOME = 2;
    static final int OPEN = 3;
    static final int OPENED = 4;
    static final int END = 11;
    static final int CANCEL = 12;
    static final int GRANT = 13;
    static final int PING = 14;
    static final int PONG = 15;
    static final int GO_AWAY = 16;
    static final int ERROR = 17;
    static final int COMMIT = 18;
    static final int STATS = 19;
    static final int CALL = 23;
    static final int RESULT = 24;
    static final int RELEASE = 25;
    static final int UNIQUE = 27;
    static final int APPEND_GROUP = 28;
    static final int APPENDED_GROUP = 29;
    static final int OPTIONAL_TYPES = 128;

    /** The flags of Welcome that this client needs. It has no use for shared producers and Arrow. */
    static final int REQUIRED_FLAGS = 2 | 4 | 8 | 16 | 32 | 64 | 128 | 256 | 2048 | 4096;

    // Flags of Open.
    static final int TAKEOVER = 1;
    static final int NEW_PRODUCER = 2;
    static final int WITH_ID = 8;
    static final int WITH_TAG = 16;
    static final int KNOWS_ID_FIELDS = 64;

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
    static final int PRODUCER_BUSY = 12;
    static final int FENCED = 13;
    static final int REWOUND = 14;
    static final int CHANGED = 15;
    static final int NOT_LEADER = 16;
    static final int DIVERGED = 17;
    static final int STALE = 18;
    static final int DROPPED = 32;
    static final int NO_SPACE = 34;
    static final int TOO_LARGE = 38;
    static final int EXISTS = 40;
    static final int INVALID_NAME = 41;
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
    static final int NO_SUCH_VERSION = 62;
    static final int DUPLICATE_KEY = 64;
    static final int KEYS_GONE = 65;

    private Wire() {}
}
