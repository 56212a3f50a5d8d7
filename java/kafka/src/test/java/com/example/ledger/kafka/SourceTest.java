package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The source's tasks, with a map in place of Connect's offsets. */
class SourceTest extends WithServer {
    private final Map<Map<String, ?>, Map<String, ?>> committed = new HashMap<>();
    private final List<SourceTask> tasks = new ArrayList<>();
    private final PublishedMetrics metrics = new PublishedMetrics();
    private long appended;
    private int lookups; // of committed offsets

    @AfterEach
    void stopTasks() {
        tasks.forEach(SourceTask::stop);
    }

    private void create(String flags) throws Exception {
        server.run("create", "fills", "--field n:i64 --capacity 256 " + flags);
    }

    private void append(int records) {
        List<Long> numbers = range(appended, appended + records);
        server.ledger().open("fills").appendByKey(
                numbers.stream().map(n -> Map.<String, Object>of("ts", n, "n", n)).toList());
        appended += records;
    }

    private SourceTask task(int index, int count, String... more) {
        Map<String, String> settings = server.settings("fills", more);
        settings.put(SourceSettings.TOPIC, "out");
        LedgerSourceConnector connector = new LedgerSourceConnector();
        connector.start(settings);
        InvocationHandler context = (proxy, method, args) -> {
            if (method.getName().equals("pluginMetrics")) {
                return metrics.as(method.getReturnType());
            }
            if (method.getName().equals("offsetStorageReader")) {
                return proxy;
            }
            lookups++;
            return committed.get((Map<?, ?>) args[0]);
        };
        Class<?>[] types = {SourceTaskContext.class, OffsetStorageReader.class};
        SourceTask task = new LedgerSourceTask();
        task.initialize((SourceTaskContext) Proxy.newProxyInstance(getClass().getClassLoader(), types, context));
        task.start(connector.taskConfigs(count).get(index));
        tasks.add(task);
        return task;
    }

    private SourceTask task() {
        return task(0, 1);
    }

    private static List<SourceRecord> poll(int messages, SourceTask... all) throws InterruptedException {
        List<SourceRecord> polled = new ArrayList<>();
        while (polled.size() < messages) {
            for (SourceTask task : all) {
                polled.addAll(task.poll());
            }
        }
        return polled;
    }

    private static List<Long> numbers(List<SourceRecord> messages) {
        return messages.stream().map(message -> ((Struct) message.value()).getInt64("n")).sorted().toList();
    }

    private void commit(List<SourceRecord> messages) {
        messages.forEach(message -> committed.put(message.sourcePartition(), message.sourceOffset()));
    }

    private long consumerPosition() {
        return server.ledger().open("fills").position("kafka.test").get().orElseThrow();
    }

    @Test
    void messages() throws Exception {
        server.run("create", "fills", "--field px:i64:2 --field big:u64 --field id:char8 --field sym:u8 --strings sym "
                + "--field venue_ts:i64");
        server.ledger().open("fills").append(List.of(Map.of("ts", 1_791_797_400_000_000_001L, "px", "10.25",
                "big", "18446744073709551615", "id", "", "sym", "ACME", "venue_ts", 0L)));
        SourceRecord message = poll(1, task(0, 1, "ledger.key.field=sym")).get(0);
        Struct value = (Struct) message.value();
        value.validate();
        assertEquals("Struct{seq=0,ts=1791797400000000001,px=10.25,big=18446744073709551615,sym=ACME}", "" + value);
        assertEquals(Decimal.schema(2), message.valueSchema().field("px").schema());
        assertEquals(List.of("out", "ACME"), List.of(message.topic(), message.key()));
        assertEquals("fills", message.headers().lastWithName("ledger.stream").value());
    }

    @Test
    void gathersWhatIsWaiting() throws Exception {
        create("--partitions 3 --key n");
        SourceTask task = task();
        assertEquals(List.of(), task.poll());
        for (int i = 0; i < 120; i++) {
            append(1);
        }
        List<SourceRecord> messages = new ArrayList<>();
        int polls = 0;
        for (; messages.size() < 120; polls++) {
            messages.addAll(poll(1, task));
        }
        assertTrue(polls <= 12, polls + " polls");
        assertEquals(range(0, 120), numbers(messages));
        server.run("alter", "fills", "--partitions 4"); // the task opens each partition again
        append(30);
        assertEquals(range(120, 150), numbers(poll(30, task)));

        task.commitRecord(messages.get(0), new RecordMetadata(null, 0, 0, 0, 0, 0));
        task.commitRecord(messages.get(1), null);
        assertEquals(1, metrics.get("records-stored-total"));
    }

    @Test
    void startsBeforeItsPredecessorHasEnded() throws Exception {
        create("--durability commit");
        append(1);
        metrics.heldByAnEarlierTask = true;
        SourceTask task = task(0, 1);
        metrics.heldByAnEarlierTask = false;
        task.commitRecord(poll(1, task).get(0), new RecordMetadata(null, 0, 0, 0, 0, 0));
        assertEquals(1, metrics.get("records-stored-total"));
    }

    @Test
    void resumesAtAnyMessage() throws Exception {
        create("");
        append(6);
        for (long next = 0; next < 6; next++) {
            List<SourceRecord> messages = poll((int) (6 - next), task());
            assertEquals(range(next, 6), numbers(messages));
            commit(messages.subList(0, 1));
        }
        assertNull(poll(1, taskAt(2)).get(0).key());
    }

    private SourceTask taskAt(int seq) {
        Map<Map<String, ?>, Map<String, ?>> offsets = Map.of(Map.of("stream", "fills"), Map.of("seq", seq));
        new LedgerSourceConnector().alterOffsets(server.settings("fills", "ledger.topic=out"), offsets);
        committed.putAll(offsets);
        return task();
    }

    @Test
    void consumerFollowsOnlyWhatKafkaHasCommitted() throws Exception {
        create("");
        append(10);
        SourceTask task = task();
        List<SourceRecord> messages = poll(10, task);
        for (int before = lookups; lookups == before; ) {
            task.poll();
        }
        assertEquals(0, consumerPosition());
        commit(messages.subList(0, 4));
        while (consumerPosition() == 0) {
            task.poll();
        }
        assertEquals(4, consumerPosition());
        poll(1, taskAt(2));
        assertEquals(2, consumerPosition());
    }

    @Test
    void frozenTaskLeavesItsSuccessorsPosition() throws Exception {
        create("");
        append(4);
        SourceSettings settings = new SourceSettings(server.settings("fills", "ledger.topic=out"));
        try (Tail frozen = new Tail(settings, server.ledger().open("fills"), null)) {
            assertEquals(4, frozen.poll(Duration.ofMinutes(1)).size());
            append(6);
            server.ledger().open("fills").position("kafka.test").commit(10);
            frozen.release(Map.of("seq", 10));
        }
        assertEquals(10, consumerPosition());
    }

    @Test
    void gap() throws Exception {
        create("");
        append(10);
        List<SourceRecord> messages = poll(10, task());
        server.dropAll("fills");
        append(5);
        assertStops("the records [0, 10) are missing", () -> poll(1, task())); // before the first commit
        commit(messages.subList(0, 4));
        assertStops("records [4, 10) are missing", () -> poll(1, task()));
        assertStops("{\"seq\": 10}", () -> poll(1, task()));
        assertEquals(range(10, 15), numbers(poll(5, taskAt(10))));
    }

    @Test
    void rewind() throws Exception {
        create("");
        append(5);
        server.backUp("fills");
        append(5);
        SourceTask running = task();
        commit(poll(10, running));
        server.restore("fills");
        assertStops("Kafka has records that the stream has lost", () -> poll(1, task()));
        append(20); // past the old position
        assertStops("Kafka has records that the stream has lost", () -> poll(1, running));
        assertStops("{\"seq\": 5}", () -> poll(1, task()));
        assertEquals(range(10, 30), numbers(poll(20, taskAt(5))));
    }

    @Test
    void restoreThatLosesNothing() throws Exception {
        create("");
        append(5);
        SourceTask task = task();
        poll(5, task);
        server.backUp("fills");
        server.restore("fills");
        append(5);
        assertEquals(range(5, 10), numbers(poll(5, task)));
    }

    @Test
    void streamIsReplaced() throws Exception {
        create("");
        append(5);
        commit(poll(5, task()));
        server.run("rm", "fills", "--yes");
        create("");
        append(10);
        assertStops("stream", () -> poll(1, task()));
    }

    @Test
    void streamGainsAField() throws Exception {
        create("");
        append(5);
        SourceTask task = task();
        poll(5, task);
        server.run("alter", "fills", "--add fee:i64:2");
        server.ledger().open("fills").append(List.of(Map.of("ts", 5L, "n", 5L, "fee", "0.05")));
        List<SourceRecord> messages = poll(1, task);
        assertEquals(List.of(5L), numbers(messages));
        assertEquals(new BigDecimal("0.05"), ((Struct) messages.get(0).value()).get("fee"));
    }

    @Test
    void tasksShareASetThatGrows() throws Exception {
        create("--partitions 3 --key n");
        append(100);
        SourceTask[] both = {task(0, 2), task(1, 2)};
        assertEquals(range(0, 100), numbers(poll(100, both)));
        server.run("alter", "fills", "--partitions 5");
        append(100);
        assertEquals(range(100, 200), numbers(poll(100, both)));
    }
}
