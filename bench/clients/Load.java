package clients;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.example.ledger.Batch;
import com.example.ledger.ClientOptions;
import com.example.ledger.Durability;
import com.example.ledger.Field;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerStream;
import com.example.ledger.Producer;
import com.example.ledger.ProducerOptions;
import com.example.ledger.Scan;
import com.example.ledger.Schema;
import com.example.ledger.StreamOptions;
import com.example.ledger.StreamReader;
import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.Locale;
import java.util.UUID;

/**
 * One measurement of the Java client on fills of 64 bytes. load.go is the same for Go.
 *
 * <pre>LEDGER_TOKEN=... java -cp CLIENT.jar Load.java LOCATION STREAM os|commit pipe|wait|read BATCH RECORDS</pre>
 *
 * <p>It does the work once to warm up, and again to measure it. It prints one line of JSON. The stream is created if it
 * does not exist, and read takes its first RECORDS.
 */
public final class Load {
    private static final Schema FILL =
            Schema.parse("ns client_order_id:char24 px:i64:2 qty:i64 account:u32 sym:u16 side:u8 flags:u8");
    private static final long EPOCH = 1_791_800_000_000_000_000L;
    private static final byte[] DIGITS = "0123456789ABCDEF".getBytes(US_ASCII);

    private final LedgerStream<?> fills;
    private final Batch batch;
    private final Field id;
    private final Field px;
    private final Field qty;
    private final Field account;
    private final Field sym;
    private final Field side;
    private final byte[] text = "DESK1-20261012-00000000".getBytes(US_ASCII);
    private final int batchSize;
    private final int records;
    private final long[] waits;
    private long next; // the sequence number of the next fill, from which its values follow

    private Load(LedgerStream<?> fills, int batchSize, int records, boolean waiting) {
        this.fills = fills;
        this.batchSize = batchSize;
        this.records = records;
        waits = new long[waiting ? records / batchSize : 1];
        batch = fills.newBatch();
        id = fills.schema().field("client_order_id");
        px = fills.schema().field("px");
        qty = fills.schema().field("qty");
        account = fills.schema().field("account");
        sym = fills.schema().field("sym");
        side = fills.schema().field("side");
        try (StreamReader<?> empty = fills.scan(Scan.all().last(0))) {
            next = empty.cursor().end(0);
        }
    }

    public static void main(String[] args) {
        if (args.length != 6 || Integer.parseInt(args[5]) % Integer.parseInt(args[4]) != 0) {
            throw new IllegalArgumentException("usage: LOCATION STREAM os|commit pipe|wait|read BATCH RECORDS, "
                    + "where RECORDS is a multiple of BATCH");
        }
        ClientOptions credential = new ClientOptions().token(System.getenv().getOrDefault("LEDGER_TOKEN", ""));
        StreamOptions options = new StreamOptions().durability(Durability.valueOf(args[2].toUpperCase(Locale.ROOT)));
        try (Ledger ledger = Ledger.connect(args[0], credential)) {
            LedgerStream<?> fills = ledger.ensure(args[1], FILL, options);
            Load load = new Load(fills, Integer.parseInt(args[4]), Integer.parseInt(args[5]), args[3].equals("wait"));
            Producer<?> producer = fills.producer(UUID.randomUUID().toString(), new ProducerOptions());
            load.measure(switch (args[3]) {
                case "pipe" -> () -> load.pipe(producer);
                case "wait" -> () -> load.appendAndWait(producer);
                case "read" -> load::read;
                default -> throw new IllegalArgumentException("unknown mode " + args[3]);
            });
        }
    }

    private void measure(Runnable work) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        work.run();
        long[] ids = threads.getAllThreadIds();
        long cpu = system.getProcessCpuTime();
        long[] allocatedBefore = threads.getThreadAllocatedBytes(ids);
        long began = System.nanoTime();
        work.run();
        long took = System.nanoTime() - began;
        long[] allocated = threads.getThreadAllocatedBytes(ids);
        cpu = system.getProcessCpuTime() - cpu;
        long bytes = 0;
        for (int i = 0; i < ids.length; i++) {
            bytes += Math.max(0, allocated[i] - allocatedBefore[i]); // a thread that has ended has -1
        }
        Arrays.sort(waits);
        System.out.printf(Locale.ROOT,
                "{\"per_second\":%.0f,\"median_us\":%.2f,\"cpu_ns\":%.1f,\"allocated_bytes\":%.3f}%n",
                records * 1e9 / (double) took, (double) waits[waits.length / 2] / 1e3, (double) cpu / records,
                (double) bytes / records);
    }

    private static long mix(long n) {
        return (n * 0x9E3779B97F4A7C15L) >>> 24;
    }

    private Batch nextBatch() {
        batch.clear();
        for (int i = 0; i < batchSize; i++) {
            for (int digit = 0; digit < 8; digit++) {
                text[22 - digit] = DIGITS[(int) (next >> (4 * digit)) & 15];
            }
            long h = mix(next);
            batch.add(EPOCH + next * 1000).putString(id, text, 0, text.length).putUnscaled(px, 6412300 + (h & 255))
                    .putLong(qty, 1 + ((h >> 8) & 127)).putLong(account, (h >> 15) & 1023)
                    .putLong(sym, (h >> 25) & 63).putLong(side, (h >> 31) & 1);
            next++;
        }
        return batch;
    }

    private void pipe(Producer<?> producer) {
        for (int sent = batchSize; sent < records; sent += batchSize) {
            producer.send(nextBatch());
        }
        expect(producer.submit(nextBatch()).await() == next - batchSize);
    }

    private void appendAndWait(Producer<?> producer) {
        for (int i = 0; i < waits.length; i++) {
            long began = System.nanoTime();
            long first = producer.append(nextBatch());
            waits[i] = System.nanoTime() - began;
            expect(first == next - batchSize);
        }
    }

    private void read() {
        long n = 0;
        try (StreamReader<?> reader = fills.scan(Scan.all().to(records))) {
            for (Batch step = reader.next(); step != null; step = reader.next()) {
                for (int i = 0; i < step.size(); i++) {
                    expect(step.time(i) == EPOCH + n * 1000 && step.getUnscaled(i, px) == 6412300 + (mix(n) & 255));
                    n++;
                }
            }
        }
        expect(n == records);
    }

    private static void expect(boolean holds) {
        if (!holds) {
            throw new IllegalStateException("the stream does not have the fills that were sent");
        }
    }
}
