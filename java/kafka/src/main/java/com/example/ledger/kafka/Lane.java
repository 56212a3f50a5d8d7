package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Producer;
import com.example.ledger.ProducerOptions;
import com.example.ledger.Receipt;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.apache.kafka.connect.errors.RetriableException;

/**
 * The messages of one Kafka partition in one Ledger partition. One producer stores them in the order of their offsets,
 * so the last record tells how far the lane is.
 */
final class Lane implements AutoCloseable {
    /** The least time between two batches. A poll has few messages, and each batch costs the server a sync. */
    static final Duration LINGER = Duration.ofMillis(20);

    private final LedgerStream<Map<String, Object>> member;
    private final Field field;
    private final Origins origins;
    private final Producer<?> producer;
    private final Batch batch;

    private long end; // the offset after the last message that was added
    private long lastSeq = -1; // of the last record as of a flush, if one is known
    private Receipt lastReceipt; // of the last batch, until a flush
    private int lastSize;
    private long sentAt = System.nanoTime() - LINGER.toNanos();

    /** Takes the producer over. Nothing may be read before that, because an earlier task could still append. */
    Lane(LedgerStream<Map<String, Object>> member, Field field, Origins origins, String producerName) {
        this.member = member;
        this.field = field;
        this.origins = origins;
        batch = member.newBatch();
        producer = member.producer(producerName, new ProducerOptions().takeover());
    }

    /** Looks up the last record. Without one, the end stays 0. */
    void load() {
        findLast().ifPresent(last -> {
            end = origins.offsetOf(((BigInteger) last.get(field.name())).longValueExact()) + 1;
            lastSeq = (Long) last.get("seq");
        });
    }

    private Optional<Map<String, Object>> findLast() {
        return member.findLast(field.name(), origins.valueOf(0), origins.last());
    }

    /** Takes the end from elsewhere, once retention has dropped the last record. */
    void assumeEnd(long offset) {
        end = offset;
    }

    long end() {
        return end;
    }

    /** Returns how many batches the producer has stored in all its runs. Retention keeps that number. */
    long batches() {
        return producer.acknowledged();
    }

    /** Passes on the stored offsets that are not below one. */
    void readOffsets(long least, LongConsumer found) {
        String name = field.name();
        Scan scan = Scan.all().where(name + " >= ? && " + name + " <= ?", origins.valueOf(least), origins.last());
        try (StreamReader<?> reader = member.scan(scan.ignoreAmendments())) {
            for (Batch read = reader.next(); read != null; read = reader.next()) {
                for (int i = 0; i < read.size(); i++) {
                    found.accept(origins.offsetOf(read.getLong(i, field)));
                }
            }
        }
    }

    void add(Batch from, int record, long offset) {
        batch.add(from, record);
        end = offset + 1;
    }

    /** Leaves room for half a batch, which is the most that is added before the next call. */
    void sendIfDue() {
        if (batch.size() > member.batchMax() / 2 || System.nanoTime() - sentAt >= LINGER.toNanos()) {
            send();
        }
    }

    void send() {
        if (batch.size() == 0) {
            return;
        }
        lastSize = batch.size();
        try {
            lastReceipt = batches() == 0 ? sendFirst() : producer.submit(batch);
        } catch (LedgerException e) {
            throw explained(e);
        }
        batch.clear();
        sentAt = System.nanoTime();
    }

    /**
     * Two connectors that have the same topic number do not fence each other, and would later trust each other's
     * offsets. So the first batch is stored under a lock that they share: the name of a producer that appends nothing.
     */
    private Receipt sendFirst() {
        Producer<?> lock = member.producer("kafka-lock/" + origins.base(), new ProducerOptions());
        try (lock) {
            if (findLast().isPresent()) {
                throw new RetriableException("another task has appended to " + member.name());
            }
            Receipt receipt = producer.submit(batch);
            producer.flush();
            return receipt;
        }
    }

    void flush() {
        if (lastReceipt == null) {
            return;
        }
        try {
            producer.flush(); // which throws the first failure, and not its consequence
        } catch (LedgerException e) {
            throw explained(e);
        }
        lastSeq = lastReceipt.await() + lastSize - 1;
        lastReceipt = null;
    }

    /** A stream does not know an open producer after a restore to before its first batch. */
    private RuntimeException explained(LedgerException failure) {
        if (failure.reason() == LedgerException.Reason.PRODUCER_FORGOTTEN && batches() > 0) {
            return new RetriableException(member.name() + " has lost all batches of the producer", failure);
        }
        return failure;
    }

    /** Notices a restore after a flush. The producer would notice it only with its next batch, which may never come. */
    void confirmLastRecord() {
        if (lastSeq < 0) {
            return;
        }
        boolean isThere;
        try (StreamReader<?> reader = member.scan(Scan.all().from(lastSeq).to(lastSeq + 1).ignoreAmendments())) {
            Batch read = reader.next();
            isThere = read != null && read.getLong(0, field) == origins.valueOf(end - 1);
        } catch (GapException droppedByRetention) {
            return;
        } catch (LedgerException e) {
            if (e.reason() != LedgerException.Reason.INVALID) {
                throw e;
            }
            isThere = false; // the stream ends before it
        }
        if (!isThere) {
            throw new RetriableException(member.name() + " no longer has the record " + lastSeq + " that was stored");
        }
    }

    @Override
    public void close() {
        try {
            producer.close(Duration.ZERO);
        } catch (LedgerException inDoubt) {
            // The next takeover settles the remaining batches, and no commit has included them.
        }
    }
}
