package com.example.ledger.kafka;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.sink.SinkTaskContext;
import org.apache.kafka.connect.source.SourceTaskContext;

/**
 * A task's metrics, which tell a task that retries from one that works. It is thread safe. Workers before Connect 4.1
 * lack the class PluginMetrics, so they publish nothing.
 *
 * <p>A worker restarts a task without waiting long for the old one, which keeps the names of its metrics until it has
 * ended. Only their owner can remove them, so the new task tries again as it stores records.
 */
final class Progress {
    private final AtomicLong records = new AtomicLong();
    private volatile long lastAt = System.nanoTime();
    private volatile int unnumbered;
    private final List<BooleanSupplier> unpublished = new ArrayList<>(); // each makes one attempt
    private volatile long retryAt = lastAt;

    /** Counts records that their destination has acknowledged. */
    void stored(int count) {
        records.addAndGet(count);
        lastAt = System.nanoTime();
        if (lastAt - retryAt >= 0) {
            retryAt = lastAt + TimeUnit.SECONDS.toNanos(1);
            synchronized (unpublished) {
                unpublished.removeIf(BooleanSupplier::getAsBoolean);
            }
        }
    }

    void setUnnumbered(int partitions) {
        unnumbered = partitions;
    }

    void publish(SinkTaskContext context) {
        if (Workers.hasMethod(SinkTaskContext.class, "pluginMetrics")) {
            Publisher publisher = new Publisher(context.pluginMetrics(), unpublished);
            publish(publisher);
            publisher.add("partitions-without-number", "The Kafka partitions that wait for an entry in "
                    + SinkSettings.TOPIC_NUMBERS, () -> unnumbered);
        }
    }

    void publish(SourceTaskContext context) {
        if (Workers.hasMethod(SourceTaskContext.class, "pluginMetrics")) {
            publish(new Publisher(context.pluginMetrics(), unpublished));
        }
    }

    private void publish(Publisher publisher) {
        publisher.add("records-stored-total", "The records that were acknowledged to this task", records::get);
        publisher.add("last-record-age-ms", "The time since the last of those, or since the task's start",
                () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lastAt));
    }

    private record Publisher(PluginMetrics metrics, List<BooleanSupplier> unpublished) {
        void add(String name, String description, LongSupplier value) {
            if (metrics != null && !tryToAdd(name, description, value)) {
                synchronized (unpublished) {
                    unpublished.add(() -> tryToAdd(name, description, value));
                }
            }
        }

        private boolean tryToAdd(String name, String description, LongSupplier value) {
            Measurable measurable = (config, now) -> (double) value.getAsLong();
            try {
                metrics.addMetric(metrics.metricName(name, description, new LinkedHashMap<>()), measurable);
                return true;
            } catch (IllegalArgumentException | IllegalStateException takenOrStopping) {
                return false;
            }
        }
    }
}
