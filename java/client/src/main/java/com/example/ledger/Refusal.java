package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.util.List;

/**
 * An error as the server has sent it. Its fate describes one attempt, so only {@link Sender} can turn it into the
 * outcome of a batch.
 */
record Refusal(int code, boolean unknown, boolean retry, long a, long b, String text, List<String> kinds) {
    private static final int FIELDS = 24;
    private static final String BATCHES_LOST =
            "the stream went back, as after a restore, and has lost acknowledged batches; "
                    + "open the producer again, and send what the stream lacks: ";

    /** Decodes the body of an Error. */
    static LedgerException decode(Bytes in, int at, int length) {
        boolean unknown = (in.getByte(at + 2) & 1) != 0;
        boolean retry = (in.getByte(at + 3) & 1) != 0;
        String text = in.text(at + FIELDS, length - FIELDS);
        return new Refusal(in.getShort(at), unknown, retry, in.getLong(at + 8), in.getLong(at + 16), text, List.of())
                .exception(in.getShort(at) == Wire.NUMBER_GAP ? BATCHES_LOST + text : text);
    }

    /** Decodes the failure of a Call. */
    static LedgerException decode(Json failure) {
        return decode(failure, Wording.METHODS);
    }

    static LedgerException decode(Json failure, Wording wording) {
        Json e = failure.get("error");
        List<String> kinds = failure.get("kinds").items().stream().map(Json::text).toList();
        Refusal refusal = new Refusal((int) e.get("Code").number(), e.get("Unknown").flag(), e.get("Retry").flag(),
                e.get("A").number(), e.get("B").number(), e.get("Text").text(), kinds);
        return refusal.exception(wording.text(failure, "message"));
    }

    /** Returns the exception for a producer that the stream does not know because it has lost all its batches. */
    LedgerException asLostBatches() {
        return new LedgerException(Reason.BATCHES_LOST, Outcome.NOT_STORED, BATCHES_LOST + text, this, null);
    }

    /** Reports whether the same request may succeed on another connection. */
    boolean isTransient() {
        return switch (code) {
            case Wire.CHECKSUM, Wire.OVERLOADED, Wire.SHUTDOWN, Wire.ABORTED, Wire.NO_HANDLE, Wire.NOT_LEADER,
                    Wire.DIVERGED, Wire.STALE, Wire.CLOSED -> true;
            default -> unknown || kinds.contains("memory_busy");
        };
    }

    private LedgerException exception(String message) {
        String leader = "the leader is " + text + ": connect with the addresses of all nodes";
        return switch (code) {
            case Wire.DROPPED -> new GapException(a, b, text);
            case Wire.REWOUND -> new RewoundException(a, message);
            case Wire.DUPLICATE_KEY -> new DuplicateKeyException((int) a, message);
            case Wire.NOT_LEADER -> general(text.isEmpty() ? "the cluster has no leader" : leader);
            default -> general(message);
        };
    }

    private LedgerException general(String message) {
        return new LedgerException(reason(), Outcome.NOT_STORED, message, this, null);
    }

    private Reason reason() {
        if (kinds.contains("compacted")) {
            return Reason.COMPACTED;
        }
        if (kinds.contains("undecided")) {
            return Reason.INCOMPLETE;
        }
        return switch (code) {
            case Wire.PROTOCOL -> Reason.PROTOCOL;
            case Wire.UNAUTHORIZED, Wire.ACCESS, Wire.READ_ONLY -> Reason.ACCESS;
            case Wire.PRODUCER_BUSY -> Reason.PRODUCER_BUSY;
            case Wire.FENCED, Wire.NUMBER_IN_USE -> Reason.FENCED;
            case Wire.CHANGED -> Reason.STREAM_CHANGED;
            case Wire.NOT_LEADER -> Reason.NOT_LEADER;
            case Wire.NO_SPACE -> Reason.NO_SPACE;
            case Wire.TOO_LARGE, Wire.INVALID_NAME, Wire.INVALID_OPTION, Wire.RANGE -> Reason.INVALID;
            case Wire.NOT_FOUND -> Reason.NOT_FOUND;
            case Wire.UNREADABLE, Wire.CORRUPT -> Reason.CORRUPT;
            case Wire.OLD_DUPLICATE -> Reason.POSITION_FORGOTTEN;
            case Wire.NUMBER_GAP -> Reason.BATCHES_LOST;
            case Wire.FORGOTTEN -> Reason.PRODUCER_FORGOTTEN;
            case Wire.CONSUMER_BUSY -> Reason.CONSUMER_BUSY;
            case Wire.CONSUMER_REMOVED -> Reason.CONSUMER_REMOVED;
            case Wire.CONSUMER_MOVED -> Reason.CONSUMER_MOVED;
            case Wire.WRONG_PARTITION -> Reason.WRONG_PARTITION;
            case Wire.SCHEMA_CHANGED, Wire.NO_SUCH_VERSION -> Reason.SCHEMA_MISMATCH;
            case Wire.KEYS_GONE -> Reason.KEYS_GONE;
            default -> kinds.contains("invalid") ? Reason.INVALID : Reason.OTHER;
        };
    }
}
