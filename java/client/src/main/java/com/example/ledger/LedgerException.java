package com.example.ledger;

/** A failure of the server, the network or a wait. For an append, {@link #outcome} says what became of the batch. */
public sealed class LedgerException extends RuntimeException
        permits DuplicateKeyException, GapException, IncompleteException, PartialAppendException, RewoundException {
    private static final long serialVersionUID = 1;

    /** Why a call has failed. A later release may add reasons. */
    public enum Reason {
        /** No node could serve the request within the client's timeout. */
        UNAVAILABLE,
        /** The duration that was given to the call has passed. The operation continues. */
        TIMEOUT,
        /** The thread was interrupted. Its interrupt status stays set. */
        INTERRUPTED,
        /** The client or the producer is closed. */
        CLOSED,
        /** The peer does not follow the wire protocol, or TLS has failed. */
        PROTOCOL,
        /** The server is too old for this client. */
        OLD_SERVER,
        /** The credential is unknown or lacks a role, or the server is read-only. */
        ACCESS,
        /** The request needs the cluster's leader, and the client was not given its address. */
        NOT_LEADER,
        /** The server has refused an argument, such as a name or a condition. */
        INVALID,
        /** There is no such stream. */
        NOT_FOUND,
        /** The stream has no such schema version, or its fixed settings differ from the requested settings. */
        SCHEMA_MISMATCH,
        /** The name or the cursor belongs to another stream, or the address to another cluster. */
        STREAM_CHANGED,
        /** The server's disk is full. */
        NO_SPACE,
        /** Another producer has the name. */
        PRODUCER_BUSY,
        /** Another producer has taken the name over. */
        FENCED,
        /** The stream has forgotten the producer's name: see {@link ProducerOptions#newName}. */
        PRODUCER_FORGOTTEN,
        /** The stream went back, as after a restore, and has lost batches that it had acknowledged. */
        BATCHES_LOST,
        /** An earlier batch of the producer has failed. */
        ABORTED,
        /** The batch is stored, but the stream has forgotten its sequence numbers. */
        POSITION_FORGOTTEN,
        /** A record's key belongs to another partition. */
        WRONG_PARTITION,
        /** See {@link DuplicateKeyException}. */
        DUPLICATE_KEY,
        /** A key cannot be checked, because records inside its window are missing. The producer continues. */
        KEYS_GONE,
        /** See {@link GapException}. */
        GAP,
        /** See {@link RewoundException}. */
        REWOUND,
        /** A reader of a compacted stream may have missed a deletion. Discard its state, and start again. */
        COMPACTED,
        /** Stored records cannot be read. A scan can continue after them, and a consumer cannot. */
        CORRUPT,
        /** Another reader holds the consumer's name. */
        CONSUMER_BUSY,
        /** The consumer's position was set by another reader, or by an operator. */
        CONSUMER_MOVED,
        /** The consumer was removed. */
        CONSUMER_REMOVED,
        /** See {@link IncompleteException}. */
        INCOMPLETE,
        /** See the message and {@link LedgerException#code}. */
        OTHER
    }

    /** What became of the batch of a call that has failed. */
    public enum Outcome {
        /** No record is stored, and none will be. This is also the outcome of calls that append nothing. */
        NOT_STORED,
        /**
         * The batch may be stored, now or later. Do not simply send it again. If a named producer sent it, take that
         * name over, and check {@link Producer#newest} or {@link Producer#last}.
         */
        IN_DOUBT,
        /** The batch is stored. */
        STORED,
        /** See {@link PartialAppendException}. */
        PARTLY_STORED
    }

    /** Why the call has failed. */
    private final Reason reason;
    /** What became of its batch. */
    private final Outcome outcome;
    /** The server's error, or null. */
    private final transient Refusal refusal;
    /** Whether only one connection has failed. */
    private final boolean lost;

    LedgerException(Reason reason, String message) {
        this(reason, Outcome.NOT_STORED, message, null, null);
    }

    LedgerException(Reason reason, Outcome outcome, String message, Refusal refusal, Throwable cause) {
        super(message, cause);
        this.reason = reason;
        this.outcome = outcome;
        this.refusal = refusal;
        this.lost = false;
    }

    /** Creates the failure of one connection, which sessions retry. */
    LedgerException(String message, Throwable cause) {
        super(message, cause);
        this.reason = Reason.UNAVAILABLE;
        this.outcome = Outcome.NOT_STORED;
        this.refusal = null;
        this.lost = true;
    }

    /** {@return why the call has failed} */
    public Reason reason() {
        return reason;
    }

    /** {@return what became of the batch} */
    public Outcome outcome() {
        return outcome;
    }

    /** {@return the server's error code, as docs/spec/wire.md lists them, or 0} */
    public int code() {
        return refusal == null ? 0 : refusal.code();
    }

    Refusal refusal() {
        return refusal;
    }

    boolean isLost() {
        return lost;
    }

    /** Returns this failure as that of a batch, with the stack of the calling thread. */
    LedgerException with(Outcome batch) {
        String suffix = batch == Outcome.IN_DOUBT && outcome != batch ? "; unacknowledged batches may be stored" : "";
        return new LedgerException(reason, batch, getMessage() + suffix, refusal, this);
    }
}
