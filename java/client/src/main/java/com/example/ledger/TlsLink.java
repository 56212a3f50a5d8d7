package com.example.ledger;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLParameters;

/** A link with TLS 1.3. The handshake is part of the first reads and writes, and holds the caller's bytes back. */
final class TlsLink extends Link {
    private final SSLEngine engine;
    private final Bytes encryptedIn = new Bytes();
    private final Bytes encryptedOut = new Bytes();
    private final Bytes nothing = new Bytes();

    private TlsLink(Address address, SSLEngine engine) throws IOException {
        super(address);
        this.engine = engine;
    }

    static TlsLink create(Address address, SSLContext context) throws IOException {
        SSLEngine engine = context.createSSLEngine(address.isUnix() ? "localhost" : address.host(), address.port());
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setProtocols(new String[] {"TLSv1.3"});
        parameters.setApplicationProtocols(new String[] {"ledger/1"});
        parameters.setEndpointIdentificationAlgorithm("HTTPS"); // checks the certificate's name
        engine.setSSLParameters(parameters);
        engine.beginHandshake();
        return new TlsLink(address, engine);
    }

    @Override
    boolean read(Bytes in) throws IOException {
        if (engine.isInboundDone()) {
            throw new EOFException("the server has closed the connection");
        }
        boolean arrived = super.read(encryptedIn);
        boolean progress = arrived;
        while (progress && encryptedIn.size() > 0) {
            ByteBuffer room = in.room(engine.getSession().getApplicationBufferSize());
            SSLEngineResult result = engine.unwrap(encryptedIn.view(0, encryptedIn.size()), room);
            encryptedIn.skip(result.bytesConsumed());
            in.extend(result.bytesProduced());
            boolean helped = continueHandshake();
            progress = helped || result.bytesConsumed() > 0;
        }
        return arrived;
    }

    @Override
    void write(Bytes out) throws IOException {
        continueHandshake();
        boolean progress = true;
        while (progress && out.size() > 0) {
            progress = wrap(out);
        }
        super.write(encryptedOut);
    }

    /** Does the steps of a handshake or key update that need no input, and reports whether there were any. */
    private boolean continueHandshake() throws IOException {
        boolean any = false;
        while (true) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) {
                engine.getDelegatedTask().run();
            } else if (status != HandshakeStatus.NEED_WRAP || !wrap(nothing)) {
                return any;
            }
            any = true;
        }
    }

    private boolean wrap(Bytes out) throws IOException {
        ByteBuffer room = encryptedOut.room(engine.getSession().getPacketBufferSize());
        SSLEngineResult result = engine.wrap(out.view(0, out.size()), room);
        out.skip(result.bytesConsumed());
        encryptedOut.extend(result.bytesProduced());
        return result.bytesProduced() > 0;
    }
}
