package peers;

/** The worker for a server or cluster. */
abstract class Client extends Worker {
    /** How many fills were sent since {@link #create}. */
    long sent;

    abstract void create(boolean synced) throws Exception;

    /** Sends {@link Fills#BATCH_MAX} fills in batches of the given size, without waiting. */
    abstract void sendMany(int batch) throws Exception;

    /** Returns when all fills are acknowledged. */
    abstract void flush() throws Exception;

    abstract void sendAndWait() throws Exception;

    /** Throws unless the fills that were sent are stored. */
    abstract void check() throws Exception;

    @Override
    double[] run(String command, int[] args) throws Exception {
        switch (command) {
            case "create" -> create(args[0] == 1);
            case "send" -> {
                return sendFor(args[0] * 1_000_000L, args[1]);
            }
            case "wait" -> {
                return waitFor(args[0] * 1_000_000L);
            }
            case "check" -> check();
            default -> throw new IllegalArgumentException(command);
        }
        return new double[0];
    }

    private double[] sendFor(long nanos, int batch) throws Exception {
        long first = sent;
        long began = System.nanoTime();
        while (System.nanoTime() - began < nanos) {
            sendMany(batch);
        }
        flush();
        return rate(sent - first, began);
    }

    private double[] waitFor(long nanos) throws Exception {
        long[] times = new long[1 << 20];
        int count = 0;
        long began = System.nanoTime();
        while (System.nanoTime() - began < nanos && count < times.length) {
            long before = System.nanoTime();
            sendAndWait();
            times[count] = System.nanoTime() - before;
            count++;
        }
        return median(times, count);
    }
}
