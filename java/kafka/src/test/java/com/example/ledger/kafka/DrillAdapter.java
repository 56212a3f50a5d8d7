package com.example.ledger.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;

/**
 * Runs the plugin's tasks on simulated topics, for the drills in internal/testkit/clients. A line has a command, a
 * connector's name and the arguments.
 */
public final class DrillAdapter {
    private static final TopicPartition TOPIC = new TopicPartition("orders", 0);

    private final SimulatedKafka kafka = new SimulatedKafka();
    private final Map<Map<String, ?>, Map<String, ?>> offsets = new HashMap<>();
    private SinkWorker sink;
    private SourceTask source;

    private DrillAdapter() {}

    public static void main(String[] args) throws IOException, InterruptedException {
        Map<String, DrillAdapter> connectors = new HashMap<>();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            List<String> words = List.of(line.split("\t", -1));
            DrillAdapter connector = connectors.computeIfAbsent(words.get(1), _ -> new DrillAdapter());
            try {
                System.out.println("ok\t" + connector.run(words.get(0), words.subList(2, words.size())));
            } catch (RuntimeException e) {
                System.out.println("error\t" + e.toString().replace('\n', ' '));
            }
        }
    }

    /** Reports whether a sink has committed all messages. */
    private boolean run(String command, List<String> args) throws InterruptedException {
        switch (command) {
            case "sink" -> sink = new SinkWorker(kafka, settings(args), null, List.of(TOPIC));
            case "produce" -> args.forEach(kafka.log(TOPIC)::add);
            case "put" -> {
                sink.poll(Integer.MAX_VALUE);
                return sink.commit();
            }
            case "source" -> startSource(settings(args));
            case "poll" -> source.poll().forEach(this::send);
            case "offset" ->
                    offsets.put(SourceOffsets.partition(args.get(0)), Map.of("seq", Long.valueOf(args.get(1))));
            case "stop" -> stop();
            default -> throw new AssertionError(command);
        }
        return false;
    }

    private static Map<String, String> settings(List<String> words) {
        Map<String, String> all = new HashMap<>();
        words.stream().map(word -> word.split("=", 2)).forEach(pair -> all.put(pair[0], pair[1]));
        return all;
    }

    private void startSource(Map<String, String> settings) {
        InvocationHandler context = (proxy, method, args) -> switch (method.getName()) {
            case "pluginMetrics" -> new PublishedMetrics().as(method.getReturnType());
            case "offsetStorageReader" -> proxy;
            default -> offsets.get((Map<?, ?>) args[0]);
        };
        Class<?>[] types = {SourceTaskContext.class, OffsetStorageReader.class};
        source = new LedgerSourceTask();
        source.initialize((SourceTaskContext) Proxy.newProxyInstance(getClass().getClassLoader(), types, context));
        source.start(settings);
    }

    private void send(SourceRecord message) {
        Struct value = (Struct) message.value();
        List<String> cells = value.schema().fields().stream().map(f -> Objects.toString(value.get(f), "")).toList();
        System.out.println("row\t" + String.join("\t", cells));
        offsets.put(message.sourcePartition(), message.sourceOffset());
    }

    private void stop() {
        if (sink != null) {
            sink.close();
        }
        if (source != null) {
            source.stop();
        }
    }
}
