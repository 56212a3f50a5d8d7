package com.example.ledger.kafka;

import com.example.ledger.Batch;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;

/** Stores the messages of a put before it returns, and leaves the offsets to Connect. */
public final class AtLeastOnceSinkTask extends SinkTask {
    private final Progress progress = new Progress();
    private SinkSettings settings;
    private Destination destination; // null while disconnected

    /** Called by Connect. */
    public AtLeastOnceSinkTask() {}

    @Override
    public String version() {
        return Settings.VERSION;
    }

    @Override
    public void start(Map<String, String> given) {
        settings = new SinkSettings(given);
        progress.publish(context);
    }

    @Override
    public void put(Collection<SinkRecord> messages) {
        try {
            if (destination == null) {
                destination = new Destination(settings, context.errantRecordReporter(), progress);
            }
            destination.write(List.copyOf(messages), new Appender());
        } catch (RuntimeException e) {
            stop();
            if (!Failures.passesForSink(e)) {
                throw e;
            }
            context.timeout(Failures.PAUSE.toMillis());
            throw new RetriableException(e.getMessage(), e);
        }
    }

    @Override
    public void stop() {
        if (destination != null) {
            destination.close();
            destination = null;
        }
    }

    private final class Appender implements Destination.Writer {
        private final Batch batch = destination.stream.newBatch();

        @Override
        public boolean has(SinkRecord message) {
            return false;
        }

        @Override
        public void mark(SinkRecord message, Batch converted) {}

        @Override
        public void add(SinkRecord message, Batch from, int record, int partition) {
            batch.add(from, record);
        }

        @Override
        public void send() {
            if (batch.size() > 0) {
                destination.stream.appendByKey(batch);
                progress.stored(batch.size());
                batch.clear();
            }
        }

        @Override
        public void flush() {} // send has waited
    }
}
