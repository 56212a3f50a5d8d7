package com.example.ledger;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * The range that a scan has yet to read in each partition. Unlike a sequence number, a cursor lets a resumed scan
 * detect that a restore or a power loss has replaced records. A cursor's text is the same as in Go and Python. This
 * class is immutable.
 */
public final class Cursor {
    // Each partition has a span of these words. The first six are in the order of a step.
    static final int LINEAGE = 2;
    static final int NEXT = 3;
    static final int END = 4;
    static final int HORIZON = 5;
    static final int SESSION = 6;
    private static final int WORDS = 7;

    private static final int WITH_HORIZONS = 1 << 31;

    // A reader changes its own cursors, so that a step allocates nothing. Callers get copies.
    private long[] words;

    Cursor(int spans) {
        words = new long[spans * WORDS];
    }

    /**
     * {@return the cursor that a text stands for}
     *
     * @param text the result of {@link #toString}
     */
    public static Cursor parse(String text) {
        try {
            return of(Json.parse(text));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(Texts.quote(text) + " is not a cursor: " + e.getMessage(), e);
        }
    }

    static Cursor of(Json json) {
        List<Json> spans = json.items();
        if (spans.isEmpty()) {
            throw new IllegalArgumentException("it has no position");
        }
        Cursor cursor = new Cursor(spans.size());
        for (int i = 0; i < spans.size(); i++) {
            Json next = spans.get(i).get("next");
            if (!next.get("Seq").exists() || !next.get("Lineage").exists() || !spans.get(i).get("end").exists()) {
                throw new IllegalArgumentException("a position is incomplete");
            }
            cursor.setStream(i, next.get("Stream").id());
            cursor.set(i, LINEAGE, next.get("Lineage").number());
            cursor.set(i, NEXT, next.get("Seq").number());
            cursor.set(i, END, spans.get(i).get("end").number());
            Json horizon = spans.get(i).get("horizon");
            cursor.set(i, HORIZON, (horizon.exists() ? horizon : next.get("Horizon")).number());
            cursor.set(i, SESSION, next.get("Session").number());
        }
        return cursor;
    }

    /** {@return the number of partitions, or 1 for a plain stream} */
    public int size() {
        return words.length / WORDS;
    }

    /**
     * {@return the first sequence number that remains}
     *
     * @param partition its index, or 0 for a plain stream
     */
    public long next(int partition) {
        return get(partition, NEXT);
    }

    /**
     * {@return the sequence number at which the scan ends, or for a following scan the end that it has seen}
     *
     * @param partition its index, or 0 for a plain stream
     */
    public long end(int partition) {
        return get(partition, END);
    }

    long get(int span, int word) {
        return words[span * WORDS + word];
    }

    void set(int span, int word, long value) {
        words[span * WORDS + word] = value;
    }

    void setStream(int span, byte[] id) {
        Bytes bytes = new Bytes().add(id);
        set(span, 0, bytes.getLong(0));
        set(span, 1, bytes.getLong(8));
    }

    Cursor copy() {
        Cursor copy = new Cursor(0);
        copy.words = words.clone();
        return copy;
    }

    /** Takes the spans of a step and the sessions that hold for it, and returns the offset after the spans. */
    int readStep(Bytes step, int start, Bytes sessions) {
        int spans = step.getInt(start) & ~WITH_HORIZONS;
        int present = (step.getInt(start) & WITH_HORIZONS) == 0 ? HORIZON : HORIZON + 1;
        if (spans != size()) {
            words = new long[Math.min(spans, step.size()) * WORDS];
        }
        int at = start + 8;
        for (int span = 0; span < spans; span++) {
            set(span, HORIZON, 0);
            for (int word = 0; word < present; word++) {
                set(span, word, step.getLong(at));
                at += 8;
            }
            set(span, SESSION, 8 * span < sessions.size() ? sessions.getLong(8 * span) : 0);
        }
        return at;
    }

    /** Reports whether both are of the same run of each partition's writer, within which codes keep their strings. */
    boolean hasSameWriters(Cursor other) {
        for (int span = 0; span < Math.min(size(), other.size()); span++) {
            if (get(span, LINEAGE) != other.get(span, LINEAGE) || get(span, SESSION) != other.get(span, SESSION)) {
                return false;
            }
        }
        return true;
    }

    /** Reports whether both have the same partitions, writers and horizons, so that their steps can be one. */
    boolean continues(Cursor other) {
        boolean same = size() == other.size() && hasSameWriters(other);
        for (int span = 0; same && span < size(); span++) {
            same = get(span, HORIZON) == other.get(span, HORIZON);
        }
        return same;
    }

    List<Object> toJson() {
        List<Object> spans = new ArrayList<>();
        for (int i = 0; i < size(); i++) {
            byte[] stream = new Bytes().addLong(get(i, 0)).addLong(get(i, 1)).copy(0, 16);
            Map<String, Object> next = Json.object("Stream", stream, "Lineage", Json.unsigned(get(i, LINEAGE)),
                    "Seq", Json.unsigned(next(i)), "Session", unlessZero(get(i, SESSION)));
            spans.add(Json.object("next", next, "end", Json.unsigned(end(i)), "horizon", unlessZero(get(i, HORIZON))));
        }
        return spans;
    }

    private static Object unlessZero(long word) {
        return word == 0 ? null : Json.unsigned(word);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Cursor cursor && Arrays.equals(words, cursor.words);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(words);
    }

    /** {@return the cursor as one line of JSON} */
    @Override
    public String toString() {
        return Json.format(toJson());
    }
}
