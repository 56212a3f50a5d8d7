package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.ledger.Ledger;
import com.example.ledger.LedgerException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A task continues at the right offset in a stream that other programs have changed. */
class SinkResumptionTest extends WithSink {
    private static final long NO_MESSAGE = -1;

    /** Appends a record that keeps another's offset, as a program does that makes a bust from a fill. */
    private void appendCopy(Map<String, Object> original) {
        Map<String, Object> copy = new HashMap<>(original);
        copy.put("n", NO_MESSAGE);
        server.ledger().open("fills").appendByKey(List.of(copy));
    }

    private List<Long> storedMessages() {
        return stored().stream().filter(n -> n != NO_MESSAGE).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--partitions 3 --key sym"})
    void copiedRecords(String layout) throws Exception {
        create(layout);
        Random random = new Random(1);
        for (int step = 0; step < 30; step++) {
            produce(EAST, 1 + random.nextInt(5));
            try (SinkWorker worker = worker().store()) {
                switch (random.nextInt(4)) {
                    case 0 -> kafka.commits.clear();
                    case 1 -> {} // it is killed before its commit
                    default -> worker.drain();
                }
            }
            assertEquals(range(0, produced), storedMessages());
            List<Map<String, Object>> records = server.records("fills");
            for (int copies = random.nextInt(4); copies > 0; copies--) {
                appendCopy(records.get(random.nextInt(records.size())));
            }
        }
        assertEquals(List.of(), deadLetters);
    }

    @Test
    void retentionLeavesOnlyACopy() throws Exception {
        create("");
        produce(EAST, 20);
        worker().drain().close();
        Map<String, Object> early = server.records("fills").get(3);
        server.dropAll("fills");
        appendCopy(early);
        worker().drain().close();
        produce(EAST, 5);
        worker().drain();
        assertEquals(range(20, 25), storedMessages());

        server.dropAll("fills");
        appendCopy(early);
        kafka.commits.clear();
        assertStops("no longer has the last record of east-0", this::worker);
    }

    @Test
    void copyOfARecordThatARestoreHasLost() throws Exception {
        create("");
        produce(EAST, 5);
        worker().drain().close();
        server.backUp("fills");
        produce(EAST, 5);
        worker().drain().close();
        Map<String, Object> lost = server.records("fills").get(8);
        server.restore("fills");
        appendCopy(lost);
        worker().drain();
        assertEquals(range(0, 10), storedMessages());
    }

    /** Stores ten messages of a partition in a segment of their own. */
    private void fillSegment(TopicPartition partition) throws Exception {
        produce(partition, 10);
        worker().drain().close();
        server.run("seal", "fills", "");
    }

    @Test
    void repairLeavesAGap() throws Exception {
        create("");
        TopicPartition busy = new TopicPartition("east", 1);
        TopicPartition unused = new TopicPartition("east", 2);
        partitions = List.of(EAST, busy, unused);
        fillSegment(EAST);
        for (int i = 0; i < 6; i++) {
            fillSegment(busy);
        }
        server.lose("fills", "*010.seg");
        assertEquals(LedgerException.Reason.GAP, assertThrows(LedgerException.class, this::stored).reason());
        assertEquals(0, worker().drain().delivered);
        kafka.commits.clear();
        partitions.forEach(partition -> produce(partition, 1));
        assertEquals(3, worker().drain().delivered);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void streamForgetsTheProducer(boolean withRetention) throws Exception {
        create("");
        fillSegment(EAST);
        for (int i = 0; i < 5; i++) { // until no journal has its batch
            appendCopy(server.records("fills").get(i));
            server.run("seal", "fills", "");
        }
        server.lose("fills", "producers");
        assertEquals(0, worker().drain().delivered);
        Checkpoint commit = Checkpoint.parse(kafka.commits.get(EAST), kafka.id("east") + "/fills").orElseThrow();
        assertEquals(new Checkpoint.Mark(0, 10, 9), commit.mark(0));
        if (withRetention) {
            server.dropAll("fills");
        }
        for (int messages = 0; messages < 3; messages++) {
            produce(EAST, messages);
            worker().drain().close();
        }
        assertEquals(range(withRetention ? 10 : 0, produced), storedMessages());
    }

    @Test
    void atLeastOnceInBetween() throws Exception {
        create("");
        produce(EAST, 10);
        worker().drain().close();
        produce(EAST, 10);
        worker("ledger.delivery=at-least-once", "ledger.optional.fields=kafka_offset").drain().close();
        produce(EAST, 10);
        assertStops("add east:0:20 to ledger.start.offsets", this::worker);
        worker("ledger.start.offsets=east:0:20").drain();
        assertAllStoredOnce();
    }

    @Test
    void otherClientsHaveAllConnections() throws Exception {
        create("");
        produce(EAST, 10);
        List<Ledger> others = new ArrayList<>();
        assertThrows(LedgerException.class, () -> {
            for (int i = 0; i < 300; i++) {
                others.add(server.connect());
            }
        });
        SinkWorker worker = worker();
        assertFalse(worker.commit());
        others.forEach(Ledger::close);
        worker.drain();
        assertAllStoredOnce();
    }

    @Test
    void largestCheckpointFitsACommit() {
        Checkpoint.Mark mark = new Checkpoint.Mark(1L << 40, Origins.OFFSET_MAX, 1L << 46);
        List<Checkpoint.Mark> marks = Collections.nCopies(Checkpoint.LANES_MAX, mark);
        Skips skips = new Skips(List.of(new Skips.Range(mark.end() - 1, mark.end())));
        Checkpoint largest =
                new Checkpoint("s".repeat(300), Origins.NUMBER_MAX, mark.end(), mark.end(), marks, skips);
        assertTrue(largest.toCommit().metadata().length() <= 4096);
        assertEquals(Optional.of(largest), Checkpoint.parse(largest.toCommit(), largest.subject()));
    }
}
