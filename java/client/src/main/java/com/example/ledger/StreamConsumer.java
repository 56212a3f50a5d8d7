package com.example.ledger;

import com.example.ledger.LedgerException.Reason;

/**
 * A reader that follows a stream from a position that the server stores under a name. A batch is committed when the
 * caller asks for the records after it, so every record is delivered at least once. Closing commits nothing: see
 * {@link #stop}.
 *
 * <p>The name is exclusive. While another reader holds it, this one waits as a standby, and then continues from the
 * committed position. A reader loses the name when its connection breaks or the cluster's leader changes, and then
 * becomes a standby again. The batch that it was handling may also go to its successor. If an operator resets the
 * consumer, the reader continues at the new position.
 *
 * @param <T> the type of the records
 */
public final class StreamConsumer<T> extends StreamReader<T> {
    private final Subscription subscription;

    StreamConsumer(Subscription subscription, Codec<T> codec) {
        super(subscription, codec);
        this.subscription = subscription;
    }

    /**
     * Makes {@link #commit} the only call that moves the position forward. Call it before the first read.
     *
     * @return this consumer
     */
    public StreamConsumer<T> manualCommit() {
        subscription.manual = true;
        return this;
    }

    /**
     * Ends the reading thread's loop after the record or batch that it is handling. That thread then commits what was
     * returned, unless commits are manual. The consumer keeps its name until it is closed. Any thread may call this,
     * and it does not wait.
     */
    public void stop() {
        requestStop();
    }

    @Override
    void onStop() {
        if (subscription.manual) {
            return;
        }
        awaitScanner();
        if (!subscription.hasUncommitted(delivered())) {
            return;
        }
        try {
            commit();
        } catch (LedgerException e) {
            boolean isAnothers = e.reason() == Reason.CONSUMER_BUSY || e.reason() == Reason.CONSUMER_MOVED;
            if (!isAnothers) {
                throw e;
            }
        }
    }

    /**
     * Commits the records that were returned, without waiting for more.
     *
     * @throws LedgerException with the reason CONSUMER_BUSY or CONSUMER_MOVED if another reader holds the name, or
     *     another client has moved the position
     */
    public void commit() {
        if (hasUnseenProblem()) { // no record was returned yet
            return;
        }
        awaitScanner();
        subscription.session.lock.lock();
        try {
            subscription.commit(delivered());
        } finally {
            subscription.session.lock.unlock();
        }
    }
}
