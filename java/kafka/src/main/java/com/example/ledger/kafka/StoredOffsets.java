package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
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

    /** Is fateOf for records of any Kafka partitions. It takes the values of their field by sequence number. */
    boolean isAnyUndone(NavigableMap<Long, Long> values) {
        NavigableMap<Long, Long> missing = new TreeMap<>(values);
        Scan range = Scan.all().from(values.firstKey()).to(values.lastKey() + 1).ignoreAmendments();
        try (StreamReader<?> reader = member.scan(range.where("seq in ?", values.keySet()))) {
            Consumer<GapException> dropped = gap -> missing.subMap(gap.from(), gap.to()).clear();
            for (Batch read = next(reader, dropped); read != null; read = next(reader, dropped)) {
                for (int i = 0; i < read.size(); i++) {
                    missing.remove(read.seq(i), read.getUnscaled(i, field));
                }
            }
        } catch (LedgerException e) {
            if (e.reason() != LedgerException.Reason.INVALID) { // which means that the stream ends before them
                throw e;
            }
        }
        return !missing.isEmpty();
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
        return next(reader, gap -> {});
    }

    private static Batch next(StreamReader<?> reader, Consumer<GapException> passed) {
        while (true) {
            try {
                return reader.next();
            } catch (GapException gap) {
                passed.accept(gap); // the reader continues after it
            }
        }
    }
}
