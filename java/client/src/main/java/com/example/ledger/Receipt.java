package com.example.ledger;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The outcome of a batch that {@link Producer#submit} has taken. It is thread safe. */
public final class Receipt {
    // The pipeline's lock guards these.
    boolean done;
    long first;
    LedgerException failure;
    long ticket;
    long number;
    CompletableFuture<Long> future; // null until a caller asks

    private final Pipeline pipeline;

    Receipt(Pipeline pipeline) {
        this.pipeline = pipeline;
    }

    /**
     * {@return the result of {@link #await()}, without waiting} One thread for each producer completes these futures,
     * in the order of the batches. A slow callback delays later callbacks, but never the connection. A callback may use
     * the producer, but must not wait for a later future. Cancelling the future does not withdraw the batch. Flush and
     * close do not wait for callbacks, so join the future of the last callback before the JVM exits.
     */
    public CompletableFuture<Long> future() {
        return pipeline.future(this);
    }

    /**
     * {@return the batch's number under the producer's name, or 0 if it is known not to be stored} A refused batch uses
     * no number, so the number of a pending batch falls whenever an earlier batch is refused. A batch that has ended in
     * doubt is stored if its number is at most {@link Producer#newest} after a takeover.
     */
    public long number() {
        return pipeline.number(this);
    }

    /** Is called with the pipeline's lock. */
    void settle(long firstRecord, long batchNumber, LedgerException outcome) {
        done = true;
        first = firstRecord;
        number = batchNumber;
        failure = outcome;
        if (future != null) {
            pipeline.complete(this);
        }
    }

    /**
     * Waits until the batch is as durable as the stream promises.
     *
     * @return the sequence number of its first record
     * @throws LedgerException with the batch's outcome
     */
    public long await() {
        return pipeline.await(this, Waits.FOREVER);
    }

    /**
     * Like {@link #await()}, but with a timeout. After a timeout, the batch is in doubt, and the producer keeps sending
     * it.
     *
     * @param limit how long to wait
     * @return the sequence number of its first record
     */
    public long await(Duration limit) {
        return pipeline.await(this, Waits.nanos(limit));
    }
}
