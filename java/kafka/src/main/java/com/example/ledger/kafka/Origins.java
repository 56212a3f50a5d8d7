package com.example.ledger.kafka;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * The values of the offset field for one Kafka partition. Streams store them, so the layout never changes:
 *
 * <pre>
 * number &lt;&lt; 57 | partition &lt;&lt; 46 | offset + 1
 * </pre>
 *
 * <p>A record from another writer has 0, which is no message's value.
 */
record Origins(long base) {
    static final int NUMBER_MAX = 63;
    static final int PARTITION_MAX = 2047;
    static final long OFFSET_MAX = (1L << 46) - 2;

    static Origins of(int number, TopicPartition partition) {
        if (partition.partition() > PARTITION_MAX) {
            throw new ConnectException(partition + ": the offset field holds partitions up to " + PARTITION_MAX);
        }
        return new Origins(((long) number << 57) | ((long) partition.partition() << 46));
    }

    long valueOf(long offset) {
        if (offset > OFFSET_MAX) {
            throw new ConnectException("the offset field cannot hold the offset " + offset);
        }
        return base + offset + 1;
    }

    long offsetOf(long value) {
        return value - base - 1;
    }
}
