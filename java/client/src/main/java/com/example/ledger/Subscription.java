package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A following scan that holds a consumer's name, and commits each step before it takes the next. The lock and the scan
 * share a connection, so they fail together.
 */
final class Subscription extends Scanner {
    private static final long STANDBY_POLL_MAX = 200 * Waits.MILLISECOND;
    /** A standalone server's lock ends only with the connection, so only a frozen program can have lost it unawares. */
    private static final long CONFIRMATION_LIFE = Waits.SECOND;
    private static final long BUSY_WAIT = 2 * Waits.SECOND;

    /** Only {@link #commit} moves the position forward. */
    volatile boolean manual;

    private final String name;
    private List<Position> positions = List.of(); // by partition
    private List<TombstoneGuard> guards = List.of();
    private Connection lockedOn;
    private long confirmedAt;
    private long standbyPoll = Waits.MILLISECOND;
    private boolean existed;
    private boolean moved; // the cursor was replaced by the stored position

    private Subscription(Nodes nodes, Target target, String name, Scan scan) {
        super(nodes, target, scan, nodes.maxStaleness);
        this.name = name;
    }

    static Subscription of(Nodes nodes, Target target, String name, Scan scan) {
        if (!scan.hasOnly(Set.of("from", "last", "where", "follow", "amendments")) || scan.isNet()) {
            throw new IllegalArgumentException("a consumer's scan takes only from, last, where and ignoreAmendments");
        }
        return new Subscription(nodes, target, name, scan.follow());
    }

    @Override
    boolean prepare(Connection c, long deadline) {
        if (c != lockedOn && !tryAcquire(c)) {
            standBy(deadline);
            return false;
        }
        if (isAnswered()) { // until then, the cursor may be that of records which a restore has replaced
            store(c, cursor, !manual);
        }
        return true;
    }

    private void standBy(long deadline) {
        if (standbyPoll < STANDBY_POLL_MAX && 2 * standbyPoll >= STANDBY_POLL_MAX) {
            Nodes.LOG.log(Level.INFO, "{0}: the consumer {1} is in use: waiting as a standby", target.name, name);
        }
        standbyPoll = Math.min(2 * standbyPoll, STANDBY_POLL_MAX);
        Waits.sleep(Math.min(standbyPoll, Waits.left(deadline)));
    }

    /** Locks in ascending order, and keeps no lock as a standby. So two readers of a set cannot block each other. */
    private boolean tryAcquire(Connection c) {
        unlock();
        if (target.isSet()) {
            target = target.reopen(c);
        }
        List<Position> fresh = target.members().stream().map(part -> new Position(part, name)).toList();
        try {
            for (Position position : fresh) {
                position.open(c);
                position.lock(c);
                position.run(c, Position.READ, 0, 0);
            }
            load(c, fresh);
            lockedOn = c;
            confirmedAt = System.nanoTime();
            return true;
        } catch (LedgerException e) {
            fresh.forEach(position -> position.release(c));
            if (e.reason() != Reason.CONSUMER_BUSY) {
                throw e;
            }
            return false;
        }
    }

    private void unlock() {
        endCall();
        if (lockedOn != null) {
            positions.forEach(position -> position.release(lockedOn));
        }
        lockedOn = null;
    }

    private void load(Connection c, List<Position> fresh) {
        // A restore takes the stored position back with the records, so the consumer seems to be reset or removed.
        RewoundException rewind = canContinue(fresh) && fresh.get(0).exists() ? null : findRewind(c);
        createMissing(c, fresh, rewind != null);
        List<TombstoneGuard> freshGuards = new ArrayList<>();
        fresh.forEach(position -> freshGuards.add(new TombstoneGuard(c, position)));
        boolean keepsCursor = rewind == null ? canContinue(fresh) : positions.size() == fresh.size();
        if (!keepsCursor) {
            cursor = new Cursor(fresh.size());
            for (int i = 0; i < fresh.size(); i++) {
                cursor.setStream(i, fresh.get(i).part.id);
                cursor.set(i, Cursor.LINEAGE, fresh.get(i).lineage);
                cursor.set(i, Cursor.NEXT, fresh.get(i).next);
                cursor.set(i, Cursor.HORIZON, fresh.get(i).horizon);
            }
            moved = true;
        }
        positions = fresh;
        guards = freshGuards;
        if (rewind != null && !keepsCursor) { // otherwise the scan reports it
            throw rewind;
        }
    }

    /** Returns null unless the stream has lost records before the cursor. */
    private RewoundException findRewind(Connection c) {
        if (cursor == null || session.nodes.isCluster()) {
            return null;
        }
        try {
            rangeOf(c, target, Scan.all().resume(cursor).follow());
        } catch (RewoundException rewind) {
            return rewind;
        } catch (LedgerException e) {
            if (e.reason() != Reason.GAP && e.reason() != Reason.COMPACTED) { // a reset may have passed over those
                throw e;
            }
        }
        return null;
    }

    /**
     * An existing consumer starts at 0 in a partition that was added later, so that it sees any gap there. Partition 0
     * is stored last, so that it shows whether the consumer exists.
     */
    private void createMissing(Connection c, List<Position> fresh, boolean isRestored) {
        boolean isNew = !fresh.get(0).exists();
        if (isNew && existed && !isRestored) {
            throw new LedgerException(Reason.CONSUMER_REMOVED, "the consumer " + name + " was removed");
        }
        Cursor start = isNew ? rangeOf(c, target, scan) : null;
        for (int i = fresh.size() - 1; i >= 0; i--) {
            if (!fresh.get(i).exists()) {
                fresh.get(i).run(c, Position.RESET, isNew ? start.next(i) : 0, 0);
            }
        }
        existed = true;
    }

    /**
     * Reports whether nobody has moved the consumer out of this reader's uncommitted step. The reader's own cursor then
     * holds, so a failover repeats no record, and a rewind is still reported.
     */
    private boolean canContinue(List<Position> fresh) {
        if (cursor == null || positions.size() != fresh.size()) {
            return false;
        }
        for (int i = 0; i < fresh.size(); i++) {
            Position before = positions.get(i);
            Position now = fresh.get(i);
            boolean wasReset = now.next < before.next || now.moves != before.moves;
            if (now.next > cursor.next(i) || (wasReset && now.lineage == before.lineage)) {
                return false;
            }
        }
        return true;
    }

    private void store(Connection c, Cursor at, boolean forward) {
        for (int i = 0; i < positions.size(); i++) {
            Position position = positions.get(i);
            if (forward && at.next(i) > position.next) {
                position.run(c, Position.COMMIT, at.next(i), 0);
            } else if (wentBack(at, i)) {
                position.run(c, Position.RESET, at.next(i), 0);
                guards.get(i).reset();
            }
        }
    }

    /** Reports whether a cursor has passed a rewind of a partition that the stored position has not. */
    private boolean wentBack(Cursor at, int partition) {
        Position position = positions.get(partition);
        boolean toldOfLoss = at.next(partition) == position.next && isMarked(position.lineage)
                && !isMarked(at.get(partition, Cursor.LINEAGE));
        return at.next(partition) < position.next || toldOfLoss;
    }

    /** Adds the command to a rewind, without which a program that exits on errors meets it at every start. */
    @Override
    LedgerException withRemedy(LedgerException failure) {
        for (int i = 0; i < positions.size(); i++) {
            if (failure instanceof RewoundException rewind && cursor.next(i) == rewind.to() && wentBack(cursor, i)) {
                return new RewoundException(rewind.to(), rewind.getMessage()
                        + "; if the program stops at this error, run: ledgerctl consumers URL/"
                        + positions.get(i).part.name + " --name " + name + " --position " + rewind.to());
            }
        }
        return failure;
    }

    /** Reports whether a position's lineage says that the consumer has committed records that were lost. */
    private static boolean isMarked(long lineage) {
        return lineage != 0 && (lineage & 1) == 0;
    }

    /** A former leader still serves the scan, so a reader that was replaced would get its successor's records. */
    @Override
    void beforeStep(Connection c, Cursor to, LedgerException failure) {
        if (failure != null && failure.reason() != Reason.GAP && failure.reason() != Reason.REWOUND) {
            throw failure; // never commit past corruption
        }
        if (to.size() > positions.size()) {
            throw new LedgerException(Reason.CONSUMER_MOVED, target.name + " has grown");
        }
        boolean delivers = failure != null || batch.size() > 0;
        boolean confirms = delivers && (session.nodes.isCluster() || Waits.left(confirmedAt + CONFIRMATION_LIFE) < 0);
        long askedAt = confirmedAt;
        for (int i = 0; i < positions.size(); i++) {
            if (confirms && to.next(i) != cursor.next(i)) {
                askedAt = System.nanoTime();
                positions.get(i).lock(c);
            }
            guards.get(i).beforeStep(c, to.next(i), to.get(i, Cursor.HORIZON));
        }
        confirmedAt = askedAt;
    }

    @Override
    void recover(LedgerException e) {
        if (e.reason() == Reason.CONSUMER_BUSY || e.reason() == Reason.CONSUMER_MOVED) {
            unlock();
        } else {
            super.recover(e);
        }
    }

    /** Reports whether any record before one of the batch is not committed. */
    boolean hasUncommitted(int record) {
        if (cursor == null) {
            return false;
        }
        Cursor at = cursorBefore(record);
        return IntStream.range(0, positions.size()).anyMatch(i -> at.next(i) != positions.get(i).next);
    }

    /** Commits the records before one of the batch. */
    void commit(int record) {
        if (cursor == null) { // a standby that has never held the name
            return;
        }
        Cursor at = cursorBefore(record);
        moved = false;
        // The server may not have noticed yet that this reader's last connection has ended, as after an interrupt.
        long busyUntil = Waits.after(BUSY_WAIT);
        while (true) {
            try {
                Connection c = connect();
                if (c != lockedOn && !tryAcquire(c)) {
                    if (Waits.left(busyUntil) < 0) {
                        break;
                    }
                    standBy(busyUntil);
                    continue;
                }
                if (moved) {
                    batch.clear();
                    break;
                }
                if (!isAnswered()) {
                    rangeOf(c, target, Scan.all().resume(at).follow()); // throws a rewind
                }
                store(c, at, true);
                return;
            } catch (LedgerException e) {
                recover(e);
            }
        }
        throw new LedgerException(moved ? Reason.CONSUMER_MOVED : Reason.CONSUMER_BUSY,
                "the consumer " + name + (moved ? " was moved meanwhile" : " is held by another reader"));
    }

    @Override
    void close() {
        session.close(); // which frees the name
    }
}
