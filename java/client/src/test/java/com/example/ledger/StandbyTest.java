package com.example.ledger;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client of a standalone server that has two addresses. */
@Timeout(180)
class StandbyTest {
    private Process server;

    record Tick(long ts, long n) {}

    /** Returns the address at which the server listens. */
    private String serve(Path home, String address) throws IOException {
        server = new ProcessBuilder(System.getenv("LEDGERCTL"), "serve", "data", "--http", "none", "--wire", address,
                "--token-file", "token").directory(home.toFile()).start();
        BufferedReader log = server.errorReader();
        return log.lines().filter(line -> line.contains("ledger://")).findFirst().orElseThrow()
                .replaceAll(".*ledger://|/NAME", "");
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (server != null) {
            server.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 32})
    void connectsAndRetriesANewToken(int own, @TempDir Path home) throws Exception {
        assumeTrue(System.getenv("LEDGERCTL") != null, "LEDGERCTL names no program; make test-java sets it");
        Files.createDirectory(home.resolve("data"));
        Path file = Files.writeString(home.resolve("token"), "known");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        String address = serve(home, "127.0.0.1:0");
        Queue<String> early = new ConcurrentLinkedQueue<>();
        ClientOptions options = new ClientOptions().ownConnections(own)
                .tokenFrom(() -> Objects.requireNonNullElse(early.poll(), "known"));
        String location = "ledger://" + address + "," + address.replace("127.0.0.1", "localhost");
        try (Ledger ledger = Ledger.connect(location, options)) {
            LedgerStream<Tick> stream = ledger.ensure("ticks", Tick.class, new StreamOptions());
            stop();
            serve(home, address);
            early.addAll(List.of("not reloaded yet", "not reloaded yet"));
            assertEquals(0, stream.append(List.of(new Tick(1, 1))));
            assertEquals(0, early.size());
        }
    }
}
