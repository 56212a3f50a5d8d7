package com.example.ledger;

/** The hash of docs/spec/format.md that assigns keys to partitions. */
final class Partitions {
    private Partitions() {}

    /** Is the finalizer of MurmurHash3. */
    static long mix(long value) {
        long bits = (value ^ (value >>> 33)) * 0xff51afd7ed558ccdL;
        bits = (bits ^ (bits >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return bits ^ (bits >>> 33);
    }

    /** Is jump consistent hashing, so a key moves only to a new partition when a set grows. */
    static int of(long key, int partitions) {
        long bits = mix(key);
        long chosen = 0;
        long candidate = 0;
        while (candidate < partitions) {
            chosen = candidate;
            bits = bits * 2862933555777941757L + 1;
            candidate = (long) ((double) (chosen + 1) * (0x1p31 / (double) ((bits >>> 33) + 1)));
        }
        return (int) chosen;
    }
}
