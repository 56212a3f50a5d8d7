package com.example.ledger.kafka;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.sink.SinkTaskContext;

/** Drives a sink task as Connect does. One that is no longer called is frozen. */
final class SinkWorker implements AutoCloseable {
    /** A message that a transform drops. */
    static final Object FILTERED = new Object();

    /** The messages that were delivered. */
    int delivered;
    final PublishedMetrics metrics = new PublishedMetrics();

    private final SimulatedKafka kafka;
    private final SinkTask task;
    private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> seeks = new HashMap<>();

    SinkWorker(SimulatedKafka kafka, Map<String, String> settings, ErrantRecordReporter reporter,
            List<TopicPartition> partitions) {
        this.kafka = kafka;
        task = new SinkSettings(settings).exactlyOnce
                ? new ExactlyOnceSinkTask(_ -> kafka)
                : new AtLeastOnceSinkTask();
        InvocationHandler context = (proxy, method, args) -> {
            if (method.getName().equals("pluginMetrics")) {
                return metrics.as(method.getReturnType());
            }
            if (method.getName().equals("offset")) {
                seeks.put((TopicPartition) args[0], (Long) args[1]);
            }
            return method.getName().equals("errantRecordReporter") ? reporter : null;
        };
        Class<?>[] type = {SinkTaskContext.class};
        task.initialize((SinkTaskContext) Proxy.newProxyInstance(getClass().getClassLoader(), type, context));
        task.start(settings);
        partitions.forEach(p -> positions.put(p, kafka.committed(p).map(OffsetAndMetadata::offset).orElse(0L)));
        task.open(partitions);
    }

    /** Delivers at most so many messages of each partition, under the topic that a transform has given them. */
    void poll(int most) {
        positions.putAll(seeks);
        seeks.clear();
        List<SinkRecord> messages = new ArrayList<>();
        for (TopicPartition p : List.copyOf(positions.keySet())) {
            SimulatedKafka.Log log = kafka.log(p);
            long from = positions.get(p) > log.end ? log.first : positions.get(p); // as auto.offset.reset does
            for (long offset : log.messages.tailMap(from).keySet().stream().limit(most).toList()) {
                Object value = log.messages.get(offset);
                if (!FILTERED.equals(value)) {
                    messages.add(new SinkRecord("renamed", 77, null, null, null, value, 0, null,
                            TimestampType.NO_TIMESTAMP_TYPE, null, p.topic(), p.partition(), offset));
                }
                positions.put(p, offset + 1);
            }
        }
        delivered += messages.size();
        task.put(messages);
    }

    /** Reports whether the task has allowed a commit. */
    boolean commit() {
        Map<TopicPartition, OffsetAndMetadata> current = new HashMap<>();
        positions.forEach((p, offset) -> current.put(p, new OffsetAndMetadata(offset)));
        Map<TopicPartition, OffsetAndMetadata> allowed = task.preCommit(current);
        if (allowed.keySet().stream().anyMatch(p -> allowed.get(p).offset() > positions.get(p))) {
            throw new AssertionError("Connect would ignore the commit");
        }
        kafka.commits.putAll(allowed);
        return !allowed.isEmpty();
    }

    /** Takes a partition away. Its position stays, as Connect names it again in the commit of a task that ends. */
    void revoke(TopicPartition partition) {
        task.close(List.of(partition));
    }

    /** Runs until all messages are committed. */
    SinkWorker drain() {
        do {
            poll(Integer.MAX_VALUE);
        } while (!commit());
        return this;
    }

    /** Stores all messages, and does not commit. */
    SinkWorker store() {
        poll(Integer.MAX_VALUE);
        poll(0);
        return this;
    }

    /** Ends the task as a kill would: without a flush or a commit. */
    @Override
    public void close() {
        task.stop();
    }
}
