package com.example.ledger.kafka;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;

/** Ends the retries for a topic that the worker reads and the brokers keep denying: they are of another cluster. */
final class MissingTopics {
    /** By then the worker has refreshed its metadata, and has taken a deleted topic from the task. */
    static final Duration PATIENCE = Duration.ofMinutes(6);

    private final LongSupplier nanoTime;
    private final Map<String, Long> missingSince = new HashMap<>();

    MissingTopics(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Returns the result of a request about a topic. */
    String watch(String topic, Supplier<String> request) {
        Long since = missingSince.remove(topic);
        try {
            return request.get();
        } catch (RetriableException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                throw e;
            }
            long now = nanoTime.getAsLong();
            if (since != null && now - since > PATIENCE.toNanos()) {
                throw new ConnectException(
                        SinkSettings.BROKERS + " has no topic " + topic + ". Name the brokers of the worker", e);
            }
            missingSince.put(topic, since == null ? now : since);
            throw e;
        }
    }
}
