package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.GapException;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Producer;
import com.example.ledger.ProducerOptions;
import com.example.ledger.Receipt;
import com.example.ledger.Scan;
import com.example.ledger.kafka.Checkpoint.Mark;
import com.example.ledger.kafka.StoredOffsets.Fate;
import com.example.ledger.kafka.StoredOffsets.Stored;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.connect.errors.RetriableException;

/**
 * The messages of one Kafka partition in one Ledger partition. One producer stores them in the order of their offsets,
 * so its last record tells how far the lane is. The stream's last record with such an offset would not: a bust that
 * another program has made from a copy of a fill has that fill's.
 */
final class Lane implements AutoCloseable {
    /** The least time between two batches. A poll has few messages, and each batch costs the server a sync. */
    static final Duration LINGER = Duration.ofMillis(20);

    private final LedgerStream<?> member;
    private final StoredOffsets stored;
    private final Mark committed;
    private final Producer<?> producer;
    private final Batch batch;
    private final Progress progress;
    private final Queue<Integer> uncounted = new ArrayDeque<>(); // the sizes of the batches after the counted ones
    private long counted;

    private long end; // the offset after the last message that was added
    private long lastSeq = -1; // of the last record as of a flush, if one is known
    private boolean hasBegun; // an earlier task has stored records, even if the stream has forgotten its producer
    private boolean isForeign;
    private Receipt lastReceipt; // of the last batch, until a flush
    private int lastSize;
    private long sentAt = System.nanoTime() - LINGER.toNanos();

    /** Takes the producer over. The end must not be read before that, because an earlier task could still append. */
    Lane(StoredOffsets stored, String producerName, Mark committed, Progress progress) {
        this.progress = progress;
        this.stored = stored;
        this.committed = committed;
        member = stored.member();
        batch = member.newBatch();
        ProducerOptions options = new ProducerOptions().takeover();
        // A stream forgets idle producers. The commit then shows that the name may begin again.
        if (fateOfCommitted() != Fate.UNDONE) {
            options = options.newName();
        }
        producer = member.producer(producerName, options);
        counted = producer.newest();
    }

    private Fate fateOfCommitted() {
        return committed.seq() < 0 ? Fate.UNDONE : stored.fateOf(committed.seq(), committed.end() - 1);
    }

    /** Looks up the last record, given the first offset that Kafka has. Without one, the end stays 0. */
    void load(long first) {
        if (batches() > 0) {
            hasBegun = true;
            loadRecord(producer.storedEnd() - 1);
            // Copies may follow. The commit vouches for those that a task has compared, or that none can compare.
            boolean vouches = committed.batches() == batches() || end < first;
            if (committed.end() > end && vouches && fateOfCommitted() == Fate.PRESENT) {
                advanceTo(new Stored(committed.seq(), committed.end() - 1));
            }
            return;
        }
        Fate fate = fateOfCommitted();
        hasBegun = fate != Fate.UNDONE;
        switch (fate) {
            case PRESENT -> stored.read(Scan.all().from(committed.seq()), 0, this::advanceTo);
            case DROPPED -> lastSeq = committed.seq();
            case UNDONE -> isForeign = !stored.isEmpty();
        }
    }

    private void loadRecord(long seq) {
        if (seq < 0) {
            return;
        }
        try {
            stored.at(seq).ifPresent(this::advanceTo);
        } catch (GapException dropped) {
            lastSeq = seq;
        }
    }

    private void advanceTo(Stored record) {
        if (record.offset() >= end) {
            end = record.offset() + 1;
            lastSeq = record.seq();
        }
    }

    /** Reports whether the lane has records, and nothing shows that its producer has stored them. */
    boolean isForeign() {
        return isForeign;
    }

    boolean isEmpty() {
        return !hasBegun && !isForeign;
    }

    StoredOffsets stored() {
        return stored;
    }

    /** Takes the foreign records below an offset for its own. */
    void adoptBefore(long offset) {
        if (isForeign) {
            hasBegun = true;
            stored.read(0, 0, offset, this::advanceTo);
        }
    }

    /** Takes a record that another program has copied for that of the next message. */
    void adopt(Stored record) {
        send();
        flush(); // which would otherwise set the last record later
        advanceTo(record);
    }

    /** Reports whether retention or a repair has dropped the last record that was stored. */
    boolean lacksLastRecord() {
        return hasBegun && end == 0;
    }

    /** Takes the end from elsewhere, once the last record is dropped. */
    void assumeEnd(long offset) {
        end = offset;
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
        Scan range = lastSeq < 0 ? Scan.all() : Scan.all().to(lastSeq + 1);
        stored.read(range, least, record -> found.accept(record.offset()));
    }

    void add(Batch from, int record, long offset) {
        batch.add(from, record);
        end = offset + 1;
    }

    /** Leaves room for half a batch, which is the most that is added before the next call. */
    void sendIfDue() {
        countStored();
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
            lastReceipt = batches() == 0 && !hasBegun ? sendFirst() : producer.submit(batch);
        } catch (LedgerException e) {
            throw explained(e);
        }
        uncounted.add(lastSize);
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
            if (!stored.isEmpty()) {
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
        countStored();
    }

    private void countStored() {
        while (!uncounted.isEmpty() && counted < batches()) {
            progress.stored(uncounted.remove());
            counted++;
        }
    }

    /** A stream does not know an open producer after a restore to before its first batch. */
    private RuntimeException explained(LedgerException failure) {
        if (failure.reason() == LedgerException.Reason.PRODUCER_FORGOTTEN && batches() > 0) {
            return new RetriableException(member.name() + " has lost all batches of the producer", failure);
        }
        return failure;
    }

    /**
     * Notices a restore after a flush. A producer would notice it only with its next batch, which may never come.
     * It reads each Ledger partition once, because Connect gives a commit five seconds.
     */
    static void confirmLastRecords(List<Lane> lanes) {
        lanes.stream().filter(lane -> lane.lastSeq >= 0).collect(Collectors.groupingBy(lane -> lane.member))
                .values().forEach(Lane::confirmInPartition);
    }

    private static void confirmInPartition(List<Lane> lanes) {
        NavigableMap<Long, Long> values = new TreeMap<>();
        boolean distinct = true;
        for (Lane lane : lanes) {
            distinct &= values.put(lane.lastSeq, lane.stored.origins().valueOf(lane.end - 1)) == null;
        }
        Lane any = lanes.get(0);
        if (!distinct || any.stored.isAnyUndone(values)) {
            throw new RetriableException(any.member.name() + " no longer has a record that was stored");
        }
    }

    @Override
    public void close() {
        countStored();
        try {
            producer.close(Duration.ZERO);
        } catch (LedgerException inDoubt) {
            // The next takeover settles the remaining batches, and no commit has included them.
        }
    }
}
