package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.ConsumerPosition;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.RewoundException;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;

/** Follows a plain stream or one partition for the source, and moves its consumer behind Kafka's commits. */
final class Tail implements AutoCloseable {
    /** A poll, which is usually one transaction, stops gathering at so many messages. */
    static final int MESSAGES_MAX = 8192;

    final Map<String, String> partition;

    private final SourceSettings settings;
    private final LedgerStream<?> member;
    private final Structs structs;
    private final ConsumerPosition consumer;
    private final StreamReader<?> reader;

    private Batch batch;
    private int taken; // records of the batch
    private long next; // the sequence number after those
    private long held; // the consumer's position
    private RuntimeException failure; // which follows the messages that were returned

    /** Continues after an offset, or with null begins at the oldest record. */
    Tail(SourceSettings settings, LedgerStream<?> member, Map<String, ?> offset) {
        this.settings = settings;
        this.member = member;
        partition = SourceOffsets.partition(member.name());
        structs = new Structs(member.schema());
        consumer = member.position(settings.consumer);
        batch = member.newBatch();
        Scan scan = offset == null ? Scan.all() : SourceOffsets.parse(offset).scan();
        reader = member.scan(scan.follow().ignoreAmendments());
        try {
            next = reader.cursor().next(0);
            startConsumer(offset == null);
        } catch (RuntimeException e) {
            reader.close();
            throw explained(e);
        }
    }

    /** Before Kafka has an offset, only the consumer remembers where an earlier task has begun. */
    private void startConsumer(boolean isFirstRun) {
        OptionalLong position = consumer.get();
        if (isFirstRun && position.orElse(next) < next) {
            throw stop("the records [" + position.getAsLong() + ", " + next + ") are missing", next, null);
        }
        held = position.orElse(next);
        if (position.isEmpty() || held > next) { // an operator has set the offset back
            consumer.reset(next);
            held = next;
        }
    }

    /** Returns the messages that are waiting. The limit is for the first, so there may be none. */
    List<SourceRecord> poll(Duration limit) {
        List<SourceRecord> messages = new ArrayList<>();
        try {
            while (failure == null && messages.size() < MESSAGES_MAX
                    && hasRecord(messages.isEmpty() ? limit : Duration.ZERO)) {
                messages.add(message(taken));
                next = batch.seq(taken) + 1;
                taken++;
            }
        } catch (RuntimeException e) {
            failure = explained(e); // its remedy would skip the gathered messages, so they go first
        }
        if (failure != null && messages.isEmpty()) {
            throw failure;
        }
        return messages;
    }

    private boolean hasRecord(Duration limit) {
        if (taken == batch.size()) {
            batch = reader.poll(limit);
            taken = 0;
        }
        return taken < batch.size();
    }

    private SourceRecord message(int record) {
        Struct value = structs.of(batch, record);
        boolean hasKey = !settings.keyField.isEmpty();
        Schema keySchema = hasKey ? structs.schema.field(settings.keyField).schema() : null;
        Object key = hasKey ? value.get(settings.keyField) : null;
        Map<String, String> offset = SourceOffsets.of(reader.cursorAfter(record));
        SourceRecord message =
                new SourceRecord(partition, offset, settings.topic, keySchema, key, structs.schema, value);
        message.headers().addString("ledger.stream", member.name()); // in which seq counts
        return message;
    }

    /** Reports whether the consumer holds records that were returned. */
    boolean isHolding() {
        return held < next;
    }

    /** Lets retention have the records before an offset that Kafka has committed. */
    void release(Map<String, ?> committed) {
        long end = Math.min(next, SourceOffsets.parse(committed).next());
        if (end <= held) {
            return;
        }
        try {
            consumer.commit(end);
        } catch (LedgerException e) {
            // A task that was frozen finds that its successor has released more.
            boolean isOvertaken = e.reason() == LedgerException.Reason.INVALID && consumer.get().orElse(0) >= end;
            if (!isOvertaken) {
                throw e;
            }
        }
        held = end;
    }

    private RuntimeException explained(RuntimeException failure) {
        if (failure instanceof GapException gap) {
            return stop(gap.getMessage(), gap.to(), gap);
        }
        if (failure instanceof RewoundException rewind) {
            return stop("Kafka has records that the stream has lost: " + rewind.getMessage(), rewind.to(), rewind);
        }
        return failure;
    }

    private ConnectException stop(String reason, long resumeAt, Throwable cause) {
        return new ConnectException(member.name() + ": " + reason + ". To continue all the same, stop the connector "
                + "and set its offset to {\"seq\": " + resumeAt + "}", cause);
    }

    @Override
    public void close() {
        reader.close();
    }
}
