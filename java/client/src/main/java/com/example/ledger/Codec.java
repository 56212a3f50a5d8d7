package com.example.ledger;

/** Converts between values and the records of one schema. It is thread safe. */
interface Codec<T> {
    /** Adds a record. If that fails, the batch may end with a part of it. */
    void encode(T value, Batch batch);

    T decode(Batch batch, int record);

    /** Returns whether a value has the stored integer of a field with decimals, and no BigDecimal. */
    default boolean isScaledInteger(Field field) {
        return false;
    }
}
