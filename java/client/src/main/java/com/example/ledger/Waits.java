package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Time and threads. Spans and deadlines are in the nanoseconds of System.nanoTime. */
final class Waits {
    static final long MILLISECOND = 1_000_000;
    static final long SECOND = 1000 * MILLISECOND;
    /** A span of 73 years, which does not overflow when it is added to a time. */
    static final long FOREVER = Long.MAX_VALUE / 4;

    private static final MethodHandle IS_VIRTUAL = findIsVirtual();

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
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    static boolean isVirtual() {
        try {
            return (boolean) IS_VIRTUAL.invokeExact(Thread.currentThread());
        } catch (Throwable e) {
            throw new AssertionError(e);
        }
    }

    /** Java 17 has no virtual threads, and lacks the method. */
    private static MethodHandle findIsVirtual() {
        try {
            MethodType type = MethodType.methodType(boolean.class);
            return MethodHandles.publicLookup().findVirtual(Thread.class, "isVirtual", type);
        } catch (ReflectiveOperationException e) {
            return MethodHandles.dropArguments(MethodHandles.constant(boolean.class, false), 0, Thread.class);
        }
    }
}
