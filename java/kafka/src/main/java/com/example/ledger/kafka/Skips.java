package com.example.ledger.kafka;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The offsets that ledger.start.offsets has passed over, oldest first. Kafka's commit keeps them, because the setting
 * alone would also pass over the stored messages before them once a restore has lost those.
 */
record Skips(List<Range> ranges) {
    static final Skips NONE = new Skips(List.of());

    /** It is empty if the setting was first seen when the partition was already past it. */
    record Range(long from, long to) {
        boolean isEmpty() {
            return from >= to;
        }
    }

    static Skips parse(String word) {
        List<Range> ranges = new ArrayList<>();
        for (String range : word.split(",", -1)) {
            String[] ends = range.split("-", -1);
            ranges.add(new Range(Long.parseLong(ends[0]), Long.parseLong(ends[1])));
        }
        return new Skips(ranges);
    }

    /** Returns one word with the newest ranges that fit a length. The messages of the others would be read again. */
    String text(int lengthMax) {
        String word = "";
        for (int i = ranges.size() - 1; i >= 0; i--) {
            String longer = ranges.get(i).from + "-" + ranges.get(i).to + (word.isEmpty() ? "" : "," + word);
            if (longer.length() > lengthMax) {
                break;
            }
            word = longer;
        }
        return word;
    }

    Optional<Range> endingAt(long offset) {
        return ranges.stream().filter(range -> range.to == offset).findFirst();
    }

    /** Makes a range the newest. An empty one is kept only while its setting is in force. */
    Skips with(Range newest) {
        List<Range> kept = new ArrayList<>(ranges);
        kept.removeIf(range -> range.isEmpty() || range.to == newest.to);
        if (newest.to > 0) {
            kept.add(newest);
        }
        return new Skips(kept);
    }

    /** Returns the first offset from one on that is not skipped. */
    long pass(long offset) {
        for (Range range : ranges) {
            if (range.from <= offset && offset < range.to) {
                return pass(range.to);
            }
        }
        return offset;
    }
}
