package com.example.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The adapter for the conformance suite, whose lines internal/testkit/clients/README.md defines. It uses only the
 * public API. Orders are Java records, and the other schemas are maps, so that the suite covers both.
 */
public final class Adapter {
    private static final String ORDER = "ns n:u64 id:char16 sym:u16:dict px:i64:2";
    private static final String FEATURES =
            "names receipts unique sets cursors consumers locks net queries tls unix current";

    record Order(long seq, Instant ts, BigInteger n, @Id(16) String id, @Dict @Kind("u16") String sym,
            @Scale(2) BigDecimal px) {}

    /** A stream, and the conversion of one record's words to its values and back. */
    private record Handle<T>(
            LedgerStream<T> stream, Function<List<String>, T> parse, Function<T, Collection<?>> cells) {
        List<T> records(List<String> words) {
            int width = 1 + stream.schema().fields().size();
            List<T> all = new ArrayList<>();
            for (int at = 0; at < words.size(); at += width) {
                all.add(parse.apply(words.subList(at, at + width)));
            }
            return all;
        }
    }

    private record Sending<T>(Handle<T> handle, Producer<T> producer, List<Receipt> receipts) {
        void send(List<String> words) {
            receipts.add(producer.submit(handle.records(words)));
        }
    }

    private record Reading<T>(Handle<T> handle, StreamReader<T> reader) {}

    private final PrintWriter out = new PrintWriter(new BufferedWriter(new OutputStreamWriter(System.out, UTF_8)));
    private final Map<String, Handle<?>> streams = new HashMap<>();
    private final Map<String, Sending<?>> producers = new HashMap<>();
    private final Map<String, Reading<?>> readers = new HashMap<>();
    private Ledger ledger;

    private Adapter() {}

    public static void main(String[] args) throws IOException {
        Adapter adapter = new Adapter();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            adapter.respond(List.of(line.split("\t", -1)));
        }
    }

    private void respond(List<String> words) {
        try {
            List<?> result = run(words.get(0), words.subList(1, words.size()));
            say(result == null ? "end" : "ok", result == null ? List.of() : result);
        } catch (IllegalArgumentException e) {
            say("error", List.of("value", "refused", 0, 0, e.getMessage()));
        } catch (LedgerException e) {
            sayError(e);
        }
        out.flush();
    }

    /** Returns the result, or null at the end of a scan. */
    private List<?> run(String command, List<String> args) {
        switch (command) {
            case "features" -> {
                return List.of(FEATURES.split(" ", -1));
            }
            case "append" -> {
                return append(streams.get(args.get(0)), from(1, args));
            }
            case "producer" -> {
                return openProducer(args.get(0), streams.get(args.get(1)), args.get(2), options(from(3, args)));
            }
            case "receipt" -> {
                return List.of(producers.get(args.get(0)).receipts.get(Integer.parseInt(args.get(1))).await());
            }
            case "next" -> {
                return next(readers.get(args.get(0))) ? List.of() : null;
            }
            case "cursor" -> {
                return List.of(readers.get(args.get(0)).reader.cursor());
            }
            case "connect" -> connect(args.get(0), args.get(1), args.get(2), args.get(3));
            case "ensure" -> streams.put(args.get(0), ensure(args.get(1), args.get(2)));
            case "send" -> producers.get(args.get(0)).send(from(1, args));
            case "flush" -> producers.get(args.get(0)).producer.flush();
            case "scan" -> readers.put(args.get(0), scan(streams.get(args.get(1)), options(from(2, args))));
            case "consume" -> readers.put(args.get(0), consume(streams.get(args.get(1)), args.get(2)));
            case "find" -> find(streams.get(args.get(0)), args.get(1), from(2, args));
            case "query" -> streams.get(args.get(0)).stream.query(args.get(1), options(from(2, args))).rows()
                    .forEach(row -> say("row", row.values()));
            case "close" -> close(args.get(0));
            default -> throw new AssertionError(command);
        }
        return List.of();
    }

    private static List<String> from(int first, List<String> words) {
        return words.subList(first, words.size());
    }

    private static Map<String, String> options(List<String> words) {
        Map<String, String> all = new HashMap<>();
        words.forEach(word -> all.put(word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1)));
        return all;
    }

    private void connect(String location, String token, String timeout, String ca) {
        ClientOptions options = new ClientOptions().token(token).timeout(Duration.ofMillis(Long.parseLong(timeout)));
        if (System.getenv("LEDGER_TEST_SHARED_SOCKET") != null) {
            options = options.ownConnections(0);
        }
        ledger = Ledger.connect(location, ca.isEmpty() ? options : options.trust(Path.of(ca)));
    }

    private Handle<?> ensure(String name, String text) {
        if (text.equals(ORDER)) {
            StreamOptions options = new StreamOptions().unit(TimeUnit.NANOSECONDS);
            return new Handle<>(ledger.ensure(name, Order.class, options), Adapter::order, Adapter::components);
        }
        Schema schema = Schema.parse(text);
        return new Handle<>(ledger.ensure(name, schema, new StreamOptions()), words -> row(schema, words), Map::values);
    }

    private static Order order(List<String> words) {
        return new Order(0, time(words.get(0)), new BigInteger(words.get(1)), words.get(2), words.get(3),
                new BigDecimal(words.get(4)));
    }

    private static List<?> components(Order o) {
        return Arrays.asList(o.seq, o.ts, o.n, o.id, o.sym, o.px);
    }

    private static Map<String, Object> row(Schema schema, List<String> words) {
        Map<String, Object> row = new HashMap<>();
        row.put("ts", time(words.get(0)));
        for (int i = 1; i < words.size(); i++) {
            Field field = schema.fields().get(i - 1);
            row.put(field.name(), field.isTime() ? time(words.get(i)) : words.get(i));
        }
        return row;
    }

    private static Instant time(String word) {
        return word.isEmpty() ? null : Instant.EPOCH.plusNanos(Long.parseLong(word));
    }

    private static <T> List<?> append(Handle<T> handle, List<String> words) {
        try {
            return List.of(handle.stream.append(handle.records(words)));
        } catch (IllegalStateException isSet) {
            handle.stream.appendByKey(handle.records(words));
            return List.of();
        }
    }

    private <T> List<?> openProducer(String id, Handle<T> handle, String name, Map<String, String> given) {
        ProducerOptions options = new ProducerOptions();
        if (given.containsKey("takeover")) {
            options = options.takeover();
        }
        if (given.containsKey("unique")) {
            String[] fields = given.get("unique").split(",", -1);
            options = fields.length == 1 ? options.unique(fields[0]) : options.unique(fields[0], fields[1]);
            options = options.window(Duration.ofNanos(Long.parseLong(given.getOrDefault("window", "0"))));
        }
        Producer<T> producer = handle.stream.producer(name, options);
        producers.put(id, new Sending<>(handle, producer, new ArrayList<>()));
        return List.of(producer.newest());
    }

    private static <T> Reading<T> scan(Handle<T> handle, Map<String, String> given) {
        Scan scan = Scan.all();
        for (Map.Entry<String, String> option : given.entrySet()) {
            scan = switch (option.getKey()) {
                case "from" -> scan.from(Long.parseLong(option.getValue()));
                case "where" -> scan.where(option.getValue());
                case "follow" -> scan.follow();
                case "net" -> scan.net();
                case "cursor" -> scan.resume(Cursor.parse(option.getValue()));
                default -> throw new AssertionError(option);
            };
        }
        return new Reading<>(handle, handle.stream.scan(scan));
    }

    private static <T> Reading<T> consume(Handle<T> handle, String name) {
        return new Reading<>(handle, handle.stream.consume(name, Scan.all()));
    }

    private <T> boolean next(Reading<T> reading) {
        Batch batch = reading.reader.next();
        for (int i = 0; batch != null && i < batch.size(); i++) {
            say("row", reading.handle.cells.apply(reading.handle.stream.decode(batch, i)));
        }
        return batch != null;
    }

    private <T> void find(Handle<T> handle, String field, List<String> ids) {
        handle.stream.find(field, ids).forEach(found -> say("row", handle.cells.apply(found)));
    }

    private void close(String id) {
        if (producers.containsKey(id)) {
            producers.get(id).producer.close();
        } else {
            readers.get(id).reader.close();
        }
    }

    private void sayError(LedgerException e) {
        String kind = switch (e.reason()) {
            case SCHEMA_MISMATCH -> "mismatch";
            case ACCESS -> "access";
            case PRODUCER_BUSY -> "busy";
            case FENCED -> "fenced";
            case DUPLICATE_KEY -> "duplicate";
            case GAP -> "gap";
            case REWOUND -> "rewound";
            case COMPACTED -> "compacted";
            case STREAM_CHANGED -> "changed";
            default -> "other";
        };
        long a = 0;
        long b = 0;
        if (e instanceof GapException gap) {
            a = gap.from();
            b = gap.to();
        } else if (e instanceof RewoundException rewound) {
            a = rewound.to();
        } else if (e instanceof DuplicateKeyException duplicate) {
            a = duplicate.index();
        }
        String fate = e.outcome() == LedgerException.Outcome.NOT_STORED ? "refused" : "unknown";
        say("error", List.of(kind, fate, a, b, e.getMessage().replaceAll("\\s", " ")));
    }

    private void say(String status, Collection<?> values) {
        out.print(status);
        for (Object value : values) {
            out.print('\t');
            out.print(word(value));
        }
        out.print('\n');
    }

    private static Object word(Object value) {
        if (value instanceof Instant time) {
            return Duration.between(Instant.EPOCH, time).toNanos();
        }
        if (value instanceof BigDecimal number) {
            return number.toPlainString();
        }
        return value == null ? "" : value;
    }
}
