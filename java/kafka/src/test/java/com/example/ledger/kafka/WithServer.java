package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a server of its own. */
@Timeout(180)
abstract class WithServer {
    Server server;

    @BeforeEach
    final void startServer(@TempDir Path home) throws Exception {
        server = new Server(home);
    }

    @AfterEach
    final void killServer() throws InterruptedException {
        if (server != null) {
            server.kill();
        }
    }

    static List<Long> range(long first, long end) {
        return LongStream.range(first, end).boxed().toList();
    }

    static void assertStops(String reason, Executable step) {
        assertContains(reason, assertThrows(RuntimeException.class, step).getMessage());
    }

    static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }
}
