package com.example.ledger;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** A PEM file of authorities, which can be replaced while the program runs. It is thread safe. */
final class TrustFile {
    private final Path file;
    private byte[] content;
    private SSLContext context;
    private boolean warned;

    TrustFile(Path file) {
        this.file = file;
        load();
    }

    /** Returns a context with the newest authorities that could be read. */
    synchronized SSLContext current() {
        try {
            if (Files.isRegularFile(file)) { // a pipe can be read only once
                load();
            }
            warned = false;
        } catch (IllegalArgumentException e) {
            Nodes.LOG.log(warned ? Level.DEBUG : Level.WARNING, "the old authorities stay in use: " + e.getMessage());
            warned = true;
        }
        return context;
    }

    private void load() {
        try {
            byte[] next = Files.readAllBytes(file);
            if (!Arrays.equals(next, content)) {
                context = parse(new ByteArrayInputStream(next));
                content = next;
            }
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot load the certificates of " + file + ": " + e, e);
        }
    }

    private SSLContext parse(InputStream in) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        for (Certificate certificate : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
            trusted.setCertificateEntry("ca" + trusted.size(), certificate);
        }
        if (trusted.size() == 0) {
            throw new IllegalArgumentException(file + " has no certificate");
        }
        TrustManagerFactory managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        managers.init(trusted);
        SSLContext result = SSLContext.getInstance("TLSv1.3");
        result.init(null, managers.getTrustManagers(), null);
        return result;
    }
}
