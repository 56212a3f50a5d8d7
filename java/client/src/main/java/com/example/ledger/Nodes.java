package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** The addresses, settings and sessions of one client. It is thread safe. */
final class Nodes {
    static final System.Logger LOG = System.getLogger(Nodes.class.getPackageName());

    private static final int IDLE_MAX = 8;
    private static final long TEND_EVERY = 500 * Waits.MILLISECOND;
    private static final String CLUSTER = "the cluster ";
    /** So long may nodes refuse a new token, because they do not all reload at the same moment. */
    private static final long RENEWAL_GRACE = 20 * Waits.SECOND;

    final List<Address> addresses;
    final long timeout;
    final long maxStaleness;
    final Outage outage = new Outage();

    private final ClientOptions options;
    private final Supplier<SSLContext> tls;
    private final Set<Session> sessions = ConcurrentHashMap.newKeySet();
    private final BlockingDeque<Session> idle = new LinkedBlockingDeque<>(IDLE_MAX);
    private final Semaphore ownSockets; // that further sessions may have
    private final List<SharedSocket> sharedSockets = new ArrayList<>(); // guarded by itself
    private final AtomicReference<String> identity = new AtomicReference<>();
    private volatile int preferred; // the address that has worked last
    private volatile boolean closed;
    private byte[] lastToken; // guarded by this, as is renewedAt
    private long renewedAt = System.nanoTime() - RENEWAL_GRACE;

    Nodes(List<Address> addresses, ClientOptions options) {
        this.addresses = addresses;
        timeout = options.timeout;
        maxStaleness = options.maxStaleness;
        this.options = options;
        ownSockets = new Semaphore(options.ownConnections);
        boolean needsTls = !addresses.stream().allMatch(Address::isLocal);
        tls = options.tls == null && needsTls ? Nodes::defaultTls : options.tls;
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

    Connection newConnection(Address address, long patience) {
        try {
            Link link = tls == null ? new Link(address) : TlsLink.create(address, tls.get());
            return new Connection(address, link, patience, timeout);
        } catch (IOException e) {
            throw new LedgerException(address + ": " + e.getMessage(), e);
        }
    }

    /** Is newConnection on a socket that sessions share. */
    Connection newChannel(Address address, long patience) {
        if (identity.get() == null && addresses.size() > 1) { // a channel would not wait while the others are asked
            Connection scout = newConnection(address, patience);
            try {
                greet(scout);
            } finally {
                scout.close();
            }
        }
        synchronized (sharedSockets) {
            sharedSockets.removeIf(socket -> !socket.isAlive());
            for (SharedSocket socket : sharedSockets) {
                Transport channel = socket.newChannel(address);
                if (channel != null) {
                    return new Connection(address, channel, patience, timeout);
                }
            }
            Connection carrier = newConnection(address, patience);
            SharedSocket socket = new SharedSocket(carrier);
            Transport first = socket.newChannel(address);
            socket.start(() -> greet(carrier));
            sharedSockets.add(socket);
            return new Connection(address, first, patience, timeout);
        }
    }

    /**
     * Opens a connection, checks that it leads to the server or cluster that was reached first, and returns the body of
     * Welcome.
     */
    Bytes greet(Connection c) {
        Bytes welcome = open(c);
        Json server = describe(c);
        String found = identityOf(c, server);
        if (identity.get() == null) {
            identity.compareAndSet(null, found.startsWith(CLUSTER) ? found : preferCluster(c, server));
        }
        if (!identity.get().equals(found)) {
            String message = c.address + " belongs to " + found + ", and this client to " + identity.get()
                    + "; if the cluster was restored, restart this program or connect again;"
                    + " if a node has lost its disk, replace it with ledgerctl cluster join --replace";
            throw new LedgerException(Reason.STREAM_CHANGED, message);
        }
        preferred = Math.max(0, addresses.indexOf(c.address));
        return welcome;
    }

    private Bytes open(Connection c) {
        byte[] token = options.currentToken();
        boolean renewing = isRenewed(token) && addresses.size() > 1;
        try {
            return c.open(token);
        } catch (LedgerException e) {
            if (renewing && e.code() == Wire.UNAUTHORIZED) {
                throw new LedgerException(c.address + " does not accept the new token yet", e);
            }
            throw e;
        }
    }

    private synchronized boolean isRenewed(byte[] token) {
        if (lastToken != null && !Arrays.equals(lastToken, token)) {
            renewedAt = System.nanoTime();
        }
        lastToken = token;
        return System.nanoTime() - renewedAt < RENEWAL_GRACE;
    }

    private static Json describe(Connection c) {
        Bytes stats = c.ask(Wire.STATS, new Bytes().addInt(0).add("{\"only\":\"identity\"}"), Wire.STATS);
        return Json.parse(stats.text(4, stats.size() - 4));
    }

    /** Two standalone servers never share a history, even if one is a backup of the other. */
    private static String identityOf(Connection c, Json server) {
        String cluster = server.get("cluster").get("id").text();
        return cluster.isEmpty() ? "the standalone server " + c.address : CLUSTER + cluster;
    }

    /**
     * Returns the identity of a cluster at another address, or else that of the standalone server. The server may be a
     * node that has lost its disk, and its cluster would never get what is written there.
     */
    private String preferCluster(Connection standalone, Json server) {
        LedgerException failure = null;
        for (int i = 0; i < addresses.size(); i++) {
            if (addresses.get(i).equals(standalone.address)) {
                continue;
            }
            Connection other = newConnection(addresses.get(i), Session.FAILOVER);
            try {
                open(other);
                String found = identityOf(other, describe(other));
                if (found.startsWith(CLUSTER)) {
                    LOG.log(Level.WARNING, standalone.address
                            + " is not used: it is a standalone server, and not a node of the cluster");
                    return found;
                }
            } catch (LedgerException e) {
                if (e.reason() == Reason.INTERRUPTED) {
                    throw e;
                }
                failure = e;
            } finally {
                other.close();
            }
        }
        if (failure != null) {
            throw new LedgerException(standalone.address + " runs standalone, as a node does after the loss of its"
                    + " disk, and not all other addresses respond; to use that server, give only its address", failure);
        }
        return identityOf(standalone, server);
    }

    boolean isCluster() {
        return identity.get().startsWith(CLUSTER);
    }

    int indexOf(String address) {
        return addresses.stream().map(Address::toString).toList().indexOf(address);
    }

    /** Returns the address that a node has named, or null if it is none or would get the token in the clear. */
    Address trusted(String named) {
        try {
            Address address = Address.parse(named).get(0);
            boolean isSafe = tls != null || address.isLocal();
            return isSafe && !address.isUnix() ? address : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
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
