package peers;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The peers' side of bench/peers. It takes the commands that the package comment of the driver lists. */
public abstract class Worker {
    private static final long PATIENCE_NANOS = 60_000_000_000L;

    Worker() {}

    /** Carries out one command, and returns its figures. */
    abstract double[] run(String command, int[] args) throws Exception;

    /** Starts the worker that the first argument names. */
    public static void main(String[] args) throws Exception {
        exitOnError();
        List<String> rest = List.of(args).subList(1, args.length);
        Worker worker = switch (args[0]) {
            case "chronicle" -> new Chronicle(Path.of(args[1]));
            case "objects" -> new ChronicleObjects(Path.of(args[1]));
            case "archive" -> new AeronJournal(Path.of(args[1]), args[2]);
            case "kafka" -> new KafkaClient(args[1], Short.parseShort(args[2]));
            case "aeron" -> new AeronClient(rest);
            default -> throw new IllegalArgumentException("unknown worker " + args[0]);
        };
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ", -1);
            int[] numbers = Arrays.stream(words).skip(1).mapToInt(Integer::parseInt).toArray();
            answer(worker.run(words[0], numbers));
        }
        System.exit(0);
    }

    /** Makes any thread's exception end the process, which the threads of a library would keep alive. */
    static void exitOnError() {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
            error.printStackTrace(System.err);
            Runtime.getRuntime().halt(1);
        });
    }

    static void answer(double... figures) {
        StringBuilder line = new StringBuilder("=");
        for (double figure : figures) {
            line.append(' ').append(figure);
        }
        System.out.println(line);
    }

    static double[] rate(long records, long began) {
        return new double[] {records * 1e9 / (System.nanoTime() - began)};
    }

    /** Returns the median of the first {@code count} nanoseconds, in microseconds. */
    static double[] median(long[] times, int count) {
        Arrays.sort(times, 0, count);
        int middle = count / 2;
        return new double[] {times[middle] / 1e3};
    }

    static void checkPatience(long began) {
        if (System.nanoTime() - began > PATIENCE_NANOS) {
            throw new IllegalStateException("not done within a minute");
        }
    }

    static void await(BooleanSupplier done) {
        long began = System.nanoTime();
        while (!done.getAsBoolean()) {
            checkPatience(began);
            Thread.onSpinWait();
        }
    }
}
