package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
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

        /** Copies a batch's only record, or refuses it with an IllegalArgumentException. */
        void add(SinkRecord message, Batch record, int partition);

        /** Sends the records that were added. */
        void send();

        /** Waits until they are stored. */
        void flush();
    }

    final LedgerStream<Map<String, Object>> stream;
    /** The partitions of a set, or the stream itself. */
    final List<LedgerStream<Map<String, Object>>> members;
    /** Is null for at-least-once delivery. */
    final Field offsetField;

    private final Ledger ledger;
    private final Messages messages;
    private final DeadLetters deadLetters;
    private final Batch record;
    private final int batchMax;
    private boolean schemaConfirmed; // during this call of write

    Destination(SinkSettings settings, ErrantRecordReporter reporter) {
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
        messages = new Messages(settings, stream.schema());
        deadLetters = new DeadLetters(reporter);
        record = stream.newBatch();
        batchMax = members.stream().mapToInt(LedgerStream::batchMax).min().orElseThrow();
    }

    /** Sends each message to the writer or to the dead letters. If one stops the task, those before it are stored. */
    void write(List<SinkRecord> all, Writer writer) {
        schemaConfirmed = false;
        for (int start = 0; start < all.size(); start += batchMax) {
            try {
                all.subList(start, Math.min(all.size(), start + batchMax)).forEach(message -> add(message, writer));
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

    private void add(SinkRecord message, Writer writer) {
        if (writer.has(message)) {
            return;
        }
        try {
            messages.convert(message.value(), record);
            writer.add(message, record, route());
        } catch (IllegalArgumentException e) {
            confirmSchema();
            deadLetters.add(message, e.getMessage().replaceFirst("^record 0, ", ""));
        }
    }

    /** It also stores the record's new strings, so a full dictionary refuses this record alone. */
    private int route() {
        try {
            return stream.route(record)[0];
        } catch (LedgerException e) {
            if (e.reason() == LedgerException.Reason.INVALID || e.reason() == LedgerException.Reason.SCHEMA_MISMATCH) {
                throw new IllegalArgumentException(e.getMessage(), e);
            }
            throw e;
        }
    }

    /** A message is not at fault if the stream has gained or widened its field meanwhile. */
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
}
