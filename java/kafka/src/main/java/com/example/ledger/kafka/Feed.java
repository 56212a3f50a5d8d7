package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.LedgerStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkRecord;

/**
 * One Kafka partition on its way into the stream. It refuses to continue where Kafka's consumer would silently do so:
 * in a topic that was recreated or truncated, and after messages that retention has dropped.
 */
final class Feed implements Destination.Writer, AutoCloseable {
    /** How long a topic's ID is trusted while its offsets are consecutive. Every commit checks it too. */
    private static final long ID_LIFE = TimeUnit.SECONDS.toNanos(1);

    private final SinkSettings settings;
    private final Topics topics;
    private final TopicPartition partition;
    private final Field offsetField;
    private final Origins origins;
    private final String topicId;
    private final List<Lane> lanes = new ArrayList<>();
    /** A bit for each offset after the resumption that a set already has, in words by offset / 64. */
    private final Map<Long, Long> stored = new HashMap<>();

    private long storedEnd; // the offset after those
    private Resumption resumption;
    private Skips skips;
    private Copies copies;
    private long proof = -1; // the offset whose message must show that moved records are from this topic
    private long start;
    private long next; // the offset after the last that Connect has delivered
    private long committed = -1; // next, as of the last checkpoint
    private boolean quiet; // no message has come between the last two checkpoints, or since
    private long idConfirmedAt = System.nanoTime();

    Feed(SinkSettings settings, Topics topics, Destination destination, TopicPartition partition) {
        this.settings = settings;
        this.topics = topics;
        this.partition = partition;
        offsetField = destination.offsetField;
        origins = Origins.of(settings.numberOf(partition.topic()), partition);
        topicId = topics.id(partition.topic());
        long first = topics.firstOffset(partition);
        Checkpoint checkpoint = lastCheckpoint(first);
        try {
            openLanes(destination, checkpoint, first);
            if (lanes.stream().anyMatch(Lane::isForeign)) {
                // Another task may have taken over and stored the first batch. A second takeover counts that.
                close();
                openLanes(destination, checkpoint, first);
            }
            resume(checkpoint, first);
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    /** The name has all that makes offsets comparable. So a producer without batches exposes a change of any part. */
    private void openLanes(Destination destination, Checkpoint checkpoint, long first) {
        int number = settings.numberOf(partition.topic());
        String name = "kafka/" + settings.connector + "/" + number + "/" + topicId + "/" + partition.partition();
        for (LedgerStream<Map<String, Object>> member : destination.members) {
            StoredOffsets offsets = new StoredOffsets(member, offsetField, origins);
            lanes.add(new Lane(offsets, name, checkpoint.mark(lanes.size()), destination.progress));
        }
        lanes.forEach(lane -> lane.load(first));
    }

    private void resume(Checkpoint own, long first) {
        Optional<Checkpoint> beforeMove = checkpointBeforeMove();
        Checkpoint checkpoint = beforeMove.orElse(own);
        start = checkpoint.start();
        resumption = new Resumption(settings, partition, lanes, checkpoint);
        next = beforeMove.isPresent() ? resumption.offsetOfMoved(first) : resumption.offset();
        skips = resumption.skips(beforeMove.isPresent() ? Math.max(next, checkpoint.offset()) : next);
        if (resumption.hasNewStart()) {
            next = Math.max(next, settings.startOf(partition).offset());
        }
        next = skips.pass(next);
        copies = new Copies(lanes, next);
        if (beforeMove.isPresent()) {
            proof = copies.first();
            lanes.forEach(lane -> lane.adoptBefore(next));
        }
        refuseDropped(next, first);
        refuseUnmarked(checkpoint);
        // Some lanes of a set are ahead. Their ends would not tell what to skip, because a key can have moved since.
        for (Lane lane : lanes) {
            if (lane.end() > next) {
                lane.readOffsets(next, offset -> stored.merge(offset / 64, 1L << offset, (a, b) -> a | b));
                storedEnd = Math.max(storedEnd, lane.end());
            }
        }
    }

    /** If records lack their producer, returns this connector's commit of the topic, whichever stream it was for. */
    private Optional<Checkpoint> checkpointBeforeMove() {
        if (lanes.stream().noneMatch(Lane::isForeign)) {
            return Optional.empty();
        }
        return topics.committed(partition).flatMap(Checkpoint::parse)
                .filter(c -> c.subject().startsWith(topicId + "/"))
                .filter(c -> c.number() == settings.numberOf(partition.topic()));
    }

    /** Reports whether a position is past the proof. An earlier commit would vouch for records of unknown origin. */
    boolean canCommit(long position) {
        return position > proof;
    }

    /** A commit without metadata is that of at-least-once delivery, whose records have no offsets. */
    private Checkpoint lastCheckpoint(long first) {
        Optional<OffsetAndMetadata> commit = topics.committed(partition);
        long begin = commit.filter(c -> c.metadata().isEmpty()).map(OffsetAndMetadata::offset).orElse(first);
        int number = settings.numberOf(partition.topic());
        Checkpoint none = new Checkpoint(subject(), number, begin, begin, List.of(), Skips.NONE);
        return commit.flatMap(c -> Checkpoint.parse(c, subject())).orElse(none);
    }

    /** Nothing in the stream shows whether the messages before such a commit are stored. */
    private void refuseUnmarked(Checkpoint checkpoint) {
        if (checkpoint.marks().isEmpty() && next < checkpoint.offset()) {
            throw new ConnectException("the offsets " + next + " to " + (checkpoint.offset() - 1) + " of " + partition
                    + " were committed without exactly-once delivery, and may be stored. To continue after them, add "
                    + partition.topic() + ":" + partition.partition() + ":" + checkpoint.offset() + " to "
                    + SinkSettings.START_OFFSETS + ". To store them, reset the connector's offsets");
        }
    }

    private String subject() {
        return topicId + "/" + settings.stream;
    }

    /** Returns the offset that Connect must deliver next. */
    long next() {
        return next;
    }

    /** Checks that messages continue those before them. */
    void admit(List<SinkRecord> messages) {
        quiet = false;
        long firstSkipped = -1;
        for (SinkRecord message : messages) {
            long offset = message.originalKafkaOffset();
            refuseEarlier(offset);
            if (offset > next && firstSkipped < 0) {
                firstSkipped = next;
            }
            next = offset + 1;
        }
        if (System.nanoTime() - idConfirmedAt > ID_LIFE) {
            confirmId();
        }
        // Transactions, compaction and transforms also skip offsets, so only the broker can tell a loss.
        if (firstSkipped >= 0) {
            refuseDropped(firstSkipped, topics.firstOffset(partition));
        }
    }

    /**
     * Moves past the markers at the end of a quiet partition, and reports whether Connect must seek. Once Kafka's
     * retention has dropped them, they would look like lost messages.
     */
    boolean skipMarkers() {
        if (!quiet) {
            return false;
        }
        quiet = false;
        long before = next;
        next = topics.skipMarkers(partition, before);
        return next > before;
    }

    private void refuseEarlier(long offset) {
        if (offset < next) {
            confirmId();
            throw new ConnectException(partition + " has gone back to the offset " + offset + ", and " + next
                    + " was due. Kafka has truncated it, or " + SinkSettings.START_OFFSETS + " is beyond its end");
        }
    }

    private void refuseDropped(long needed, long first) {
        if (skips.pass(needed) < first) {
            throw new ConnectException("Kafka has dropped the offsets " + needed + " to " + (first - 1) + " of "
                    + partition + ", which " + settings.stream + " lacks. To continue without them, add "
                    + resumption.entryFor(first) + " to " + SinkSettings.START_OFFSETS);
        }
    }

    private void confirmId() {
        confirmId(topics.id(partition.topic()));
    }

    private void confirmId(String current) {
        if (!current.equals(topicId)) {
            throw new ConnectException("the topic " + partition.topic() + " was recreated. To store it from its start, "
                    + "give it an unused number in " + SinkSettings.TOPIC_NUMBERS);
        }
        idConfirmedAt = System.nanoTime();
    }

    @Override
    public boolean has(SinkRecord message) {
        long offset = message.originalKafkaOffset();
        if (skips.pass(offset) > offset) {
            return true;
        }
        if (offset >= storedEnd) {
            stored.clear();
            return false;
        }
        return (stored.getOrDefault(offset / 64, 0L) & (1L << offset)) != 0;
    }

    @Override
    public void mark(SinkRecord message, Batch batch) {
        batch.putLong(offsetField, origins.valueOf(message.originalKafkaOffset()));
    }

    @Override
    public void add(SinkRecord message, Batch from, int record, int member) {
        if (copies.adopt(message.originalKafkaOffset(), from, record)) {
            return;
        }
        if (message.originalKafkaOffset() <= proof) {
            throw resumption.foreign();
        }
        Lane lane = lanes.get(member);
        if (message.originalKafkaOffset() < lane.end()) {
            throw new IllegalArgumentException("partition " + member + " of " + settings.stream + " has later "
                    + "messages, and not this one. It was refused before, or retention or a restore has dropped it");
        }
        lane.add(from, record, message.originalKafkaOffset());
    }

    @Override
    public void send() {
        lanes.forEach(Lane::sendIfDue);
    }

    @Override
    public void flush() {
        flushLanes(lanes);
    }

    private static void flushLanes(List<Lane> lanes) {
        lanes.forEach(Lane::send); // all first, so that their syncs overlap
        lanes.forEach(Lane::flush);
    }

    /** Must precede the checkpoints of a commit. Its requests do not grow with the number of Kafka partitions. */
    static void confirmStored(List<Feed> feeds) {
        List<Lane> all = feeds.stream().flatMap(feed -> feed.lanes.stream()).toList();
        flushLanes(all);
        Lane.confirmLastRecords(all);
        Map<String, String> ids = new HashMap<>();
        feeds.forEach(feed -> feed.confirmId(ids.computeIfAbsent(feed.partition.topic(), feed.topics::id)));
    }

    /** Returns the commit for Connect's position, which is also past the messages that no task has got. */
    OffsetAndMetadata checkpoint(long position) {
        refuseEarlier(position);
        if (position > next) {
            refuseDropped(next, topics.firstOffset(partition));
            next = position;
        }
        quiet = next == committed;
        committed = next;
        List<Checkpoint.Mark> marks = lanes.stream().map(Lane::mark).toList();
        return new Checkpoint(subject(), settings.numberOf(partition.topic()), start, next, marks, skips).toCommit();
    }

    @Override
    public void close() {
        lanes.forEach(Lane::close);
        lanes.clear();
    }
}
