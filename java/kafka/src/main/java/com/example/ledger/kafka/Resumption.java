package com.example.ledger.kafka;

import com.example.ledger.kafka.Checkpoint.Mark;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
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
 * another record, and no batch            another producer stored it   nowhere, unless they were moved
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
        if (checkpoint.storedEnd() > 0 && checkpoint.number() != number) {
            throw new ConnectException(partition + " was stored with the number " + checkpoint.number()
                    + ", and another would store it again. Set it back in " + SinkSettings.TOPIC_NUMBERS);
        }
        long least = Long.MAX_VALUE;
        for (int i = 0; i < Math.max(lanes.size(), checkpoint.marks().size()); i++) {
            // A restore can take a set back to fewer partitions.
            long offset = i < lanes.size() ? offsetOf(lanes.get(i), checkpoint.mark(i)) : checkpoint.start();
            least = Math.min(least, offset);
        }
        return least;
    }

    /**
     * Is {@link #offset} for records that seem to have come without their producers, as by repartitioning. It is the
     * offset of one of them if Kafka still has that, so that its message can show whether they are from this topic.
     */
    long offsetOfMoved(long first) {
        LongSummaryStatistics committed = new LongSummaryStatistics();
        lanes.forEach(lane -> lane.stored().read(0, 0, checkpoint.offset(), r -> committed.accept(r.offset())));
        if (committed.getCount() == 0) {
            return checkpoint.storedEnd() == 0 ? checkpoint.offset() : checkpoint.start();
        }
        long last = committed.getMax();
        if (last + 1 == checkpoint.storedEnd()) {
            return last < first ? checkpoint.offset() : last;
        }
        // A restore has lost some, and may have taken each partition back to another offset.
        return Math.max(committed.getMin(), Math.min(first, last + 1));
    }

    /** Reports whether the start offset is yet to be applied. An operator repeats one by adding the batches. */
    boolean hasNewStart() {
        SinkSettings.Start given = settings.startOf(partition);
        // Earlier releases kept only the offset, as the start.
        boolean isKnown = checkpoint.skips().endingAt(given.offset()).isPresent()
                || (!checkpoint.marks().isEmpty() && checkpoint.start() == given.offset());
        return !isKnown || given.batches() == batches();
    }

    /** Returns the skips with that of the start offset, given where the partition would continue without any. */
    Skips skips(long next) {
        long to = settings.startOf(partition).offset();
        Optional<Skips.Range> known = checkpoint.skips().endingAt(to);
        Skips.Range range = known.orElse(new Skips.Range(to, to));
        if (hasNewStart()) {
            long unstored = lanes.stream().mapToLong(Lane::end).reduce(next, Math::max);
            range = new Skips.Range(Math.min(unstored, range.from()), to);
        } else if (range.isEmpty() && next < to) {
            throw new ConnectException(settings.stream + " lacks the offsets " + next + " to " + (to - 1) + " of "
                    + partition + ", and may once have had them. To store them, remove the partition from "
                    + SinkSettings.START_OFFSETS + ". To continue without them, give it " + entryFor(to));
        }
        return checkpoint.skips().with(range);
    }

    /** Returns the start offset with which an operator passes over all that is missing before an offset. */
    String entryFor(long offset) {
        boolean isUsed = settings.startOf(partition).offset() == offset
                || checkpoint.skips().endingAt(offset).isPresent();
        return partition.topic() + ":" + partition.partition() + ":" + offset + (isUsed ? "@" + batches() : "");
    }

    private long batches() {
        return lanes.stream().mapToLong(Lane::batches).sum();
    }

    ConnectException foreign() {
        return new ConnectException(settings.stream + " has records with the topic number " + number
                + " that the connector " + settings.connector + " has not stored from this " + partition
                + ". The topic was recreated, or another topic or connector has used the number. Give a renamed "
                + "connector its old name. To store this topic from its start, give it an unused number in "
                + SinkSettings.TOPIC_NUMBERS);
    }

    private long offsetOf(Lane lane, Mark mark) {
        if (lane.isForeign()) {
            throw foreign();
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
        long batches = batches();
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
