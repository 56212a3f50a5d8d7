package com.example.ledger;

import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The stored position of a consumer in a plain stream or one partition, for programs that keep their own cursor and for
 * operators. It neither takes nor respects the lock of a {@link StreamConsumer}. It is thread safe.
 *
 * <p>Once another client has reset or removed the consumer, calls that change the position fail until you call
 * {@link #get} again.
 */
public final class ConsumerPosition {
    private final Nodes nodes;
    private final Position position;
    private final ReentrantLock lock = new ReentrantLock();

    ConsumerPosition(Nodes nodes, Position position) {
        this.nodes = nodes;
        this.position = position;
    }

    /**
     * {@return the sequence number of the first record that is not committed, or empty if the consumer does not exist}
     */
    public OptionalLong get() {
        return run(Position.READ, 0);
    }

    /**
     * Moves the position forward, or creates the consumer.
     *
     * @param next the sequence number after the last record that was handled
     */
    public void commit(long next) {
        run(Position.COMMIT, next);
    }

    /**
     * Sets the position, also backward.
     *
     * @param next the sequence number at which readers continue
     */
    public void reset(long next) {
        run(Position.RESET, next);
    }

    /**
     * Makes retention keep records that are not committed. It needs the role admin.
     *
     * @param records the maximum number of records to keep; 0 ends the hold
     */
    public void hold(long records) {
        run(Position.HOLD, records);
    }

    /** Deletes the consumer. */
    public void remove() {
        run(Position.REMOVE, 0);
    }

    private OptionalLong run(int action, long value) {
        if (value < 0) {
            throw new IllegalArgumentException(value + " is negative");
        }
        try {
            lock.lockInterruptibly();
        } catch (InterruptedException e) {
            throw Waits.interrupted();
        }
        try {
            return nodes.run(c -> {
                position.open(c);
                try {
                    position.run(c, action, value, 0);
                } finally {
                    position.release(c);
                }
                return position.exists() ? OptionalLong.of(position.next) : OptionalLong.empty();
            });
        } finally {
            lock.unlock();
        }
    }
}
