package com.example.ledger.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.example.ledger.ClientOptions;
import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import com.example.ledger.Scan;
import com.example.ledger.StreamReader;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** A ledgerctl server that can be killed and restored. Its streams are in the directory data. */
final class Server {
    /** The token of the principal reader, which has the role read. */
    static final String READER = "a-token-with-which-these-tests-read";
    /** The token of the principal writer, which has the roles read and append. */
    static final String WRITER = "a-token-with-which-these-tests-append";

    private static final String TOKEN = "a-token-that-only-these-tests-use";

    private final Path home;
    private final String location;
    private Process process;
    private Ledger ledger;

    Server(Path home) throws Exception {
        assumeTrue(System.getenv("LEDGERCTL") != null, "LEDGERCTL names no program; make test-java sets it");
        this.home = home;
        location = "ledger+unix://" + home.resolve("wire");
        Files.createDirectory(home.resolve("data"));
        writeSecret("token", TOKEN);
        writeSecret("access", principal("admin", TOKEN, "admin") + principal("reader", READER, "read")
                + principal("writer", WRITER, "read,append"));
        start();
    }

    private void writeSecret(String file, String text) throws IOException {
        Files.writeString(home.resolve(file), text);
        Files.setPosixFilePermissions(home.resolve(file), PosixFilePermissions.fromString("rw-------"));
    }

    private static String principal(String name, String token, String roles) throws NoSuchAlgorithmException {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(token.getBytes(UTF_8));
        return name + " sha256:" + HexFormat.of().formatHex(hash) + " " + roles + " *\n";
    }

    void start() throws Exception {
        ProcessBuilder serve = command("serve data --http none --access access --wire unix:" + home.resolve("wire"));
        process = serve.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
        while (ledger == null) {
            assertTrue(process.isAlive(), "the server has ended");
            try {
                ledger = connect();
            } catch (LedgerException notYet) {
                Thread.sleep(10);
            }
        }
    }

    void kill() throws InterruptedException {
        if (ledger != null) {
            ledger.close();
            ledger = null;
        }
        process.destroyForcibly().waitFor();
    }

    Ledger ledger() {
        return ledger;
    }

    private ProcessBuilder command(String line) {
        List<String> words = new ArrayList<>(List.of(System.getenv("LEDGERCTL")));
        words.addAll(List.of(line.split(" ", -1)));
        ProcessBuilder builder = new ProcessBuilder(words).directory(home.toFile()).redirectErrorStream(true);
        builder.environment().put("LEDGER_TOKEN_FILE", "token");
        return builder;
    }

    /** Runs a command of ledgerctl on a stream of the server. */
    void run(String command, String stream, String flags) throws IOException, InterruptedException {
        finish(command + " " + location + "/" + stream + " " + flags);
    }

    private void finish(String line) throws IOException, InterruptedException {
        Process running = command(line.strip()).start();
        String output = new String(running.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, running.waitFor(), output);
    }

    /** Lets retention drop all records that a stream has now. */
    void dropAll(String stream) throws Exception {
        run("seal", stream, "");
        run("retain", stream, "--before 2200-01-01 --yes");
    }

    /** Saves a directory below data, which may be that of one partition. */
    void backUp(String dir) throws Exception {
        finish("backup --adopt data/" + dir + " backup/" + dir);
    }

    void restore(String dir) throws Exception {
        kill();
        Files.move(home.resolve("data/" + dir), Files.createTempDirectory(home, "lost").resolve("stream"));
        Path restored = Files.createTempDirectory(home, "restored");
        finish("restore backup/" + dir + " " + restored.getFileName());
        Files.move(restored.resolve(Path.of(dir).getFileName()), home.resolve("data/" + dir));
        start();
    }

    /** Deletes the files of a stream that match a pattern, and gives them up with a repair. */
    void lose(String stream, String pattern) throws Exception {
        ledger.close();
        ledger = null;
        process.destroy(); // a kill could leave the records in a journal too
        process.waitFor();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(home.resolve("data/" + stream), pattern)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        finish("repair data/" + stream + " --apply");
        start();
    }

    /** Opens a further client, which the caller closes. */
    Ledger connect() {
        return Ledger.connect(location, new ClientOptions().token(TOKEN).connectOnce());
    }

    /** Returns the settings for a stream, and further ones that are written as NAME=VALUE. */
    Map<String, String> settings(String stream, String... more) {
        Map<String, String> all = new HashMap<>(
                Map.of("name", "test", Settings.LOCATION, location, Settings.STREAM, stream, Settings.TOKEN, TOKEN));
        for (String setting : more) {
            all.put(setting.substring(0, setting.indexOf('=')), setting.substring(setting.indexOf('=') + 1));
        }
        return all;
    }

    List<Map<String, Object>> records(String stream) {
        List<Map<String, Object>> all = new ArrayList<>();
        try (StreamReader<Map<String, Object>> reader = ledger.open(stream).scan(Scan.all())) {
            reader.forEach(all::add);
        }
        return all;
    }
}
