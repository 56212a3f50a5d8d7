package com.example.ledger.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The sink continues in a stream that the sink of release 6 has filled. Kafka has no commit, so only the stream's
 * producers and offsets tell where.
 */
@Timeout(180)
class FrozenSinkTest {
    private static final Path STORE = Path.of(System.getProperty("repository.root"),
            "cmd/ledgerctl/internal/compat/testdata/stores/745f641c-kafka.tar.gz");

    /** The number of messages in each partition of the topic. */
    private static final List<Long> ENDS = List.of(175L, 175L, 350L);

    private record Topic(String id) implements Topics {
        @Override
        public int partitions(String topic) {
            return 0;
        }

        @Override
        public void ping() {}

        @Override
        public String id(String topic) {
            return id;
        }

        @Override
        public long firstOffset(TopicPartition partition) {
            return 0;
        }

        @Override
        public long skipMarkers(TopicPartition partition, long offset) {
            return offset;
        }

        @Override
        public Optional<OffsetAndMetadata> committed(TopicPartition partition) {
            return Optional.empty();
        }

        @Override
        public void close() {}
    }

    @Test
    void continuesAfterEachPartitionsLastMessage(@TempDir Path home) throws Exception {
        Server server = new Server(home);
        try {
            server.kill();
            ProcessBuilder unpack = new ProcessBuilder("tar", "-xzf", STORE.toString(), "-C", home.toString());
            assertEquals(0, unpack.inheritIO().start().waitFor());
            server.start();
            Map<String, String> given = server.settings("fills", "name=frozen", "topics=fills",
                    "ledger.topic.numbers=fills:5", "consumer.override.isolation.level=read_committed",
                    "ledger.kafka.bootstrap.servers=127.0.0.1:1"); // Topic takes their place
            assertContinues(new SinkSettings(given), new Topic(Files.readString(home.resolve("topic-id"))));
        } finally {
            server.kill();
        }
    }

    private static void assertContinues(SinkSettings settings, Topic topic) {
        try (Destination destination = new Destination(settings, null, new Progress())) {
            for (int partition = 0; partition < ENDS.size(); partition++) {
                try (Feed feed = new Feed(settings, topic, destination, new TopicPartition("fills", partition))) {
                    assertEquals(ENDS.get(partition), feed.next(), "partition " + partition);
                }
            }
        }
    }
}
