package com.example.ledger.kafka;

import com.example.ledger.LedgerException;
import com.example.ledger.LedgerException.Reason;
import com.example.ledger.RewoundException;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/** Tells the failures that pass from those that need an operator. Connect never restarts a task that has failed. */
final class Failures {
    /** The time between two attempts. */
    static final Duration PAUSE = Duration.ofMillis(200);

    // The codes of docs/spec/wire.md that have no reason of their own.
    private static final int OVERLOADED = 6;
    private static final int SHUTDOWN = 7;
    private static final int DEADLINE_EXCEEDED = 11;
    private static final int WRITE_STALL = 35;
    private static final int CLOSED = 49;
    private static final int SCHEMA_MISMATCH = 62;
    private static final Set<Integer> PASSING = Set.of(OVERLOADED, SHUTDOWN, DEADLINE_EXCEEDED, WRITE_STALL, CLOSED);

    private Failures() {}

    /** Reports whether a task may succeed once it has connected again and looked up its position. */
    static boolean passes(RuntimeException failure) {
        if (!(failure instanceof LedgerException e)) {
            return failure instanceof RetriableException;
        }
        return switch (e.reason()) {
            case UNAVAILABLE, TIMEOUT, NO_SPACE, PRODUCER_BUSY, FENCED, BATCHES_LOST, ABORTED, POSITION_FORGOTTEN,
                    WRONG_PARTITION, CONSUMER_MOVED -> true;
            default -> PASSING.contains(e.code());
        };
    }

    /** Is {@link #passes} for a sink. Unlike a source, it can continue in a stream that was replaced or restored. */
    static boolean passesForSink(RuntimeException failure) {
        boolean hasNewStrings = failure instanceof LedgerException e && e.code() == SCHEMA_MISMATCH;
        return hasNewStrings || isReplaced(failure) || failure instanceof RewoundException || passes(failure);
    }

    /** Reports whether another stream has the name now. If that is a set, only the server's words tell. */
    static boolean isReplaced(RuntimeException failure) {
        if (!(failure instanceof LedgerException e)) {
            return false;
        }
        boolean isSetNow = e.reason() == Reason.NOT_FOUND && e.getMessage().contains(" is a set of partitions");
        return isSetNow || e.reason() == Reason.STREAM_CHANGED;
    }

    /** Reports whether the addresses now lead to another cluster. Only the client's words tell. */
    static boolean isOtherCluster(RuntimeException failure) {
        return isReplaced(failure) && failure.getMessage().contains(", and this client to ");
    }

    static void pause() {
        try {
            Thread.sleep(PAUSE);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    static ConnectException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new ConnectException("the task was interrupted", cause);
    }
}
