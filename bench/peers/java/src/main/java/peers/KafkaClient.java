package peers;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.agrona.concurrent.UnsafeBuffer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Idempotent producers for one partition, with acks=all. Each fill is a message without a key or headers. */
final class KafkaClient extends Client {
    private final String servers;
    private final short nodes;
    private final Admin admin;
    private final Producer<byte[], byte[]> prompt;
    private final Producer<byte[], byte[]> batching;
    private final UnsafeBuffer fill = new UnsafeBuffer(new byte[Fills.WIDTH]); // a send copies it
    private int topics;
    private TopicPartition partition;
    private Future<RecordMetadata> newest;
    private long checked;

    KafkaClient(String servers, short nodes) {
        this.servers = servers;
        this.nodes = nodes;
        admin = Admin.create(settings(Map.of()));
        prompt = producer(0, 16 << 10);
        batching = producer(5, 256 << 10);
    }

    private Map<String, Object> settings(Map<String, Object> own) {
        Map<String, Object> all = new HashMap<>(own);
        all.put("bootstrap.servers", servers);
        all.put("enable.metrics.push", false);
        all.put("send.buffer.bytes", -1); // the kernel sizes them, as it does for Ledger
        all.put("receive.buffer.bytes", -1);
        return all;
    }

    private Producer<byte[], byte[]> producer(int lingerMillis, int batchBytes) {
        Map<String, Object> own =
                Map.of("enable.idempotence", true, "acks", "all", "linger.ms", lingerMillis, "batch.size", batchBytes);
        return new KafkaProducer<>(settings(own), new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    void create(boolean synced) throws Exception {
        Map<String, String> config = new HashMap<>();
        config.put("min.insync.replicas", nodes == 1 ? "1" : "2");
        if (synced) {
            config.put("flush.messages", "1");
        }
        topics++;
        partition = new TopicPartition("fills" + topics, 0);
        sent = 0;
        checked = 0;
        NewTopic topic = new NewTopic(partition.topic(), 1, nodes).configs(config);
        retry(() -> admin.createTopics(List.of(topic)).all()); // until all brokers have joined
        retry(() -> admin.listOffsets(Map.of(partition, OffsetSpec.latest())).all()); // until one of them leads
        prompt.partitionsFor(partition.topic());
        batching.partitionsFor(partition.topic());
    }

    private static void retry(Supplier<Future<?>> request) throws InterruptedException {
        long began = System.nanoTime();
        while (true) {
            try {
                request.get().get();
                return;
            } catch (ExecutionException notYet) {
                System.err.println("trying again: " + notYet.getCause());
                checkPatience(began);
                Thread.sleep(100);
            }
        }
    }

    private void send(Producer<byte[], byte[]> producer) {
        Fills.put(fill, 0, sent, 1, 0);
        sent++;
        newest = producer.send(new ProducerRecord<>(partition.topic(), 0, null, fill.byteArray()));
    }

    /** The producer has no call for a batch, and makes its own. */
    @Override
    void sendMany(int batch) {
        for (int i = 0; i < Fills.BATCH_MAX; i++) {
            send(batching);
        }
    }

    @Override
    void flush() throws Exception {
        batching.flush();
        newest.get();
    }

    @Override
    void sendAndWait() throws Exception {
        send(prompt);
        newest.get();
    }

    @Override
    void check() {
        Map<String, Object> own = Map.of("enable.auto.commit", false, "max.poll.records", 10_000);
        ByteArrayDeserializer bytes = new ByteArrayDeserializer();
        try (Consumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings(own), bytes, bytes)) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, checked);
            UnsafeBuffer value = new UnsafeBuffer();
            for (long began = System.nanoTime(); checked < sent; checkPatience(began)) {
                for (ConsumerRecord<byte[], byte[]> message : consumer.poll(Duration.ofSeconds(1))) {
                    value.wrap(message.value());
                    Fills.check(value, 0, checked);
                    checked++;
                }
            }
        }
    }
}
