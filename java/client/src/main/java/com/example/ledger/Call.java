package com.example.ledger;

import com.example.ledger.LedgerException.Reason;

/** One request and what has arrived of its response: a single frame, or the items of Results. */
final class Call implements AutoCloseable {
    // The kinds of items.
    // Begin of what TestConstants generates.
    static final int VALUE = 1;
    static final int FAILURE = 2;
    static final int STEP = 3;
    static final int PROBLEM = 4;
    static final int COLUMNS = 5;
    static final int ROW = 6;
    static final int EVENT = 7;
    static final int PROGRESS = 8;
    static final int SESSIONS = 9;
    static final int ARROW = 10;
    // End of what TestConstants generates.

    // What next returns in place of a kind.
    static final int WAITING = -1;
    static final int DONE = -2;

    static final int ITEM_HEADER = 5;
    private static final int RESULT_FIELDS = 8;

    final long request;
    /** Begins with the content of the current item. A pump may move its bytes, but not their offsets. */
    final Bytes data = new Bytes();
    /** The size of the current item's content. */
    int length;
    /** How a failure names parameters. */
    Wording wording = Wording.METHODS;

    private final Connection connection;
    private int type; // of the last frame
    private boolean complete;
    private LedgerException error;
    private int ungranted;

    Call(Connection connection, long request) {
        this.connection = connection;
        this.request = request;
    }

    /** Takes the frame that a buffer begins with. */
    void receive(int frameType, Bytes in, int bodyLength) {
        type = frameType;
        if (type == Wire.ERROR) {
            error = Refusal.decode(in, Wire.HEADER, bodyLength);
            complete = true;
        } else if (type == Wire.RESULT) {
            data.add(in, Wire.HEADER + RESULT_FIELDS, bodyLength - RESULT_FIELDS);
            complete = (in.getInt(Wire.HEADER + 4) & 1) != 0;
            ungranted += Wire.HEADER + bodyLength;
        } else {
            data.add(in, Wire.HEADER, bodyLength);
            complete = true;
        }
    }

    /** Waits for a response of one frame, and returns its body. */
    Bytes response(int expected) {
        long deadline = Waits.after(connection.timeout);
        try {
            while (!complete) {
                checkDeadline(deadline);
                connection.pump(Waits.left(deadline));
            }
        } finally {
            connection.forget(this);
            if (!complete) {
                connection.close(); // the request may yet open a handle or lock a name
            }
        }
        if (error != null) {
            throw error;
        }
        if (type != expected) {
            throw connection.violation("has sent a frame of type " + type + " in place of " + expected);
        }
        return data;
    }

    /** Waits for all items, and returns the value. */
    Json value() {
        long deadline = Waits.after(connection.timeout);
        Json value = Json.ABSENT;
        for (int kind = next(deadline); kind != DONE; kind = next(deadline)) {
            if (kind == VALUE) {
                value = json();
            } else if (kind == WAITING) {
                checkDeadline(deadline);
            }
        }
        return value;
    }

    private void checkDeadline(long deadline) {
        if (Waits.left(deadline) <= 0) {
            throw connection.fail(new LedgerException(Reason.UNAVAILABLE, connection.address + " does not respond"));
        }
    }

    /** Moves to the next item and returns its kind, or WAITING at the deadline, or DONE. It throws a failure. */
    int next(long deadline) {
        data.skip(length);
        length = 0;
        boolean pumped = false;
        while (!hasItem()) {
            if (complete) {
                return end();
            }
            if (pumped && Waits.left(deadline) <= 0) {
                return WAITING;
            }
            grant();
            connection.pump(Waits.left(deadline));
            pumped = true;
        }
        if (data.size() < 2 * Wire.CREDIT) { // the server prepares the next page while the caller reads this one
            grant();
        }
        int kind = data.getByte(0);
        length = data.getInt(1);
        data.skip(ITEM_HEADER);
        if (kind == FAILURE) {
            throw Refusal.decode(json(), wording);
        }
        return kind;
    }

    /** Returns the end of the step whose header is at an offset of data, or -1 if no whole step is there. */
    int endOfStep(int at) {
        int room = data.size() - at - ITEM_HEADER;
        boolean isWhole = room >= 0 && data.getByte(at) == STEP && room >= data.getUnsignedInt(at + 1);
        return isWhole ? at + ITEM_HEADER + data.getInt(at + 1) : -1;
    }

    private boolean hasItem() {
        return data.size() >= ITEM_HEADER && data.size() - ITEM_HEADER >= data.getUnsignedInt(1);
    }

    private int end() {
        if (error != null) {
            throw error;
        }
        if (data.size() > 0) {
            throw connection.violation("has ended a response within an item");
        }
        return DONE;
    }

    private void grant() {
        if (ungranted >= Wire.CREDIT / 4 && !complete) {
            connection.tell(Wire.GRANT, request, ungranted);
            ungranted = 0;
        }
    }

    /** Returns the content of the current item. */
    Json json() {
        try {
            return Json.parse(data.text(0, length));
        } catch (IllegalArgumentException e) {
            throw connection.violation("has sent " + e.getMessage());
        }
    }

    @Override
    public void close() {
        connection.forget(this);
        if (!complete && connection.isAlive()) {
            connection.tell(Wire.CANCEL, request);
        }
    }
}
