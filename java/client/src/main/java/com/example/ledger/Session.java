package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.util.concurrent.locks.ReentrantLock;

/** At most one connection at a time, which moves between nodes. Its user holds the lock. Any thread may close it. */
final class Session {
    private static final long DEAD = 15 * Waits.SECOND;
    /** With several addresses, a silent node is left this soon, because another can continue. */
    static final long FAILOVER = Waits.SECOND;

    final Nodes nodes;
    /** Whether its connections are channels of a {@link SharedSocket}. */
    final boolean shares;
    final ReentrantLock lock = new ReentrantLock();

    private int index; // of the address
    private long patience;
    private volatile Connection current;
    private volatile boolean closed;

    Session(Nodes nodes, int index, boolean shares) {
        this.shares = shares;
        this.nodes = nodes;
        this.index = index;
        resetPatience();
    }

    /** Returns the current connection, or tries each address once. */
    Connection connection() {
        checkOpen();
        Connection last = current;
        if (last != null && last.isAlive()) {
            return last;
        }
        LedgerException failure = null;
        for (int i = 0; i < nodes.addresses.size(); i++) {
            try {
                return connect();
            } catch (LedgerException e) {
                checkOpen();
                if (e.reason() == Reason.INTERRUPTED || e.reason() == Reason.ACCESS) {
                    throw e;
                }
                nodes.outage.failed(nodes.addresses.get(index), e);
                // A node that is down may come back, so its failure outranks that of a wrong address.
                if (failure == null || isTransient(e)) {
                    failure = e;
                }
                leave(e);
            }
        }
        boolean hasOtherReasons = failure.isLost() && nodes.addresses.size() > 1;
        throw hasOtherReasons ? new LedgerException(nodes.outage.explain(failure), failure) : failure;
    }

    private Connection connect() {
        Connection next = shares ? nodes.newChannel(index, patience) : nodes.newConnection(index, patience);
        current = next; // so that close can end the handshake
        try {
            checkOpen();
            if (shares) {
                next.open(new byte[0]); // the socket has shown the token
            } else {
                nodes.greet(next, index);
            }
        } catch (RuntimeException e) {
            next.close();
            throw e;
        }
        nodes.outage.connected(next.address);
        return next;
    }

    void checkOpen() {
        if (closed) {
            throw Nodes.closed();
        }
    }

    boolean isTransient(LedgerException e) {
        Refusal refusal = e.refusal();
        if (refusal == null) {
            return e.isLost();
        }
        boolean leaderIsElsewhere = refusal.code() == Wire.NOT_LEADER && !refusal.text().isEmpty();
        return leaderIsElsewhere ? nodes.addresses.size() > 1 : refusal.isTransient();
    }

    /** Moves to the leader if the failure names one of the client's addresses, and otherwise to the next node. */
    void leave(LedgerException e) {
        Connection last = current;
        if (last != null && last.hasTimedOut()) { // a slow network must not make every node look dead for good
            patience = Math.min(patience * 3 / 2, DEAD);
        }
        if (last != null && needsNewSocket(e)) {
            last.closeForOthers();
        }
        disconnect();
        int leader = e.code() == Wire.NOT_LEADER ? nodes.indexOf(e.refusal().text()) : -1;
        index = leader >= 0 && leader != index ? leader : (index + 1) % nodes.addresses.size();
    }

    /** A server can refuse a whole connection for good, as after a restore. These refusals concern one request. */
    private static boolean needsNewSocket(LedgerException e) {
        Refusal refusal = e.refusal();
        if (refusal == null || refusal.kinds().contains("memory_busy")) {
            return false;
        }
        return refusal.code() != Wire.OVERLOADED && refusal.code() != Wire.NOT_LEADER;
    }

    void resetPatience() {
        patience = nodes.addresses.size() > 1 ? FAILOVER : DEAD;
    }

    void disconnect() {
        Connection last = current;
        current = null;
        if (last != null) {
            last.close();
        }
    }

    /** Responds to pings, unless a thread is using the session and does so itself. */
    void tend() {
        if (!lock.tryLock()) {
            return;
        }
        try {
            Connection last = current;
            if (last != null) {
                last.tend();
            }
        } finally {
            lock.unlock();
        }
    }

    void close() {
        closed = true;
        disconnect();
        nodes.forget(this);
    }
}
