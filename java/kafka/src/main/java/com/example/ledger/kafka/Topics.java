package com.example.ledger.kafka;

import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** What the sink must know of Kafka, and Connect does not tell a task. */
interface Topics extends AutoCloseable {
    /** Fails soon unless the brokers answer. */
    void ping();

    /** Returns what tells a topic from an earlier one of the same name. */
    String id(String topic);

    /** Returns the number of partitions, or 0 if that is unknown, as for a topic that does not exist yet. */
    int partitions(String topic);

    /** Returns the first offset that Kafka's retention has kept. */
    long firstOffset(TopicPartition partition);

    /**
     * Returns the offset after the markers and aborted messages with which a partition ends, if it has nothing else
     * from an offset on. Otherwise, or in doubt, it returns that offset.
     */
    long skipMarkers(TopicPartition partition, long offset);

    /** Returns the connector's last commit. */
    Optional<OffsetAndMetadata> committed(TopicPartition partition);

    @Override
    void close();
}
