package com.example.ledger;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The settings with which {@link Ledger#ensure} creates a stream. An existing stream keeps its settings, which
 * operators may have changed. But if these options ask for a partition key or {@link #appendTime}, the stream must have
 * it. Use ledgerctl for the other settings, such as retention. This class is immutable: each method returns a changed
 * copy.
 */
public final class StreamOptions {
    /** Is null unless it was set. */
    final TimeUnit unit;
    /** The members of the server's config. */
    final Map<String, Object> config;

    /** Creates the defaults: a plain stream in nanoseconds, with the durability COMMIT. */
    public StreamOptions() {
        this(null, Map.of());
    }

    private StreamOptions(TimeUnit unit, Map<String, Object> config) {
        this.unit = unit;
        this.config = config;
    }

    private StreamOptions with(String name, Object value) {
        Map<String, Object> changed = new LinkedHashMap<>(config);
        changed.put(name, value);
        return new StreamOptions(unit, changed);
    }

    private static int positive(String name, int value) {
        if (value <= 0) {
            throw new IllegalArgumentException(name + " is " + value + ", and must be at least 1");
        }
        return value;
    }

    /**
     * {@return these options with the unit of a Java record's times} An existing stream must have it too.
     *
     * @param timeUnit nanoseconds, microseconds or milliseconds
     */
    public StreamOptions unit(TimeUnit timeUnit) {
        Schema.unitName(timeUnit); // refuses the others
        return new StreamOptions(timeUnit, config);
    }

    /**
     * {@return these options with another durability}
     *
     * @param durability a cluster has only COMMIT
     */
    public StreamOptions durability(Durability durability) {
        return with("durability", durability.number());
    }

    /**
     * {@return these options for a partition set}
     *
     * @param count the number of partitions
     * @param key the integer or string field that routes records
     */
    public StreamOptions partitions(int count, String key) {
        return with("partitions", positive("partitions", count)).with("key", key);
    }

    /**
     * {@return these options with another size of segments}
     *
     * @param records in one segment
     */
    public StreamOptions capacity(int records) {
        return with("capacity", positive("capacity", records));
    }

    /** {@return these options for a stream that replaces each ts by the time of its append} */
    public StreamOptions appendTime() {
        return with("append_time", true);
    }
}
