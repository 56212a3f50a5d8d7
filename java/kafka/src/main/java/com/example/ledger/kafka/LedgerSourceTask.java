package com.example.ledger.kafka;

import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads every n-th partition of a set, or a plain stream. Each message has the cursor after it as its offset, so
 * Connect can commit and resume at any of them.
 */
public final class LedgerSourceTask extends SourceTask {
    // The settings that the connector adds for each task.
    static final String INDEX = "task.index";
    static final String COUNT = "task.count";

    private static final Logger LOG = LoggerFactory.getLogger(LedgerSourceTask.class);
    private static final long UPKEEP_INTERVAL = TimeUnit.SECONDS.toNanos(1);
    private static final Duration WAIT_OF_SEVERAL = Duration.ofMillis(10);

    private final List<Tail> tails = new ArrayList<>();
    /** The last offset that Connect has got, by source partition. It may not be committed yet. */
    private final Map<Map<String, ?>, Map<String, ?>> returned = new HashMap<>();

    private final Progress progress = new Progress();
    private SourceSettings settings;
    private int index;
    private int count;
    private Ledger ledger; // null while disconnected
    private LedgerStream<?> stream;
    private int members;
    private int turn; // of the tail that was asked last
    private long upkeepAt;

    /** Called by Connect. */
    public LedgerSourceTask() {}

    @Override
    public String version() {
        return Settings.VERSION;
    }

    @Override
    public void start(Map<String, String> given) {
        settings = new SourceSettings(given);
        index = Integer.parseInt(given.get(INDEX));
        count = Integer.parseInt(given.get(COUNT));
        progress.publish(context);
    }

    @Override
    public void commitRecord(SourceRecord message, RecordMetadata stored) {
        if (stored != null) { // otherwise a transform has dropped it
            progress.stored(1);
        }
    }

    @Override
    public List<SourceRecord> poll() {
        try {
            if (ledger == null) {
                connect();
            }
            if (System.nanoTime() - upkeepAt > UPKEEP_INTERVAL) {
                upkeep();
            }
            return readOrConfirmSchema();
        } catch (RuntimeException e) {
            stop();
            if (!Failures.passes(e)) {
                throw explained(e);
            }
            LOG.warn("opening {} again: {}", settings.stream, e.getMessage());
            Failures.pause();
            return List.of();
        }
    }

    private RuntimeException explained(RuntimeException e) {
        if (Failures.isOtherCluster(e)) { // after a restore, the offset for a migration would skip records
            return new ConnectException(e.getMessage() + ". Restart the task, which then checks its offset", e);
        }
        if (Failures.isReplaced(e)) {
            return new ConnectException(e.getMessage() + ". After a migration, stop the connector and set its offset "
                    + "to {\"seq\": N}, where N follows the last seq in the topic. After repartitioning, N is the "
                    + "position of the consumer " + settings.consumer, e);
        }
        return e;
    }

    private void connect() {
        ledger = settings.connect();
        stream = ledger.open(settings.stream);
        settings.check(stream);
        List<? extends LedgerStream<?>> all = Members.of(stream);
        members = all.size();
        for (int i = index; i < members; i += count) {
            Map<String, String> partition = SourceOffsets.partition(all.get(i).name());
            Map<String, ?> offset = returned.containsKey(partition) ? returned.get(partition) : committed(partition);
            if (offset == null) {
                offset = new Migrations(ledger, settings, context.offsetStorageReader()).inheritedOffset(all.get(i));
            }
            tails.add(new Tail(settings, all.get(i), offset));
        }
        upkeepAt = System.nanoTime();
    }

    private Map<String, ?> committed(Map<String, String> partition) {
        return context.offsetStorageReader().offset(partition);
    }

    /**
     * The consumer follows the stored offsets. Connect's callbacks would move it too early in a worker without
     * transactions, where they come before the offsets are stored.
     */
    private void upkeep() {
        for (Tail tail : tails) {
            Map<String, ?> offset = tail.isHolding() ? committed(tail.partition) : null;
            if (offset != null) {
                tail.release(offset);
            }
        }
        if (Math.max(1, stream.partitions()) != members) {
            throw new RetriableException("its number of partitions has changed");
        }
        upkeepAt = System.nanoTime();
    }

    /** Gathers from each tail in turn, and waits only if none has records. */
    private List<SourceRecord> read() {
        List<SourceRecord> messages = new ArrayList<>();
        if (tails.isEmpty()) {
            Failures.pause();
            return messages;
        }
        for (int asked = 0; asked < tails.size() && messages.size() < Tail.MESSAGES_MAX; asked++) {
            messages.addAll(nextTail().poll(Duration.ZERO));
        }
        if (messages.isEmpty()) {
            messages.addAll(nextTail().poll(tails.size() == 1 ? Failures.PAUSE : WAIT_OF_SEVERAL));
        }
        if (messages.isEmpty()) {
            return messages;
        }
        confirmSchema(); // a reader would leave out a field that these records have
        messages.forEach(message -> returned.put(message.sourcePartition(), message.sourceOffset()));
        return messages;
    }

    /** A reader keeps its version of the schema, and fails at a value that only a wider field holds. */
    private List<SourceRecord> readOrConfirmSchema() {
        try {
            return read();
        } catch (LedgerException e) {
            if (!Failures.passes(e)) {
                confirmSchema();
            }
            throw e;
        }
    }

    private void confirmSchema() {
        if (!ledger.open(settings.stream).schema().equals(stream.schema())) {
            throw new RetriableException("its schema has changed");
        }
    }

    private Tail nextTail() {
        turn = (turn + 1) % tails.size();
        return tails.get(turn);
    }

    /** Connect calls it on the thread that polls. */
    @Override
    public void stop() {
        tails.forEach(Tail::close);
        tails.clear();
        if (ledger != null) {
            ledger.close();
            ledger = null;
        }
    }
}
