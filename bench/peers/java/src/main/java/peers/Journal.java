package peers;

import java.nio.file.Path;
import java.util.Arrays;
import org.agrona.DirectBuffer;
import org.agrona.IoUtil;

/** The worker for a journal in its own process. A batch is one message, and so atomic, as in Ledger. */
abstract class Journal extends Worker {
    /** Loops run in steps, so that the warm-up compiles them as whole methods. */
    private static final int STEP = 1024;

    final Path dir;
    private long checked;
    private long[] delays;
    private boolean sums;
    private long value;
    private long volume;

    Journal(Path dir) {
        this.dir = dir;
    }

    abstract void create(boolean synced);

    abstract void append(long first, int count, long ts);

    /** Returns when all records are in the journal's files. */
    abstract void drain();

    /** Does what the makers advise for the time between two appends. */
    abstract void rest();

    abstract void close();

    abstract void openReader();

    /** Passes the next messages to {@link #take}, if there are any. */
    abstract void poll();

    @Override
    double[] run(String command, int[] args) {
        long began = System.nanoTime();
        switch (command) {
            case "create" -> {
                IoUtil.delete(dir.toFile(), false);
                create(args[0] == 1);
            }
            case "append" -> {
                for (long done = 0; done < args[0]; done += STEP) {
                    appendStep(done, Math.min(args[0], done + STEP), args[1]);
                }
                drain();
                return rate(args[0], began);
            }
            case "pace" -> {
                for (long done = 0; done < args[0]; done += STEP) {
                    paceStep(done, Math.min(args[0], done + STEP), began, args[1]);
                }
            }
            case "close" -> {
                close();
                return new double[] {(System.nanoTime() - began) / 1e9};
            }
            case "read", "follow" -> {
                return read(args[0], command.equals("follow"));
            }
            case "vwap" -> {
                return vwap(args[0]);
            }
            default -> throw new IllegalArgumentException(command);
        }
        return new double[0];
    }

    private void appendStep(long from, long to, int batch) {
        for (long seq = from; seq < to; seq += batch) {
            append(seq, (int) Math.min(batch, to - seq), 0);
        }
    }

    /** Each fill has the time at which it was due, so that a stall counts for all fills that it delays. */
    private void paceStep(long from, long to, long began, long gap) {
        for (long seq = from; seq < to; seq++) {
            long due = began + (seq + 1) * gap;
            while (System.nanoTime() - due < 0) {
                Thread.onSpinWait();
            }
            append(seq, 1, due);
            rest();
        }
    }

    private double[] read(int records, boolean follows) {
        checked = 0;
        delays = null;
        openReader();
        if (follows) {
            delays = new long[records];
            Arrays.fill(delays, 1);
            answer();
        }
        long began = System.nanoTime();
        while (checked < records) {
            pollStep(records);
            checkPatience(began);
        }
        double[] figures = follows ? median(delays, records) : rate(records, began);
        close();
        return figures;
    }

    private double[] vwap(int records) {
        sums = true;
        value = 0;
        volume = 0;
        double[] figures = read(records, false);
        sums = false;
        for (long seq = 0; seq < records; seq++) {
            long random = Fills.randomOf(seq);
            value -= Fills.pxOf(random) * Fills.qtyOf(random);
            volume -= Fills.qtyOf(random);
        }
        if (value != 0 || volume != 0) {
            throw new IllegalStateException("the sums are not those of the fills that were written");
        }
        return figures;
    }

    private void pollStep(int records) {
        for (int i = 0; i < STEP && checked < records; i++) {
            poll();
        }
    }

    /** Checks the fills of one message, or adds them up. */
    void take(DirectBuffer buffer, int offset, int length) {
        if (sums) {
            add(buffer, offset, length);
            return;
        }
        for (int at = offset; at < offset + length; at += Fills.WIDTH) {
            Fills.check(buffer, at, checked);
            count(Fills.timeAt(buffer, at));
        }
    }

    private void add(DirectBuffer buffer, int offset, int length) {
        long moreValue = 0;
        long moreVolume = 0;
        for (int at = offset; at < offset + length; at += Fills.WIDTH) {
            long qty = Fills.qtyAt(buffer, at);
            moreValue += Fills.pxAt(buffer, at) * qty;
            moreVolume += qty;
        }
        value += moreValue;
        volume += moreVolume;
        checked += length / Fills.WIDTH;
    }

    /** Returns the number of the fill that is due next. */
    final long next() {
        return checked;
    }

    /** Counts a fill that was checked. */
    final void count(long ts) {
        if (delays != null) {
            delays[(int) checked] = System.nanoTime() - ts;
        }
        checked++;
    }
}
