package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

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

    /** The record with the highest offset. */
    static final class Highest {
        long end; // the offset after it, or 0
        long seq = -1;
        private long gapEnd; // of the last gap that the search has met

        /** Reports whether later records are gone, which may have had higher offsets. */
        boolean precedesGap() {
            return gapEnd > seq + 1;
        }
    }

    Fate fateOf(long seq, long offset) {
        try (StreamReader<?> reader = member.scan(Scan.all().from(seq).to(seq + 1).ignoreAmendments())) {
            Batch read = reader.next();
            boolean isThere = read != null && read.getLong(0, field) == origins.valueOf(offset);
            return isThere ? Fate.PRESENT : Fate.UNDONE;
        } catch (GapException gap) {
            return Fate.DROPPED;
        } catch (LedgerException e) {
            if (e.reason() != LedgerException.Reason.INVALID) {
                throw e;
            }
            return Fate.UNDONE; // the stream ends before it
        }
    }

    /**
     * Searches a range backward. The newest record need not have the highest offset: a bust that another program has
     * made from a copy of a fill has that fill's. So each find is followed by a search for a higher one before it.
     */
    Highest highest(Scan range) {
        Highest highest = new Highest();
        Scan rest = range;
        while (true) {
            try (StreamReader<?> reader = member.scan(notBelow(rest, highest.end).reverse().limit(1))) {
                Batch read = next(reader, gap -> highest.gapEnd = Math.max(highest.gapEnd, gap.to()));
                if (read == null) {
                    return highest;
                }
                highest.end = origins.offsetOf(read.getLong(0, field)) + 1;
                highest.seq = read.seq(0);
            }
            rest = range.to(highest.seq + 1);
        }
    }

    /** Passes on the offsets that are not below one. */
    void read(long least, LongConsumer found) {
        Consumer<GapException> skip = gap -> {};
        try (StreamReader<?> reader = member.scan(notBelow(Scan.all(), least))) {
            for (Batch read = next(reader, skip); read != null; read = next(reader, skip)) {
                for (int i = 0; i < read.size(); i++) {
                    found.accept(origins.offsetOf(read.getLong(i, field)));
                }
            }
        }
    }

    private Scan notBelow(Scan range, long least) {
        String condition = field.name() + " > ? && " + field.name() + " <= ?";
        return range.where(condition, origins.valueOf(least - 1), origins.last()).ignoreAmendments();
    }

    private static Batch next(StreamReader<?> reader, Consumer<GapException> onGap) {
        while (true) {
            try {
                return reader.next();
            } catch (GapException gap) {
                onGap.accept(gap);
            }
        }
    }
}
