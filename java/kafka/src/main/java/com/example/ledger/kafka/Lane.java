package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Producer;
import com.example.ledger.ProducerOptions;
import com.example.ledger.Receipt;
import com.example.ledger.Scan;
import com.example.ledger.kafka.Checkpoint.Mark;
import com.example.ledger.kafka.StoredOffsets.Fate;
import java.time.Duration;
import java.util.function.LongConsumer;
import org.apache.kafka.connect.errors.RetriableException;

/**
 * The messages of one Kafka partition in one Ledger partition. One producer stores them in the order of their offsets,
 * so the highest stored offset tells how far the lane is.
 */
final class Lane implements AutoCloseable {
    /** The least time between two batches. A poll has few messages, and each batch costs the server a sync. */
    static final Duration LINGER = Duration.ofMillis(20);

    private final LedgerStream<?> member;
    private final StoredOffsets stored;
    private final Mark committed;
    private final Producer<?> producer;
    private final Batch batch;

    private long end; // the offset after the last message that was added
    private long lastSeq = -1; // of the last record as of a flush, if one is known
    private boolean hasCommitted; // the stream has the last record of the committed mark
    private boolean endInDoubt;
    private Receipt lastReceipt; // of the last batch, until a flush
    private int lastSize;
    private long sentAt = System.nanoTime() - LINGER.toNanos();

    /** Takes the producer over. The end must not be read before that, because an earlier task could still append. */
    Lane(StoredOffsets stored, String producerName, Mark committed) {
        this.stored = stored;
        this.committed = committed;
        member = stored.member();
        batch = member.newBatch();
        ProducerOptions options = new ProducerOptions().takeover();
        // A stream forgets idle producers. While it has this lane's records, those prevent duplicates without it.
        if (fateOfCommitted() == Fate.PRESENT) {
            options = options.newName();
        }
        producer = member.producer(producerName, options);
    }

    private Fate fateOfCommitted() {
        return committed.seq() < 0 ? Fate.DROPPED : stored.fateOf(committed.seq(), committed.end() - 1);
    }

    /** Looks up the highest offset. Without a record, the end stays 0. */
    void load() {
        Fate fate = fateOfCommitted();
        hasCommitted = fate == Fate.PRESENT;
        StoredOffsets.Highest highest = stored.highest(hasCommitted ? Scan.all().from(committed.seq()) : Scan.all());
        end = highest.end;
        lastSeq = highest.seq;
        boolean onlyEarlierRemain = fate == Fate.DROPPED && end < committed.end() && batches() >= committed.batches();
        endInDoubt = end == 0 || highest.precedesGap() || onlyEarlierRemain;
    }

    /** Reports whether the lane has records, and nothing shows that its producer has stored them. */
    boolean isForeign() {
        return end > 0 && batches() == 0 && !hasCommitted;
    }

    /** Reports whether retention or a repair may have dropped the last record that the producer has stored. */
    boolean mayLackLastRecord() {
        return endInDoubt && batches() > 0;
    }

    /** Takes the end from elsewhere, once the last record is dropped. */
    void assumeEnd(long offset) {
        if (offset > end) {
            end = offset;
            lastSeq = -1;
        }
    }

    /** Returns the state as of a flush. */
    Mark mark() {
        return new Mark(batches(), end, lastSeq);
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
        stored.read(least, found);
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
            lastReceipt = batches() == 0 && !hasCommitted ? sendFirst() : producer.submit(batch);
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
        Producer<?> lock = member.producer("kafka-lock/" + stored.origins().base(), new ProducerOptions());
        try (lock) {
            if (stored.highest(Scan.all()).end > 0) {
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
        if (lastSeq >= 0 && stored.fateOf(lastSeq, end - 1) == Fate.UNDONE) {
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
