package com.example.ledger;

import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The records of a {@link Scan}, as values or as batches. It continues across reconnects and failovers, without
 * repeating a record.
 *
 * <pre>{@code
 * try (StreamReader<Fill> reader = fills.scan(Scan.all())) {
 *     for (Fill fill : reader) { ... }
 * }
 * }</pre>
 *
 * <p>After a {@link GapException}, a {@link RewoundException} or any other {@link LedgerException}, reading may
 * continue. One thread at a time may read, and any thread may close the reader. The reader holds a connection until it
 * is closed or the scan ends.
 *
 * @param <T> the type of the records
 */
public sealed class StreamReader<T> implements Iterable<T>, AutoCloseable permits StreamConsumer {
    /** A poll looks for records behind steps that have none. A filter on a busy stream can have those without end. */
    private static final long CHECKPOINT_GRACE = 20 * Waits.MILLISECOND;
    /** How soon a waiting reader sees that it was stopped. */
    private static final long STOP_CHECK = 100 * Waits.MILLISECOND;
    /** How long even the shortest poll waits for a commit, for strings or for a connection. */
    private static final long RESPONSE_GRACE = 100 * Waits.MILLISECOND;

    private final Scanner scanner;
    private final Batch empty;
    private final Codec<T> codec;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final AtomicBoolean released = new AtomicBoolean(); // another reader may have the session
    private volatile boolean stopped;
    private volatile Thread user = Thread.currentThread(); // that has read last
    private LedgerException firstProblem; // which the first read throws
    private int delivered; // records of the batch
    private boolean unfit; // the record after those has failed to decode
    private StepJob job; // whose result no read has taken yet

    StreamReader(Scanner scanner, Codec<T> codec) {
        this.scanner = scanner;
        this.codec = codec;
        empty = new Batch(scanner.batch.schema);
    }

    static <T> StreamReader<T> open(Scanner scanner, Codec<T> codec) {
        StreamReader<T> reader = new StreamReader<>(scanner, codec);
        reader.start();
        return reader;
    }

    /** Takes the first step, which has no records. That fixes the range, and shows a mistake in the scan at once. */
    final void start() {
        scanner.session.lock.lock();
        try {
            boolean standby = false;
            while (!scanner.isAnswered() && !standby) {
                Scanner.State state = scanner.step(Waits.after(Waits.SECOND));
                standby = state == Scanner.State.STANDBY || state == Scanner.State.END;
            }
        } catch (GapException | RewoundException e) {
            firstProblem = e;
        } catch (RuntimeException e) {
            close();
            throw e;
        } finally {
            scanner.session.lock.unlock();
        }
    }

    /**
     * Waits for the next records.
     *
     * @return a batch of at least one record, which the next call overwrites; or null at the end, or once the reader
     *     is closed
     */
    public final Batch next() {
        return read(Waits.FOREVER);
    }

    /**
     * Like {@link #next}, but with a timeout. If the server is silent, it returns about 0.1 seconds late at most.
     *
     * @param limit how long to wait
     * @return as for next, or an empty batch if no record has arrived
     */
    public final Batch poll(Duration limit) {
        return read(Waits.nanos(limit));
    }

    private Batch read(long limit) {
        user = Thread.currentThread();
        if (closed.get()) {
            return null;
        }
        if (stopped) {
            onStop();
            return null;
        }
        if (delivered < current().size()) {
            throw new IllegalStateException("an iteration has stopped within a batch: continue it first");
        }
        if (released.get()) {
            return null;
        }
        Batch batch = fetchAndRelease(limit);
        if (batch == null && stopped && !closed.get()) {
            onStop();
        }
        return batch;
    }

    private Batch fetchAndRelease(long limit) {
        try {
            return fetch(limit);
        } catch (LedgerException e) {
            if (closed.get()) {
                return null;
            }
            throw e;
        } finally {
            delivered = current().size(); // after a failure, the batch is empty or still the last one
            if (job == null && scanner.hasEnded() && !released.getAndSet(true)) {
                closeScanner();
            }
        }
    }

    private Batch fetch(long limit) {
        long deadline = Waits.after(limit);
        Waits.checkInterrupt();
        throwFirstProblem();
        while (isReading()) {
            Scanner.State state = step(Math.min(Waits.left(deadline), STOP_CHECK), limit == Waits.FOREVER);
            if (state == Scanner.State.END) {
                break;
            }
            long grace = state == Scanner.State.CHECKPOINT ? CHECKPOINT_GRACE : 0;
            if (current().size() > 0 || Waits.left(deadline + grace) <= 0) {
                return current();
            }
        }
        return null;
    }

    private Scanner.State step(long span, boolean mayAsk) {
        if (job != null) {
            return finishJob(span);
        }
        long deadline = Waits.after(span);
        scanner.session.lock.lock();
        try {
            Scanner.State state = mayAsk ? scanner.step(deadline) : scanner.stepWithoutAsking(deadline);
            if (state != Scanner.State.MUST_ASK) {
                return state;
            }
        } finally {
            scanner.session.lock.unlock();
        }
        job = new StepJob(scanner, deadline);
        return finishJob(RESPONSE_GRACE);
    }

    private Scanner.State finishJob(long span) {
        Scanner.State state = awaitJob(span);
        if (state == null) {
            return Scanner.State.IDLE;
        }
        job = null;
        return state;
    }

    private Scanner.State awaitJob(long span) {
        try {
            return job.await(span);
        } catch (ExecutionException e) {
            job = null;
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw (RuntimeException) e.getCause();
        }
    }

    /** Waits until no other thread uses the scanner. Records that have arrived are left to the next read. */
    final void awaitScanner() {
        if (job != null) {
            awaitJob(Waits.FOREVER);
        }
    }

    private Batch current() {
        return job == null ? scanner.batch : empty;
    }

    /** {@return the records that remain} All iterators of a reader share its position. */
    @Override
    public final Iterator<T> iterator() {
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                if (delivered < current().size() && isReading()) {
                    return true;
                }
                if (StreamReader.this.next() == null) {
                    return false;
                }
                delivered = 0;
                return true;
            }

            @Override
            public T next() {
                // A record that hasNext has promised comes even if another thread has ended the reader since.
                if (delivered >= current().size() && !hasNext()) {
                    throw new NoSuchElementException();
                }
                unfit = true; // unless the next call returns
                T value = codec.decode(scanner.batch, delivered);
                unfit = false;
                delivered++;
                return value;
            }
        };
    }

    /**
     * Skips a record that does not fit the Java type, after an iterator has thrown at it. Without this call, each
     * further attempt throws at the same record. The skipped record counts as returned, for the cursor and for commits.
     * The iterator throws an {@link UnfitRecordException}, an ArithmeticException for a number that is too large, or
     * whatever the record's constructor throws.
     *
     * @return its sequence number
     * @throws IllegalStateException unless the next record has failed to decode
     */
    public final long skip() {
        if (!unfit) {
            throw new IllegalStateException("no record has failed to decode, so there is none to skip");
        }
        unfit = false;
        long seq = scanner.batch.seq(delivered);
        delivered++;
        return seq;
    }

    /** {@return the position after the records that were returned} Pass it to {@link Scan#resume}. */
    public final Cursor cursor() {
        return positionBefore(delivered);
    }

    /**
     * {@return the position after one record of the last batch}
     *
     * @param record its index in the batch
     */
    public final Cursor cursorAfter(int record) {
        return positionBefore(Objects.checkIndex(record, current().size()) + 1);
    }

    private Cursor positionBefore(int record) {
        throwFirstProblem(); // the scanner is past it, and a saved cursor would hide it
        Cursor position = job == null ? scanner.cursor : job.before;
        if (position == null) {
            throw new IllegalStateException("a standby has no position");
        }
        return job == null ? scanner.cursorBefore(record) : position;
    }

    private void throwFirstProblem() {
        LedgerException problem = firstProblem;
        firstProblem = null;
        if (problem != null) {
            throw problem;
        }
    }

    private boolean isReading() {
        return !stopped && !closed.get();
    }

    final void requestStop() {
        stopped = true;
    }

    /** Runs on the reading thread, before it is told of the end that a stop has caused. */
    void onStop() {}

    final int delivered() {
        return delivered;
    }

    final boolean hasUnseenProblem() {
        return firstProblem != null;
    }

    /** Ends the scan. A thread that is waiting for records sees the end. */
    @Override
    public final void close() {
        closed.set(true);
        if (released.getAndSet(true)) {
            return;
        }
        if (!Thread.currentThread().equals(user) || job != null) {
            scanner.session.close(); // which wakes the user, and keeps the session from being lent again
            return;
        }
        closeScanner();
    }

    private void closeScanner() {
        scanner.session.lock.lock();
        try {
            scanner.close();
        } finally {
            scanner.session.lock.unlock();
        }
    }
}
