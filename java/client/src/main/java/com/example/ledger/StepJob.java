package com.example.ledger;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A step that must ask the server, on another thread. It outlasts a poll whose limit has passed, so a silent server
 * only delays the reader. Until it is done, the scanner is its own.
 */
final class StepJob {
    private static final ExecutorService THREADS = new ThreadPoolExecutor(0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS,
            new SynchronousQueue<>(), work -> Waits.daemon("ledger-poll", work));

    /** The reader's position before the step, or null for a standby. */
    final Cursor before;

    private final Future<Scanner.State> result;

    StepJob(Scanner scanner, long deadline) {
        before = scanner.cursor == null ? null : scanner.cursor.copy();
        result = THREADS.submit(() -> {
            scanner.session.lock.lock();
            try {
                return scanner.step(deadline);
            } finally {
                scanner.session.lock.unlock();
            }
        });
    }

    /** Returns null if the step is not done within a span. */
    Scanner.State await(long span) throws ExecutionException {
        try {
            return result.get(span, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return null;
        } catch (InterruptedException e) {
            throw Waits.interrupted();
        }
    }
}
