package com.example.ledger;

import com.example.ledger.LedgerException.Outcome;
import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/**
 * The frames of one socket, the routing of responses, and liveness. It works only within {@link #pump}. The holder of
 * its session's lock may use it, and any thread may wake or close it.
 */
final class Connection {
    private static final long KEEP_ALIVE = 3 * Waits.SECOND;
    /** What a pump does not read waits in the socket, so that a reader's buffer stays small. */
    private static final int PUMP_READS = 2;

    final Address address;
    /** The frames that are not yet written. */
    final Bytes out = new Bytes();
    /** How long a request that has a single response waits for it. */
    final long timeout;

    /** The bytes of appends that the server takes now. */
    long credit = Wire.CREDIT;
    /** Unless it is null, this gets the whole frames that respond to no Call. */
    Bytes otherResponses;
    /** While this is false, a new request throws MustAsk before anything is sent. */
    boolean mayAsk = true;

    /** The caller cannot continue without waiting for a response. */
    static final class MustAsk extends RuntimeException {
        private static final long serialVersionUID = 1;

        MustAsk() {
            super(null, null, false, false);
        }
    }

    private final Transport link;
    private final long patience; // after a Ping, until the server counts as dead
    private final Bytes in = new Bytes();
    private final CRC32 crc = new CRC32();
    private final List<Call> calls = new ArrayList<>();
    private long requests;
    private int frameStart; // in out
    private boolean welcomed;
    private boolean pinged; // and nothing has arrived since
    private long pingedAt;
    private long heardAt;
    private long sentAt;
    private volatile LedgerException failure;

    Connection(Address address, Transport link, long patience, long timeout) {
        this.address = address;
        this.link = link;
        this.patience = patience;
        this.timeout = timeout;
    }

    /** Connects, shows the token, and returns the body of Welcome. */
    Bytes open(byte[] token) {
        try {
            link.connect(address, Waits.after(patience));
        } catch (IOException e) {
            throw fail(e);
        }
        begin(Wire.HELLO, 0).add("OXLW").addShort(2).addShort(2).addShort(token.length).add(token);
        finish();
        pinged = true; // Hello stands for a Ping, which may not precede Welcome
        pingedAt = System.nanoTime();
        Bytes welcome = register(0).response(Wire.WELCOME);
        welcomed = true;
        if ((welcome.getShort(2) & Wire.REQUIRED_FLAGS) != Wire.REQUIRED_FLAGS) {
            throw fail(new LedgerException(Reason.OLD_SERVER, address + " is too old for this client: upgrade it"));
        }
        return welcome;
    }

    long nextRequest() {
        return ++requests;
    }

    /** Starts a frame. Add its body to the result, and call {@link #finish}. */
    Bytes begin(int type, long request) {
        frameStart = out.size();
        out.addInt(0).addInt(type).addLong(request);
        return hasChecksum(type) ? out.addInt(0) : out;
    }

    /** Completes the frame, and returns the size of its body. */
    int finish() {
        int length = out.size() - frameStart - Wire.HEADER;
        out.setInt(frameStart, length);
        if (hasChecksum(out.getByte(frameStart + 4))) {
            out.setInt(frameStart + Wire.HEADER, checksum(out, frameStart, length));
        }
        sentAt = System.nanoTime();
        return length;
    }

    static boolean hasChecksum(int type) {
        return type == Wire.APPEND_GROUP || type == Wire.CALL || type == Wire.RESULT;
    }

    int checksum(Bytes frames, int start, int length) {
        crc.reset();
        crc.update(frames.view(start, Wire.HEADER));
        crc.update(frames.view(start + Wire.HEADER + 4, length - 4));
        return (int) crc.getValue();
    }

    /** Sends a request that has one frame as its response, and returns the body of that. */
    Bytes ask(int type, Bytes body, int responseType) {
        return start(type, body).response(responseType);
    }

    /** Starts an operation. The caller closes the result. */
    Call call(Map<String, Object> request) {
        byte[] json = Texts.utf8(Json.format(request));
        return start(Wire.CALL, new Bytes().addInt(json.length).add(json));
    }

    /** Runs an operation that has one value. */
    Json value(Map<String, Object> request) {
        try (Call call = call(request)) {
            return call.value();
        }
    }

    private Call start(int type, Bytes body) {
        if (!mayAsk) {
            throw new MustAsk();
        }
        if (body.size() > Wire.BODY_MAX - 4) {
            throw new IllegalArgumentException("the request has " + body.size() + " bytes, and the limit is 8 MiB");
        }
        Call call = register(nextRequest());
        begin(type, call.request).add(body, 0, body.size());
        finish();
        return call;
    }

    private Call register(long request) {
        Call call = new Call(this, request);
        calls.add(call);
        return call;
    }

    /** Drops the further responses to a call. */
    void forget(Call call) {
        calls.remove(call);
    }

    /** Sends a frame that has no response, without waiting. The next pump reports a failure. */
    void tell(int type, long request, int... words) {
        begin(type, request);
        for (int word : words) {
            out.addInt(word);
        }
        finish();
        try {
            link.write(out);
        } catch (IOException e) {
            fail(e);
        }
    }

    /**
     * Writes, waits for at most a span, and routes the frames that have arrived. It throws only a failure from before
     * the call, so that the caller sees the responses that came with a failure.
     */
    void pump(long span) {
        if (failure != null) {
            throw failure;
        }
        transfer(Math.min(span, Math.min(patience / 4, KEEP_ALIVE)), PUMP_READS);
        long now = System.nanoTime();
        if (pinged && now - pingedAt > patience) {
            fail(new SocketTimeoutException("no response for " + patience / Waits.MILLISECOND + " ms"));
        } else if (!pinged && now - heardAt >= patience / 4) {
            pinged = true;
            pingedAt = now;
            ping();
        } else if (now - sentAt > KEEP_ALIVE) {
            ping();
        }
    }

    /** Is pump for a connection on which no thread waits. */
    void tend() {
        if (failure == null) {
            transfer(0, Integer.MAX_VALUE);
        }
        if (failure == null && System.nanoTime() - sentAt > KEEP_ALIVE) {
            ping();
        }
    }

    private void ping() {
        if (welcomed) {
            tell(Wire.PING, 0);
        }
    }

    private void transfer(long span, int readsMax) {
        try {
            link.write(out);
            if (span > 0) {
                link.await(span);
            }
            boolean more = true;
            for (int reads = 0; reads < readsMax && more && failure == null; reads++) {
                int before = in.size();
                if (!link.read(in)) {
                    return;
                }
                more = in.size() - before > Link.CHUNK / 2; // a short read has emptied the socket
                heardAt = System.nanoTime();
                pinged = false;
                routeFrames();
            }
            link.write(out); // what TLS has held back
        } catch (IOException e) {
            fail(e);
        }
    }

    private void routeFrames() throws IOException {
        while (in.size() >= Wire.HEADER && failure == null) {
            int length = in.getInt(0);
            if (length < 0 || length > Wire.BODY_MAX) {
                violation("does not speak the wire protocol; check the port and the TLS settings");
                return;
            }
            if (in.size() < Wire.HEADER + length) {
                return;
            }
            try {
                route(in.getByte(4), in.getLong(8), length);
            } catch (IndexOutOfBoundsException e) {
                violation("has sent a frame that is too short");
            }
            in.skip(Wire.HEADER + length);
        }
    }

    private void route(int type, long request, int length) throws IOException {
        if (hasChecksum(type) && checksum(in, 0, length) != in.getInt(Wire.HEADER)) {
            throw new IOException("a frame has a wrong checksum");
        }
        switch (type) {
            case Wire.PING -> tell(Wire.PONG, 0);
            case Wire.GRANT -> credit += in.getUnsignedInt(Wire.HEADER);
            case Wire.PONG, Wire.GO_AWAY -> {} // after GoAway, the next request gets an error that is retried
            case Wire.WELCOME, Wire.OPENED, Wire.END, Wire.ERROR, Wire.STATS, Wire.RESULT, Wire.UNIQUE,
                    Wire.APPENDED_GROUP -> deliver(type, request, length);
            default -> {
                if (type < Wire.OPTIONAL_TYPES) {
                    violation("has sent a frame of the unknown type " + type);
                }
            }
        }
    }

    private void deliver(int type, long request, int length) {
        if (type == Wire.ERROR && request == 0) {
            fail(Refusal.decode(in, Wire.HEADER, length));
            return;
        }
        for (int i = 0; i < calls.size(); i++) {
            if (calls.get(i).request == request) {
                calls.get(i).receive(type, in, length);
                return;
            }
        }
        if (otherResponses != null) {
            otherResponses.add(in, 0, Wire.HEADER + length);
        }
    }

    boolean isAlive() {
        return failure == null;
    }

    boolean hasTimedOut() {
        return failure != null && failure.getCause() instanceof SocketTimeoutException;
    }

    void wake() {
        link.wake();
    }

    void closeForOthers() {
        link.closeForOthers();
    }

    LedgerException violation(String what) {
        return fail(new LedgerException(Reason.PROTOCOL, address + " " + what));
    }

    private LedgerException fail(IOException cause) {
        if (cause.getCause() instanceof LedgerException ofSharedSocket) {
            return fail(ofSharedSocket);
        }
        String message = address + ": " + (cause.getMessage() == null ? cause : cause.getMessage());
        if (cause.getCause() instanceof CertificateException) {
            String advice = "; check the server's certificate and the trusted authorities";
            return fail(new LedgerException(Reason.PROTOCOL, Outcome.NOT_STORED, message + advice, null, cause));
        }
        boolean wasGreeted = pinged && !welcomed;
        return fail(new LedgerException(message + (wasGreeted ? "; check the port and the TLS settings" : ""), cause));
    }

    void close() {
        fail(new LedgerException(address + ": the connection is closed", null));
    }

    /** Closes the socket, and returns the first failure. */
    LedgerException fail(LedgerException cause) {
        if (failure == null) {
            failure = cause;
        }
        try {
            link.close();
        } catch (IOException e) {
            Nodes.LOG.log(Level.DEBUG, "closing a connection has failed", e);
        }
        return failure;
    }
}
