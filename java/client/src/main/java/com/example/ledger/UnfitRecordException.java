package com.example.ledger;

/** A stored record has a value that its Java enum lacks. {@link StreamReader#skip} continues after it. */
public final class UnfitRecordException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    UnfitRecordException(String message) {
        super(message);
    }
}
