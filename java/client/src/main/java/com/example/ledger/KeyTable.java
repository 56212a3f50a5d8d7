package com.example.ledger;

import java.util.Arrays;

/** For each hash of a key, the latest ts at which the key was used. */
final class KeyTable {
    /** Is before all times. */
    static final long NEVER = Long.MIN_VALUE;

    long earliest = Long.MAX_VALUE;
    long latest = NEVER;

    private long[] hashes = new long[64]; // with open addressing; 0 is free
    private long[] times = new long[64];
    private int size;

    int size() {
        return size;
    }

    private int slotOf(long hash) {
        int mask = hashes.length - 1;
        int slot = (int) (hash >>> 32) & mask;
        while (hashes[slot] != 0 && hashes[slot] != hash) {
            slot = (slot + 1) & mask;
        }
        return slot;
    }

    boolean has(long hash) {
        return hashes[slotOf(hash)] != 0;
    }

    long lastUse(long hash) {
        int slot = slotOf(hash);
        return hashes[slot] == 0 ? NEVER : times[slot];
    }

    /** Adds a hash, which is not 0, without a use. */
    void add(long hash) {
        if (2 * size >= hashes.length) {
            grow();
        }
        int slot = slotOf(hash);
        if (hashes[slot] == 0) {
            hashes[slot] = hash;
            times[slot] = NEVER;
            size++;
        }
    }

    void use(long hash, long time) {
        add(hash);
        int slot = slotOf(hash);
        times[slot] = Math.max(times[slot], time);
        earliest = Math.min(earliest, time);
        latest = Math.max(latest, time);
    }

    /** Empties the table, and keeps its memory. */
    void clear() {
        Arrays.fill(hashes, 0);
        size = 0;
        earliest = Long.MAX_VALUE;
        latest = NEVER;
    }

    private void grow() {
        long[] oldHashes = hashes;
        long[] oldTimes = times;
        hashes = new long[2 * oldHashes.length];
        times = new long[hashes.length];
        for (int i = 0; i < oldHashes.length; i++) {
            if (oldHashes[i] != 0) {
                int slot = slotOf(oldHashes[i]);
                hashes[slot] = oldHashes[i];
                times[slot] = oldTimes[i];
            }
        }
    }
}
