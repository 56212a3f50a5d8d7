package com.example.ledger.kafka;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkConnector;

/** Stores the messages of topics in a stream or partition set. */
public final class LedgerSinkConnector extends SinkConnector {
    private final Function<SinkSettings, Topics> askKafka;

    private Map<String, String> given;
    private boolean exactlyOnce = true;

    /** Called by Connect. */
    public LedgerSinkConnector() {
        this(Brokers::new);
    }

    LedgerSinkConnector(Function<SinkSettings, Topics> askKafka) {
        this.askKafka = askKafka;
    }

    @Override
    public String version() {
        return Settings.VERSION;
    }

    @Override
    public ConfigDef config() {
        return SinkSettings.definition();
    }

    @Override
    public Config validate(Map<String, String> settings) {
        return Settings.validate(config(), settings, this::parseAndPing);
    }

    /** A task would wait for wrong brokers without end. */
    private SinkSettings parseAndPing(Map<String, String> settings) {
        SinkSettings parsed = new SinkSettings(settings);
        if (parsed.exactlyOnce) {
            try (Topics topics = askKafka.apply(parsed)) {
                topics.ping();
                parsed.countPartitions(topics);
            } catch (Settings.Refused e) {
                throw e;
            } catch (KafkaException e) {
                throw new Settings.Refused(SinkSettings.BROKERS, Objects.toString(e.getCause(), e.getMessage()));
            }
        }
        return parsed;
    }

    @Override
    public void start(Map<String, String> settings) {
        exactlyOnce = new SinkSettings(settings).exactlyOnce;
        given = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return exactlyOnce ? ExactlyOnceSinkTask.class : AtLeastOnceSinkTask.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int tasks) {
        return Collections.nCopies(tasks, given);
    }

    /** Allows only deleting offsets, since the tasks would ignore any that Connect's API sets. */
    @Override
    public boolean alterOffsets(Map<String, String> settings, Map<TopicPartition, Long> offsets) {
        if (new SinkSettings(settings).exactlyOnce && offsets.values().stream().anyMatch(Objects::nonNull)) {
            throw new ConnectException(
                    "the stream has the offsets. To skip messages, use " + SinkSettings.START_OFFSETS);
        }
        return true;
    }

    @Override
    public void stop() {}
}
