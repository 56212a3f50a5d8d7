package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** The settings of {@link Ledger#connect}. It is immutable: each method returns a changed copy. */
public final class ClientOptions {
    private static final int TOKEN_MAX = 4096 - 10;
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private final Supplier<String> token;
    final Supplier<SSLContext> tls;
    final long timeout;
    final long maxStaleness;
    final int ownConnections;
    final boolean connectsOnce;

    /** Creates the defaults: no token, a timeout of 30 seconds, and reads that see all that was acknowledged. */
    public ClientOptions() {
        this(() -> "", null, 30 * Waits.SECOND, 0, 32, false);
    }

    private ClientOptions(Supplier<String> token, Supplier<SSLContext> tls, long timeout, long maxStaleness,
            int ownConnections, boolean connectsOnce) {
        this.token = token;
        this.tls = tls;
        this.timeout = timeout;
        this.maxStaleness = maxStaleness;
        this.ownConnections = ownConnections;
        this.connectsOnce = connectsOnce;
    }

    /**
     * {@return these options with a credential}
     *
     * @param text the content of a token file; its line end is ignored
     */
    public ClientOptions token(String text) {
        encodeToken(text); // which refuses a bad one now
        return tokenFrom(() -> text);
    }

    /**
     * {@return these options with a credential that can change}
     *
     * @param supplier is asked for each new connection, on any thread. If it throws, the call that needs the connection
     *     fails with the reason ACCESS.
     */
    public ClientOptions tokenFrom(Supplier<String> supplier) {
        Objects.requireNonNull(supplier);
        return new ClientOptions(supplier, tls, timeout, maxStaleness, ownConnections, connectsOnce);
    }

    /**
     * {@return these options with the credential in a file}
     *
     * @param file is read for each new connection, so the token can be replaced while the program runs
     */
    public ClientOptions tokenFile(Path file) {
        Objects.requireNonNull(file);
        return tokenFrom(() -> readToken(file));
    }

    private static String readToken(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(2 * TOKEN_MAX));
            String text = StandardCharsets.UTF_8.newDecoder().decode(bytes).toString();
            return text.startsWith(BYTE_ORDER_MARK) ? text.substring(1) : text;
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be read as UTF-8: " + e, e);
        }
    }

    byte[] currentToken() {
        try {
            return encodeToken(Objects.requireNonNull(token.get(), "the supplier has returned null"));
        } catch (RuntimeException e) {
            String message = "cannot get the token: " + e.getMessage();
            throw new LedgerException(Reason.ACCESS, Outcome.NOT_STORED, message, null, e);
        }
    }

    private static byte[] encodeToken(String text) {
        if (Texts.utf8(text).length > TOKEN_MAX) {
            throw new IllegalArgumentException("the token is longer than " + TOKEN_MAX + " bytes");
        }
        return Texts.utf8(text.strip());
    }

    /**
     * {@return these options with TLS on every connection} Without it, the client uses the JVM's default context unless
     * all its addresses are on loopback or a Unix socket.
     *
     * @param context has the authorities to trust, and a client certificate if that is the credential
     */
    public ClientOptions tls(SSLContext context) {
        Objects.requireNonNull(context);
        return new ClientOptions(token, () -> context, timeout, maxStaleness, ownConnections, connectsOnce);
    }

    /**
     * {@return these options with TLS that trusts only some authorities}
     *
     * @param authorities a PEM file with their certificates, which is read again for each new connection
     */
    public ClientOptions trust(Path authorities) {
        TrustFile file = new TrustFile(authorities);
        return new ClientOptions(token, file::current, timeout, maxStaleness, ownConnections, connectsOnce);
    }

    /**
     * {@return these options with another limit on retries}
     *
     * @param span how long an operation continues without progress, above 0
     */
    public ClientOptions timeout(Duration span) {
        if (span.isZero()) {
            throw new IllegalArgumentException("the timeout must be above 0");
        }
        return new ClientOptions(token, tls, Waits.nanos(span), maxStaleness, ownConnections, connectsOnce);
    }

    /**
     * {@return these options with scans and queries that may lag behind a cluster's leader}
     *
     * @param span the maximum lag; 0 means that a read sees all that was acknowledged before it
     */
    public ClientOptions maxStaleness(Duration span) {
        return new ClientOptions(token, tls, timeout, Waits.nanos(span), ownConnections, connectsOnce);
    }

    /**
     * {@return these options with another limit on connections}
     *
     * @param count how many producers, readers and concurrent calls have a connection of their own; 32 by default.
     *     Beyond that number, up to 256 of them share each further connection. A request on a shared connection costs
     *     two handovers between threads.
     */
    public ClientOptions ownConnections(int count) {
        if (count < 0) {
            throw new IllegalArgumentException("the number of connections is negative: " + count);
        }
        return new ClientOptions(token, tls, timeout, maxStaleness, count, connectsOnce);
    }

    /** {@return these options with a {@link Ledger#connect} that tries each address once} Later calls still retry. */
    public ClientOptions connectOnce() {
        return new ClientOptions(token, tls, timeout, maxStaleness, ownConnections, true);
    }
}
