package com.example.ledger;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Selects records. All limits that are set apply together. It is immutable: each method returns a changed copy.
 *
 * <pre>{@code Scan.all().since(open).where("sym == ? && qty > ?", symbol, 100).follow()}</pre>
 */
public final class Scan {
    private static final Scan ALL = new Scan(Map.of(), Set.of());

    /** The words that the filter compares with integer parameters. */
    final Set<String> besideIntegers;

    private final Map<String, Object> settings; // by their names in a request

    private Scan(Map<String, Object> settings, Set<String> besideIntegers) {
        this.besideIntegers = besideIntegers;
        this.settings = settings;
    }

    /** {@return a scan of all records that exist when it starts, by sequence number} A set is merged by ts. */
    public static Scan all() {
        return ALL;
    }

    private Scan with(String name, Object value) {
        Map<String, Object> changed = new LinkedHashMap<>(settings);
        changed.put(name, Objects.requireNonNull(value, name));
        return new Scan(changed, besideIntegers);
    }

    private Scan withCount(String name, long value, long least) {
        if (value < least) {
            throw new IllegalArgumentException(name + " is " + value + ", and must be at least " + least);
        }
        return with(name, value);
    }

    /**
     * {@return this scan with a start} It needs a plain stream or one partition.
     *
     * @param seq the first sequence number
     */
    public Scan from(long seq) {
        return withCount("from", seq, 0);
    }

    /**
     * {@return this scan with an end} It needs a plain stream or one partition.
     *
     * @param seq the sequence number after the last
     */
    public Scan to(long seq) {
        return withCount("to", seq, 0);
    }

    /**
     * {@return this scan without earlier records}
     *
     * @param time the earliest ts that is included
     */
    public Scan since(Instant time) {
        return with("since", time);
    }

    Scan sinceStored(long time) {
        return with("since", time);
    }

    Scan untilStored(long time) {
        return with("until", time);
    }

    /**
     * {@return this scan without later records}
     *
     * @param time the first ts that is left out
     */
    public Scan until(Instant time) {
        return with("until", time);
    }

    /**
     * {@return this scan with a filter, in addition to any that it has}
     *
     * @param condition text such as {@code sym == ? && qty > 100}
     * @param parameters as for {@link Conditions#fill}. Use them for all text that comes from outside.
     */
    public Scan where(String condition, Object... parameters) {
        Scan filtered = whereText(Conditions.fill(condition, parameters));
        Set<String> words = Conditions.besideIntegers(condition, parameters);
        words.addAll(besideIntegers);
        return new Scan(filtered.settings, words);
    }

    Scan whereText(String condition) {
        Object earlier = settings.get("where");
        return with("where", earlier == null ? condition : "(" + earlier + ") && (" + condition + ")");
    }

    /**
     * {@return this scan, starting near the end}
     *
     * @param records how many of the last matching records to read. With 0, follow() returns only new records.
     */
    public Scan last(long records) {
        return withCount("last", records, 0);
    }

    /**
     * {@return this scan, ending early}
     *
     * @param records the maximum number of records; at least 1
     */
    public Scan limit(long records) {
        return withCount("limit", records, 1);
    }

    /** {@return this scan, from the newest record to the oldest} */
    public Scan reverse() {
        return with("reverse", true);
    }

    /** {@return this scan, continued with new records and new partitions until its reader is closed} */
    public Scan follow() {
        return with("follow", true);
    }

    /**
     * {@return this scan with the net records, after busts and corrections} It cannot be combined with {@link #follow}.
     */
    public Scan net() {
        return with("amendments", "apply");
    }

    /** {@return this scan without the warning that it has busts or corrections} */
    public Scan ignoreAmendments() {
        return with("amendments", "ignore");
    }

    /**
     * {@return this scan, continuing an earlier scan} The cursor replaces {@link #from}, {@link #to} and {@link #last}.
     * Give the filters again.
     *
     * @param cursor where the earlier scan stopped
     */
    public Scan resume(Cursor cursor) {
        return with("resume", cursor);
    }

    boolean isReverse() {
        return settings.containsKey("reverse");
    }

    boolean follows() {
        return settings.containsKey("follow");
    }

    boolean isNet() {
        return "apply".equals(settings.get("amendments"));
    }

    long recordLimit() {
        return (Long) settings.getOrDefault("limit", Long.MAX_VALUE);
    }

    boolean hasOnly(Set<String> names) {
        return names.containsAll(settings.keySet());
    }

    /** Refuses what the server would ignore, or could not continue on another connection. */
    void check(Target target) {
        boolean resumes = settings.containsKey("resume");
        if (resumes && List.of("from", "to", "last").stream().anyMatch(settings::containsKey)) {
            throw new IllegalArgumentException("a cursor has its own range: leave out from, to and last");
        }
        if (isNet() && target.isPartition()) {
            throw new IllegalArgumentException("an amendment can be in any partition: read the net records of the set");
        }
        if (isNet() && isReverse() && resumes) {
            throw new IllegalArgumentException("a reverse cursor lacks the end of its amendments: start a new scan");
        }
    }

    /** Returns the member scan of a Call. Unless the cursor is null, the scan continues there. */
    Map<String, Object> request(Schema schema, Cursor cursor) {
        Map<String, Object> request = new LinkedHashMap<>(settings);
        if (cursor != null) {
            request.keySet().removeAll(Set.of("from", "to", "last"));
            request.put("resume", cursor);
        }
        request.replaceAll((name, value) -> value instanceof Instant time ? (Object) schema.countAtLeast(time) : value);
        request.replaceAll((name, value) -> value instanceof Cursor at ? at.toJson() : value);
        return request;
    }
}
