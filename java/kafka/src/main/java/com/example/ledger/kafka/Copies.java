package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Scan;
import com.example.ledger.kafka.StoredOffsets.Stored;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The records with a Kafka partition's offsets that follow the last records of its lanes. An operator has copied them
 * after a restore, or a migration has moved them. But a bust that was made from a fill has that fill's offset too. So
 * such a record stands for a message only if it has all its values.
 */
final class Copies {
    /** The records of so many offsets are in memory at a time. */
    private static final int WINDOW = 1 << 14;

    private record Copy(Lane lane, Stored record) {}

    private final Map<Lane, Long> firstSeqs = new HashMap<>();
    private final Map<List<Object>, Copy> byValues = new HashMap<>();
    private long first = Long.MAX_VALUE;
    private long end;
    private long windowEnd;

    /** Finds those from an offset on. */
    Copies(List<Lane> lanes, long least) {
        for (Lane lane : lanes) {
            if (lane.isEmpty()) {
                continue;
            }
            lane.stored().read(Scan.all().from(lane.mark().seq() + 1), least, record -> {
                firstSeqs.putIfAbsent(lane, record.seq());
                first = Math.min(first, record.offset());
                end = Math.max(end, record.offset() + 1);
            });
        }
    }

    /** Returns the lowest of their offsets, or -1. */
    long first() {
        return end == 0 ? -1 : first;
    }

    /** Reports whether a message's record is among them, and then makes it its lane's last. Offsets must ascend. */
    boolean adopt(long offset, Batch from, int record) {
        if (offset >= end) {
            return false;
        }
        if (offset >= windowEnd) {
            load(offset);
        }
        Copy copy = byValues.remove(valuesOf(from, record));
        if (copy != null) {
            copy.lane.adopt(copy.record);
        }
        return copy != null;
    }

    private void load(long offset) {
        byValues.clear();
        windowEnd = Math.min(end, offset + WINDOW);
        firstSeqs.forEach((lane, seq) -> {
            StoredOffsets stored = lane.stored();
            stored.each(stored.between(Scan.all().from(seq), offset, windowEnd), (batch, record) ->
                    byValues.putIfAbsent(valuesOf(batch, record), new Copy(lane, stored.storedIn(batch, record))));
        });
    }

    /** They include the offset, but not ts, which a stream may set itself. */
    private static List<Object> valuesOf(Batch batch, int record) {
        List<Object> values = new ArrayList<>();
        for (Field field : batch.schema().fields()) {
            Object value = batch.get(record, field);
            values.add(value instanceof String text ? Normalizer.normalize(text, Normalizer.Form.NFC) : value);
        }
        return values;
    }
}
