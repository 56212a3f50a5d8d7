package com.example.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The vectors that the conformance suite cannot check in full through a server. */
class VectorsTest {
    static final Path ROOT = Path.of(System.getProperty("repository.root"));

    private static List<String[]> vectors(String name) throws IOException {
        List<String[]> lines = Files.readAllLines(ROOT.resolve("internal/testkit/clients/testdata/" + name), UTF_8)
                .stream().filter(line -> !line.startsWith("#")).map(line -> line.split("\t", -1)).toList();
        assertFalse(lines.isEmpty());
        return lines;
    }

    @Test
    void tags() throws IOException {
        for (String[] v : vectors("tags.tsv")) {
            Schema schema = Schema.parse(v[1]);
            assertEquals(v[1], schema.toString());
            assertEquals(Integer.parseInt(v[2]), schema.width, v[1]);
            assertEquals(HexFormat.fromHexDigits(v[3]), schema.tag(HexFormat.of().parseHex(v[0])), v[1]);
        }
    }

    @Test
    void partitions() throws IOException {
        for (String[] v : vectors("partitions.tsv")) {
            long key = new BigInteger(v[0]).longValue();
            List<String> got = Stream.of(2, 7, 256).map(n -> Integer.toString(Partitions.of(key, n))).toList();
            assertEquals(List.of(v).subList(1, 4), got, v[0]);
        }
    }

    @Test
    void producers() throws IOException {
        for (String[] v : vectors("producers.tsv")) {
            assertEquals(v[1], HexFormat.of().formatHex(Claim.idOf(v[0])), v[0]);
        }
    }
}
