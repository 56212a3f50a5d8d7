package com.example.ledger.kafka;

import com.example.ledger.kafka.Checkpoint.Mark;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Decides where a Kafka partition is read again. The last record of each lane is the truth. The checkpoint only adds
 * what that cannot show, and counts only if the lane has not gone back behind it.
 *
 * <pre>
 * the lane has                            which means                  it continues at
 * a record, or no batch, up to its mark   nothing was lost             its end, or the checkpoint if that is later
 * a record, or no batch, before its mark  the stream was restored      its end, or the start
 * no record, and the batches of its mark  retention has dropped them   the checkpoint
 * no record, and other batches            nobody knows                 an offset that the operator gives
 * the record of its mark, and no batch    the producer was forgotten   as in the first row
 * another record, and no batch            another producer stored it   nowhere
 * </pre>
 */
final class Resumption {
    private final SinkSettings settings;
    private final TopicPartition partition;
    private final List<Lane> lanes;
    private final Checkpoint checkpoint;
    private final int number;

    Resumption(SinkSettings settings, TopicPartition partition, List<Lane> lanes, Checkpoint checkpoint) {
        this.settings = settings;
        this.partition = partition;
        this.lanes = lanes;
        this.checkpoint = checkpoint;
        number = settings.numberOf(partition.topic());
    }

    /** Returns the offset before which no lane lacks a message. */
    long offset() {
        boolean hasStored = checkpoint.marks().stream().anyMatch(mark -> mark.end() > 0);
        if (hasStored && checkpoint.number() != number) {
            throw new ConnectException(partition + " was stored with the number " + checkpoint.number()
                    + ", and another would store it again. Set it back in " + SinkSettings.TOPIC_NUMBERS);
        }
        long least = Long.MAX_VALUE;
        for (int i = 0; i < Math.max(lanes.size(), checkpoint.marks().size()); i++) {
            // A restore can take a set back to fewer partitions.
            long offset = i < lanes.size() ? offsetOf(lanes.get(i), checkpoint.mark(i)) : checkpoint.start();
            least = Math.min(least, offset);
        }
        return Math.max(least, settings.startOf(partition).offset());
    }

    private long offsetOf(Lane lane, Mark mark) {
        if (lane.isForeign()) {
            throw new ConnectException(settings.stream + " has records with the topic number " + number
                    + " that the connector " + settings.connector + " has not stored from this " + partition
                    + ". The topic was recreated, or another topic or connector has used the number. Give a renamed "
                    + "connector its old name. To store this topic from its start, give it an unused number in "
                    + SinkSettings.TOPIC_NUMBERS);
        }
        if (lane.lacksLastRecord()) {
            return offsetWithoutRecords(lane, mark);
        }
        if (lane.end() < mark.end()) {
            return lane.end() > 0 ? lane.end() : checkpoint.start();
        }
        boolean wasCommitted = !checkpoint.marks().isEmpty();
        return wasCommitted || lane.end() == 0 ? Math.max(lane.end(), checkpoint.offset()) : lane.end();
    }

    private long offsetWithoutRecords(Lane lane, Mark mark) {
        if (lane.batches() == mark.batches()) {
            lane.assumeEnd(mark.end());
            return checkpoint.offset();
        }
        long batches = lanes.stream().mapToLong(Lane::batches).sum();
        SinkSettings.Start given = settings.startOf(partition);
        if (given.batches() == batches) {
            lane.assumeEnd(given.offset());
            return given.offset();
        }
        throw new ConnectException(settings.stream + " no longer has the last record of " + partition
                + ", and Kafka has no commit from when it was stored. Find the first offset that was not stored, and "
                + "add " + partition.topic() + ":" + partition.partition() + ":OFFSET@" + batches + " to "
                + SinkSettings.START_OFFSETS);
    }
}
