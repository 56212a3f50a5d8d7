package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The numbered batches of one producer, and the threads that wait for them. It is thread safe.
 *
 * <p>While the queue has batches, one thread drives the {@link Sender}. That is the caller of {@link #append} if it
 * finds nobody driving, which spares it two handovers between threads. Otherwise it is the pipeline's own thread.
 */
final class Pipeline {
    private static final int BATCH_BYTES_MAX = Wire.BODY_MAX - 28;

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition(); // batches were settled
    private final Target target;
    private final Claim claim;
    private final BatchQueue queue;
    private final Sender sender;

    private boolean driven;
    private volatile boolean handedOver; // to the background thread, which has not yet begun to drive
    private Thread background;
    private boolean closing;
    private Receipt spare;
    private Executor callbacks; // its one thread ends when it is idle

    Pipeline(Nodes nodes, Claim claim, Symbols symbols) {
        this.claim = claim;
        target = claim.target;
        queue = new BatchQueue(target.schema);
        sender = new Sender(nodes.newSession(), lock, queue, claim, symbols);
    }

    /** Claims the producer's name, and returns its newest batch number. */
    long open() {
        lock.lock();
        sender.session.lock.lock();
        try {
            sender.restartClock();
            while (!claim.wasOpened() && queue.failure == null) {
                sender.step();
            }
            throwFailure();
            return queue.acknowledged;
        } finally {
            sender.session.lock.unlock();
            lock.unlock();
        }
    }

    static void checkSchema(Target target, Batch batch) {
        if (!batch.schema.equals(target.schema)) {
            if (batch.schema.owns(target.schema.time)) {
                throw new IllegalArgumentException(
                        "the batch lacks the meanings that " + target.name + " states: create it from that stream");
            }
            throw new IllegalArgumentException(
                    "the batch has the schema " + batch.schema + ", and " + target.name + " has " + target.schema);
        }
    }

    /** Refuses a batch that no pipeline of a stream could send. */
    static void check(Target target, Batch batch) {
        checkSchema(target, batch);
        if (batch.size() == 0) {
            throw new IllegalArgumentException("the batch is empty");
        }
        if (batch.size() > limit(target)) {
            throw new IllegalArgumentException(
                    "the batch has " + batch.size() + " records, and the limit is " + limit(target));
        }
    }

    static int limit(Target target) {
        return Math.min(target.batchMax, BATCH_BYTES_MAX / target.schema.width);
    }

    /** Takes a batch whose symbols are resolved. The receipt may be null. */
    void send(Batch batch, Receipt receipt) {
        lock.lock();
        try {
            if (enqueue(batch, receipt)) {
                handOver();
            }
        } finally {
            lock.unlock();
        }
    }

    /** Is send and await. */
    long append(Batch batch) {
        lock.lock();
        try {
            Receipt receipt = spare == null ? new Receipt(this) : spare;
            spare = null;
            if (enqueue(batch, receipt)) {
                drive(receipt);
            }
            long first = outcomeOf(receipt, Waits.FOREVER);
            receipt.done = false;
            spare = receipt;
            return first;
        } finally {
            lock.unlock();
        }
    }

    /** Reports whether the caller has become the driver. */
    private boolean enqueue(Batch batch, Receipt receipt) {
        Waits.checkInterrupt();
        while (queue.isFull()) {
            waitForChange(Waits.FOREVER, Outcome.NOT_STORED);
        }
        if (queue.failure != null) {
            throw refusal();
        }
        if (closing) {
            throw closed();
        }
        queue.add(batch, receipt);
        if (driven) {
            sender.notice();
            return false;
        }
        driven = true;
        sender.restartClock();
        return true;
    }

    /** A named producer's caller needs the reason. An anonymous one's only needs to know that it may try again. */
    private LedgerException refusal() {
        return claim.isAnonymous() ? queue.aborted() : queue.cause.with(Outcome.NOT_STORED);
    }

    /** Drives until a receipt is done, or with null until the queue is empty. An interrupt ends it early. */
    private void drive(Receipt awaited) {
        sender.session.lock.lock();
        try {
            while (awaited == null ? !queue.isEmpty() : !awaited.done) {
                long before = queue.head;
                sender.step();
                if (queue.head != before) {
                    changed.signalAll();
                }
            }
        } catch (LedgerException interrupt) {
            changed.signalAll();
        } catch (RuntimeException | Error e) { // a malformed response or a bug must not leave callers waiting
            queue.fail(new LedgerException(Reason.OTHER, Outcome.NOT_STORED, e.toString(), null, e));
            changed.signalAll();
        } finally {
            sender.session.lock.unlock();
        }
        if (queue.failure != null) {
            release();
        }
        driven = !queue.isEmpty();
        if (driven) {
            handOver();
        }
    }

    private void handOver() {
        handedOver = true;
        if (background == null) {
            background = Waits.daemon("ledger-producer-" + target.name, this::runBackground);
            background.start();
        }
        LockSupport.unpark(background);
    }

    private void runBackground() {
        boolean ended = false;
        while (!ended) {
            if (!handedOver) {
                LockSupport.park(this);
            }
            Thread.interrupted(); // only the end of the pipeline ends this thread
            lock.lock();
            try {
                if (handedOver) {
                    handedOver = false;
                    drive(null);
                }
                ended = queue.failure != null;
            } finally {
                lock.unlock();
            }
        }
    }

    long await(Receipt receipt, long limit) {
        lock.lock();
        try {
            return outcomeOf(receipt, limit);
        } finally {
            lock.unlock();
        }
    }

    CompletableFuture<Long> future(Receipt receipt) {
        lock.lock();
        try {
            if (receipt.future == null) {
                receipt.future = new CompletableFuture<>();
                if (receipt.done) {
                    complete(receipt);
                }
            }
            return receipt.future;
        } finally {
            lock.unlock();
        }
    }

    /** Has another thread complete the future of a receipt that is done. The caller holds the lock. */
    void complete(Receipt receipt) {
        if (callbacks == null) {
            callbacks = new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
                    work -> Waits.daemon("ledger-receipts-" + target.name, work));
        }
        callbacks.execute(() -> {
            try {
                if (!receipt.future.isDone()) { // a cancelled future reports no refusal, so flush still must
                    receipt.future.complete(receipt.await());
                }
            } catch (LedgerException e) {
                receipt.future.completeExceptionally(e);
            }
        });
    }

    long number(Receipt receipt) {
        lock.lock();
        try {
            return receipt.done ? receipt.number : queue.acknowledged + 1 + (receipt.ticket - queue.head);
        } finally {
            lock.unlock();
        }
    }

    private long outcomeOf(Receipt receipt, long limit) {
        long left = limit;
        while (!receipt.done) {
            left = waitForChange(left, Outcome.IN_DOUBT);
        }
        if (receipt.failure != null) {
            queue.unreported.remove(receipt);
            throw receipt.failure.with(receipt.failure.outcome());
        }
        return receipt.first;
    }

    /** Returns what is left of a span. If the wait fails, the caller's batch has the given outcome. */
    @SuppressWarnings("WaitNotInLoop") // the callers loop
    private long waitForChange(long span, Outcome outcome) {
        if (span <= 0) {
            throw new LedgerException(Reason.TIMEOUT, "the wait for " + target.name + " has timed out").with(outcome);
        }
        try {
            return changed.awaitNanos(span);
        } catch (InterruptedException e) {
            throw Waits.interrupted().with(outcome);
        }
    }

    /** Waits until the batches so far are settled, and throws the failure of the pipeline. */
    void drain(long limit, Outcome ifWaitFails) {
        lock.lock();
        try {
            throwFailure();
            long end = queue.tail;
            long left = limit;
            while (queue.head < end) {
                left = waitForChange(left, ifWaitFails);
            }
            if (queue.failedAt < end) { // another thread's close, or its later batch, says nothing about these
                throwFailure();
            }
        } finally {
            lock.unlock();
        }
    }

    private void throwFailure() {
        if (queue.failure != null) {
            throw queue.failure.with(queue.failure.outcome());
        }
    }

    /** Is drain that also throws the refusals that no caller had seen when it began. */
    void flush(long limit) {
        lock.lock();
        try {
            long end = queue.tail;
            List<Receipt> seen = new ArrayList<>(queue.unreported);
            queue.flushes.put(Thread.currentThread(), seen);
            drain(limit, Outcome.IN_DOUBT);
            seen.removeIf(refused -> refused.ticket >= end); // those are left to the flush of whoever has sent them
            LedgerException first = null;
            for (Receipt refused : seen) {
                queue.unreported.remove(refused);
                if (first == null) {
                    first = refused.failure.with(Outcome.NOT_STORED);
                } else {
                    first.addSuppressed(refused.failure);
                }
            }
            if (first != null) {
                throw first;
            }
        } finally {
            queue.flushes.remove(Thread.currentThread());
            lock.unlock();
        }
    }

    long acknowledged() {
        lock.lock();
        try {
            return queue.acknowledged;
        } finally {
            lock.unlock();
        }
    }

    /** Takes no more batches, flushes, and frees the name. A later call only joins the wait of the first. */
    void close(long limit) {
        lock.lock();
        try {
            if (!closing || !queue.isEmpty()) {
                closing = true;
                flush(limit);
            }
        } finally {
            lock.unlock();
            abandon();
        }
    }

    /** Ends the pipeline without waiting for its batches. */
    void abandon() {
        lock.lock();
        try {
            queue.fail(closed());
            changed.signalAll();
            release();
        } finally {
            lock.unlock();
        }
    }

    private void release() {
        sender.session.close();
        LockSupport.unpark(background);
    }

    private LedgerException closed() {
        return new LedgerException(Reason.CLOSED, "the producer of " + target.name + " is closed");
    }
}
