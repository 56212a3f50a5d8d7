package com.example.ledger.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/** Asks the brokers about topics, through Kafka's admin client. */
final class Brokers implements Topics {
    private final Admin admin;
    private final String group;

    Brokers(SinkSettings settings) {
        admin = Admin.create(settings.values.originalsWithPrefix(SinkSettings.KAFKA));
        group = settings.group();
    }

    @Override
    public void ping() {
        int limit = (int) Settings.VALIDATION_TIMEOUT.toMillis();
        await("the cluster", admin.describeCluster(new DescribeClusterOptions().timeoutMs(limit)).clusterId());
    }

    @Override
    public String id(String topic) {
        return await(topic, admin.describeTopics(List.of(topic)).allTopicNames()).get(topic).topicId().toString();
    }

    @Override
    public long firstOffset(TopicPartition partition) {
        Map<TopicPartition, OffsetSpec> request = Map.of(partition, OffsetSpec.earliest());
        return await(partition, admin.listOffsets(request).partitionResult(partition)).offset();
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
    }
}
