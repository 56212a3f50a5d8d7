package com.example.ledger;

/** A batch repeats a key of {@link ProducerOptions#unique}. None of it is stored, and the producer continues. */
public final class DuplicateKeyException extends LedgerException {
    private static final long serialVersionUID = 1;

    /** The record that repeats a key. */
    private final int index;

    DuplicateKeyException(int index, String message) {
        super(Reason.DUPLICATE_KEY, message);
        this.index = index;
    }

    /** {@return the index in the batch of the first record that repeats a key} */
    public int index() {
        return index;
    }

    @Override
    LedgerException with(Outcome batch) {
        return new DuplicateKeyException(index, getMessage());
    }
}
