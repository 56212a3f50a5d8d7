package com.example.ledger.kafka;

import com.example.ledger.Cursor;
import com.example.ledger.Scan;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * The source's offsets, as Connect stores them and its REST API shows them. A task writes a cursor, which notices a
 * rewind. An operator writes the sequence number at which to continue.
 */
final class SourceOffsets {
    private static final String STREAM = "stream";
    private static final String CURSOR = "cursor";
    private static final String SEQ = "seq";

    /** An offset as the scan that continues there, and its first sequence number. */
    record Position(Scan scan, long next) {}

    private SourceOffsets() {}

    /** Returns the source partition of a plain stream or one partition. */
    static Map<String, String> partition(String member) {
        return Map.of(STREAM, member);
    }

    static void checkPartition(Map<String, ?> partition, String stream) {
        String member = partition == null ? "" : String.valueOf(partition.get(STREAM));
        boolean isOfStream = member.equals(stream) || member.startsWith(stream + "@");
        if (!isOfStream || partition.size() != 1) {
            throw new ConnectException(partition + " is not a partition such as {\"stream\": \"" + stream + "\"}");
        }
    }

    static Map<String, String> of(Cursor cursor) {
        return Map.of(CURSOR, cursor.toString());
    }

    static Map<String, Long> of(long next) {
        return Map.of(SEQ, next);
    }

    static Position parse(Map<String, ?> offset) {
        if (offset.keySet().equals(Set.of(CURSOR)) && offset.get(CURSOR) instanceof String text) {
            Cursor cursor = Cursor.parse(text);
            return new Position(Scan.all().resume(cursor), cursor.next(0));
        }
        Object seq = offset.get(SEQ);
        if (offset.size() == 1 && (seq instanceof Long || seq instanceof Integer)) {
            long next = ((Number) seq).longValue();
            return new Position(Scan.all().from(next), next);
        }
        throw new ConnectException(offset + " is not an offset such as {\"seq\": 1200}");
    }
}
