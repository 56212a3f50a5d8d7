package peers;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/** Generates and checks the same 64 bytes as worker/fills.go. */
final class Fills {
    static final int WIDTH = 64;
    static final int BATCH_MAX = 256;

    private static final long PREFIX = 0x2d59415745544147L; // "GATEWAY-"
    private static final long SUFFIX = 0x57454e2dL; // "-NEW"

    private Fills() {}

    /** Writes the fills from {@code first} on. They get the time {@code ts}, or generated times if that is 0. */
    static void put(MutableDirectBuffer buffer, int offset, long first, int count, long ts) {
        for (int i = 0; i < count; i++) {
            long seq = first + i;
            long random = randomOf(seq);
            int at = offset + i * WIDTH;
            buffer.putLong(at, seq);
            buffer.putLong(at + 8, timeOf(seq, ts));
            buffer.putLong(at + 16, PREFIX);
            buffer.putLong(at + 24, serialOf(seq));
            buffer.putLong(at + 32, SUFFIX);
            buffer.putLong(at + 40, pxOf(random));
            buffer.putLong(at + 48, qtyOf(random));
            buffer.putLong(at + 56, codesOf(random));
        }
    }

    /** Throws unless the bytes are the fill {@code seq}, whatever its time. */
    static void check(DirectBuffer buffer, int at, long seq) {
        long random = randomOf(seq);
        boolean same = buffer.getLong(at) == seq
                && buffer.getLong(at + 24) == serialOf(seq)
                && buffer.getLong(at + 40) == pxOf(random)
                && buffer.getLong(at + 48) == qtyOf(random)
                && buffer.getLong(at + 56) == codesOf(random);
        if (!same) {
            throw new IllegalStateException("record " + seq + " is not the one that was written");
        }
    }

    static long timeAt(DirectBuffer buffer, int at) {
        return buffer.getLong(at + 8);
    }

    static long pxAt(DirectBuffer buffer, int at) {
        return buffer.getLong(at + 40);
    }

    static long qtyAt(DirectBuffer buffer, int at) {
        return buffer.getLong(at + 48);
    }

    static long timeOf(long seq, long ts) {
        return ts != 0 ? ts : 1_790_000_000_000_000_000L + seq * 250;
    }

    static long randomOf(long seq) {
        return seq * 0x9e3779b97f4a7c15L;
    }

    static long serialOf(long seq) {
        long digits = seq & 0xffffffffL;
        digits = (digits | (digits << 16)) & 0x0000ffff0000ffffL;
        digits = (digits | (digits << 8)) & 0x00ff00ff00ff00ffL;
        digits = (digits | (digits << 4)) & 0x0f0f0f0f0f0f0f0fL;
        return Long.reverseBytes(digits) + 0x4141414141414141L;
    }

    static long pxOf(long random) {
        return 6_400_000 + (random >>> 50);
    }

    static long qtyOf(long random) {
        return 1 + ((random >>> 40) & 1023);
    }

    /** Returns the account, the symbol, the side and the flags. */
    static long codesOf(long random) {
        return ((random >>> 30) & 1023) | (((random >>> 22) & 255) << 32) | (((random >>> 21) & 1) << 48);
    }
}
