package com.example.ledger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What only Java has, on a server: threads, interrupts, allocation, and the calls that the conformance suite lacks. */
@Timeout(120)
class ServerTest {
    private static final String TOKEN = "a-token-that-only-these-tests-use\n";
    private static final ClientOptions CREDENTIAL = new ClientOptions().token(TOKEN);
    private static final StreamOptions UNSYNCED = new StreamOptions().durability(Durability.OS);
    private static final ProducerOptions PLAIN = new ProducerOptions();

    private static Process server;
    private static String location;
    private static Ledger ledger;
    private static Path home;

    record Tick(long seq, long ts, long n, @Dict String sym) {}

    @BeforeAll
    static void startServer(@TempDir Path dir) throws IOException, InterruptedException {
        assumeTrue(System.getenv("LEDGERCTL") != null, "LEDGERCTL names no program; make test-java sets it");
        home = dir;
        location = "ledger+unix://" + dir.resolve("wire");
        Files.createDirectory(dir.resolve("data"));
        FileAttribute<?> secret = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        Files.writeString(Files.createFile(dir.resolve("token"), secret), TOKEN);
        String address = "unix:" + dir.resolve("wire");
        server = ledgerctl("serve", "data", "--wire", address, "--http", "none", "--token-file", "token").start();
        while (ledger == null) {
            assertTrue(server.isAlive(), () -> "the server has ended");
            try {
                ledger = Ledger.connect(location, CREDENTIAL);
            } catch (LedgerException notYet) {
                Thread.sleep(10);
            }
        }
    }

    private static ProcessBuilder ledgerctl(String... args) {
        List<String> command = new ArrayList<>(List.of(System.getenv("LEDGERCTL")));
        command.addAll(List.of(args));
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().put("LEDGER_TOKEN_FILE", "token");
        return builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD);
    }

    @AfterAll
    static void stopServer() throws InterruptedException {
        if (ledger != null) {
            ledger.close();
        }
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
    }

    enum Way { BUY, SELL }

    record Trade(long ts, @Kind("i8") Way side, @Scale(2) BigDecimal fee) {}

    private static void ctl(String command, String stream, String flags) throws IOException, InterruptedException {
        List<String> args = new ArrayList<>(List.of(command, location + "/" + stream));
        args.addAll(List.of(flags.split(" ", -1)));
        assertEquals(0, ledgerctl(args.toArray(String[]::new)).start().waitFor(), flags);
    }

    @Test
    void wordsAreTheStreamsOwnValues() throws IOException, InterruptedException {
        Random random = new Random(1);
        for (String kind : List.of("i8", "u16", "u64", "char8", "strings")) {
            boolean isText = kind.equals("char8") || kind.equals("strings");
            List<String> values = new ArrayList<>(isText ? List.of("X", "Yes", "z") : List.of("0", "1", "2"));
            Collections.shuffle(values, random);
            String name = "own-" + kind;
            String side = "f" + random.nextInt(1000);
            ctl("create", name, "--field old:" + (kind.equals("strings") ? "u8" : kind) + " --values old:{"
                    + values.get(0) + "=buy," + values.get(1) + "=sell}");
            ctl("alter", name, "--rename old=" + side + " --add fee:i32");
            ctl("alter", name, "--null fee=-1");
            LedgerStream<Map<String, Object>> stream = ledger.open(name);
            Schema schema = stream.schema();
            Field field = schema.field(side);
            Batch batch = new Batch(schema);
            batch.add(1).putString(field, "buy").put(schema.field("fee"), null);
            batch.add(2).put(field, Way.SELL).put(schema.field("fee"), 4);
            stream.append(batch);
            assertEquals(values.get(0), batch.get(0, field).toString());
            assertEquals("sell", schema.word(field, batch.get(1, field)).orElseThrow());
            for (String word : List.of("buy", "sell")) {
                Map<String, String> query = Map.of("select", "max(ts), avg(fee) as fee", "where", side + " == " + word);
                Object fee = stream.query("query", query).rows().get(0).get("fee");
                assertEquals(word.equals("buy"), fee == null, kind);
            }
            Batch foreign = new Batch(Schema.parse(schema.toString())).add(3);
            assertThrows(IllegalArgumentException.class, () -> stream.append(foreign));
        }
    }

    @Test
    void enumsHaveTheStreamsOwnCodes() throws IOException, InterruptedException {
        ctl("create", "ways", "--field side:i8 --field fee:i64:2 --values side:{1=buy,-1=sell,-2=sell} --null fee=0");
        LedgerStream<Trade> trades = ledger.open("ways", Trade.class);
        trades.append(List.of(new Trade(1, Way.BUY, null)));
        assertThrows(IllegalArgumentException.class, () -> trades.append(List.of(new Trade(2, Way.SELL, null))));
        ledger.open("ways").append(List.of(Map.of("ts", 2L, "side", -2, "fee", 1)));
        assertEquals(List.of(Way.BUY), trades.find("side", List.of(1)).stream().map(Trade::side).toList());
        assertEquals(List.of(Way.SELL), trades.find("side", List.of(-2)).stream().map(Trade::side).toList());
    }

    record Deal(long ts, Way way, @Scale(2) BigDecimal fee) {}

    @Test
    void nullsAndEnumsReadBackInAnyField() throws IOException, InterruptedException {
        for (String sides : List.of("0=buy,1=sell", "1=buy,2=sell")) {
            String name = "deals" + sides.charAt(0);
            ctl("create", name, "--field way:u8 --field fee:i64:2 --values way:{" + sides + "} --null fee=min");
            LedgerStream<Deal> deals = ledger.ensure(name, Deal.class);
            List<Deal> stored = List.of(new Deal(1, Way.BUY, null), new Deal(2, Way.SELL, new BigDecimal("1.50")));
            deals.append(stored);
            List<Deal> read = new ArrayList<>();
            deals.scan(Scan.all()).forEach(read::add);
            assertEquals(stored, read);
            List<Object> fees = new ArrayList<>();
            ledger.open(name).scan(Scan.all()).forEach(row -> fees.add(row.get("fee")));
            assertEquals(stored.stream().map(Deal::fee).toList(), fees);
        }
        ctl("create", "unstated-deals", "--field way:u8 --field fee:i64:2");
        assertThrows(IllegalArgumentException.class, () -> ledger.ensure("unstated-deals", Deal.class));
        assertThrows(IllegalArgumentException.class, () -> ledger.ensure("new-deals", Deal.class));
        assertFalse(ledger.streams().contains("new-deals"));
    }

    private static void signal(String name) throws IOException, InterruptedException {
        assertEquals(0, new ProcessBuilder("sh", "-c", "kill -" + name + " " + server.pid()).start().waitFor());
    }

    /** kill returns before the threads have stopped, and until then they could still answer. */
    private static void freezeServer() throws IOException, InterruptedException {
        Path threads = Path.of("/proc/" + server.pid() + "/task");
        assumeTrue(Files.isDirectory(threads), "only Linux shows that all threads have stopped");
        signal("STOP");
        while (!areStopped(threads)) {
            Thread.sleep(1);
        }
    }

    private static boolean areStopped(Path threads) {
        try (DirectoryStream<Path> all = Files.newDirectoryStream(threads)) {
            for (Path thread : all) {
                if (!Files.readString(thread.resolve("stat")).contains(") T ")) {
                    return false;
                }
            }
            return true;
        } catch (IOException threadHasEnded) {
            return false;
        }
    }

    private static List<Tick> ticks(long first, long end) {
        return LongStream.range(first, end).mapToObj(n -> new Tick(n, n, n, "S" + n % 7)).toList();
    }

    private static LedgerStream<Tick> stream(String name, int records) {
        LedgerStream<Tick> stream = ledger.ensure(name, Tick.class, UNSYNCED);
        if (records > 0) {
            stream.append(ticks(0, records));
        }
        return stream;
    }

    private static List<Tick> read(LedgerStream<Tick> stream, Scan scan) {
        List<Tick> all = new ArrayList<>();
        try (StreamReader<Tick> reader = stream.scan(scan)) {
            reader.forEach(all::add);
        }
        return all;
    }

    private static LedgerException assertFails(Reason reason, Outcome outcome, Executable call) {
        LedgerException e = assertThrows(LedgerException.class, call);
        assertEquals(List.of(reason, outcome), List.of(e.reason(), e.outcome()), e.getMessage());
        return e;
    }

    @Test
    void consumerTakesAllThatWaits() throws InterruptedException {
        LedgerStream<Tick> ticks = ledger.ensure("behind", Tick.class, UNSYNCED);
        ticks.append(List.of(new Tick(0, 1, 0, "A")));
        try (StreamConsumer<Tick> risk = ticks.consume("risk", Scan.all())) {
            assertEquals(1, risk.next().size());
            for (int n = 1; n <= 50; n++) {
                ticks.append(List.of(new Tick(0, 1, n, "S" + n % 3)));
                Thread.sleep(1); // so that the server sends it alone
            }
            int steps = 0;
            for (long next = 1; next <= 50; steps++) {
                Batch batch = risk.next();
                assertEquals(next, batch.seq(0));
                next += batch.size();
            }
            assertTrue(steps < 8, steps + " steps");
        }
    }

    @Test
    void copiesARecord() {
        LedgerStream<Tick> s = stream("copies", 0);
        Batch from = s.encode(ticks(0, 3), s.newBatch());
        Batch copy = s.newBatch().add(from, 0);
        assertThrows(IllegalStateException.class, () -> copy.putLong(s.schema().field("n"), 1));
        assertThrows(IndexOutOfBoundsException.class, () -> copy.add(from, 3));
        assertThrows(IllegalArgumentException.class, () -> new Batch(Schema.parse("ns n:i64")).add(from, 0));
        s.append(copy.add(from, 1));
        assertEquals(ticks(0, 2), read(s, Scan.all()));
    }

    @Test
    void declaredStringsGetTheFirstCodes() {
        LedgerStream<Tick> s = stream("declared", 0);
        assertThrows(IllegalArgumentException.class, () -> s.declare("n", List.of("S0")));
        assertThrows(IllegalArgumentException.class, () -> s.declare("sym", List.of("S0", "S".repeat(5000))));
        s.declare("sym", List.of("BOLT", "", "S0"));
        s.append(ticks(0, 1));
        assertEquals(ticks(0, 1), read(s, Scan.all().where("sym == 2")));
    }

    @Test
    void scans() {
        LedgerStream<Tick> s = stream("scans", 10);
        assertEquals(ticks(2, 5), read(s, Scan.all().from(2).to(5)));
        Instant three = Instant.EPOCH.plusNanos(3);
        assertEquals(ticks(3, 6), read(s, Scan.all().since(three).until(three.plusNanos(3))));
        assertEquals(ticks(7, 9), read(s, Scan.all().last(3).limit(2)));
        assertEquals(ticks(8, 9), read(s, Scan.all().where("sym == ? || n == 0", "S1").where("n > ?", 1)));
        assertFails(Reason.INVALID, Outcome.NOT_STORED, () -> s.scan(Scan.all().where("nothing > 1")));
        assertEquals(ticks(6, 7), read(s, Scan.all().where("n <= 6").reverse().limit(1)));
        assertEquals(List.of(Map.of("sum(n)", new BigDecimal(45), "max(ts)", Instant.EPOCH.plusNanos(9))),
                s.query("query", Map.of("select", "sum(n), max(ts)")).rows());
        assertEquals(Durability.OS, s.durability());
        assertTrue(ledger.streams().contains("scans"));
    }

    @Test
    void undecidedResultFailsWithItsRows() throws IOException, InterruptedException {
        ctl("create", "undecided", "--field qty:i32 --field trade:u64 --field flags:u32");
        LedgerStream<Map<String, Object>> stream = ledger.open("undecided");
        Schema schema = stream.schema();
        Batch correction = new Batch(schema);
        correction.add(1).put(schema.field("qty"), 5).put(schema.field("trade"), 9).put(schema.field("flags"), 256);
        stream.append(correction);
        IncompleteException e =
                assertThrows(IncompleteException.class, () -> stream.query("query", Map.of("select", "sum(qty)")));
        assertEquals(null, e.result().rows().get(0).get("sum(qty)"));
        assertEquals(e.result().rows(), stream.query("query", Map.of("select", "sum(qty)", "partial", "true")).rows());
    }

    @Test
    void followedPositionsHaveTheChangedRows() throws IOException, InterruptedException {
        ctl("create", "followed", "--field account:u32 --field px:i64 --field qty:i64");
        LedgerStream<Map<String, Object>> fills = ledger.open("followed");
        fills.append(List.of(
                Map.of("ts", 1L, "account", 7, "px", 5, "qty", -10),
                Map.of("ts", 2L, "account", 8, "px", 5, "qty", 10)));
        List<String> rounds = new ArrayList<>();
        fills.follow("positions", Map.of(), changed -> {
            rounds.add(changed.rows().stream().map(row -> row.get("quantity")).toList().toString());
            fills.append(List.of(Map.of("ts", 3L, "account", 8, "px", 5, "qty", 1)));
            return rounds.size() < 2;
        });
        assertEquals(List.of("[-10, 10]", "[11]"), rounds);
    }

    @Test
    void cursorOfEveryRecord() {
        LedgerStream<Tick> s = ledger.ensure("cursors", Tick.class, UNSYNCED.partitions(3, "n"));
        assertEquals(12, s.appendByKey(ticks(0, 12)).stream().mapToInt(Appended::count).sum());
        for (Scan scan : List.of(Scan.all(), Scan.all().reverse())) {
            List<Tick> all = read(s, scan);
            try (StreamReader<Tick> reader = s.scan(scan)) {
                for (int i = 0; i < all.size(); i++) {
                    assertEquals(all.subList(i, 12), read(s, scan.resume(Cursor.parse(reader.cursor().toString()))));
                    assertEquals(all.get(i), reader.iterator().next());
                }
            }
        }
    }

    @Test
    void mapsHaveTheStreamsStrings() {
        stream("maps", 1);
        LedgerStream<Map<String, Object>> rows = ledger.open("maps");
        assertEquals("ns n:i64 sym:u32:dict", rows.schema().toString());
        rows.append(List.of(Map.of("ts", 1L, "n", 1, "sym", "S1")));
        assertEquals(ticks(0, 2), read(ledger.open("maps", Tick.class), Scan.all()));
    }

    record Codes(long ts, long n, @Kind("u32") int sym) {}

    record Reordered(@Dict String sym, long n, Instant ts) {}

    @Test
    void streamsAreChecked() {
        stream("checked", 2);
        assertEquals(List.of(new Reordered("S1", 1, Instant.EPOCH.plusNanos(1))),
                ledger.open("checked", Reordered.class).find("n", List.of(1)));
        assertFails(Reason.NOT_FOUND, Outcome.NOT_STORED, () -> ledger.open("absent"));
        assertFails(Reason.SCHEMA_MISMATCH, Outcome.NOT_STORED, () -> ledger.open("checked", Codes.class));
        for (StreamOptions other : List.of(UNSYNCED.unit(TimeUnit.MILLISECONDS), UNSYNCED.appendTime(),
                UNSYNCED.partitions(2, "n"))) {
            assertFails(Reason.SCHEMA_MISMATCH, Outcome.NOT_STORED, () -> ledger.ensure("checked", Tick.class, other));
        }
    }

    record Small(long ts, @Dict @Kind("u8") String sym) {}

    @Test
    void fullDictionaryDoesNotEndTheProducer() {
        try (Producer<Small> producer = ledger.ensure("full", Small.class, UNSYNCED).producer("p", PLAIN)) {
            producer.send(LongStream.range(0, 255).mapToObj(n -> new Small(n, "S" + n)).toList());
            LedgerException e = assertThrows(LedgerException.class, () -> producer.send(List.of(new Small(1, "more"))));
            assertEquals(Outcome.NOT_STORED, e.outcome());
            assertEquals(255, producer.append(List.of(new Small(1, "S1"))));
            assertEquals(2, producer.acknowledged());
        }
    }

    @Test
    void keysThatRetentionHasDeleted() throws IOException, InterruptedException {
        LedgerStream<Tick> s = stream("gone", 10);
        ProducerOptions unique = PLAIN.unique("n").window(Duration.ofNanos(100));
        Producer<Tick> early = s.producer("early", unique);
        assertEquals(0, ledgerctl("seal", location + "/gone").start().waitFor());
        early.append(ticks(10, 11));
        assertEquals(0, ledgerctl("retain", location + "/gone", "--keep-records", "1", "--yes").start().waitFor());
        assertFails(Reason.DUPLICATE_KEY, Outcome.NOT_STORED, () -> early.append(ticks(5, 6)));
        early.append(ticks(11, 12));
        early.close();
        try (Producer<Tick> late = s.producer("late", unique)) {
            assertFails(Reason.DUPLICATE_KEY, Outcome.NOT_STORED, () -> late.append(ticks(5, 6)));
            assertEquals(List.of(), late.last().stream().toList());
            late.append(ticks(12, 14));
            assertEquals(13, late.last().orElseThrow().n());
            assertEquals(0, ledgerctl("seal", location + "/gone").start().waitFor());
            assertEquals(0, ledgerctl("retain", location + "/gone", "--before-seq", "14", "--yes").start().waitFor());
            assertFails(Reason.GAP, Outcome.NOT_STORED, late::last);
        }
    }

    /** The producer has not read the first records, as if its table were full, and soon stops looking for them. */
    @Test
    void forgottenKeysAreRefusedWithoutLookups() throws IOException, InterruptedException {
        LedgerStream<Tick> s = stream("excused", 10);
        s.append(ticks(150, 151));
        try (Producer<Tick> producer = s.producer("p", PLAIN.unique("n").window(Duration.ofNanos(100)))) {
            for (long first : List.of(1000L, 2000L)) { // with those records, and with only their saved keys
                for (long n = first; n < first + 300; n++) {
                    producer.append(List.of(new Tick(0, 60, n, null)));
                }
                List<Tick> repeat = List.of(new Tick(0, 60, first / 1000, null));
                assertFails(Reason.DUPLICATE_KEY, Outcome.NOT_STORED, () -> producer.append(repeat));
                dropAll("excused");
            }
            s.append(ticks(900, 901));
            dropAll("excused"); // which lets the saved keys expire
            assertFails(Reason.KEYS_GONE, Outcome.NOT_STORED,
                    () -> producer.append(List.of(new Tick(0, 60, 6, null))));
        }
    }

    private static void dropAll(String name) throws IOException, InterruptedException {
        String stream = location + "/" + name;
        assertEquals(0, ledgerctl("seal", stream).start().waitFor());
        assertEquals(0, ledgerctl("retain", stream, "--before-seq", "1000000", "--yes").start().waitFor());
    }

    @Test
    void everyRunningFlushThrowsARefusal() throws Exception {
        LedgerStream<Tick> s = stream("flushes", 0);
        try (Producer<Tick> producer = s.producer("p", PLAIN.unique("n").window(Duration.ofDays(1)))) {
            s.append(ticks(1, 2));
            List<FutureTask<?>> flushes = new ArrayList<>();
            freezeServer();
            try {
                producer.send(ticks(1, 2));
                for (int i = 0; i < 4; i++) {
                    flushes.add(new FutureTask<>(() -> assertThrows(DuplicateKeyException.class, producer::flush)));
                    Thread thread = new Thread(flushes.get(i));
                    thread.start();
                    while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) {
                        Thread.sleep(1);
                    }
                }
            } finally {
                signal("CONT");
            }
            for (FutureTask<?> flush : flushes) {
                flush.get();
            }
            producer.submit(ticks(2, 3)).future().thenRun(producer::flush).join();
        }
    }

    @Test
    void aWindowOnTheDiskNeedsNoBucket(@TempDir Path dir) throws Exception {
        stream("untiered", 3);
        Path bucket = Files.createDirectory(dir.resolve("bucket"));
        for (String line : List.of("migrate data/untiered tiered", "seal tiered", "tier set tiered file://" + bucket,
                "tier upload tiered", "retain tiered --before-seq 3 --yes")) {
            assertEquals(0, ledgerctl(line.split(" ")).start().waitFor(), line);
        }
        Files.move(bucket, dir.resolve("away"));
        Files.move(home.resolve("tiered"), home.resolve("data/tiered"));
        LedgerStream<Tick> s = stream("tiered", 0);
        long now = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        s.append(ticks(now, now + 1));
        assertThrows(LedgerException.class, () -> read(s, Scan.all()));
        try (Producer<Tick> producer = s.producer("p", PLAIN.unique("n").window(Duration.ofDays(1)))) {
            assertThrows(DuplicateKeyException.class, () -> producer.append(ticks(now, now + 1)));
            assertEquals(4, producer.append(ticks(now + 1, now + 2)));
        }
    }

    @Test
    void futuresAndNumbersWithRefusals() {
        LedgerStream<Tick> s = stream("futures", 0);
        try (Producer<Tick> producer = s.producer("p", PLAIN.unique("n").window(Duration.ofDays(1)))) {
            s.append(ticks(100, 400));
            List<Receipt> all = new ArrayList<>();
            for (int n = 1; n < 500; n++) {
                all.add(producer.submit(ticks(n, n + 1)));
            }
            // This callback needs the connection, so it would never end in the connection's thread.
            assertEquals(500, producer.submit(ticks(500, 501)).future()
                    .thenApply(first -> producer.append(ticks(501, 502))).join());
            long stored = 0;
            for (int n = 1; n < 500; n++) {
                Receipt receipt = all.get(n - 1);
                boolean repeats = n >= 100 && n < 400;
                stored += repeats ? 0 : 1;
                assertEquals(repeats, receipt.future().handle((first, e) -> e instanceof DuplicateKeyException).join());
                assertEquals(repeats ? 0 : stored, receipt.number());
            }
        }
    }

    @Test
    void keysOutliveTheirHashes() {
        LedgerStream<Tick> s = stream("generations", 0);
        try (Producer<Tick> producer = s.producer("p", PLAIN.unique("n").window(Duration.ofNanos(1000)))) {
            for (int n = 0; n < 20_000; n += 500) {
                producer.send(ticks(n, n + 500));
            }
            for (long n : List.of(1L, 9000L, 19_999L)) {
                assertThrows(DuplicateKeyException.class, () -> producer.send(ticks(n, n + 1)));
            }
            producer.send(List.of(new Tick(0, 20_000, 1, null)));
        }
    }

    @Test
    void consumerCommitsWhatWasReturned() {
        LedgerStream<Tick> s = stream("commits", 10);
        ConsumerPosition position = s.position("risk");
        assertEquals(OptionalLong.empty(), position.get());
        try (StreamConsumer<Tick> consumer = s.consume("risk", Scan.all().from(4))) {
            assertEquals(4, consumer.iterator().next().n());
            consumer.commit();
            assertEquals(OptionalLong.of(5), position.get());
            position.reset(8);
            assertEquals(5, consumer.iterator().next().n());
            assertFails(Reason.CONSUMER_MOVED, Outcome.NOT_STORED, consumer::commit);
            assertEquals(8, consumer.iterator().next().n());
            position.remove();
            assertFails(Reason.CONSUMER_REMOVED, Outcome.NOT_STORED, consumer::commit);
        }
    }

    @Test
    void rewindNamesItsRemedy() throws IOException, InterruptedException {
        LedgerStream<Tick> s = stream("rewound", 1);
        assertEquals(0, ledgerctl("seal", location + "/rewound").start().waitFor());
        assertEquals(0, ledgerctl("restore", "data/rewound", "saved").start().waitFor());
        s.append(ticks(1, 3));
        s.position("risk").reset(3);
        Path live = home.resolve("data/rewound");
        Path consumers = Files.createDirectories(home.resolve("saved/rewound/consumers"));
        Files.copy(live.resolve("consumers/risk.json"), consumers.resolve("risk.json"));
        Files.move(live, home.resolve("lost"));
        Files.move(home.resolve("saved/rewound"), live);
        try (Ledger restarted = Ledger.connect(location, CREDENTIAL)) {
            LedgerStream<Tick> restored = restarted.open("rewound", Tick.class);
            restored.append(ticks(7, 8));
            try (StreamConsumer<Tick> risk = restored.consume("risk", Scan.all())) {
                String message = assertThrows(RewoundException.class, risk::next).getMessage();
                assertTrue(message.endsWith("ledgerctl consumers URL/rewound --name risk --position 1"), message);
            }
            ctl("consumers", "rewound", "--name risk --position 1");
            try (StreamConsumer<Tick> risk = restored.consume("risk", Scan.all())) {
                assertEquals(7, risk.iterator().next().n());
            }
        }
    }

    @Test
    void concurrentAppendsGetTheirOwnNumbers() throws Exception {
        LedgerStream<Tick> s = stream("concurrent", 0);
        List<Callable<Long>> appends = new ArrayList<>();
        ticks(0, 2000).forEach(tick -> appends.add(() -> s.append(List.of(tick))));
        ExecutorService threads = Executors.newFixedThreadPool(8);
        List<Future<Long>> seqs = threads.invokeAll(appends);
        threads.shutdown();
        List<Tick> stored = read(s, Scan.all());
        assertEquals(2000, stored.size());
        for (Tick tick : stored) {
            assertEquals(tick.seq(), seqs.get((int) tick.n()).get());
        }
    }

    /** The consumer is waiting for its commit, and the reader for the strings of a step. */
    @Test
    void pollsReturnWhileTheServerIsFrozen() throws Exception {
        LedgerStream<Tick> s = stream("polls", 0);
        try (StreamConsumer<Tick> risk = s.consume("risk", Scan.all());
                StreamReader<Tick> tail = s.scan(Scan.all().follow())) {
            s.append(ticks(0, 3));
            assertEquals(3, risk.next().size());
            s.append(ticks(3, 5));
            freezeServer();
            try {
                for (int i = 0; i < 10; i++) {
                    assertEquals(0, risk.poll(Duration.ofMillis(i)).size() + tail.poll(Duration.ZERO).size());
                    assertEquals(List.of(3L, 0L), List.of(risk.cursor().next(0), tail.cursor().next(0)));
                }
            } finally {
                signal("CONT");
            }
            risk.commit();
            assertEquals(OptionalLong.of(3), s.position("risk").get());
            ticks(3, 5).forEach(tick -> assertEquals(tick, risk.iterator().next()));
            ticks(0, 5).forEach(tick -> assertEquals(tick, tail.iterator().next()));
        }
    }

    @Test
    void waitsEndWithTheirOutcome() throws Exception {
        LedgerStream<Tick> s = stream("waits", 7);
        Thread.currentThread().interrupt();
        assertFails(Reason.INTERRUPTED, Outcome.NOT_STORED, () -> s.append(ticks(99, 100)));
        assertTrue(Thread.interrupted());
        try (Producer<Tick> producer = s.producer("p", PLAIN)) {
            freezeServer();
            try {
                FutureTask<Boolean> append = new FutureTask<>(() -> {
                    assertFails(Reason.INTERRUPTED, Outcome.IN_DOUBT, () -> producer.append(ticks(7, 8)));
                    return Thread.interrupted();
                });
                Thread thread = new Thread(append);
                thread.start();
                while (Arrays.stream(thread.getStackTrace()).noneMatch(f -> f.getMethodName().equals("select"))) {
                    Thread.sleep(1);
                }
                producer.send(ticks(8, 9));
                thread.interrupt();
                assertTrue(append.get());
                assertFails(Reason.TIMEOUT, Outcome.IN_DOUBT, () -> producer.flush(Duration.ofMillis(1)));
            } finally {
                signal("CONT");
            }
        }
        assertEquals(ticks(0, 9), read(s, Scan.all()));
    }

    @Test
    void readerIsInterruptedAndClosed() throws Exception {
        LedgerStream<Tick> s = stream("readers", 0);
        StreamReader<Tick> reader = s.scan(Scan.all().follow());
        assertEquals(0, reader.poll(Duration.ofMillis(1)).size());
        CountDownLatch continued = new CountDownLatch(1);
        FutureTask<Batch> reading = new FutureTask<>(() -> {
            assertFails(Reason.INTERRUPTED, Outcome.NOT_STORED, reader::next);
            assertTrue(Thread.interrupted());
            s.append(ticks(0, 1));
            assertEquals(1, reader.next().size());
            continued.countDown();
            return reader.next();
        });
        Thread thread = new Thread(reading);
        thread.start();
        thread.interrupt();
        continued.await();
        reader.close();
        assertNull(reading.get());
    }

    @Test
    void closingTheClientFlushesItsProducers() {
        Ledger other = Ledger.connect(location, CREDENTIAL);
        LedgerStream<Tick> s = other.ensure("closing", Tick.class, UNSYNCED);
        Producer<Tick> producer = s.producer("p", PLAIN);
        ticks(0, 5000).forEach(tick -> producer.send(List.of(tick)));
        other.close();
        assertEquals(ticks(0, 5000), read(stream("closing", 0), Scan.all()));
        assertFails(Reason.CLOSED, Outcome.NOT_STORED, () -> producer.send(ticks(0, 1)));
        assertFails(Reason.CLOSED, Outcome.NOT_STORED, () -> s.append(ticks(0, 1)));
    }

    /** A shutdown hook and the main thread may do any of these at once. */
    @Test
    void closesAndFlushesWaitForEachOther() throws Exception {
        Ledger other = Ledger.connect(location, CREDENTIAL);
        Producer<Tick> producer = other.ensure("hooks", Tick.class, UNSYNCED).producer("p", PLAIN);
        producer.append(ticks(0, 7));
        List<FutureTask<Void>> calls = new ArrayList<>();
        freezeServer();
        try {
            producer.send(ticks(7, 8));
            for (Runnable call : List.<Runnable>of(producer::close, producer::flush, producer::close, other::close)) {
                FutureTask<Void> task = new FutureTask<>(call, null);
                calls.add(task);
                Thread thread = new Thread(task);
                thread.start();
                while (!task.isDone() && thread.getState() != Thread.State.TIMED_WAITING) {
                    Thread.sleep(1);
                }
                assertFalse(task.isDone(), "call " + calls.size() + " has not waited");
            }
        } finally {
            signal("CONT");
        }
        for (FutureTask<Void> call : calls) {
            call.get();
        }
        assertEquals(ticks(0, 8), read(stream("hooks", 0), Scan.all()));
    }

    @Test
    void pollEndsWhileAFilterPassesOverRecords() throws Exception {
        LedgerStream<Tick> s = stream("busy", 7);
        AtomicBoolean polled = new AtomicBoolean();
        FutureTask<Void> writing = new FutureTask<>(() -> {
            for (int n = 0; !polled.get(); n++) {
                assertTrue(n < 1_000_000, "the poll has not returned");
                s.append(ticks(0, 7));
            }
        }, null);
        try (StreamConsumer<Tick> consumer = s.consume("c", Scan.all().where("n < 0"))) {
            new Thread(writing).start();
            for (int i = 0; i < 5; i++) {
                assertEquals(0, consumer.poll(Duration.ofMillis(20)).size());
            }
        } finally {
            polled.set(true);
        }
        writing.get();
    }

    /** More readers wait than there are carriers, so the append runs only if none of them holds one. */
    @Test
    void virtualThreads() throws Exception {
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        LedgerStream<Tick> s = stream("virtual", 0);
        int readers = Math.min(200, 2 * Runtime.getRuntime().availableProcessors());
        List<Future<Integer>> sizes = new ArrayList<>();
        for (int i = 0; i < readers; i++) {
            StreamReader<Tick> reader = s.scan(Scan.all().follow());
            sizes.add(threads.submit(() -> reader.next().size()));
        }
        assertEquals(0, threads.submit(() -> s.append(ticks(0, 1))).get());
        for (Future<Integer> size : sizes) {
            assertEquals(1, size.get());
        }
    }

    private static long allocatedBy(Runnable work) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        work.run(); // buffers grow
        long before = threads.getCurrentThreadAllocatedBytes();
        work.run();
        return threads.getCurrentThreadAllocatedBytes() - before;
    }

    /** The smallest object has 16 bytes. Buffers may still grow, and a wait for a lock allocates a node. */
    @Test
    void batchesAllocateNothingForARecord() {
        int records = 400_000;
        LedgerStream<?> s = ledger.ensure("garbage", Schema.parse("ns px:i64:2 id:char8 sym:u16:dict"), UNSYNCED);
        Field px = s.schema().field("px");
        Field id = s.schema().field("id");
        Field sym = s.schema().field("sym");
        Batch batch = s.newBatch();
        StringBuilder text = new StringBuilder("A-7");
        try (Producer<?> producer = s.producer("p", PLAIN)) {
            long sending = allocatedBy(() -> {
                for (int n = 0; n < records; n++) {
                    producer.send(batch.clear().add(n).putUnscaled(px, n).putString(id, text).putString(sym, "ACME"));
                }
            });
            assertTrue(sending < 8L * records, sending + " bytes");
        }
        try (StreamReader<?> reader = s.scan(Scan.all())) {
            long reading = allocatedBy(() -> {
                for (int n = 0; n < records / 2; ) {
                    Batch step = reader.next();
                    for (int i = 0; i < step.size(); i++) {
                        text.setLength(0);
                        step.appendString(i, id, text);
                        assertFalse(step.getString(i, sym).isEmpty() || step.getUnscaled(i, px) != step.time(i));
                    }
                    n += step.size();
                }
            });
            assertTrue(reading < 8L * records, reading + " bytes");
        }
    }
}
