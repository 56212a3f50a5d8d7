package com.example.ledger;

import java.util.List;

/** The records of a batch went to several partitions, with different outcomes. */
public final class PartialAppendException extends LedgerException {
    private static final long serialVersionUID = 1;

    /** The outcome of each record. */
    private final Outcome[] outcomes;

    PartialAppendException(LedgerException cause, Outcome[] outcomes) {
        super(cause.reason(), Outcome.PARTLY_STORED, "some partitions have failed: " + cause.getMessage(),
                cause.refusal(), cause);
        this.outcomes = outcomes.clone();
    }

    /** {@return the outcome of each record, in the order of the batch} */
    public List<Outcome> outcomes() {
        return List.of(outcomes);
    }
}
