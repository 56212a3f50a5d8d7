package com.example.ledger;

/** A consumer in one partition, as of the last response. It is not thread safe. */
final class Position {
    // The actions of Commit.
    static final int READ = 0;
    static final int COMMIT = 1;
    static final int RESET = 2;
    static final int HOLD = 3;
    static final int REMOVE = 4;
    private static final int LOCK = 5;

    private static final int WITH_MOVES_AND_HORIZON = 3;

    final Target part;

    long next;
    long lineage;
    long horizon;
    /** How often the position was reset. Each request repeats it, and fails if another client has changed it. */
    long moves = Wire.ANY;

    private final String name;
    private int handle;

    Position(Target part, String name) {
        this.part = part;
        this.name = name;
    }

    void open(Connection c) {
        handle = part.openHandle(c).number();
    }

    /** Frees the handle and its lock. */
    void release(Connection c) {
        if (handle != 0 && c.isAlive()) {
            c.tell(Wire.RELEASE, 0, handle);
        }
        handle = 0;
    }

    boolean exists() {
        return moves != Wire.ANY;
    }

    /** Locks the name for the handle, or confirms that the handle still holds it. */
    void lock(Connection c) {
        ask(c, LOCK, 0, 0);
    }

    /** Runs an action. The horizon 0 leaves the stored one as it is. */
    void run(Connection c, int action, long value, long newHorizon) {
        Bytes end = ask(c, action, value, newHorizon);
        next = end.getLong(0);
        lineage = end.getLong(24);
        moves = end.getLong(32);
        horizon = end.getLong(40);
    }

    private Bytes ask(Connection c, int action, long value, long newHorizon) {
        Bytes body = new Bytes().addInt(handle).addShort(action).addShort(WITH_MOVES_AND_HORIZON).addLong(value);
        return c.ask(Wire.COMMIT, body.addLong(moves).addLong(newHorizon).add(name), Wire.END);
    }
}
