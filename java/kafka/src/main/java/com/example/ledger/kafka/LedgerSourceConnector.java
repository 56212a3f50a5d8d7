package com.example.ledger.kafka;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;

/** Sends the records of a stream or partition set to a topic. */
public final class LedgerSourceConnector extends SourceConnector {
    private Map<String, String> given;

    /** Called by Connect. */
    public LedgerSourceConnector() {}

    @Override
    public String version() {
        return Settings.VERSION;
    }

    @Override
    public ConfigDef config() {
        return SourceSettings.definition();
    }

    @Override
    public Config validate(Map<String, String> settings) {
        return Settings.validate(config(), settings, SourceSettings::new);
    }

    @Override
    public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) {
        return ExactlyOnceSupport.SUPPORTED;
    }

    @Override
    public void start(Map<String, String> settings) {
        given = settings;
    }

    @Override
    public Class<? extends Task> taskClass() {
        return LedgerSourceTask.class;
    }

    /** The tasks find their partitions themselves, so a set can grow without a rebalance. */
    @Override
    public List<Map<String, String>> taskConfigs(int tasks) {
        List<Map<String, String>> all = new ArrayList<>();
        for (int i = 0; i < tasks; i++) {
            Map<String, String> own = new HashMap<>(given);
            own.put(LedgerSourceTask.INDEX, Integer.toString(i));
            own.put(LedgerSourceTask.COUNT, Integer.toString(tasks));
            all.add(own);
        }
        return all;
    }

    @Override
    public boolean alterOffsets(Map<String, String> settings, Map<Map<String, ?>, Map<String, ?>> offsets) {
        offsets.forEach((partition, offset) -> {
            if (offset != null) {
                SourceOffsets.checkPartition(partition, new SourceSettings(settings).stream);
                SourceOffsets.parse(offset);
            }
        });
        return true;
    }

    @Override
    public void stop() {}
}
