package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds where the source continues in a migrated copy, which has its consumer but no offset under its own name. An
 * operator who deletes the offsets leaves the same state, and wants all records again. But only a migration leaves an
 * offset for another stream.
 */
record Migrations(Ledger ledger, SourceSettings settings, OffsetStorageReader offsets) {
    private static final Logger LOG = LoggerFactory.getLogger(Migrations.class);

    /** Returns the offset for a plain stream or a partition that has none, or null to begin at its oldest record. */
    Map<String, ?> inheritedOffset(LedgerStream<?> member) {
        long position = member.position(settings.consumer).get().orElse(-1);
        if (position < 0) {
            return null;
        }
        List<String> earlier = ledger.streams().stream().filter(this::wasRead).toList();
        if (earlier.isEmpty()) {
            if (position > 0) {
                LOG.warn("{} has no offset, so all its records are sent, although its consumer is at {}. After a "
                        + "migration, stop the connector and set its offset", member.name(), position);
            }
            return null;
        }
        for (String name : earlier) {
            position = Math.max(position, sharedEnd(name, member)); // the consumer lags behind Kafka's commits
        }
        LOG.warn("{} is taken for a migrated copy of {}, and continues at {}", member.name(), earlier, position);
        return SourceOffsets.of(position);
    }

    private boolean wasRead(String name) {
        boolean isOwn = name.equals(settings.stream) || settings.stream.startsWith(name + "@");
        return !isOwn && (committed(name) != null || committed(name + "@0") != null);
    }

    private Map<String, ?> committed(String member) {
        return offsets.offset(SourceOffsets.partition(member));
    }

    /** Returns the offset of a plain stream if a plain copy has the same record before it, and otherwise 0. */
    private long sharedEnd(String name, LedgerStream<?> copy) {
        Map<String, ?> offset = committed(name);
        long end = offset == null ? 0 : SourceOffsets.parse(offset).next();
        if (end == 0 || copy.name().contains("@")) {
            return 0;
        }
        Object time = timeBefore(ledger.open(name), end);
        return time != null && time.equals(timeBefore(copy, end)) ? end : 0;
    }

    /** Returns null if the stream lacks the record. */
    private static Object timeBefore(LedgerStream<?> stream, long end) {
        try (StreamReader<?> reader = stream.scan(Scan.all().from(end - 1).to(end).ignoreAmendments())) {
            Batch batch = reader.next();
            return batch == null ? null : batch.get(0, stream.schema().field("ts"));
        } catch (LedgerException e) {
            if (Failures.passes(e)) {
                throw e;
            }
            return null;
        }
    }
}
