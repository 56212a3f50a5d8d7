package com.example.ledger;

import java.time.Duration;
import java.util.List;

/** The settings of {@link LedgerStream#producer}. It is immutable: each method returns a changed copy. */
public final class ProducerOptions {
    final boolean takeover;
    final boolean newName;
    final List<String> unique;
    final long window;
    final boolean allowGaps;

    /** Creates the defaults: no takeover, and no unique key. */
    public ProducerOptions() {
        this(false, false, List.of(), 0, false);
    }

    private ProducerOptions(boolean takeover, boolean newName, List<String> unique, long window, boolean allowGaps) {
        this.takeover = takeover;
        this.newName = newName;
        this.unique = unique;
        this.window = window;
        this.allowGaps = allowGaps;
    }

    /** {@return these options with a takeover} It fences all earlier producers of the name, connected or not. */
    public ProducerOptions takeover() {
        return new ProducerOptions(true, newName, unique, window, allowGaps);
    }

    /**
     * {@return these options for a name that has never stored a batch} Use it if the stream mistakes a new name for a
     * forgotten one. If the stream really has forgotten the name, this option can cause duplicates.
     */
    public ProducerOptions newName() {
        return new ProducerOptions(takeover, true, unique, window, allowGaps);
    }

    /**
     * {@return these options with a key that no record of the stream or partition may repeat} A record whose field is
     * empty or 0 has no key. The credential also needs the role read.
     *
     * @param field an ID or integer field
     */
    public ProducerOptions unique(String field) {
        return new ProducerOptions(takeover, newName, List.of(field), window, allowGaps);
    }

    /**
     * {@return these options with a key that is unique within each value of another field}
     *
     * @param scope a field such as the account
     * @param field an ID or integer field
     */
    public ProducerOptions unique(String scope, String field) {
        return new ProducerOptions(takeover, newName, List.of(scope, field), window, allowGaps);
    }

    /**
     * {@return these options with keys that may be used again} Without a window, each batch costs a lookup.
     *
     * @param span a record may repeat a key if its ts is at least this much later than that of the key's earlier record
     */
    public ProducerOptions window(Duration span) {
        return new ProducerOptions(takeover, newName, unique, Waits.nanos(span), allowGaps);
    }

    /** {@return these options with batches accepted although records inside their window were deleted or lost} */
    public ProducerOptions allowGaps() {
        return new ProducerOptions(takeover, newName, unique, window, true);
    }

    long windowIn(Schema schema) {
        long step = schema.unit().toNanos(1);
        return (window + step - 1) / step;
    }
}
