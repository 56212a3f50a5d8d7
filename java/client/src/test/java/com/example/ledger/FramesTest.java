package com.example.ledger;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.ledger.LedgerException.Reason;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A connection whose peer sends the golden frames. */
class FramesTest {
    private final Map<String, byte[]> golden = new HashMap<>();
    private Connection connection;
    private Socket server;

    @BeforeEach
    void connect() throws IOException {
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(VectorsTest.ROOT.resolve("internal/remote/protocol/testdata"), "*.golden")) {
            for (Path file : files) {
                for (String line : Files.readAllLines(file)) {
                    int blank = line.lastIndexOf(' ');
                    golden.put(line.substring(0, blank), HexFormat.of().parseHex(line.substring(blank + 1)));
                }
            }
        }
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listener = new ServerSocket(0, 1, loopback)) {
            Address address = new Address(loopback.getHostAddress(), listener.getLocalPort());
            Link link = new Link(address);
            link.connect(address, Waits.after(60 * Waits.SECOND));
            connection = new Connection(address, link, 60 * Waits.SECOND, 60 * Waits.SECOND);
            server = listener.accept();
        }
    }

    @AfterEach
    void close() throws IOException {
        connection.close();
        server.close();
    }

    /** Starts the request that a golden frame responds to. */
    private Call startCall(byte[] response) throws IOException {
        long request = new Bytes().add(response).getLong(8);
        for (long i = 1; i < request; i++) {
            connection.nextRequest();
        }
        server.getOutputStream().write(response);
        return connection.call(Json.object("op", "producer"));
    }

    @Test
    void headersAndChecksums() {
        for (String name : List.of("hello", "open", "ping", "commit moves", "call", "unique", "append group")) {
            Bytes frame = new Bytes().add(golden.get(name));
            connection.out.truncate(0);
            Bytes out = connection.begin(frame.getByte(4), frame.getLong(8));
            out.add(frame, out.size(), frame.size() - out.size());
            connection.finish();
            assertArrayEquals(golden.get(name), out.copy(0, out.size()), name);
        }
    }

    @Test
    void result() throws IOException {
        server.getOutputStream().write(golden.get("ping"));
        assertEquals(7, startCall(golden.get("result")).value().number());
    }

    @Test
    void corruptResult() throws IOException {
        byte[] frame = golden.get("result");
        frame[frame.length - 1] ^= 1;
        Call call = startCall(frame);
        assertTrue(assertThrows(LedgerException.class, call::value).isLost());
    }

    @Test
    void gap() throws IOException {
        GapException gap = assertThrows(GapException.class, startCall(golden.get("error"))::value);
        assertEquals("records [1, 2) are missing: retention", gap.getMessage());
    }

    @Test
    void leader() throws IOException {
        LedgerException e = assertThrows(LedgerException.class, startCall(golden.get("error leader"))::value);
        assertEquals(new Refusal(16, false, true, 0, 0, "10.0.0.2:7481", List.of()), e.refusal());
    }

    @Test
    void frameThatIsTooShort() throws IOException {
        Bytes frame = new Bytes().addInt(2).addInt(Wire.ERROR).addLong(1).addShort(0);
        Call call = startCall(frame.copy(0, frame.size()));
        assertEquals(Reason.PROTOCOL, assertThrows(LedgerException.class, call::value).reason());
        assertFalse(connection.isAlive());
    }
}
