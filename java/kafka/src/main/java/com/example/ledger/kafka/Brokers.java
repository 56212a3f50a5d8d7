package com.example.ledger.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the brokers about topics, through Kafka's clients. */
final class Brokers implements Topics {
    private static final Logger LOG = LoggerFactory.getLogger(Brokers.class);
    private static final Duration PROBE_STEP = Duration.ofMillis(10);
    private static final int PROBE_STEPS = 200;

    private final Admin admin;
    private final String group;
    private final MissingTopics missing = new MissingTopics(System::nanoTime);
    private final Map<String, Object> probeSettings;

    private Consumer<byte[], byte[]> probe; // null until a partition ends in markers

    Brokers(SinkSettings settings) {
        admin = Admin.create(settings.values.originalsWithPrefix(SinkSettings.KAFKA));
        group = settings.group();
        probeSettings = new HashMap<>(settings.values.originalsWithPrefix(SinkSettings.KAFKA));
        probeSettings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, settings.isolation);
        probeSettings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        probeSettings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        probeSettings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 0); // a waiting fetch would delay the next probe
    }

    @Override
    public void ping() {
        int limit = (int) Settings.VALIDATION_TIMEOUT.toMillis();
        await("the cluster", admin.describeCluster(new DescribeClusterOptions().timeoutMs(limit)).clusterId());
    }

    @Override
    public String id(String topic) {
        return missing.watch(topic, () -> describe(topic).topicId().toString());
    }

    @Override
    public int partitions(String topic) {
        try {
            return describe(topic).partitions().size();
        } catch (ConnectException unknown) {
            return 0; // the task checks what it gets
        }
    }

    private TopicDescription describe(String topic) {
        return await(topic, admin.describeTopics(List.of(topic)).allTopicNames()).get(topic);
    }

    @Override
    public long firstOffset(TopicPartition partition) {
        return offset(partition, OffsetSpec.earliest());
    }

    private long offset(TopicPartition partition, OffsetSpec which) {
        return await(partition, admin.listOffsets(Map.of(partition, which)).partitionResult(partition)).offset();
    }

    @Override
    public long skipMarkers(TopicPartition partition, long offset) {
        try {
            return offset(partition, OffsetSpec.latest()) > offset ? probe(partition, offset) : offset;
        } catch (KafkaException e) {
            LOG.warn("cannot tell whether {} has messages from the offset {} on: {}", partition, offset, e.toString());
            return offset;
        }
    }

    /** A consumer's position passes markers. Connect's does too, but a task cannot see that. */
    private long probe(TopicPartition partition, long offset) {
        if (probe == null) {
            probe = new KafkaConsumer<>(probeSettings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        }
        probe.assign(List.of(partition));
        probe.seek(partition, offset);
        long end = probe.endOffsets(List.of(partition)).get(partition); // which is before any open transaction
        for (int step = 0; step < PROBE_STEPS && probe.position(partition) < end; step++) {
            if (!probe.poll(PROBE_STEP).isEmpty()) {
                return offset;
            }
        }
        return probe.position(partition);
    }

    @Override
    public Optional<OffsetAndMetadata> committed(TopicPartition partition) {
        Map<String, ListConsumerGroupOffsetsSpec> request =
                Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition)));
        Future<Map<TopicPartition, OffsetAndMetadata>> offsets =
                admin.listConsumerGroupOffsets(request).partitionsToOffsetAndMetadata(group);
        return Optional.ofNullable(await(group, offsets).get(partition));
    }

    private static <T> T await(Object subject, Future<T> result) {
        try {
            return result.get();
        } catch (InterruptedException e) {
            throw Failures.interrupted(e);
        } catch (ExecutionException e) {
            String message = "cannot ask " + SinkSettings.BROKERS + " about " + subject + ": " + e.getCause();
            if (e.getCause() instanceof org.apache.kafka.common.errors.RetriableException) {
                throw new RetriableException(message, e.getCause());
            }
            throw new ConnectException(message, e.getCause());
        }
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        if (probe != null) {
            probe.close();
        }
    }
}
