package bench;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/** A sink that discards its messages. It has the rate of the worker and its converter. */
public final class Discarding extends SinkConnector {
    /** Its task. */
    public static final class Discarder extends SinkTask {
        @Override
        public String version() {
            return "1";
        }

        @Override
        public void start(Map<String, String> settings) {}

        @Override
        public void put(Collection<SinkRecord> messages) {}

        @Override
        public void stop() {}
    }

    @Override
    public String version() {
        return "1";
    }

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    @Override
    public void start(Map<String, String> settings) {}

    @Override
    public Class<? extends Task> taskClass() {
        return Discarder.class;
    }

    @Override
    public List<Map<String, String>> taskConfigs(int tasks) {
        return List.of(Map.of());
    }

    @Override
    public void stop() {}
}
