package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * A client of one server or cluster. It is thread safe, and a program needs only one.
 *
 * <pre>{@code
 * record Fill(Instant ts, @Id(24) String id, @Dict String sym, @Scale(2) BigDecimal px, long qty) {}
 *
 * try (Ledger ledger = Ledger.connect("ledger://a,b,c", new ClientOptions().token(token))) {
 *     LedgerStream<Fill> fills = ledger.ensure("fills", Fill.class);
 *     fills.append(List.of(new Fill(Instant.now(), "A-17", "ACME", new BigDecimal("10.25"), 3)));
 * }
 * }</pre>
 */
public final class Ledger implements AutoCloseable {
    private final Nodes nodes;
    private final Set<Producer<?>> producers = ConcurrentHashMap.newKeySet();
    // A stream that is opened again shares its connections, so that streams need no closing.
    private final Map<List<String>, Appender> appenders = new ConcurrentHashMap<>();

    private Ledger(Nodes nodes) {
        this.nodes = nodes;
    }

    /**
     * {@return a client that has reached a server} Like later calls, it retries for the options' timeout.
     *
     * @param location {@code ledger://HOST:PORT}, with commas between all nodes of a cluster, or
     *     {@code ledger+unix:///PATH}
     * @param options the credential and other settings
     */
    public static Ledger connect(String location, ClientOptions options) {
        Nodes nodes = new Nodes(Address.parse(location), options);
        try {
            nodes.start();
        } catch (RuntimeException e) {
            nodes.close();
            throw e;
        }
        return new Ledger(nodes);
    }

    /** {@return the names of the streams and sets that the credential may use, sorted} */
    public List<String> streams() {
        return nodes.run(c -> c.value(Json.object("op", "list"))).items().stream().map(Json::text).toList();
    }

    /**
     * Opens a stream of Java records, and creates it first if it does not exist. Creating needs the role admin.
     *
     * <p>Each component becomes a field. The field has the component's name in snake case, unless {@link Name} gives
     * another. The component ts is required, and a {@code long seq} gets the sequence number when a record is read.
     * {@link Kind} stores a component in another integer type than the table shows.
     *
     * <table class="striped">
     * <caption>How components are stored</caption>
     * <tr><th>Component<th>Field
     * <tr><td>byte, short, int, long<td>i8, i16, i32, i64. With {@link Scale}, the value is unscaled.
     * <tr><td>boolean, BigInteger<td>u8, u64
     * <tr><td>BigDecimal with {@link Scale}<td>i64
     * <tr><td>Instant<td>ts, or a time whose name ends in _ts, which may be null
     * <tr><td>UUID<td>uuid, which may be null
     * <tr><td>enum named side or kind<td>the code of its name, such as BUY, in a u8
     * <tr><td>any enum whose field has stated values<td>the stream's value for its name, in a u8
     * <tr><td>String or enum with {@link Id}<td>char8 to char64, which may be null
     * <tr><td>String or enum with {@link Dict}<td>a dictionary code in a u32, which may be null
     * </table>
     *
     * <p>A field's declared null is read as null, except into a primitive.
     *
     * <p>An existing stream must have a version of its schema with the same names, kinds and scales, in any order. The
     * newest such version is used.
     *
     * @param <T> the record
     * @param name the stream or set, or an existing partition such as fills@3
     * @param type the record's class
     * @return the stream
     */
    public <T extends Record> LedgerStream<T> ensure(String name, Class<T> type) {
        return ensure(name, type, new StreamOptions());
    }

    /**
     * Like {@link #ensure(String, Class)}, but with settings.
     *
     * @param <T> the record
     * @param name the stream or set
     * @param type the record's class
     * @param options the settings of a new stream
     * @return the stream
     */
    public <T extends Record> LedgerStream<T> ensure(String name, Class<T> type, StreamOptions options) {
        RecordType<T> declared = new RecordType<>(type);
        return bind(opener(name, declared, options.unit).ensure(options, declared::requireNoStatement), declared);
    }

    /**
     * Like {@link #ensure(String, Class)}, but for records as maps.
     *
     * @param name the stream or set
     * @param schema its fields
     * @param options the settings of a new stream
     * @return the stream, whose own schema has the fields in their stored order
     */
    public LedgerStream<Map<String, Object>> ensure(String name, Schema schema, StreamOptions options) {
        if (options.unit != null && options.unit != schema.unit()) {
            throw new IllegalArgumentException("the options and the schema have different units");
        }
        return bind(new Opener(nodes, name, schema, false).ensure(options, () -> {}));
    }

    /**
     * Like {@link #ensure(String, Class)}, but never creates the stream.
     *
     * @param <T> the record
     * @param name the stream, set or partition
     * @param type the record's class
     * @return the stream
     */
    public <T extends Record> LedgerStream<T> open(String name, Class<T> type) {
        RecordType<T> declared = new RecordType<>(type);
        return bind(opener(name, declared, null).open(), declared);
    }

    /**
     * Opens a stream in its newest version, with records as maps. {@link Batch#put} and {@link Batch#get} list the
     * types of their values. A field takes strings if the stream's dictionary lists that field. Reading the dictionary
     * needs the role read.
     *
     * @param name the stream, set or partition
     * @return the stream
     */
    public LedgerStream<Map<String, Object>> open(String name) {
        return bind(new Opener(nodes, name, null, true).open());
    }

    /**
     * Like {@link #open(String)}, but in the schema version that has the given fields.
     *
     * @param name the stream, set or partition
     * @param schema the fields, in any order. Those with :dict take strings, even if the stream has none yet.
     * @return the stream
     */
    public LedgerStream<Map<String, Object>> open(String name, Schema schema) {
        return bind(new Opener(nodes, name, Objects.requireNonNull(schema), false).open());
    }

    private Opener opener(String name, RecordType<?> declared, TimeUnit unit) {
        Schema schema = declared.schema(unit == null ? TimeUnit.NANOSECONDS : unit);
        return new Opener(nodes, name, schema, unit == null && !declared.dependsOnUnit());
    }

    private <T> LedgerStream<T> bind(Target target, RecordType<T> declared) {
        for (RecordType.Component c : declared.components) {
            if (target.schema.field(c.spec().name()).isString() && !c.spec().dict()) {
                throw new LedgerException(Reason.SCHEMA_MISMATCH,
                        target.name + " has strings in " + c.spec().name() + ": make " + c.label() + " a @Dict String");
            }
        }
        return stream(target, new RecordCodec<>(declared, target.schema));
    }

    private LedgerStream<Map<String, Object>> bind(Target target) {
        return stream(target, new MapCodec(target.schema));
    }

    private <T> LedgerStream<T> stream(Target target, Codec<T> codec) {
        List<String> key =
                List.of(target.name, HexFormat.of().formatHex(target.id), target.schema.text, target.schema.encoding);
        Appender appender = appenders.computeIfAbsent(key, _ -> new Appender(nodes, target));
        return new LedgerStream<>(nodes, target, codec, appender, producers);
    }

    /** Closes the producers that are still open, and throws their first failure. Calls in other threads then fail. */
    @Override
    public void close() {
        LedgerException failure = null;
        for (Producer<?> producer : producers) {
            try {
                producer.close();
            } catch (LedgerException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        nodes.close();
        appenders.values().forEach(Appender::close);
        if (failure != null) {
            throw failure;
        }
    }
}
