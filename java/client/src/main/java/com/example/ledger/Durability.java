package com.example.ledger;

/** What an acknowledgement promises. See docs/durability.md. */
public enum Durability {
    /** The batch is on disk, or in a cluster on the disks of a quorum. */
    COMMIT,
    /** The batch survives the end of the server's process. Each full segment is synced. */
    SEALED,
    /** The batch survives the end of the server's process. Syncing is left to the system. */
    OS;

    /** The number with which a cluster stores COMMIT. */
    private static final int REPLICATED = 3;

    static Durability of(long number) {
        return number == REPLICATED ? COMMIT : values()[(int) number];
    }

    int number() {
        return switch (this) {
            case COMMIT -> 0;
            case SEALED -> 1;
            case OS -> 2;
        };
    }
}
