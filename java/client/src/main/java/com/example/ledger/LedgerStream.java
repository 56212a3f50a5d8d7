package com.example.ledger;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A plain stream, a partition set or one partition. This object keeps the schema version with which it was opened. It
 * is thread safe, and needs no closing. If the stream is removed and another one is created under the same name,
 * calls fail with the reason STREAM_CHANGED.
 *
 * @param <T> the type of the records: a Java record, or a map keyed by field name
 */
public final class LedgerStream<T> {
    final Nodes nodes;
    final Appender appender;
    /** Changes only when a set has grown. */
    volatile Target target;

    private final Codec<T> codec;
    private final Set<Producer<?>> producers; // of the client

    LedgerStream(Nodes nodes, Target target, Codec<T> codec, Appender appender, Set<Producer<?>> producers) {
        this.nodes = nodes;
        this.target = target;
        this.codec = codec;
        this.appender = appender;
        this.producers = producers;
    }

    /** {@return the name, such as fills or fills@3} */
    public String name() {
        return target.name;
    }

    /** {@return the version of the schema in which this object appends and reads} */
    public Schema schema() {
        return target.schema;
    }

    /** {@return the fields that had been added, renamed or retired when the stream was opened} */
    public SchemaChanges changes() {
        return target.changes();
    }

    /** {@return the maximum number of records in a batch} */
    public int batchMax() {
        return Pipeline.limit(target);
    }

    /** {@return what an acknowledgement promises now} It asks the server. */
    public Durability durability() {
        return Durability.of(nodes.run(target.members().get(0)::config).get("durability").number());
    }

    /** {@return whether the stream keeps only the newest record of each key} It asks the server. */
    public boolean isCompacted() {
        return nodes.run(target.members().get(0)::config).get("compaction").exists();
    }

    /** {@return the current number of partitions of a set, and otherwise 0} It asks the server. */
    public int partitions() {
        appender.symbols.doubtCodes(); // a restore may have moved the keys that are strings
        return reopen().parts.size();
    }

    /**
     * {@return one partition of a set}
     *
     * @param index from 0
     */
    public LedgerStream<T> partition(int index) {
        List<Target> known = target.parts;
        List<Target> parts = index < known.size() ? known : reopen().parts;
        Objects.checkIndex(index, parts.size());
        return new LedgerStream<>(nodes, parts.get(index), codec, appender, producers);
    }

    Target reopen() {
        Target before = target;
        Target current = nodes.run(before::reopen);
        synchronized (appender) {
            // Another thread may have seen the set grow meanwhile.
            if (target == before || current.parts.size() > target.parts.size()) {
                target = current;
            }
        }
        return current;
    }

    /**
     * Stores the strings of a field now. Otherwise the first append of each string waits for the server's disk.
     *
     * @param field the name of a field with dictionary strings
     * @param strings such as the day's symbols. If one is invalid, none is stored.
     */
    public void declare(String field, Collection<String> strings) {
        Field declared = schema().field(field);
        if (declared.form != Field.Form.STRING) {
            throw new IllegalArgumentException(declared + " has no dictionary strings");
        }
        Batch batch = newBatch();
        for (String text : strings) {
            batch.add(0).putString(declared, text);
        }
        appender.symbols.resolve(batch);
    }

    /** {@return an empty batch of this stream's schema} */
    public Batch newBatch() {
        return new Batch(target.schema);
    }

    /**
     * Adds values to a batch. If any value does not fit, the call adds no record and throws an
     * IllegalArgumentException.
     *
     * @param records the values. A map needs ts and every field, and its seq is ignored.
     * @param batch a batch with this stream's schema
     * @return the batch
     */
    public Batch encode(List<? extends T> records, Batch batch) {
        Pipeline.checkSchema(target, batch);
        int before = batch.size();
        try {
            for (T record : records) {
                codec.encode(record, batch);
            }
        } catch (RuntimeException e) {
            batch.truncate(before);
            throw e;
        }
        return batch;
    }

    /**
     * {@return a record of a batch as a value}
     *
     * @param batch a batch with this stream's schema
     * @param record its index in the batch
     */
    public T decode(Batch batch, int record) {
        return codec.decode(batch, record);
    }

    /**
     * Appends a batch to a plain stream or one partition, atomically and once, and waits until it is as durable as the
     * stream promises. The batches of concurrent callers travel together.
     *
     * @param batch at least one record, and at most {@link #batchMax}
     * @return the sequence number of its first record
     * @throws LedgerException with the batch's outcome
     */
    public long append(Batch batch) {
        if (target.isSet()) {
            throw new IllegalStateException(name() + " is a set, where a batch is not atomic: use appendByKey");
        }
        return appender.append(target, batch);
    }

    /**
     * Like {@link #append(Batch)}, but takes the records as objects.
     *
     * @param records the batch
     * @return the sequence number of its first record
     */
    public long append(List<? extends T> records) {
        return append(encode(records, newBatch()));
    }

    /**
     * Appends each record to the partition of its key. Each partition stores all of its records or none. It also works
     * on a plain stream.
     *
     * @param batch the records
     * @return what each partition has stored
     * @throws PartialAppendException if the records have different outcomes
     */
    public List<Appended> appendByKey(Batch batch) {
        return appender.appendByKey(this, batch);
    }

    /**
     * Like {@link #appendByKey(Batch)}, but takes the records as objects.
     *
     * @param records the records
     * @return what each partition has stored
     */
    public List<Appended> appendByKey(List<? extends T> records) {
        return appendByKey(encode(records, newBatch()));
    }

    /**
     * {@return the partition of each record, for a program with one producer per partition} A plain stream gives 0.
     * After a failure with the reason WRONG_PARTITION, call {@link #partitions}, and route the records again.
     *
     * @param batch the records, whose new dictionary strings are stored
     */
    public int[] route(Batch batch) {
        return appender.route(target, batch);
    }

    /**
     * {@return a producer of a plain stream or one partition, which the caller closes}
     *
     * @param name identifies the producer across runs. Only one producer at a time can hold a name.
     * @param options its settings
     */
    public Producer<T> producer(String name, ProducerOptions options) {
        target.requireSingle("a producer");
        Producer<T> producer = new Producer<>(this, name, options, producers);
        producers.add(producer);
        return producer;
    }

    /**
     * {@return a reader, which the caller closes or reads to its end} Its range is fixed when this returns.
     *
     * @param scan the records to read
     */
    public StreamReader<T> scan(Scan scan) {
        checkIntegers(scan.besideIntegers);
        return StreamReader.open(new Scanner(nodes, target, scan, nodes.maxStaleness), codec);
    }

    /**
     * {@return the stored records whose field has one of the given values} The search covers every record that was
     * acknowledged before the call, regardless of {@link ClientOptions#maxStaleness}.
     *
     * @param field any field. The server may have an index for an ID field.
     * @param ids the values, as for {@link Conditions#fill}
     * @throws GapException if records in the middle of the stream were deleted or lost
     */
    public List<T> find(String field, Collection<?> ids) {
        if (ids.stream().anyMatch(id -> id instanceof CharSequence text && text.isEmpty())) {
            throw new IllegalArgumentException("an empty string is no ID");
        }
        Scan scan = Scan.all().where(schema().field(field).name() + " in ?", ids);
        checkIntegers(scan.besideIntegers);
        List<T> found = new ArrayList<>();
        Scanner scanner = new Scanner(nodes, target, scan.ignoreAmendments(), 0);
        try (StreamReader<T> reader = StreamReader.open(scanner, codec)) {
            reader.forEach(found::add);
        }
        return found;
    }

    /**
     * {@return a reader that continues at a consumer's position, which the caller closes}
     *
     * @param name the consumer. Without the role admin, it must begin with the principal's name and a dot.
     * @param scan the filter. If the consumer does not exist yet, {@link Scan#from} or {@link Scan#last} sets its
     *     start.
     */
    public StreamConsumer<T> consume(String name, Scan scan) {
        checkIntegers(scan.besideIntegers);
        StreamConsumer<T> consumer = new StreamConsumer<>(Subscription.of(nodes, target, name, scan), codec);
        consumer.start();
        return consumer;
    }

    /**
     * {@return the position of a consumer in a plain stream or one partition}
     *
     * @param name the consumer
     */
    public ConsumerPosition position(String name) {
        target.requireSingle("a consumer's position");
        return new ConsumerPosition(nodes, new Position(target, name));
    }

    /**
     * {@return the result of {@link Conditions#fill}, for a query on this stream} Like a scan, it refuses an
     * integer beside a component that is an integer with {@link Scale}.
     *
     * @param condition text such as {@code px >= ?}
     * @param parameters a value for each ?
     */
    public String fill(String condition, Object... parameters) {
        String filled = Conditions.fill(condition, parameters);
        checkIntegers(Conditions.besideIntegers(condition, parameters));
        return filled;
    }

    private void checkIntegers(Set<String> besideIntegers) {
        for (Field field : schema().fields()) {
            if (besideIntegers.contains(field.name()) && codec.isScaledInteger(field)) {
                throw new IllegalArgumentException(name() + ": " + field.name() + " has decimals, so an integer has two "
                        + "readings; pass BigDecimal.valueOf(n, " + field.scale() + ") for a component, or "
                        + "BigDecimal.valueOf(n) for whole units");
            }
        }
    }

    /**
     * Runs a query on the server.
     *
     * <pre>{@code fills.query("query", Map.of("select", "vwap(px,qty)", "by", "sym"))}</pre>
     *
     * @param name such as query, candles or positions
     * @param arguments the parameters of the HTTP API. Build a condition with {@link #fill}.
     * @return the result
     * @throws GapException if the result lacks deleted or lost records, unless the argument partial is true
     * @throws IncompleteException if the records do not decide some cells, unless the argument partial is true
     */
    public QueryResult query(String name, Map<String, String> arguments) {
        return QueryResult.run(nodes, target, name, arguments);
    }

    /**
     * Follows a query on the server, across reconnects. A row's column note says why a cell is undecided.
     *
     * @param name positions, orders or candles
     * @param arguments as for {@link #query}
     * @param each gets all rows, and then those that have changed. The call ends when it returns false.
     */
    public void follow(String name, Map<String, String> arguments, Predicate<QueryResult> each) {
        QueryResult.follow(nodes, target, name, arguments, each);
    }
}
