package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** The backoff of one operation, which gives up when it has failed for the client's timeout without progress. */
final class Retry {
    private final Session session;
    private int failures;
    private long deadline;

    Retry(Session session) {
        this.session = session;
    }

    void progress() {
        failures = 0;
        session.resetPatience();
    }

    /** Prepares another attempt after a transient failure. */
    void pause(LedgerException failure) {
        session.checkOpen();
        session.leave(failure);
        if (failures == 0) { // the first retry is at once, because the failure often names the leader
            Nodes.LOG.log(Level.DEBUG, "retrying after: {0}", failure.getMessage());
            deadline = Waits.after(session.nodes.timeout);
            failures++;
            return;
        }
        if (Waits.left(deadline) <= 0) {
            failures = 0;
            throw giveUp(failure);
        }
        long longest = (5 * Waits.MILLISECOND) << Math.min(failures, 5);
        failures++;
        Waits.sleep(ThreadLocalRandom.current().nextLong(longest / 2, longest));
    }

    LedgerException giveUp(LedgerException failure) {
        String reasons = session.nodes.outage.explain(failure);
        String message = "gave up after " + Duration.ofNanos(session.nodes.timeout) + ": " + reasons;
        return new LedgerException(Reason.UNAVAILABLE, Outcome.NOT_STORED, message, null, failure);
    }
}
