package com.example.ledger;

/** The records do not decide some cells of a query. Those are null, and the column note says why. */
public final class IncompleteException extends LedgerException {
    private static final long serialVersionUID = 1;

    /** All rows. */
    private final transient QueryResult result;

    IncompleteException(LedgerException failure, QueryResult result) {
        super(Reason.INCOMPLETE, Outcome.NOT_STORED, failure.getMessage(), failure.refusal(), null);
        this.result = result;
    }

    /** {@return all rows of the query, as the argument partial would give them} */
    public QueryResult result() {
        return result;
    }
}
