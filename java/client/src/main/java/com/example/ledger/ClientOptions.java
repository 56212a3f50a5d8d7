package com.example.ledger;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The settings of {@link Ledger#connect}. It is immutable: each method returns a changed copy. */
public final class ClientOptions {
    private static final int TOKEN_MAX = 4096 - 10;

    final String token;
    final SSLContext tls;
    final long timeout;
    final long maxStaleness;

    /** Creates the defaults: no token, a timeout of 30 seconds, and reads that see all that was acknowledged. */
    public ClientOptions() {
        this("", null, 30 * Waits.SECOND, 0);
    }

    private ClientOptions(String token, SSLContext tls, long timeout, long maxStaleness) {
        this.token = token;
        this.tls = tls;
        this.timeout = timeout;
        this.maxStaleness = maxStaleness;
    }

    /**
     * {@return these options with a credential}
     *
     * @param text the content of a token file; its line end is ignored
     */
    public ClientOptions token(String text) {
        if (Texts.utf8(text).length > TOKEN_MAX) {
            throw new IllegalArgumentException("the token is longer than " + TOKEN_MAX + " bytes");
        }
        return new ClientOptions(text.strip(), tls, timeout, maxStaleness);
    }

    /**
     * {@return these options with TLS on every connection} Without it, the client uses the JVM's default context unless
     * all its addresses are on loopback or a Unix socket.
     *
     * @param context has the authorities to trust, and a client certificate if that is the credential
     */
    public ClientOptions tls(SSLContext context) {
        return new ClientOptions(token, Objects.requireNonNull(context), timeout, maxStaleness);
    }

    /**
     * {@return these options with TLS that trusts only some authorities}
     *
     * @param authorities a PEM file with their certificates
     */
    public ClientOptions trust(Path authorities) {
        try (InputStream in = Files.newInputStream(authorities)) {
            KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
            trusted.load(null, null);
            for (Certificate certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                trusted.setCertificateEntry("ca" + trusted.size(), certificate);
            }
            if (trusted.size() == 0) {
                throw new IllegalArgumentException(authorities + " has no certificate");
            }
            TrustManagerFactory managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            managers.init(trusted);
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(null, managers.getTrustManagers(), null);
            return tls(context);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot load the certificates of " + authorities + ": " + e, e);
        }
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
        return new ClientOptions(token, tls, Waits.nanos(span), maxStaleness);
    }

    /**
     * {@return these options with scans and queries that may lag behind a cluster's leader}
     *
     * @param span how far; 0 means that a read sees all that was acknowledged before it
     */
    public ClientOptions maxStaleness(Duration span) {
        return new ClientOptions(token, tls, timeout, Waits.nanos(span));
    }
}
