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
    private int referrals; // to a leader that is not among the addresses, since the last progress
    private Address unlisted; // that leader, once it is to be tried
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
        Connection leader = connectUnlisted();
        if (leader != null) {
            return leader;
        }
        LedgerException failure = null;
        int strangers = 0;
        LedgerException stranger = null;
        for (int i = 0; i < nodes.addresses.size(); i++) {
            try {
                return connect(nodes.addresses.get(index));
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
                if (e.reason() == Reason.STREAM_CHANGED) {
                    stranger = e;
                    strangers++;
                }
                leave(e);
            }
        }
        if (2 * strangers > nodes.addresses.size() && nodes.isCluster()) { // the rest could not form a quorum
            throw stranger;
        }
        boolean hasOtherReasons = failure.isLost() && nodes.addresses.size() > 1;
        throw hasOtherReasons ? new LedgerException(nodes.outage.explain(failure), failure) : failure;
    }

    /** Returns null unless there is an unlisted leader to try, and it accepts the connection. */
    private Connection connectUnlisted() {
        Address address = unlisted;
        unlisted = null;
        try {
            return address == null ? null : connect(address);
        } catch (LedgerException e) {
            checkOpen();
            if (e.reason() == Reason.INTERRUPTED) {
                throw e;
            }
            nodes.outage.failed(address, e);
            return null;
        }
    }

    private Connection connect(Address address) {
        Connection next = shares ? nodes.newChannel(address, patience) : nodes.newConnection(address, patience);
        current = next; // so that close can end the handshake
        try {
            checkOpen();
            if (shares) {
                next.open(new byte[0]); // the socket has shown the token
            } else {
                nodes.greet(next);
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
        if (e.code() == Wire.NOT_LEADER && leader < 0) {
            noteReferral(e.refusal().text());
        }
        index = leader >= 0 && leader != index ? leader : (index + 1) % nodes.addresses.size();
    }

    /** The leader may be a new or moved node. The listed addresses come first, as one may be another name for it. */
    private void noteReferral(String leader) {
        if (leader.isEmpty() || nodes.addresses.size() == 1) {
            return;
        }
        referrals++;
        if (referrals % nodes.addresses.size() == 0) {
            unlisted = nodes.trusted(leader);
        }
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
        referrals = 0;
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
