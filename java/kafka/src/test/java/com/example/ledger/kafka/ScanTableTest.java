package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.example.ledger.LedgerException;
import com.example.ledger.LedgerStream;
import com.example.ledger.Note;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The shared table of scans, in the client. */
class ScanTableTest {
    private static Scan with(Scan scan, String name, String value) {
        return switch (name) {
            case "from" -> scan.from(Long.parseLong(value));
            case "to" -> scan.to(Long.parseLong(value));
            case "since" -> scan.since(Instant.ofEpochSecond(Long.parseLong(value)));
            case "until" -> scan.until(Instant.ofEpochSecond(Long.parseLong(value)));
            case "where" -> scan.where(value);
            case "last" -> scan.last(Long.parseLong(value));
            case "limit" -> scan.limit(Long.parseLong(value));
            case "reverse" -> scan.reverse();
            case "follow" -> scan.follow();
            case "amendments" -> value.equals("apply") ? scan.net() : scan.ignoreAmendments();
            default -> throw new AssertionError(name);
        };
    }

    private static String read(LedgerStream<Map<String, Object>> trades, String options) {
        Scan scan = Scan.all();
        for (String option : options.split(" ", -1)) {
            String[] parts = option.split("=", 2);
            scan = with(scan, parts[0], parts[1]);
        }
        try (StreamReader<Map<String, Object>> reader = trades.scan(scan)) {
            StringJoiner got = new StringJoiner(" ");
            reader.forEach(trade -> got.add(trade.get("seq").toString()));
            return got.toString();
        } catch (LedgerException | IllegalArgumentException e) {
            assertFalse(e.getMessage().contains("--"), e.getMessage());
            return "refused";
        }
    }

    @Test
    void eachOptionIsHonouredOrRefused(@TempDir Path home) throws Exception {
        Server server = new Server(home);
        try {
            server.run("create", "trades", "--field trade:u64 --field px:i64 --field qty:i64 --field flags:u32");
            LedgerStream<Map<String, Object>> trades = server.ledger().open("trades");
            for (long n = 1; n <= 6; n++) {
                trades.append(List.of(Map.of("ts", Instant.ofEpochSecond(n), "trade", n == 6 ? 2 : n, "px", 1L,
                        "qty", n, "flags", n == 6 ? 512L : 0L)));
            }
            Path table = Path.of(System.getProperty("repository.root"), "internal/testkit/clients/testdata/scans.tsv");
            for (String line : Files.readAllLines(table).stream().filter(s -> !s.startsWith("#")).toList()) {
                String[] cells = line.split("\t", -1);
                assertEquals(cells[1], read(trades, cells[0]), cells[0]);
            }
            assertEquals(List.of(), trades.query("query", Map.of("amendments", "apply")).notesWithKinds());
            Map<String, String> withItself = Map.of("right", "trades", "key", "trade", "amendments", "apply");
            Note note = trades.query("reconcile", withItself).notesWithKinds().get(0);
            assertEquals("summary info", note.kind() + " " + note.severity());
        } finally {
            server.kill();
        }
    }
}
