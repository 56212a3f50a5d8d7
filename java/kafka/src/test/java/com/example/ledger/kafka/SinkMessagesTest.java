package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.example.ledger.Batch;
import com.example.ledger.Scan;
import com.example.ledger.Schema;
import com.example.ledger.StreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.api.Test;

/** What becomes of a message that does not fit, and of its neighbours. */
class SinkMessagesTest extends WithSink {
    private void produceAroundABadMessage() throws Exception {
        create("");
        produce(EAST, 3);
        kafka.log(EAST).add(Map.of("ts", 1L, "n", 0.5, "sym", "S1"));
        produce(EAST, 3);
    }

    @Test
    void statedMeanings() throws Exception {
        server.run("create", "fills", "--field way:i8 --field size:i32 --field fee:i32 --field kafka_offset:u64 "
                + "--role quantity=size --values way:{2=buy,0=sell} --null fee=-1");
        kafka.log(EAST).add(Map.of("ts", 1L, "way", "BUY", "size", 5, "fee", 0));
        kafka.log(EAST).add(Map.of("ts", 2L, "way", "sell", "size", -3));
        kafka.log(EAST).add(Map.of("ts", 3L, "size", 1)); // 2 would be a purchase
        worker(SinkSettings.OPTIONAL_FIELDS + "=way").drain();
        assertEquals(List.of(List.of(2L, 5L, 0L), Arrays.asList(0L, 3L, null)), server.records("fills").stream()
                .map(r -> Arrays.asList(r.get("way"), r.get("size"), r.get("fee"))).toList());
        assertEquals(1, deadLetters.size());
        Schema schema = server.ledger().open("fills").schema();
        Batch absent = new Batch(schema).add(1).put(schema.field("fee"), null);
        assertNull(new Structs(schema).of(absent, 0).get("fee"));
    }

    @Test
    void deadLetter() throws Exception {
        produceAroundABadMessage();
        worker().drain();
        assertEquals(range(0, 6), stored());
        assertEquals(List.of("east-0, offset 3: n:i64: the floating-point number 0.5 is not exact at this scale"),
                deadLetters);
    }

    @Test
    void withoutDeadLettersTheTaskStopsAtTheMessage() throws Exception {
        produceAroundABadMessage();
        reporter = null;
        assertStops("east-0, offset 3: n:i64", () -> worker().drain());
        assertEquals(range(0, 3), stored());
        reporter = (message, error) -> {
            throw new ConnectException("Tolerance exceeded in error handler");
        };
        assertStops("east-0, offset 3: n:i64", () -> worker().drain());
        worker("ledger.start.offsets=east:0:4").drain();
        assertAllStoredOnce();
    }

    @Test
    void nothingPassesADeadLetterThatIsNotWritten() throws Exception {
        produceAroundABadMessage();
        reporter = (message, error) -> CompletableFuture.failedFuture(new IllegalStateException("no broker"));
        assertStops("cannot write a dead letter", () -> worker().drain());
        assertEquals(List.of(), stored());
    }

    @Test
    void aKillRepeatsOnlyTheDeadLettersAfterTheLastRecord() throws Exception {
        produceAroundABadMessage();
        kafka.log(EAST).add(null);
        worker().store().close();
        worker().drain().close();
        worker().drain();
        assertEquals(range(0, 6), stored());
        assertEquals(3, deadLetters.size());
        assertContains("offset 7: the message is a tombstone", deadLetters.get(2));
    }

    @Test
    void fullDictionary() throws Exception {
        create("");
        for (long n = 0; n < 256; n++) {
            kafka.log(EAST).add(Map.of("ts", n, "n", n, "sym", "S" + n));
        }
        kafka.log(EAST).add(Map.of("ts", 255L, "n", 255L, "sym", "S1"));
        worker().drain();
        assertEquals(range(0, 256), stored());
        assertEquals(1, deadLetters.size());
        assertContains("is full", deadLetters.get(0));
    }

    @Test
    void streamGainsAField() throws Exception {
        create("");
        produce(EAST, 3);
        SinkWorker worker = worker("ledger.optional.fields=fee").drain();
        server.run("alter", "fills", "--add fee:i64");
        produce(EAST, 1);
        kafka.log(EAST).add(Map.of("ts", 4L, "n", produced++, "sym", "S4", "fee", 7));
        worker.drain();
        assertAllStoredOnce();
        assertEquals(7L, server.records("fills").get(4).get("fee"));
    }

    @Test
    void streamGainsAFieldThatWasIgnored() throws Exception {
        create("");
        produce(EAST, 3);
        SinkWorker worker = worker("ledger.ignored.fields=*").drain();
        server.run("alter", "fills", "--add fee:i64");
        kafka.log(EAST).add(Map.of("ts", 3L, "n", produced++, "sym", "S3", "fee", 7));
        worker.drain();
        assertAllStoredOnce();
        assertEquals(7L, server.records("fills").get(3).get("fee"));
    }

    @Test
    void fieldWithNumbersGainsStrings() throws Exception {
        create("");
        produce(EAST, 3);
        SinkWorker worker = worker().drain();
        server.ledger().open("fills", Schema.parse("ns n:i64:dict sym:u8:dict kafka_offset:u64"))
                .declare("n", List.of("HOUSE"));
        produce(EAST, 1);
        worker.drain();
        try (StreamReader<Map<String, Object>> last = server.ledger().open("fills").scan(Scan.all().from(3))) {
            assertEquals("3", last.iterator().next().get("n"));
        }
    }

    @Test
    void renamedFields() throws Exception {
        create("");
        kafka.log(EAST).add("{\"time\": 1, \"n\": 0.5, \"n_str\": \"7\", \"sym\": \"S\"}");
        kafka.log(EAST).add("{\"time\": 1, \"ts\": 2, \"n_str\": \"8\", \"sym\": \"S\"}");
        worker("ledger.renamed.fields=time:ts,n_str:n", "ledger.ignored.fields=n").drain();
        assertEquals(List.of(7L), stored());
        assertContains("offset 1: fills cannot store ts", deadLetters.get(0));
    }
}
