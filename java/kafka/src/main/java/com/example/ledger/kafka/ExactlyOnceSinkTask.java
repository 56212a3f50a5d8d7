package com.example.ledger.kafka;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores each message once. It recovers from every transient failure as from a crash: it drops its feeds and the
 * messages in hand, opens the feeds again, and has Connect seek to where they continue.
 *
 * <p>It never lets Connect repeat a put. Connect would repeat those messages before it delivers the messages from the
 * new offset.
 */
public final class ExactlyOnceSinkTask extends SinkTask {
    private static final Logger LOG = LoggerFactory.getLogger(ExactlyOnceSinkTask.class);

    private final Function<SinkSettings, Topics> askKafka;
    private final Set<TopicPartition> assigned = new HashSet<>();
    /** The further partitions, of topics that match topics.regex and have no number. They are paused. */
    private final Set<TopicPartition> unnumbered = new HashSet<>();
    private final Map<TopicPartition, Feed> feeds = new HashMap<>();

    private final Progress progress = new Progress();
    private SinkSettings settings;
    private Topics topics;
    private Destination destination; // null while disconnected
    private boolean seeking; // Connect's positions are those from before a seek, until it has polled again
    private RuntimeException fatal;

    /** Called by Connect. */
    public ExactlyOnceSinkTask() {
        this(Brokers::new);
    }

    ExactlyOnceSinkTask(Function<SinkSettings, Topics> askKafka) {
        this.askKafka = askKafka;
    }

    @Override
    public String version() {
        return Settings.VERSION;
    }

    @Override
    public void start(Map<String, String> given) {
        settings = new SinkSettings(given);
        progress.publish(context);
        topics = askKafka.apply(settings);
    }

    @Override
    public void open(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            if (settings.hasNumber(partition.topic())) {
                assigned.add(partition);
            } else {
                LOG.error("{} is not stored until its topic has a number in {}", partition, SinkSettings.TOPIC_NUMBERS);
                context.pause(partition);
                unnumbered.add(partition);
            }
        }
        progress.setUnnumbered(unnumbered.size());
        attempt(this::openFeeds);
        throwFatal();
    }

    private void openFeeds() {
        if (destination == null) {
            destination = new Destination(settings, context.errantRecordReporter(), progress);
        }
        // In a rebalance, the first task to join has all partitions for a moment, so only its fair share counts.
        settings.checkLanes(assigned.size() / settings.tasks(), destination.members.size());
        for (TopicPartition partition : assigned) {
            if (feeds.containsKey(partition)) {
                continue;
            }
            Feed feed = new Feed(settings, topics, destination, partition);
            feeds.put(partition, feed);
            LOG.info("{} continues at the offset {}", partition, feed.next());
            seek(partition, feed);
        }
    }

    /** Must not be called in preCommit, after which Connect may no longer have the partition. */
    private void seek(TopicPartition partition, Feed feed) {
        context.offset(partition, feed.next());
        seeking = true;
        pollSoon();
    }

    @Override
    public void put(Collection<SinkRecord> messages) {
        if (seeking) {
            context.requestCommit(); // so that Kafka soon has the start, which a restore may need
        }
        seeking = false;
        attempt(() -> {
            write(List.copyOf(messages));
            skipMarkers();
            openFeeds();
        });
        throwFatal();
    }

    /** Sending does not wait. A put without messages does, so that a failure shows before the next commit. */
    private void write(List<SinkRecord> messages) {
        if (messages.isEmpty()) {
            feeds.values().forEach(Feed::flush);
            return;
        }
        context.timeout(Lane.LINGER.toMillis()); // for the records that wait in the lanes
        for (int start = 0, end = 0; start < messages.size(); start = end) {
            SinkRecord first = messages.get(start);
            while (end < messages.size() && isSamePartition(first, messages.get(end))) {
                end++;
            }
            Feed feed = feeds.get(new TopicPartition(first.originalTopic(), first.originalKafkaPartition()));
            if (feed != null) { // otherwise they come again, after the seek of the next feed
                admit(feed, messages.subList(start, end));
                destination.write(messages.subList(start, end), feed);
            }
        }
        feeds.values().forEach(Feed::send); // a busy partition must not hold up the others
    }

    /** If that stops the task, Kafka may no longer have the messages that wait in the lanes. */
    private void admit(Feed feed, List<SinkRecord> messages) {
        try {
            feed.admit(messages);
        } catch (ConnectException stop) {
            feeds.values().forEach(Feed::flush);
            throw stop;
        }
    }

    private void skipMarkers() {
        feeds.forEach((partition, feed) -> {
            if (feed.skipMarkers()) {
                seek(partition, feed);
            }
        });
    }

    /** A transform may have changed the topic and the partition, but not the original ones. */
    private static boolean isSamePartition(SinkRecord a, SinkRecord b) {
        return a.originalKafkaPartition().equals(b.originalKafkaPartition())
                && a.originalTopic().equals(b.originalTopic());
    }

    /** Commits all partitions or none, because Connect would commit an omitted partition without its metadata. */
    @Override
    public Map<TopicPartition, OffsetAndMetadata> preCommit(Map<TopicPartition, OffsetAndMetadata> current) {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>(current);
        // The last commit also names the partitions that were revoked.
        positions.keySet().removeIf(p -> !assigned.contains(p) && !unnumbered.contains(p));
        if (seeking || !positions.keySet().stream().allMatch(p -> canCommit(p, positions.get(p).offset()))) {
            return Map.of();
        }
        Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
        attempt(() -> {
            Feed.confirmStored(positions.keySet().stream().filter(feeds::containsKey).map(feeds::get).toList());
            positions.forEach((p, at) -> commits.put(p, commitOf(p, at.offset())));
        });
        return commits.size() == positions.size() ? commits : Map.of();
    }

    private boolean canCommit(TopicPartition partition, long position) {
        Feed feed = feeds.get(partition);
        return feed == null ? unnumbered.contains(partition) : feed.canCommit(position);
    }

    /** A paused partition keeps its commit. One without metadata would say that earlier messages are stored. */
    private OffsetAndMetadata commitOf(TopicPartition partition, long position) {
        if (!unnumbered.contains(partition)) {
            return feeds.get(partition).checkpoint(position);
        }
        return topics.committed(partition).orElse(new OffsetAndMetadata(0, "unnumbered"));
    }

    /** Keeps a fatal failure for the next put, because Connect only logs those of preCommit. */
    private void attempt(Runnable step) {
        if (fatal != null) {
            return;
        }
        try {
            step.run();
        } catch (RuntimeException e) {
            disconnect();
            pollSoon();
            if (Failures.passesForSink(e)) {
                LOG.warn("opening {} again: {}", settings.stream, e.getMessage());
                Failures.pause();
            } else {
                fatal = e;
            }
        }
    }

    private void throwFatal() {
        if (fatal != null) {
            throw fatal;
        }
    }

    /** Makes Connect call put again, even if no message arrives. */
    private void pollSoon() {
        context.timeout(Failures.PAUSE.toMillis());
    }

    private void disconnect() {
        feeds.values().forEach(Feed::close);
        feeds.clear();
        if (destination != null) {
            destination.close();
            destination = null;
        }
    }

    @Override
    public void close(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            assigned.remove(partition);
            unnumbered.remove(partition);
            progress.setUnnumbered(unnumbered.size());
            Feed feed = feeds.remove(partition);
            if (feed != null) {
                feed.close();
            }
        }
    }

    @Override
    public void stop() {
        disconnect();
        if (topics != null) {
            topics.close();
        }
    }
}
