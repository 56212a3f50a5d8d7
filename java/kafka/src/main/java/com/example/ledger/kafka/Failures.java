package com.example.ledger.kafka;

import com.example.ledger.LedgerException;
import java.time.Duration;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/** Tells the failures that pass from those that need an operator. Connect never restarts a task that has failed. */
final class Failures {
    /** The time between two attempts. */
    static final Duration PAUSE = Duration.ofMillis(200);

    private Failures() {}

    /** Reports whether a task may succeed once it has connected again and looked up its position. */
    static boolean passes(RuntimeException failure) {
        if (!(failure instanceof LedgerException e)) {
            return failure instanceof RetriableException;
        }
        return switch (e.reason()) {
            case UNAVAILABLE, TIMEOUT, NO_SPACE, PRODUCER_BUSY, FENCED, BATCHES_LOST, ABORTED, POSITION_FORGOTTEN,
                    WRONG_PARTITION, CONSUMER_MOVED -> true;
            default -> false;
        };
    }

    /** Reports whether another stream has the name now. A sink can fill that one, and a source cannot continue. */
    static boolean isReplaced(RuntimeException failure) {
        return failure instanceof LedgerException e && e.reason() == LedgerException.Reason.STREAM_CHANGED;
    }

    static void pause() {
        try {
            Thread.sleep(PAUSE.toMillis());
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    static ConnectException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new ConnectException("the task was interrupted", cause);
    }
}
