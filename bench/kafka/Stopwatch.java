package bench;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.transforms.Transformation;

/** A transform that prints a line at the first message and at the last, so that a task's start is not measured. */
public final class Stopwatch implements Transformation<SinkRecord> {
    private long messages;
    private long seen;

    @Override
    public ConfigDef config() {
        return new ConfigDef();
    }

    @Override
    public void configure(Map<String, ?> settings) {
        messages = Long.parseLong(settings.get("messages").toString());
    }

    @Override
    public SinkRecord apply(SinkRecord message) {
        seen++;
        if (seen == 1 || seen == messages) {
            System.out.println("=");
        }
        return message;
    }

    @Override
    public void close() {}
}
