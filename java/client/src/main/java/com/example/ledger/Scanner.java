package com.example.ledger;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * One scan across any number of connections. Its cursor moves only when a step is complete, with its strings. So a new
 * connection continues there, and drops whatever else the old one had received. The session's lock guards it.
 */
sealed class Scanner permits Subscription {
    /** What {@link #step} has come to. */
    enum State { RECORDS, CHECKPOINT, IDLE, STANDBY, END, MUST_ASK }

    /** The bytes that the server may send ahead. The usual credit is used up by one large step. */
    private static final int READ_AHEAD = 4 << 20;

    final Session session;
    final Batch batch;
    final Scan scan;

    Target target;
    /** The position after the batch. It is null before the first step. */
    Cursor cursor;

    private final long maxStaleness;
    private final Retry retry;
    private final Dictionary dictionary;
    private final Bytes sessions = new Bytes();
    private final Cursor waiting = new Cursor(0);
    private Cursor incoming = new Cursor(0);
    private long left; // until the limit
    private List<?> amendmentsTo;
    private Connection connection; // of the call
    private Call call;
    private int item = Call.WAITING; // the kind of the call's current item, until that is handled
    private long answeredAt; // when the call's first step arrived
    private boolean answered;
    private boolean ended;
    private LedgerException problem; // which the cursor has passed, and which is therefore not retried

    Scanner(Nodes nodes, Target target, Scan scan, long maxStaleness) {
        scan.check(target);
        this.target = target;
        this.scan = scan;
        this.maxStaleness = maxStaleness;
        batch = new Batch(target.schema);
        dictionary = new Dictionary(target);
        left = scan.recordLimit();
        session = nodes.borrow();
        retry = new Retry(session);
    }

    /** Is step that waits for no connection and no other response. After MUST_ASK, the next step continues it. */
    final State stepWithoutAsking(long deadline) {
        Connection c = connection;
        if (call == null || !c.isAlive()) {
            batch.clear();
            return State.MUST_ASK;
        }
        c.mayAsk = false;
        try {
            return step(deadline);
        } finally {
            c.mayAsk = true;
        }
    }

    /** Takes one item from the server, or waits for it until the deadline, or handles one failure. */
    final State step(long deadline) {
        batch.clear();
        if (hasEnded()) {
            return State.END;
        }
        State state;
        try {
            Connection c = connect();
            if (!prepare(c, deadline)) {
                retry.progress();
                return State.STANDBY;
            }
            state = receive(c, deadline);
        } catch (Connection.MustAsk e) {
            batch.clear();
            return State.MUST_ASK;
        } catch (LedgerException e) {
            batch.clear();
            recover(e);
            return State.IDLE;
        } catch (RuntimeException | Error e) { // the cursor has not moved, so the step must come again
            batch.clear();
            endCall();
            throw e;
        }
        LedgerException passed = problem;
        problem = null;
        if (passed != null) {
            throw passed;
        }
        return state;
    }

    final boolean hasEnded() {
        return ended || left == 0;
    }

    /** Returns the connection, and forgets the call if that was on another. */
    final Connection connect() {
        if (connection != null && !connection.isAlive()) {
            connection.pump(0); // throws the failure, so that the retry has its pause
        }
        Connection c = session.connection();
        if (c != connection) {
            endCall();
        }
        connection = c;
        return c;
    }

    /** Runs before each step. It returns false while the scan must not read. */
    boolean prepare(Connection c, long deadline) {
        return true;
    }

    /** Runs before the cursor moves to another. The failure is that of a problem, or null. */
    void beforeStep(Connection c, Cursor to, LedgerException failure) {}

    /** Returns a problem that the cursor has just passed, as the caller gets it. */
    LedgerException withRemedy(LedgerException failure) {
        return failure;
    }

    /** Prepares another attempt, or throws the failure. */
    void recover(LedgerException e) {
        if (e.reason() == LedgerException.Reason.INTERRUPTED) {
            endCall(); // a step may be half done
            throw e;
        }
        // A scan that ran for a while has made progress, even if the stream had no new records.
        if (answered && System.nanoTime() - answeredAt > Waits.SECOND) {
            retry.progress();
        }
        endCall();
        connection = null;
        boolean nodeLags = e.code() == Wire.RANGE && cursor != null && session.nodes.addresses.size() > 1;
        if (!nodeLags && !session.isTransient(e)) {
            throw e;
        }
        retry.pause(e);
    }

    private State receive(Connection c, long deadline) {
        if (call == null) {
            start(c);
        }
        if (item == Call.WAITING) {
            item = call.next(deadline);
        }
        switch (item) {
            case Call.WAITING -> {
                return State.IDLE;
            }
            case Call.DONE -> ended = true;
            case Call.SESSIONS -> {
                sessions.truncate(0);
                sessions.add(call.data, 0, call.length);
            }
            case Call.EVENT -> Wording.METHODS.log(target.name, call.json());
            case Call.STEP -> readStep(c);
            case Call.PROBLEM -> {
                Json found = call.json();
                LedgerException failure = Refusal.decode(found.get("failure"));
                incoming = Cursor.of(found.get("cursor"));
                dictionary.forget();
                advance(c, failure);
                problem = withRemedy(failure);
            }
            default -> {} // an item of a later release
        }
        item = Call.WAITING;
        return batch.size() > 0 ? State.RECORDS : State.CHECKPOINT;
    }

    private void start(Connection c) {
        Map<String, Object> request = scan.request(target.schema, cursor);
        request.computeIfPresent("limit", (name, given) -> left);
        request.put("amendments_to", amendmentsTo);
        request.put("allow_unknown", true);
        dictionary.start(c);
        sessions.truncate(0);
        call = call(c, target, request, maxStaleness);
        if (!scan.follows()) { // a following step is no larger than the usual credit
            c.tell(Wire.GRANT, call.request, READ_AHEAD - Wire.CREDIT);
        }
    }

    private static Call call(Connection c, Target target, Map<String, Object> scan, long maxStaleness) {
        Map<String, Object> request = target.read("scan", maxStaleness);
        request.put("scan", scan);
        return c.call(request);
    }

    /** Adds the records of the step between two offsets of the call's data to the batch. */
    private void addStep(Connection c, int start, int end) {
        Bytes step = call.data;
        int indexes = incoming.readStep(step, start, sessions);
        int rows = indexes + 2 * step.getInt(start + 4);
        int size = end - rows;
        if (size < 0 || size % target.schema.width != 0 || incoming.size() == 0) {
            throw c.violation("has sent a malformed step");
        }
        batch.partitions.add(step, indexes, rows - indexes);
        batch.rows.add(step, rows, size);
        batch.grow(batch.size() + size / target.schema.width);
    }

    /** Adds the steps that wait behind the current one, so that a slow reader catches up. It returns their end. */
    private int addWaitingSteps(Connection c) {
        int at = call.length;
        for (int end = call.endOfStep(at); end >= 0 && end <= Wire.CREDIT; end = call.endOfStep(at)) {
            waiting.readStep(call.data, at + Call.ITEM_HEADER, sessions);
            if (!waiting.continues(incoming)) {
                break;
            }
            addStep(c, at + Call.ITEM_HEADER, end);
            at = end;
        }
        return at;
    }

    private void readStep(Connection c) {
        addStep(c, 0, call.length);
        int end = scan.follows() && batch.size() > 0 ? addWaitingSteps(c) : call.length;
        if (cursor != null && !cursor.hasSameWriters(incoming)) {
            dictionary.forget();
        }
        target.version.strings().notice(batch);
        target.version.strings().settle(c, target, maxStaleness);
        dictionary.decode(c, batch);
        advance(c, null);
        call.length = end; // only now, because after MUST_ASK the step is read again
        left -= Math.min(left, batch.size());
    }

    private void advance(Connection c, LedgerException failure) {
        beforeStep(c, incoming, failure);
        if (!answered) {
            answered = true;
            answeredAt = System.nanoTime();
        }
        if (!incoming.equals(cursor)) {
            retry.progress();
        }
        Cursor spare = cursor == null ? new Cursor(0) : cursor;
        cursor = incoming;
        incoming = spare;
        if (amendmentsTo == null && scan.isNet()) { // so that another connection applies the same amendments
            amendmentsTo = IntStream.range(0, cursor.size()).mapToObj(cursor::end).toList();
        }
    }

    /** Reports whether the server has checked the cursor on this connection. */
    final boolean isAnswered() {
        return answered;
    }

    final void endCall() {
        if (call != null) {
            call.close();
        }
        call = null;
        item = Call.WAITING;
        answered = false;
    }

    /** Returns the position before a record of the batch. */
    final Cursor cursorBefore(int record) {
        Cursor before = cursor.copy();
        // In one partition the first of the remaining records decides, so a cursor for each record is cheap.
        int end = cursor.size() == 1 ? Math.min(record + 1, batch.size()) : batch.size();
        for (int i = end - 1; i >= record; i--) {
            if (scan.isReverse()) {
                before.set(batch.partition(i), Cursor.END, batch.seq(i) + 1);
            } else {
                before.set(batch.partition(i), Cursor.NEXT, batch.seq(i));
            }
        }
        return before;
    }

    /** Frees the session. */
    void close() {
        endCall();
        session.nodes.giveBack(session);
    }

    /** Returns the range of a scan without reading its records. It throws a problem with the scan's start. */
    static Cursor rangeOf(Connection c, Target target, Scan scan) {
        try (Call call = call(c, target, scan.request(target.schema, null), 0)) {
            while (true) {
                switch (call.next(Waits.after(Waits.FOREVER))) {
                    case Call.DONE -> throw c.violation("has ended a scan without a cursor");
                    case Call.PROBLEM -> throw Refusal.decode(call.json().get("failure"));
                    case Call.STEP -> {
                        Cursor range = new Cursor(0);
                        range.readStep(call.data, 0, new Bytes());
                        return range;
                    }
                    default -> {} // sessions and notes
                }
            }
        }
    }
}
