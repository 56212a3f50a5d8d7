package com.example.ledger.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;

/** The messages that cannot be stored. */
final class DeadLetters {
    private final ErrantRecordReporter reporter; // null unless the connector has errors.* settings
    private final List<Future<Void>> unconfirmed = new ArrayList<>();

    DeadLetters(ErrantRecordReporter reporter) {
        this.reporter = reporter;
    }

    /** Passes a message to Connect, or throws a DataException if the task must stop at it. */
    void add(SinkRecord message, String reason) {
        DataException refusal = new DataException(message.originalTopic() + "-" + message.originalKafkaPartition()
                + ", offset " + message.originalKafkaOffset() + ": " + reason);
        if (reporter == null) {
            throw refusal;
        }
        try {
            unconfirmed.add(reporter.report(message, refusal));
        } catch (ConnectException notTolerated) {
            refusal.addSuppressed(notTolerated);
            throw refusal;
        }
    }

    /** Waits until Kafka has them. Once a later message is stored, no task would read them again. */
    void await() {
        try {
            for (Future<Void> letter : unconfirmed) {
                letter.get();
            }
        } catch (InterruptedException e) {
            throw Failures.interrupted(e);
        } catch (ExecutionException e) {
            throw new ConnectException("cannot write a dead letter", e.getCause());
        }
        unconfirmed.clear();
    }
}
