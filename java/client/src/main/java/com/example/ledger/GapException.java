package com.example.ledger;

/** Records were deleted or lost. A reader can continue after them. */
public final class GapException extends LedgerException {
    private static final long serialVersionUID = 1;

    /** The first missing record. */
    private final long from;
    /** The end of the missing records. */
    private final long to;

    GapException(long from, long to, String why) {
        super(Reason.GAP, "records [" + from + ", " + to + ") are missing: " + why);
        this.from = from;
        this.to = to;
    }

    /** {@return the sequence number of the first missing record} */
    public long from() {
        return from;
    }

    /** {@return the sequence number after the last missing record} */
    public long to() {
        return to;
    }
}
