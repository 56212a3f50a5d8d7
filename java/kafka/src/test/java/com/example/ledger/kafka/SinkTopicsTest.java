package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.connect.errors.RetriableException;
import org.junit.jupiter.api.Test;

/** Topics that are wide, new or missing, and what the metrics show of them. */
class SinkTopicsTest extends WithSink {
    @Test
    void moreLanesThanAPrincipalHasConnections() throws Exception {
        create("--partitions 8 --key n --durability os");
        partitions = IntStream.range(0, 33).mapToObj(i -> new TopicPartition("east", i)).toList();
        partitions.forEach(partition -> produce(partition, 10));
        SinkWorker worker = worker().drain();
        assertAllStoredOnce();
        assertEquals(produced, worker.metrics.get("records-stored-total"));
    }

    @Test
    void newTopicWaitsForItsNumber() throws Exception {
        create("");
        TopicPartition west = new TopicPartition("west", 0);
        partitions = List.of(EAST, west);
        produce(EAST, 5);
        produce(west, 5);
        SinkWorker first = worker("topics=", "topics.regex=.*st", "ledger.topic.numbers=east:0").drain();
        assertEquals(range(0, 5), stored());
        assertEquals(1, first.metrics.get("partitions-without-number"));
        first.close();
        worker("topics=", "topics.regex=.*st", "ledger.topic.numbers=east:0,west:1").drain();
        assertAllStoredOnce();
    }

    @Test
    void metricsOfAtLeastOnceDelivery() throws Exception {
        create("");
        SinkWorker worker = worker("ledger.delivery=at-least-once", "ledger.optional.fields=kafka_offset").store();
        produce(EAST, 5);
        long before = System.nanoTime();
        worker.store();
        assertEquals(5, worker.metrics.get("records-stored-total"));
        long age = worker.metrics.get("last-record-age-ms");
        assertTrue(age <= TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - before));
    }

    @Test
    void brokersOfAnotherCluster() {
        AtomicLong clock = new AtomicLong();
        MissingTopics missing = new MissingTopics(() -> clock.addAndGet(MissingTopics.PATIENCE.toNanos() + 1));
        Exception unknown = new UnknownTopicOrPartitionException();
        for (Exception cause : List.of(unknown, new TimeoutException(), new TimeoutException(), unknown)) {
            assertThrows(RetriableException.class, () -> refuse(missing, cause));
        }
        assertStops("Name the brokers of the worker", () -> refuse(missing, unknown));
    }

    private static void refuse(MissingTopics missing, Exception cause) {
        missing.watch("east", () -> {
            throw new RetriableException(cause);
        });
    }
}
