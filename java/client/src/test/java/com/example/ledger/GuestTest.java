package com.example.ledger;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client in a program that interrupts it, forgets to close, replaces its token and has many threads. */
@Timeout(180)
class GuestTest {
    private static final String TOKEN = "a-token-that-only-these-tests-use";
    private static final StreamOptions UNSYNCED = new StreamOptions().durability(Durability.OS);

    private final AtomicInteger sockets = new AtomicInteger(); // each asks for the token once
    private final ClientOptions counting = new ClientOptions().tokenFrom(() -> {
        sockets.incrementAndGet();
        return TOKEN;
    });
    private Path home;
    private Process server;
    private Ledger ledger;

    record Tick(long ts, long n, @Dict String sym) {}

    enum Known { S0, S1 }

    record Narrow(long ts, long n, @Dict Known sym) {}

    /** Has its annotations where Kotlin's compiler puts them. */
    record Elsewhere(long ts, String id, long px) {
        Elsewhere(long ts, @Id(8) @Name("order") String id, long px) {
            this.ts = ts;
            this.id = id;
            this.px = px;
        }

        @Override
        @Scale(2)
        public long px() {
            return px;
        }
    }

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        assumeTrue(System.getenv("LEDGERCTL") != null, "LEDGERCTL names no program; make test-java sets it");
        home = dir;
        Files.createDirectory(dir.resolve("data"));
        serve(TOKEN);
    }

    /** Does not wait for the server, because connect does. */
    private void serve(String token) throws IOException {
        Path file = Files.writeString(home.resolve("token"), token);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        server = new ProcessBuilder(System.getenv("LEDGERCTL"), "serve", "data", "--http", "none",
                "--wire", "unix:" + home.resolve("wire"), "--token-file", "token").directory(home.toFile())
                .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
        if (ledger != null) {
            ledger.close();
        }
    }

    private LedgerStream<Tick> open(ClientOptions options, int records) {
        ledger = Ledger.connect("ledger+unix://" + home.resolve("wire"), options);
        LedgerStream<Tick> stream = ledger.ensure("ticks", Tick.class, UNSYNCED);
        stream.append(ticks(0, records));
        return stream;
    }

    private static List<Tick> ticks(long first, long end) {
        return LongStream.range(first, end).mapToObj(n -> new Tick(n, n, "S" + n % 7)).toList();
    }

    private static List<Tick> all(Iterable<Tick> reader) {
        List<Tick> read = new ArrayList<>();
        reader.forEach(read::add);
        return read;
    }

    private static void inThreads(int count, IntConsumer work) {
        IntStream.range(0, count)
                .mapToObj(i -> CompletableFuture.runAsync(() -> work.accept(i), task -> new Thread(task).start()))
                .toList().forEach(CompletableFuture::join);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32})
    void interruptsMoveNoPosition(int own) {
        LedgerStream<Tick> stream = open(counting.ownConnections(own), 3);
        Random random = new Random(own);
        try (StreamConsumer<Tick> consumer = stream.consume("risk", Scan.all())) {
            long end = 3;
            for (long next = 0; next < 100; ) {
                if (next == end) {
                    end += 1 + random.nextInt(4);
                    stream.append(ticks(next, end));
                }
                if (random.nextInt(3) == 0) {
                    Thread.currentThread().interrupt();
                }
                try {
                    assertEquals(next, consumer.iterator().next().n());
                    next++;
                    if (random.nextInt(4) == 0) {
                        consumer.commit();
                    }
                } catch (LedgerException e) {
                    assertEquals(Reason.INTERRUPTED, e.reason());
                }
                boolean wasInterrupted = Thread.interrupted();
                assertEquals(next, consumer.cursor().next(0));
                if (wasInterrupted) {
                    consumer.commit();
                    assertEquals(next, stream.position("risk").get().orElseThrow());
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32})
    void aFirstStringWarnsReadersAndStopsWriters(int own) {
        record Numbered(long ts, int venue) {}
        open(counting.ownConnections(own), 1);
        LedgerStream<Numbered> writer = ledger.ensure("venues", Numbered.class, UNSYNCED);
        LedgerStream<Numbered> numbers = ledger.open("venues", Numbered.class);
        LedgerStream<Map<String, Object>> maps = ledger.open("venues");
        ledger.open("venues", Schema.parse("ns venue:i32:dict")).append(List.of(Map.of("ts", 1L, "venue", "XNAS")));
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(Nodes.LOG.getName());
        log.setFilter(line -> !warnings.add(line.getMessage()));
        try (StreamReader<Numbered> codes = numbers.scan(Scan.all());
                StreamReader<Map<String, Object>> texts = maps.scan(Scan.all())) {
            assertEquals(1, codes.iterator().next().venue());
            assertEquals("XNAS", texts.iterator().next().get("venue"));
            for (int venue : new int[] {1, 1, 2}) {
                List<Numbered> batch = List.of(new Numbered(2, venue));
                LedgerException e = assertThrows(LedgerException.class, () -> writer.append(batch));
                assertEquals(Reason.SCHEMA_MISMATCH, e.reason());
                assertEquals(LedgerException.Outcome.NOT_STORED, e.outcome());
            }
            assertEquals(1, writer.append(List.of(new Numbered(2, 0))));
        } finally {
            log.setFilter(null);
        }
        assertEquals(3, warnings.stream().filter(line -> line.contains("has strings")).count());
    }

    @Test
    void anIntegerBesideAScaledLongIsRefused() {
        open(counting, 1);
        LedgerStream<Elsewhere> stream = ledger.ensure("prices", Elsewhere.class, UNSYNCED);
        Elsewhere row = new Elsewhere(1, "A", 10100);
        stream.append(List.of(row));
        assertEquals(List.of(row), stream.find("px", List.of(BigDecimal.valueOf(row.px(), 2))));
        stream.fill("px > ? and seq < ? || px * ? > 1 && order in ['px?', ?]", 0, 5, 2, 7);
        Scan scan = Scan.all().where("px between 1 and ?", row.px()).where("seq < 9").limit(1);
        assertThrows(IllegalArgumentException.class, () -> stream.scan(scan));
        assertThrows(IllegalArgumentException.class, () -> stream.find("px", List.of(101)));
    }

    @Test
    void stopCommitsWhatWasReturned() {
        LedgerStream<Tick> stream = open(counting, 10);
        try (StreamConsumer<Tick> consumer = stream.consume("risk", Scan.all());
                StreamConsumer<Tick> standby = stream.consume("risk", Scan.all())) {
            CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS).execute(standby::stop);
            assertNull(standby.next());
            Iterator<Tick> records = consumer.iterator();
            assertTrue(records.hasNext());
            inThreads(1, _ -> consumer.stop());
            assertEquals(0, records.next().n());
            assertFalse(records.hasNext());
            assertEquals(1, stream.position("risk").get().orElseThrow());
        }
    }

    @Test
    void manualCommits() {
        LedgerStream<Tick> stream = open(counting, 10);
        try (StreamConsumer<Tick> consumer = stream.consume("risk", Scan.all()).manualCommit()) {
            assertEquals(10, consumer.next().size());
            stream.append(ticks(10, 15));
            assertEquals(5, consumer.next().size());
            CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS).execute(consumer::stop);
            assertNull(consumer.next());
            assertEquals(0, stream.position("risk").get().orElseThrow());
            consumer.commit();
            assertEquals(15, stream.position("risk").get().orElseThrow());
        }
    }

    @Test
    void skipPassesWhatCannotBeDecoded() {
        open(counting, 9);
        try (StreamConsumer<Narrow> consumer = ledger.open("ticks", Narrow.class).consume("risk", Scan.all().from(2))) {
            for (long seq = 2; seq < 7; seq++) {
                assertThrows(UnfitRecordException.class, consumer.iterator()::next);
                assertEquals(seq, consumer.skip());
            }
            assertEquals(7, consumer.iterator().next().n());
            assertThrows(IllegalStateException.class, consumer::skip);
            assertEquals(8, consumer.iterator().next().n());
        }
    }

    @Test
    void endedScansFreeTheirConnection() {
        LedgerStream<Tick> stream = open(counting, 3);
        int before = sockets.get();
        StreamReader<Tick> ended = stream.scan(Scan.all());
        assertEquals(ticks(0, 3), all(ended));
        for (int i = 0; i < 40; i++) {
            assertEquals(ticks(0, 3), all(stream.scan(Scan.all())));
            assertNotNull(stream.scan(Scan.all().limit(1)).next());
        }
        StreamReader<Tick> successor = stream.scan(Scan.all());
        inThreads(1, _ -> ended.close());
        assertEquals(ticks(0, 3), all(successor));
        assertEquals(before, sockets.get());
    }

    @Test
    void manyReadersAndLookupsHaveFewSockets() {
        LedgerStream<Tick> stream = open(counting, 300);
        sockets.set(0);
        List<StreamReader<Tick>> readers =
                IntStream.range(0, 300).mapToObj(i -> stream.scan(Scan.all().from(300).follow())).toList();
        inThreads(200, n -> assertEquals(ticks(n, n + 1), stream.find("n", List.of(n))));
        stream.append(ticks(300, 301));
        readers.forEach(reader -> assertEquals(300, reader.iterator().next().n()));
        assertTrue(sockets.get() <= 34, sockets + " sockets");
    }

    @Test
    void closedChannelsLeaveNothingOnTheServer() {
        LedgerStream<Tick> stream = open(counting.ownConnections(0), 1);
        sockets.set(0);
        for (int i = 0; i < 1100; i++) { // a connection has 1,024 handles
            stream.producer("gateway" + i % 50, new ProducerOptions()).close();
        }
        assertEquals(0, sockets.get());
    }

    @Test
    void pausedReadersAndLargeBatchesShareASocket() {
        LedgerStream<Tick> stream = open(counting.ownConnections(0), 1);
        sockets.set(0);
        for (int i = 0; i < 6; i++) {
            stream.scan(Scan.all().follow()); // it is never read
        }
        inThreads(8, thread -> {
            Batch batch = stream.encode(ticks(0, 10_000), stream.newBatch());
            try (Producer<Tick> producer = stream.producer("gateway" + thread, new ProducerOptions())) {
                IntStream.range(0, 10).forEach(_ -> producer.send(batch));
            }
        });
        assertEquals(80, stream.find("n", List.of(9_999)).size());
        assertEquals(0, sockets.get());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32})
    void threadsShareASet(int own) {
        open(counting.ownConnections(own), 1);
        LedgerStream<Tick> set = ledger.ensure("set", Tick.class, UNSYNCED.partitions(4, "sym"));
        int[] right = set.route(set.encode(ticks(0, 5000), set.newBatch()));
        ConsumerPosition position = set.partition(0).position("risk");
        position.reset(0);
        inThreads(6, thread -> {
            Batch batch = set.encode(ticks(0, 5000), set.newBatch());
            for (long n = 30L * thread; n < 30L * thread + 30; n++) {
                assertArrayEquals(right, set.route(batch));
                assertEquals(4, set.partitions());
                ledger.open("set", Tick.class).appendByKey(ticks(n, n + 1));
                assertEquals(ticks(n, n + 1), set.partition(right[(int) n]).find("n", List.of(n)));
                assertEquals(0, position.get().orElseThrow());
            }
        });
        assertEquals(180, all(set.scan(Scan.all())).size());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32})
    void tokenIsReplaced(int own) throws Exception {
        Path file = home.resolve("copy");
        ClientOptions options = new ClientOptions().ownConnections(own).tokenFile(file);
        assertEquals(Reason.ACCESS, assertThrows(LedgerException.class, () -> open(options, 1)).reason());
        Files.writeString(file, "\uFEFF" + TOKEN + "\r\n");
        LedgerStream<Tick> stream = open(options, 1);
        server.destroyForcibly().waitFor();
        ClientOptions once = options.timeout(Duration.ofDays(1)).connectOnce();
        assertEquals(Reason.UNAVAILABLE, assertThrows(LedgerException.class, () -> open(once, 1)).reason());
        Files.writeString(file, TOKEN + "-2");
        serve(TOKEN + "-2");
        assertEquals(1, stream.append(ticks(1, 2)));
    }

    @Test
    void annotationsAsKotlinPlacesThem() {
        Schema schema = new RecordType<>(Elsewhere.class).schema(TimeUnit.NANOSECONDS);
        assertEquals("[order:char8, px:i64:2]", schema.fields().toString());
    }
}
