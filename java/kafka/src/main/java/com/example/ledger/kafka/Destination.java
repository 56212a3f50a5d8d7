package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;

/** A sink task's connection to its stream. It checks messages one by one, because Ledger refuses whole batches. */
final class Destination implements AutoCloseable {
    /** What a kind of delivery does with the records. */
    interface Writer {
        /** Reports whether a message is known to be stored. */
        boolean has(SinkRecord message);

        /** Puts a message's origin into the last record of a batch. */
        void mark(SinkRecord message, Batch batch);

        /** Copies a record, or refuses it with an IllegalArgumentException. */
        void add(SinkRecord message, Batch from, int record, int partition);

        /** Sends the records that were added, or keeps at most half a batch of them for a later call. */
        void send();

        /** Sends all, and waits until they are stored. */
        void flush();
    }

    final LedgerStream<Map<String, Object>> stream;
    /** The partitions of a set, or the stream itself. */
    final List<LedgerStream<Map<String, Object>>> members;
    /** Is null for at-least-once delivery. */
    final Field offsetField;
    final Progress progress;

    private final Ledger ledger;
    private final Messages messages;
    private final DeadLetters deadLetters;
    private final Batch record;
    private final Batch unrouted;
    private final List<SinkRecord> unroutedMessages = new ArrayList<>();
    /** The fields for numbers that have had only 0. They may have got their first string since they were opened. */
    private final List<Field> unused = new ArrayList<>();
    private final int stepMax; // of messages between two sends
    private boolean schemaConfirmed; // during this call of write

    Destination(SinkSettings settings, ErrantRecordReporter reporter, Progress progress) {
        this.progress = progress;
        ledger = settings.connect();
        try {
            stream = ledger.open(settings.stream);
            settings.check(stream);
            members = Members.of(stream);
        } catch (RuntimeException e) {
            ledger.close();
            throw e;
        }
        offsetField = settings.exactlyOnce ? stream.schema().field(settings.offsetField) : null;
        messages = new Messages(settings, stream.schema(), stream.changes());
        stream.schema().fields().stream().filter(f -> !f.isString() && !f.isId() && !f.isTime() && f.scale() == 0)
                .forEach(unused::add);
        unused.remove(offsetField);
        deadLetters = new DeadLetters(reporter);
        record = stream.newBatch();
        unrouted = stream.newBatch();
        int batchMax = members.stream().mapToInt(LedgerStream::batchMax).min().orElseThrow();
        stepMax = Math.max(1, batchMax / 2);
    }

    /** Sends each message to the writer or to the dead letters. If one stops the task, those before it are stored. */
    void write(List<SinkRecord> all, Writer writer) {
        schemaConfirmed = false;
        for (int start = 0; start < all.size(); start += stepMax) {
            try {
                for (SinkRecord message : all.subList(start, Math.min(all.size(), start + stepMax))) {
                    convert(message, writer);
                }
                route(writer);
            } catch (DataException stop) {
                send(writer);
                writer.flush();
                throw stop;
            }
            send(writer);
        }
    }

    private void send(Writer writer) {
        deadLetters.await();
        writer.send();
    }

    private void convert(SinkRecord message, Writer writer) {
        if (writer.has(message)) {
            return;
        }
        boolean isPartial;
        try {
            isPartial = messages.convert(message.value(), record);
        } catch (IllegalArgumentException e) {
            route(writer); // first, because the task may stop at this message
            refuse(message, e.getMessage().replaceFirst("^record 0, ", ""));
            return;
        }
        boolean hasFirstValue = unused.removeIf(field -> !storesZero(record, field));
        if (isPartial || hasFirstValue) {
            confirmSchema();
        }
        writer.mark(message, record);
        unrouted.add(record, 0);
        unroutedMessages.add(message);
    }

    /** Routing stores the new strings, in one request. If a dictionary is full, each record is routed by itself. */
    private void route(Writer writer) {
        int[] partitions = null;
        try {
            partitions = partitionsOf(unrouted);
        } catch (IllegalArgumentException someAreRefused) {
            // The loop finds them.
        }
        for (int i = 0; i < unrouted.size(); i++) {
            try {
                int partition = partitions == null ? partitionsOf(record.clear().add(unrouted, i))[0] : partitions[i];
                writer.add(unroutedMessages.get(i), unrouted, i, partition);
            } catch (IllegalArgumentException e) {
                refuse(unroutedMessages.get(i), e.getMessage());
            }
        }
        unrouted.clear();
        unroutedMessages.clear();
    }

    private int[] partitionsOf(Batch batch) {
        try {
            return stream.route(batch);
        } catch (LedgerException e) {
            if (e.reason() == LedgerException.Reason.INVALID || e.reason() == LedgerException.Reason.SCHEMA_MISMATCH) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
            throw e;
        }
    }

    private void refuse(SinkRecord message, String reason) {
        confirmSchema();
        deadLetters.add(message, reason);
    }

    /** Precedes refusing a message or leaving out its field, which the stream may have gained or widened meanwhile. */
    private void confirmSchema() {
        if (!schemaConfirmed && !ledger.open(stream.name()).schema().equals(stream.schema())) {
            throw new RetriableException("the schema of " + stream.name() + " has changed");
        }
        schemaConfirmed = true;
    }

    @Override
    public void close() {
        ledger.close();
    }

    private static boolean storesZero(Batch record, Field field) {
        BigDecimal value = record.getDecimal(0, field);
        return value == null ? record.schema().nullOf(field).getAsLong() == 0 : value.signum() == 0;
    }
}
