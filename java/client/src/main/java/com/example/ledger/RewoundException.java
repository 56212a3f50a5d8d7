package com.example.ledger;

/** After a restore or a power loss, sequence numbers that were read belong to other records. A reader can continue. */
public final class RewoundException extends LedgerException {
    private static final long serialVersionUID = 1;

    /** The first sequence number that was reused. */
    private final long to;

    RewoundException(long to, String message) {
        super(Reason.REWOUND, message);
        this.to = to;
    }

    /** {@return the first sequence number that was reused, at which the reader continues} */
    public long to() {
        return to;
    }
}
