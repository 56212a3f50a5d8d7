package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each message is stored once, or the task stops with the reason. */
class SinkFaultsTest extends WithSink {
    private static final String SET = "--partitions 3 --key sym";
    private static final TopicPartition WEST = new TopicPartition("west", 2);

    @ParameterizedTest
    @ValueSource(strings = {"", SET})
    void killsAndZombies(String layout) throws Exception {
        create(layout);
        partitions = List.of(EAST, new TopicPartition("east", 1));
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            TopicPartition partition = partitions.get(random.nextInt(2));
            produce(partition, 1 + random.nextInt(30));
            kafka.log(partition).end += random.nextInt(2); // a transaction's marker
        }
        List<SinkWorker> workers = new ArrayList<>(List.of(worker()));
        for (int step = 0; step < 100; step++) {
            SinkWorker newest = workers.getLast();
            SinkWorker any = workers.get(random.nextInt(workers.size()));
            switch (random.nextInt(12)) {
                case 0 -> workers.add(worker());
                case 1 -> {
                    workers.remove(any);
                    any.close();
                    workers.add(worker());
                }
                case 2 -> any.commit();
                case 3, 4 -> any.poll(random.nextInt(40));
                default -> newest.poll(random.nextInt(40));
            }
        }
        workers.get(0).drain();
        assertAllStoredOnce();
    }

    @Test
    void zombieTakesOverAgain() throws Exception {
        create("");
        produce(EAST, 10);
        SinkWorker zombie = worker().drain();
        SinkWorker owner = worker();
        produce(EAST, 10);
        owner.drain();
        produce(EAST, 10);
        zombie.drain();
        produce(EAST, 10);
        owner.drain();
        assertAllStoredOnce();
    }

    @Test
    void serverIsDown() throws Exception {
        create("");
        produce(EAST, 600);
        server.kill();
        SinkWorker worker = worker();
        worker.poll(10);
        assertFalse(worker.commit());
        server.start();
        worker.drain();
        assertAllStoredOnce();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", SET, "--durability os"})
    void restores(String layout) throws Exception {
        create(layout);
        produce(EAST, 5); // so the restored dictionary lacks some keys
        SinkWorker worker = worker().drain();
        server.backUp("fills");
        produce(EAST, 50);
        worker.drain();

        server.restore("fills"); // while the topic is idle
        worker.drain();
        assertAllStoredOnce();

        server.restore("fills");
        produce(EAST, 5);
        worker.drain().close();
        assertAllStoredOnce();

        server.restore("fills"); // while no task runs
        worker().drain();
        assertAllStoredOnce();
    }

    @Test
    void restoreToBeforeTheFirstRecord() throws Exception {
        create("");
        server.backUp("fills");
        produce(EAST, 20);
        SinkWorker running = worker().drain();
        server.restore("fills");
        produce(EAST, 5);
        running.drain().close();
        assertAllStoredOnce();

        server.restore("fills");
        worker().drain().close();
        assertAllStoredOnce();

        server.restore("fills");
        kafka.log(EAST).dropBefore(5);
        assertStops("Kafka has dropped the offsets 0 to 4 of east-0", this::worker);
    }

    @Test
    void restoreThatAnotherPartitionsRecordsHide() throws Exception {
        create("");
        TopicPartition quiet = new TopicPartition("east", 1);
        partitions = List.of(EAST, quiet);
        produce(EAST, 3);
        produce(quiet, 3);
        SinkWorker worker = worker().drain();
        server.backUp("fills");
        produce(quiet, 3);
        worker.drain();
        server.restore("fills");
        produce(EAST, 10);
        worker.drain();
        assertAllStoredOnce();
    }

    @Test
    void restoreOfOnePartition() throws Exception {
        create(SET);
        produce(EAST, 20);
        worker().drain().close();
        server.backUp("fills/001");
        produce(EAST, 200);
        worker().drain().close();
        server.restore("fills/001");
        server.run("alter", "fills", "--partitions 7"); // which moves keys that are stored, and keys that are not
        worker().drain();
        assertAllStoredOnce();
    }

    @Test
    void setGrows() throws Exception {
        create(SET);
        produce(EAST, 100);
        SinkWorker worker = worker().store();
        server.run("alter", "fills", "--partitions 6");
        produce(EAST, 100);
        worker.drain();
        assertAllStoredOnce();
        assertEquals(6, server.ledger().open("fills").partitions());
    }

    @Test
    void idlePartitionOfASetCausesNoReading() throws Exception {
        create("--partitions 16 --key sym");
        produce(EAST, 30);
        worker().drain().close();
        kafka.log(EAST).dropBefore(30);
        assertEquals(0, worker().drain().delivered);
        assertAllStoredOnce();
    }

    @Test
    void retentionDropsTheLastRecord() throws Exception {
        create("");
        produce(EAST, 20);
        SinkWorker worker = worker().drain();
        server.dropAll("fills");
        worker.drain().close();
        worker().drain().close();
        produce(EAST, 5);
        worker().drain();
        assertEquals(range(20, 25), stored());
    }

    @Test
    void retentionDropsARecordThatKafkaHasNotCommitted() throws Exception {
        create("");
        produce(EAST, 20);
        SinkWorker worker = worker().drain();
        produce(EAST, 5);
        worker.store().close();
        server.dropAll("fills");
        assertStops("add east:0:OFFSET@2 to ledger.start.offsets", this::worker);

        produce(EAST, 5);
        worker("ledger.start.offsets=east:0:25@2").store().close();
        assertEquals(range(25, 30), stored());

        kafka.commits.clear(); // they expire
        server.dropAll("fills");
        assertStops("OFFSET@3", () -> worker("ledger.start.offsets=east:0:25@2"));
    }

    @Test
    void restoreToWhenRetentionHadDroppedTheLastRecord() throws Exception {
        create("");
        produce(EAST, 20);
        SinkWorker worker = worker().drain();
        server.dropAll("fills");
        server.backUp("fills");
        produce(EAST, 5);
        worker.drain().close();
        server.restore("fills");
        assertStops("no longer has the last record of east-0", this::worker);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 50})
    void recreatedTopic(int messages) throws Exception {
        create("");
        produce(EAST, 10);
        SinkWorker running = worker().drain();
        kafka.recreate("east");
        running.commit();
        produce(EAST, messages);
        assertStops("the topic east was recreated", running::drain);
        assertStops("The topic was recreated", this::worker);
        worker("ledger.topic.numbers=east:1").drain();
        assertAllStoredOnce();
    }

    @Test
    void truncatedTopic() throws Exception {
        create("");
        produce(EAST, 10);
        worker().drain().close();
        kafka.log(EAST).end = 5;
        assertStops("east-0 has gone back to the offset 0, and 10 was due", () -> worker().drain());
    }

    @Test
    void kafkaDropsMessages() throws Exception {
        create("");
        produce(EAST, 10);
        kafka.log(EAST).dropBefore(2); // before the connector exists
        SinkWorker running = worker();
        running.poll(4);
        running.poll(4); // which usually wait for a fuller batch
        produce(EAST, 10);
        kafka.log(EAST).dropBefore(15);
        assertStops("Kafka has dropped the offsets 10 to 14 of east-0", running::drain);
        assertStops("add east:0:15 to ledger.start.offsets", this::worker);
        assertEquals(range(2, 10), stored());
        worker("ledger.start.offsets=east:0:15").drain();
        assertEquals(range(15, 20), stored().subList(8, 13));
    }

    @Test
    void kafkaDropsMessagesThatWereNotToBeStored() throws Exception {
        create("");
        produce(EAST, 10);
        kafka.log(EAST).add(null);
        kafka.log(EAST).add(SinkWorker.FILTERED);
        worker().drain().close();
        kafka.log(EAST).dropBefore(12);
        produce(EAST, 1);
        worker().drain();
        assertEquals(range(0, 11), stored());
        assertEquals(1, deadLetters.size());
    }

    @Test
    void kafkaDropsTheMarkerOfAQuietPartition() throws Exception {
        create("");
        TopicPartition busy = new TopicPartition("east", 1);
        partitions = List.of(EAST, busy);
        produce(EAST, 10);
        kafka.log(EAST).end++;
        SinkWorker running = worker();
        for (int commits = 0; commits < 3; commits++) {
            produce(busy, 1);
            running.poll(100);
            running.commit();
        }
        running.drain().close();
        kafka.log(EAST).dropBefore(11);
        produce(EAST, 1);
        worker().drain();
        assertAllStoredOnce();
    }

    @Test
    void lastCommitAfterARebalance() throws Exception {
        create("");
        TopicPartition revoked = new TopicPartition("east", 1);
        partitions = List.of(EAST, revoked);
        SinkWorker worker = worker().drain();
        worker.revoke(revoked);
        produce(EAST, 10);
        worker.poll(10);
        worker.commit();
        assertEquals(10, kafka.commits.get(EAST).offset());
        assertAllStoredOnce();
    }

    @Test
    void smallPollsFillBatches() throws Exception {
        create("");
        produce(EAST, 2000);
        SinkWorker worker = worker();
        for (int most = 1; worker.delivered < produced; most += 23) {
            worker.poll(most);
        }
        worker.poll(0);
        assertAllStoredOnce();
    }

    @Test
    void severalTopics() throws Exception {
        create("");
        partitions = List.of(EAST, WEST);
        produce(EAST, 10);
        produce(WEST, 30);
        worker("topics=east,west", "ledger.topic.numbers=east:0,west:63").drain().close();
        assertEquals(BigInteger.valueOf(0x7e00_8000_0000_001eL), server.records("fills").get(39).get("kafka_offset"));
        produce(EAST, 5);
        worker("topics=west,east", "ledger.topic.numbers=west:63,east:0").drain().close();
        assertAllStoredOnce();
        assertStops("east-0 was stored with the number 0",
                () -> worker("topics=east,west", "ledger.topic.numbers=east:1,west:63"));
    }

    @Test
    void twoConnectors() throws Exception {
        create("");
        TopicPartition west = new TopicPartition("west", 0);
        produce(EAST, 10);
        produce(west, 30);
        SinkWorker first = worker();
        partitions = List.of(west);
        SinkWorker second = worker("name=other", "topics=west"); // while the stream is still empty
        second.poll(0);
        second.commit();
        first.drain();
        assertStops("another topic or connector has used the number", second::drain);
        worker("name=other", "topics=west", "ledger.topic.numbers=west:1").drain();
        produce(EAST, 5);
        first.drain();
        assertAllStoredOnce();
    }

    @Test
    void streamIsReplaced() throws Exception {
        create("");
        produce(EAST, 10);
        SinkWorker worker = worker().drain();
        server.run("rm", "fills", "--yes");
        create("");
        produce(EAST, 10);
        worker.drain();
        assertAllStoredOnce();
    }

    @Test
    void atLeastOnce() throws Exception {
        server.run("create", "fills", "--field n:i64 --field sym:u8 --strings sym --capacity 64 " + SET);
        produce(EAST, 500);
        worker("ledger.delivery=at-least-once").drain();
        assertAllStoredOnce();

        server.run("alter", "fills", "--add kafka_offset:u64");
        produce(EAST, 5);
        worker().drain();
        assertAllStoredOnce();
    }
}
