package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import javax.net.ssl.SSLContext;

/** The addresses, settings and sessions of one client. It is thread safe. */
final class Nodes {
    static final System.Logger LOG = System.getLogger(Nodes.class.getPackageName());

    private static final int IDLE_MAX = 8;
    private static final long TEND_EVERY = 500 * Waits.MILLISECOND;
    private static final String CLUSTER = "the cluster ";

    final List<Address> addresses;
    final long timeout;
    final long maxStaleness;

    private final ClientOptions options;
    private final SSLContext tls;
    private final Set<Session> sessions = ConcurrentHashMap.newKeySet();
    private final BlockingDeque<Session> idle = new LinkedBlockingDeque<>(IDLE_MAX);
    private final Semaphore ownSockets; // that further sessions may have
    private final List<SharedSocket> sharedSockets = new ArrayList<>(); // guarded by itself
    private final AtomicReference<String> identity = new AtomicReference<>();
    private volatile int preferred; // the address that has worked last
    private volatile boolean closed;

    Nodes(List<Address> addresses, ClientOptions options) {
        this.addresses = addresses;
        timeout = options.timeout;
        maxStaleness = options.maxStaleness;
        this.options = options;
        ownSockets = new Semaphore(options.ownConnections);
        boolean needsTls = !addresses.stream().allMatch(Address::isLocal);
        tls = options.tls == null && needsTls ? defaultTls() : options.tls;
    }

    private static SSLContext defaultTls() {
        try {
            return SSLContext.getDefault();
        } catch (NoSuchAlgorithmException e) {
            throw new LedgerException(Reason.PROTOCOL, Outcome.NOT_STORED, "TLS is not available", null, e);
        }
    }

    /** Connects to any node. */
    void start() {
        if (options.connectsOnce) {
            connectOnce();
        } else {
            run(c -> null);
        }
        Waits.daemon("ledger-keepalive", this::tendSessions).start();
    }

    private void connectOnce() {
        Session first = borrow();
        first.lock.lock();
        try {
            first.connection();
        } finally {
            first.lock.unlock();
        }
        giveBack(first);
    }

    private void tendSessions() {
        while (!closed) {
            sessions.forEach(Session::tend);
            Thread.interrupted(); // only close ends this thread
            LockSupport.parkNanos(TEND_EVERY);
        }
    }

    Connection newConnection(int index, long patience) {
        Address address = addresses.get(index);
        try {
            Link link = tls == null ? new Link(address) : TlsLink.create(address, tls);
            return new Connection(address, link, patience, timeout);
        } catch (IOException e) {
            throw new LedgerException(address + ": " + e.getMessage(), e);
        }
    }

    /** Is newConnection on a socket that sessions share. */
    Connection newChannel(int index, long patience) {
        Address address = addresses.get(index);
        synchronized (sharedSockets) {
            sharedSockets.removeIf(socket -> !socket.isAlive());
            for (SharedSocket socket : sharedSockets) {
                Transport channel = socket.newChannel(address);
                if (channel != null) {
                    return new Connection(address, channel, patience, timeout);
                }
            }
            Connection carrier = newConnection(index, patience);
            SharedSocket socket = new SharedSocket(carrier);
            Transport first = socket.newChannel(address);
            socket.start(() -> greet(carrier, index));
            sharedSockets.add(socket);
            return new Connection(address, first, patience, timeout);
        }
    }

    /**
     * Opens a connection, checks that it leads to the server or cluster that was reached first, and returns the body of
     * Welcome.
     */
    Bytes greet(Connection c, int index) {
        Bytes welcome = c.open(options.currentToken());
        Bytes stats = c.ask(Wire.STATS, new Bytes().addInt(0).add("{\"only\":\"identity\"}"), Wire.STATS);
        String cluster = Json.parse(stats.text(4, stats.size() - 4)).get("cluster").get("id").text();
        // Two standalone servers never share a history, even if one is a backup of the other.
        String found = cluster.isEmpty() ? "the standalone server " + c.address : CLUSTER + cluster;
        identity.compareAndSet(null, found);
        if (!identity.get().equals(found)) {
            String message = c.address + " belongs to " + found + ", and this client to " + identity.get();
            throw new LedgerException(Reason.STREAM_CHANGED, message);
        }
        preferred = index;
        return welcome;
    }

    boolean isCluster() {
        return identity.get().startsWith(CLUSTER);
    }

    int indexOf(String address) {
        return addresses.stream().map(Address::toString).toList().indexOf(address);
    }

    Session newSession() {
        Session session = new Session(this, preferred, !ownSockets.tryAcquire());
        sessions.add(session);
        if (closed) {
            session.close();
            throw closed();
        }
        return session;
    }

    /** Returns a session for requests that leave no state on a connection. */
    Session borrow() {
        Session session = idle.pollFirst();
        return session == null ? newSession() : session;
    }

    void giveBack(Session session) {
        boolean isSlower = session.shares && ownSockets.availablePermits() > 0; // than a new session would be
        if (isSlower || !idle.offerFirst(session)) {
            session.close();
        }
    }

    void forget(Session session) {
        if (sessions.remove(session) && !session.shares) {
            ownSockets.release();
        }
    }

    /** Repeats an idempotent operation until it succeeds, fails for good, or the timeout has passed. */
    <T> T run(Function<Connection, T> attempt) {
        Session session = borrow();
        Retry retry = new Retry(session);
        session.lock.lock();
        try {
            while (true) {
                try {
                    return attempt.apply(session.connection());
                } catch (LedgerException e) {
                    if (!session.isTransient(e)) {
                        throw e;
                    }
                    retry.pause(e);
                }
            }
        } finally {
            session.lock.unlock();
            giveBack(session);
        }
    }

    void close() {
        closed = true;
        sessions.forEach(Session::close);
    }

    static LedgerException closed() {
        return new LedgerException(Reason.CLOSED, "the client is closed");
    }
}
