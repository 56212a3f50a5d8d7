package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Time and threads. Spans and deadlines are in the nanoseconds of System.nanoTime. */
final class Waits {
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;
    /** A span of 73 years, which does not overflow when it is added to a time. */
    static final long FOREVER = Long.MAX_VALUE / 4;

    private Waits() {}

    static long nanos(Duration span) {
        if (span.isNegative()) {
            throw new IllegalArgumentException("the duration " + span + " is negative");
        }
        return span.compareTo(Duration.ofNanos(FOREVER)) > 0 ? FOREVER : span.toNanos();
    }

    static long after(long span) {
        return System.nanoTime() + span;
    }

    static long left(long deadline) {
        return deadline - System.nanoTime();
    }

    /** May return early. */
    static void sleep(long span) {
        LockSupport.parkNanos(span);
        checkInterrupt();
    }

    static void checkInterrupt() {
        if (Thread.currentThread().isInterrupted()) {
            throw interrupted();
        }
    }

    /** Sets the thread's interrupt status, and returns the exception for it. */
    static LedgerException interrupted() {
        Thread.currentThread().interrupt();
        return new LedgerException(Reason.INTERRUPTED, "the thread was interrupted");
    }

    static Thread daemon(String name, Runnable task) {
        return Thread.ofPlatform().name(name).daemon().unstarted(task);
    }
}
