package com.example.ledger.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * An offset that is committed to Kafka, with the state of the stream at that time in its metadata. It says: while the
 * stream has these marks or later ones, no message before the offset remains to be stored.
 *
 * @param subject the topic's ID and the stream's name
 * @param number the topic's number
 * @param start the offset at which the connector first read the partition
 * @param marks by lane
 */
record Checkpoint(String subject, int number, long start, long offset, List<Mark> marks) {
    /** So many marks fit the 4,096 characters that a broker accepts by default. */
    static final int LANES_MAX = 128;

    private static final String VERSION = "ledger1";
    private static final int MARKS_AT = 4;

    /** The state of a lane: how many batches it has stored, and the offset after its last message. */
    record Mark(long batches, long end) {
        static final Mark EMPTY = new Mark(0, 0);
    }

    /** Returns nothing for a commit that is of another subject, or was not made by exactly-once delivery. */
    static Optional<Checkpoint> parse(OffsetAndMetadata commit, String subject) {
        String[] words = commit.metadata().split(" ", -1);
        if (words.length < MARKS_AT || !words[0].equals(VERSION) || !words[1].equals(subject)) {
            return Optional.empty();
        }
        List<Mark> marks = new ArrayList<>();
        for (int i = MARKS_AT; i + 1 < words.length; i += 2) {
            marks.add(new Mark(Long.parseLong(words[i]), Long.parseLong(words[i + 1])));
        }
        int number = Integer.parseInt(words[2]);
        return Optional.of(new Checkpoint(subject, number, Long.parseLong(words[3]), commit.offset(), marks));
    }

    OffsetAndMetadata toCommit() {
        StringBuilder text = new StringBuilder(VERSION + " " + subject + " " + number + " " + start);
        marks.forEach(mark -> text.append(' ').append(mark.batches).append(' ').append(mark.end));
        return new OffsetAndMetadata(offset, text.toString());
    }

    /** Returns the mark of a lane, which may have been added since. */
    Mark mark(int lane) {
        return lane < marks.size() ? marks.get(lane) : Mark.EMPTY;
    }
}
