package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Reads the offsets of one Kafka partition from one Ledger partition. It looks at no other field, so a lost dictionary
 * does not stop it, and it continues after gaps.
 */
record StoredOffsets(LedgerStream<?> member, Field field, Origins origins) {
    /** What has become of a record that was stored. */
    enum Fate {
        PRESENT,
        /** Retention or a repair has taken it. */
        DROPPED,
        /** The stream has gone back to before it. */
        UNDONE
    }

    /** The record of a message. */
    record Stored(long seq, long offset) {}

    /** Returns nothing if the record is no message of this partition. It throws a GapException if that is gone. */
    Optional<Stored> at(long seq) {
        try (StreamReader<?> reader = member.scan(notBelow(Scan.all().from(seq).to(seq + 1), 0))) {
            return Optional.ofNullable(reader.next()).map(read -> storedIn(read, 0));
        } catch (LedgerException e) {
            if (e.reason() != LedgerException.Reason.INVALID) {
                throw e;
            }
            return Optional.empty(); // the stream ends before it
        }
    }

    Fate fateOf(long seq, long offset) {
        try {
            return at(seq).equals(Optional.of(new Stored(seq, offset))) ? Fate.PRESENT : Fate.UNDONE;
        } catch (GapException gap) {
            return Fate.DROPPED;
        }
    }

    boolean isEmpty() {
        try (StreamReader<?> reader = member.scan(notBelow(Scan.all(), 0).reverse().limit(1))) {
            return next(reader) == null;
        }
    }

    /** Passes on the records of a range whose offsets are not below one. */
    void read(Scan range, long least, Consumer<Stored> found) {
        each(notBelow(range, least), (batch, record) -> found.accept(storedIn(batch, record)));
    }

    /** Passes on the records from a sequence number on whose offsets are from least up to end. */
    void read(long seq, long least, long end, Consumer<Stored> found) {
        each(between(Scan.all().from(seq), least, end), (batch, record) -> found.accept(storedIn(batch, record)));
    }

    void each(Scan scan, ObjIntConsumer<Batch> found) {
        try (StreamReader<?> reader = member.scan(scan)) {
            for (Batch read = next(reader); read != null; read = next(reader)) {
                for (int i = 0; i < read.size(); i++) {
                    found.accept(read, i);
                }
            }
        }
    }

    Stored storedIn(Batch batch, int record) {
        return new Stored(batch.seq(record), origins.offsetOf(batch.getLong(record, field)));
    }

    private Scan notBelow(Scan range, long least) {
        return between(range, least, Origins.OFFSET_MAX + 1);
    }

    Scan between(Scan range, long least, long end) {
        String condition = field.name() + " > ? && " + field.name() + " <= ?";
        return range.where(condition, origins.valueOf(least - 1), origins.valueOf(end - 1)).ignoreAmendments();
    }

    private static Batch next(StreamReader<?> reader) {
        while (true) {
            try {
                return reader.next();
            } catch (GapException gap) {
                // The reader continues after it.
            }
        }
    }
}
