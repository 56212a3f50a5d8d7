package com.example.ledger;

import java.time.Duration;

/** The outcome of a batch that {@link Producer#submit} has taken. It is thread safe. */
public final class Receipt {
    // The pipeline's lock guards these.
    boolean done;
    long first;
    LedgerException failure;

    private final Pipeline pipeline;

    Receipt(Pipeline pipeline) {
        this.pipeline = pipeline;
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
     * Is {@link #await()} with a limit, after which the batch is in doubt and stays on its way.
     *
     * @param limit how long to wait
     * @return the sequence number of its first record
     */
    public long await(Duration limit) {
        return pipeline.await(this, Waits.nanos(limit));
    }
}
