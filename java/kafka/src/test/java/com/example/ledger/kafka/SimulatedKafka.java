package com.example.ledger.kafka;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Topics in memory, with the commits of one consumer group. */
final class SimulatedKafka implements Topics {
    /** One partition. */
    static final class Log {
        final TreeMap<Long, Object> messages = new TreeMap<>();
        long first;
        long end;

        void add(Object message) {
            messages.put(end, message);
            end++;
        }

        void dropBefore(long offset) {
            messages.headMap(offset).clear();
            first = offset;
        }
    }

    final Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();

    private final Map<TopicPartition, Log> logs = new HashMap<>();
    private final Map<String, String> ids = new HashMap<>();

    Log log(TopicPartition partition) {
        return logs.computeIfAbsent(partition, _ -> new Log());
    }

    void recreate(String topic) {
        ids.remove(topic);
        logs.keySet().removeIf(partition -> partition.topic().equals(topic));
        commits.keySet().removeIf(partition -> partition.topic().equals(topic));
    }

    @Override
    public void ping() {}

    @Override
    public int partitions(String topic) {
        return (int) logs.keySet().stream().filter(partition -> partition.topic().equals(topic)).count();
    }

    @Override
    public String id(String topic) {
        return ids.computeIfAbsent(topic, _ -> UUID.randomUUID().toString());
    }

    @Override
    public long firstOffset(TopicPartition partition) {
        return log(partition).first;
    }

    @Override
    public long skipMarkers(TopicPartition partition, long offset) {
        Log log = log(partition);
        return offset >= log.first && log.messages.tailMap(offset).isEmpty() ? Math.max(offset, log.end) : offset;
    }

    @Override
    public Optional<OffsetAndMetadata> committed(TopicPartition partition) {
        return Optional.ofNullable(commits.get(partition));
    }

    @Override
    public void close() {}
}
