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
 * @param skips in one word after the marks, which earlier releases ignore
 */
record Checkpoint(String subject, int number, long start, long offset, List<Mark> marks, Skips skips) {
    /** So many marks fit the 4,096 characters that a broker accepts by default. */
    static final int LANES_MAX = 128;

    private static final String VERSION = "ledger1";
    private static final int METADATA_MAX = 4096;
    private static final int MARKS_AT = 4;
    private static final int RADIX = 36; // of the marks, to make them short

    /**
     * The state of a lane.
     *
     * @param batches how many it has stored
     * @param end the offset after its last message
     * @param seq the record of that message, or -1
     */
    record Mark(long batches, long end, long seq) {
        static final Mark EMPTY = new Mark(0, 0, -1);

        static Mark parse(String batches, String end, String seq) {
            return new Mark(Long.parseLong(batches, RADIX), Long.parseLong(end, RADIX), Long.parseLong(seq, RADIX));
        }

        String text() {
            return Long.toString(batches, RADIX) + " " + Long.toString(end, RADIX) + " " + Long.toString(seq, RADIX);
        }
    }

    /** Returns nothing for a commit that is of another subject, or was not made by exactly-once delivery. */
    static Optional<Checkpoint> parse(OffsetAndMetadata commit, String subject) {
        return parse(commit).filter(checkpoint -> checkpoint.subject.equals(subject));
    }

    static Optional<Checkpoint> parse(OffsetAndMetadata commit) {
        String[] words = commit.metadata().split(" ", -1);
        if (words.length < MARKS_AT || !words[0].equals(VERSION)) {
            return Optional.empty();
        }
        List<Mark> marks = new ArrayList<>();
        for (int i = MARKS_AT; i + 2 < words.length; i += 3) {
            marks.add(Mark.parse(words[i], words[i + 1], words[i + 2]));
        }
        int number = Integer.parseInt(words[2]);
        Skips skips = words.length > MARKS_AT + 3 * marks.size() ? Skips.parse(words[words.length - 1]) : Skips.NONE;
        return Optional.of(new Checkpoint(words[1], number, Long.parseLong(words[3]), commit.offset(), marks, skips));
    }

    OffsetAndMetadata toCommit() {
        StringBuilder text = new StringBuilder(VERSION + " " + subject + " " + number + " " + start);
        marks.forEach(mark -> text.append(' ').append(mark.text()));
        String skipped = skips.text(METADATA_MAX - text.length() - 1);
        if (!skipped.isEmpty()) {
            text.append(' ').append(skipped);
        }
        return new OffsetAndMetadata(offset, text.toString());
    }

    /** Returns the offset after the last message that was stored, or 0. */
    long storedEnd() {
        return marks.stream().mapToLong(Mark::end).max().orElse(0);
    }

    /** Returns the mark of a lane, which may have been added since. */
    Mark mark(int lane) {
        return lane < marks.size() ? marks.get(lane) : Mark.EMPTY;
    }
}
