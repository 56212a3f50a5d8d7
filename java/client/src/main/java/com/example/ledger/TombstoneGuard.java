package com.example.ledger;

/**
 * Makes a consumer of one compacted partition notice the deletions that it has missed. A position alone does not say
 * which records a consumer has, so the guard stores a horizon before it gets any. See docs/spec/format-compaction.md.
 */
final class TombstoneGuard {
    private final Position position;
    private final boolean compacted;
    private final long first; // where the partition starts
    private long horizon; // as stored, or 0

    TombstoneGuard(Connection c, Position position) {
        this.position = position;
        Cursor empty = Scanner.rangeOf(c, position.part, Scan.all().to(0).ignoreAmendments());
        compacted = empty.get(0, Cursor.HORIZON) == Wire.ANY;
        first = empty.next(0);
        horizon = position.horizon;
    }

    /** Runs before the consumer gets the step that leads from its position to a span. */
    void beforeStep(Connection c, long next, long spanHorizon) {
        long committed = position.next;
        if (!compacted || next <= committed) {
            return;
        }
        // A scan from the start assumes a reader without records, and takes the horizon of the newest base. If the
        // consumer has records from before that, a scan from the first tombstone that it needs makes the check.
        long needed = Math.max(committed, horizon);
        if (horizon != 0 && needed < spanHorizon) {
            Scanner.rangeOf(c, position.part, Scan.all().from(needed).follow());
        }
        // Without a base file, the record after the first one may already be a tombstone for it.
        long wanted = Math.max(spanHorizon, first + 1);
        boolean firstRecords = horizon == 0 && wanted > committed;
        boolean olderBase = horizon > Math.max(wanted, committed); // on a node that lags
        if (firstRecords || olderBase) {
            position.run(c, Position.COMMIT, committed, wanted);
            horizon = wanted;
        }
    }

    /** Notes that the consumer was reset, which clears its horizon. */
    void reset() {
        horizon = 0;
    }
}
