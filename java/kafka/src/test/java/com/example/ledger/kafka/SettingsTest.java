package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.source.SourceConnector;
import org.junit.jupiter.api.Test;

/** A mistake is refused when the connector is created. */
class SettingsTest extends WithSink {
    private static String problems(Connector connector, Map<String, String> settings) {
        return String.join("\n",
                connector.validate(settings).configValues().stream().flatMap(v -> v.errorMessages().stream()).toList());
    }

    private String sink(String... more) {
        return problems(new LedgerSinkConnector(_ -> kafka), settings(more));
    }

    private String source(String stream, String... more) {
        Map<String, String> settings = server.settings(stream, more);
        settings.putIfAbsent(SourceSettings.TOPIC, "out");
        return problems(new LedgerSourceConnector(), settings);
    }

    @Test
    void sinkSettings() throws Exception {
        create("");
        assertEquals("", sink());
        assertContains("ledger.tokn: this connector has no such setting", sink("ledger.tokn=x"));
        assertContains("ledger.token: ", sink("ledger.token=wrong"));
        assertContains("ledger.location: ", sink("ledger.location=data"));
        assertContains("ledger.trust: ", sink("ledger.trust=missing.pem"));
        assertContains("ledger.stream: ", sink("ledger.stream=missing"));
        assertContains("needs the brokers", sink("ledger.kafka.bootstrap.servers="));
        assertContains("each of several topics needs a number", sink("topics=east,west"));
        assertContains("no number for the topic west", sink("topics=east,west", "ledger.topic.numbers=east:0"));
        assertContains("repeats", sink("topics=east,west", "ledger.topic.numbers=east:0,west:0"));
        assertContains("above 63", sink("ledger.topic.numbers=east:64"));
        assertContains("not an entry such as", sink("ledger.start.offsets=east:5"));
        assertContains("west is not a topic", sink("ledger.start.offsets=west:0:5"));
        assertContains("cannot be ignored", sink("ledger.ignored.fields=n"));
        assertContains("has no field price", sink("ledger.renamed.fields=px:price"));
        assertContains("n would fill two fields", sink("ledger.renamed.fields=n:ts"));
        assertContains("repeats a field", sink("ledger.renamed.fields=a:ts,b:ts"));
        assertContains("would have no effect", sink("consumer.override.auto.offset.reset=latest"));
        assertContains("n:i64 cannot hold offsets", sink("ledger.offset.field=n"));
        assertContains("seq:u64 cannot hold offsets", sink("ledger.offset.field=seq"));
        assertContains("only exactly-once", sink("ledger.delivery=at-least-once", "ledger.offset.field=n"));
        assertStops("ledger.start.offsets", () -> new LedgerSinkConnector().alterOffsets(settings(), Map.of(EAST, 5L)));
    }

    @Test
    void settingsForKafka() {
        Map<String, String> settings = settings("ledger.kafka.bootstrap.servers=127.0.0.1"); // which lacks a port
        assertContains("ledger.kafka.bootstrap.servers: ", problems(new LedgerSinkConnector(), settings));
        settings.remove(SinkSettings.ISOLATION);
        assertContains("set it to read_committed", problems(new LedgerSinkConnector(), settings));
        Map<String, String> atLeastOnce = settings("ledger.delivery=at-least-once");
        atLeastOnce.remove(SinkSettings.ISOLATION);
        assertContains("set it to read_committed", problems(new LedgerSinkConnector(), atLeastOnce));
    }

    @Test
    void workerWithoutOverrides() throws Exception {
        create("");
        Connector connector = new LedgerSinkConnector(_ -> kafka);
        for (Map<String, String> settings : List.of(settings(), settings("ledger.delivery=at-least-once"))) {
            settings.remove(SinkSettings.ISOLATION);
            settings.put(SinkSettings.WORKER_ISOLATION, "read_committed");
            assertEquals("", problems(connector, settings));
            settings.put(SinkSettings.WORKER_ISOLATION, "yes");
            assertContains("as in the worker", problems(connector, settings));
        }
    }

    @Test
    void sizesThatCannotWork() throws Exception {
        create("--partitions 4 --key n");
        for (int i = 0; i < 2048; i++) {
            kafka.log(new TopicPartition("east", i));
        }
        assertContains("can store at most 1024", sink());
        assertContains("at most 1024", sink("topics=", "topics.regex=e.*", "ledger.topic.numbers=east:0"));
        assertEquals("", sink("topics=west", "ledger.topic.numbers=east:0,west:1"));
        assertEquals("", sink("tasks.max=2"));
        assertContains("need 300 connections", sink("tasks.max=300"));
        assertContains("need 300 connections", source("fills", "tasks.max=300"));
        kafka.log(new TopicPartition("east", 2048));
        assertContains("more than 2048 partitions", sink("tasks.max=8"));
        assertStops("needs Kafka Connect 9.9", () -> Workers.require("9.9", SinkConnector.class, "later"));
    }

    @Test
    void roles() throws Exception {
        create("");
        assertEquals("", sink("ledger.token=" + Server.WRITER));
        assertContains("reader may not append", sink("ledger.token=" + Server.READER));
        assertEquals("", source("fills", "ledger.token=" + Server.READER, "ledger.consumer=reader.out"));
        assertContains("ledger.consumer: ", source("fills", "ledger.token=" + Server.READER));
    }

    @Test
    void streamsThatCannotKeepAnOffset() throws Exception {
        server.run("create", "fills", "--field n:i64 --compact-by n");
        assertContains("--add kafka_offset:u64", sink());
        assertStops("--add kafka_offset:u64", this::worker);
        server.run("alter", "fills", "--add kafka_offset:u64");
        assertContains("fills is compacted", sink());
        assertEquals("", sink("ledger.delivery=at-least-once"));
    }

    @Test
    void sourceSettings() throws Exception {
        create("");
        assertEquals("", source("fills", "ledger.key.field=sym"));
        assertContains("fills has no field account", source("fills", "ledger.key.field=account"));
        assertContains("ledger.topic: ", source("fills", "ledger.topic=all fills"));
        for (String mode : List.of("os", "sealed")) {
            server.run("create", mode, "--field n:i64 --durability " + mode);
            assertContains("has the durability " + mode, source(mode));
        }
    }

    @Test
    void conventions() {
        Connector sink = ServiceLoader.load(SinkConnector.class).findFirst().orElseThrow();
        Connector source = ServiceLoader.load(SourceConnector.class).findFirst().orElseThrow();
        assertInstanceOf(LedgerSinkConnector.class, sink);
        assertInstanceOf(LedgerSourceConnector.class, source);
        for (Connector connector : List.of(sink, source)) {
            assertEquals(ConfigDef.Type.PASSWORD, connector.config().configKeys().get(Settings.TOKEN).type());
            connector.config().configKeys().values().forEach(key -> assertFalse(key.documentation.isEmpty()));
        }
    }
}
