package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import com.example.ledger.Symbols.Symbol;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/**
 * Brings a pipeline's batches to the server repeatedly, until each has an outcome. docs/spec/wire.md has the rules,
 * under "A producer's states".
 *
 * <p>Only the thread that drives the pipeline uses it. That thread holds the session's lock and the pipeline's, and
 * gives up the latter whenever it waits, so that callers can add batches.
 */
final class Sender {
    /** So many batches may be with any server. If it remembers fewer, a retry learns only that its batch is stored. */
    private static final int WINDOW_MIN = 256;
    private static final int FRAMES_MAX = 64;
    /** With so many frames unanswered, small batches wait and form a group. */
    private static final int SMALL_FRAMES_MAX = 4;
    private static final int SMALL_BYTES = 2048;
    /** So many waiting bytes are worth a frame however many are unanswered. They can then share the next sync. */
    private static final int WAKING_BYTES = 64 << 10;
    private static final int OUTCOME_FIELDS = 16;

    final Session session;

    private final Lock lock;
    private final BatchQueue queue;
    private final Claim claim;
    private final GroupWriter writer;
    private final Retry retry;
    private final Bytes frames = new Bytes(); // for each that is unanswered: its request 8, its batches 4

    private Connection connection; // null unless the handle is open on it
    private int handle;
    private int chain;
    private int window = WINDOW_MIN;
    private long windowUntil; // after which new producers of the stream may have made it smaller
    // What follows a refused batch is sent in vain, so refusals narrow the window, and outcomes widen it again.
    private long narrowed = Integer.MAX_VALUE;
    private long narrowedAt; // the ticket that was first then
    private long newestAtOpen; // the server's newest batch number
    private long lineage; // of the stream when the handle was opened
    private long acknowledgedIn; // the lineage of the last acknowledgement, which a power loss or a restore ends
    private boolean asleep; // with nothing left to send
    private long deadline;

    Sender(Session session, Lock lock, BatchQueue queue, Claim claim, Symbols symbols) {
        this.session = session;
        this.lock = lock;
        this.queue = queue;
        this.claim = claim;
        writer = new GroupWriter(queue, symbols, claim.target.schema);
        retry = new Retry(session);
    }

    /** Starts the time within which a batch must be settled. */
    void restartClock() {
        deadline = Waits.after(session.nodes.timeout);
    }

    /** Tells the driving thread of a new batch. Any holder of the pipeline's lock may call it. */
    void notice() {
        boolean worthWaking = unanswered() < SMALL_FRAMES_MAX || queue.content.size() - queue.sentBytes >= WAKING_BYTES;
        if (asleep && worthWaking) {
            asleep = false;
            connection.wake();
        }
    }

    /** Does some work, and may wait. It throws only for an interrupt, and gives other failures to the queue. */
    void step() {
        try {
            try {
                advance();
            } catch (LedgerException e) {
                recover(e);
            }
        } catch (LedgerException e) {
            if (e.reason() == Reason.INTERRUPTED) {
                throw e;
            }
            queue.fail(e);
        }
    }

    private void advance() {
        readResponses(); // they may have arrived while nobody was driving
        boolean diedIdle = connection != null && frames.size() == 0 && !connection.isAlive();
        if (connection == null || diedIdle) {
            attach();
            return;
        }
        if (queue.isEmpty()) {
            return;
        }
        if (!claim.target.version.strings().isSettled()) {
            settleFields();
            return;
        }
        for (int batches = nextGroup(); batches > 0; batches = nextGroup()) {
            Set<Symbol> missing = writer.unconfirmed(batches);
            if (missing != null) {
                confirm(missing);
                return;
            }
            frames.addLong(writer.write(connection, handle, chain, batches)).addInt(batches);
        }
        awaitResponses();
        readResponses();
        if (!queue.isEmpty() && Waits.left(deadline) < 0) {
            throw new LedgerException(Reason.UNAVAILABLE, connection.address + " does not acknowledge the batch");
        }
    }

    private int unanswered() {
        return frames.size() / 12;
    }

    private long width() {
        return Math.min(window, narrowed + (queue.head - narrowedAt));
    }

    /** Returns how many batches to send now. */
    private int nextGroup() {
        long waiting = queue.tail - queue.sent;
        if (window > WINDOW_MIN && Waits.left(windowUntil) <= 0) {
            window = WINDOW_MIN;
        }
        long room = width() - (queue.sent - queue.head);
        if (queue.acknowledged < newestAtOpen) {
            // Another instance may have stored these numbers. A cluster would refuse them, and yet store the next.
            room = Math.min(room, newestAtOpen - queue.acknowledged - (queue.sent - queue.head));
        }
        if (waiting == 0 || room <= 0 || connection.credit <= 0 || unanswered() == FRAMES_MAX) {
            return 0;
        }
        // If more are waiting than fit, a frame now would split the window between two syncs.
        boolean worthWaiting = unanswered() >= SMALL_FRAMES_MAX || (waiting > room && unanswered() > 0);
        if (worthWaiting && queue.size(queue.sent) <= SMALL_BYTES) {
            return 0;
        }
        return writer.groupSize(Math.min(waiting, room));
    }

    private void settleFields() {
        lock.unlock();
        try {
            claim.target.version.strings().settle(connection, claim.target, 0);
        } finally {
            lock.lock();
        }
    }

    private void confirm(Set<Symbol> missing) {
        lock.unlock();
        try {
            writer.confirm(connection, missing);
        } finally {
            lock.lock();
        }
    }

    private void awaitResponses() {
        asleep = queue.sent == queue.tail;
        lock.unlock();
        try {
            connection.pump(Waits.SECOND);
        } finally {
            lock.lock();
            asleep = false;
        }
    }

    private void attach() {
        detach();
        boolean first = !claim.wasOpened();
        boolean untouched = queue.acknowledged == 0 && queue.inDoubt() == 0;
        Connection c;
        Target.Handle opened;
        lock.unlock();
        try {
            session.disconnect(); // an earlier attempt may have left a handle
            c = session.connection();
            opened = claim.open(c, untouched);
        } finally {
            lock.lock();
        }
        newestAtOpen = opened.newestBatch();
        if (first) {
            queue.acknowledged = newestAtOpen;
            acknowledgedIn = opened.lineage();
            retry.progress();
        } else if (newestAtOpen > queue.acknowledged + queue.inDoubt()) {
            throw new LedgerException(Reason.FENCED, "another producer has appended under this name meanwhile");
        }
        lineage = opened.lineage();
        c.otherResponses = new Bytes();
        connection = c;
        handle = opened.number();
    }

    /** Gives up on the connection. What it has left unanswered may be stored. */
    private void detach() {
        queue.rewindInDoubt();
        frames.truncate(0);
        writer.forgetCodes();
        connection = null;
    }

    private void recover(LedgerException e) {
        if (e.reason() == Reason.INTERRUPTED) {
            throw e; // the next driver continues on the same connection
        }
        // A full disk or a stall ends the producer, except that only a retry can settle a doubt.
        boolean settlesDoubt = queue.inDoubt() > 0 && e.refusal() != null && e.refusal().retry();
        if (!session.isTransient(e) && !settlesDoubt) {
            throw e;
        }
        detach();
        if (Waits.left(deadline) < 0) {
            throw retry.giveUp(e);
        }
        lock.unlock();
        try {
            retry.pause(e);
        } finally {
            lock.lock();
        }
    }

    private void readResponses() {
        Bytes in = connection == null ? null : connection.otherResponses;
        while (connection != null && queue.failure == null && in.size() > 0) {
            int end = Wire.HEADER + in.getInt(0);
            // Other requests are those of a broken chain, or of a call that was cancelled.
            if (frames.size() > 0 && in.getLong(8) == frames.getLong(0)) {
                int batches = frames.getInt(8);
                frames.skip(12);
                readResponse(in, end, batches);
            }
            in.skip(end);
        }
    }

    private void readResponse(Bytes in, int end, int batches) {
        if (in.getByte(4) == Wire.ERROR) {
            refused(Refusal.decode(in, Wire.HEADER, end - Wire.HEADER));
            return;
        }
        window = Math.max(WINDOW_MIN, in.getInt(Wire.HEADER + 8));
        windowUntil = Waits.after(Waits.SECOND);
        int left = batches;
        for (int at = Wire.HEADER + 16; left > 0; at += OUTCOME_FIELDS) {
            int covered = at + OUTCOME_FIELDS <= end ? in.getInt(at) : 0;
            if (in.getByte(4) != Wire.APPENDED_GROUP || covered <= 0 || covered > left) {
                throw connection.violation("has sent outcomes that do not match the batches");
            }
            long value = in.getLong(at + 8);
            if ((in.getInt(at + 4) & 2) != 0) {
                readRefusals(in, at, end, left);
                return;
            }
            long next = value;
            for (int i = 0; i < covered; i++) {
                next = queue.stored(next);
            }
            claim.noteStored(value, next);
            acknowledgedIn = lineage;
            left -= covered;
            progress();
        }
    }

    /** Handles the first failure of a group, and the refusals for a key that directly follow one. */
    private void readRefusals(Bytes in, int start, int end, int batches) {
        long first = queue.head;
        for (int at = start; at + OUTCOME_FIELDS <= end && (in.getInt(at + 4) & 2) != 0;) {
            int length = (int) in.getLong(at + 8);
            LedgerException e = Refusal.decode(in, at + OUTCOME_FIELDS, length);
            if (!isForKey(e)) {
                if (at == start) {
                    refused(e);
                }
                break;
            }
            for (int i = 0; i < in.getInt(at) && queue.head - first < batches; i++) {
                refused(e);
            }
            at += OUTCOME_FIELDS + length;
        }
        narrowed = Math.max(1, Math.max(width() / 2, 2 * (queue.head - narrowedAt)));
        narrowedAt = queue.head;
    }

    private static boolean isForKey(LedgerException e) {
        return e.reason() == Reason.DUPLICATE_KEY || e.reason() == Reason.KEYS_GONE;
    }

    private void progress() {
        retry.progress();
        restartClock();
    }

    /**
     * Handles the failure of the first batch. The rest of its chain has failed too, so those responses are of no use.
     * It throws the failure, unless the pipeline can continue on this connection.
     */
    private void refused(LedgerException e) {
        int code = e.code();
        frames.truncate(0);
        chain++;
        boolean forKey = isForKey(e);
        boolean unknown = e.refusal() != null && e.refusal().unknown();
        if (forKey || code == Wire.WRONG_PARTITION) { // the server has looked the number up, so no attempt is stored
            queue.rewind();
            queue.clearDoubts();
        } else if (queue.inDoubt() > 0 || code == Wire.NUMBER_IN_USE || unknown) {
            queue.rewindInDoubt(); // if the first number is in use, the next may have been accepted
        } else {
            queue.rewind();
        }
        boolean untouched = queue.acknowledged == 0 && queue.inDoubt() == 0;
        if (forKey) {
            queue.refused(e);
        } else if (code == Wire.OLD_DUPLICATE && queue.inDoubt() > 0) {
            queue.storedSomewhere(e);
        } else if (code == Wire.FORGOTTEN && untouched && claim.declareNew()) {
            connection.close();
        } else if (code == Wire.FORGOTTEN && queue.acknowledged > 0 && lineage != acknowledgedIn) {
            throw e.refusal().asLostBatches(); // a stream that has lost all of them does not know the producer
        } else {
            throw e;
        }
        progress();
    }
}
