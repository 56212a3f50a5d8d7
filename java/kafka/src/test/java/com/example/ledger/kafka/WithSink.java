package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.junit.jupiter.api.AfterEach;

/** A simulated topic of numbered messages, and workers that store it in the stream fills. */
abstract class WithSink extends WithServer {
    static final TopicPartition EAST = new TopicPartition("east", 0);

    final SimulatedKafka kafka = new SimulatedKafka();
    final List<String> deadLetters = new ArrayList<>();

    List<TopicPartition> partitions = List.of(EAST);
    ErrantRecordReporter reporter = (message, error) -> {
        deadLetters.add(error.getMessage());
        return CompletableFuture.completedFuture(null);
    };
    /** The number of the next message. */
    long produced;

    private final List<SinkWorker> workers = new ArrayList<>();

    @AfterEach
    final void stopWorkers() {
        workers.forEach(SinkWorker::close);
    }

    final void create(String flags) throws Exception {
        server.run("create", "fills",
                "--field n:i64 --field sym:u8 --strings sym --field kafka_offset:u64 --capacity 256 " + flags);
    }

    final void produce(TopicPartition partition, int messages) {
        for (int i = 0; i < messages; i++) {
            kafka.log(partition).add(Map.of("ts", produced, "n", produced, "sym", "S" + produced % 13));
            produced++;
        }
    }

    final Map<String, String> settings(String... more) {
        Map<String, String> all = server.settings("fills", more);
        all.putIfAbsent("topics", "east");
        if (!all.containsKey(SinkSettings.DELIVERY)) {
            all.putIfAbsent(SinkSettings.BROKERS, "127.0.0.1:1"); // the simulation takes their place
        }
        all.put(SinkSettings.ISOLATION, "read_committed");
        return all;
    }

    final SinkWorker worker(String... more) {
        SinkWorker worker = new SinkWorker(kafka, settings(more), reporter, partitions);
        workers.add(worker);
        return worker;
    }

    /** Returns the numbers of the stored messages, sorted. */
    final List<Long> stored() {
        return server.records("fills").stream().map(record -> (Long) record.get("n")).sorted().toList();
    }

    final void assertAllStoredOnce() {
        assertEquals(range(0, produced), stored());
        assertEquals(List.of(), deadLetters);
        server.records("fills").forEach(r -> assertEquals("S" + (Long) r.get("n") % 13, r.get("sym")));
    }
}
