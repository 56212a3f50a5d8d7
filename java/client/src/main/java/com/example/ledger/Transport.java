package com.example.ledger;

import java.io.Closeable;
import java.io.IOException;

/** What carries the frames of a {@link Connection}. Only connect and await block. Any thread may wake or close it. */
abstract class Transport implements Closeable {
    abstract void connect(Address address, long deadline) throws IOException;

    /** Adds what has arrived, and reports whether there was anything. */
    abstract boolean read(Bytes in) throws IOException;

    /** Removes as many bytes as can be sent now. */
    abstract void write(Bytes out) throws IOException;

    /** Waits until a read or an unfinished write can continue. It may return early. */
    abstract void await(long span) throws IOException;

    /** Ends the current wait, or else the next one. */
    abstract void wake();

    /** Closes the socket for its other users, if it has any. */
    void closeForOthers() {}
}
