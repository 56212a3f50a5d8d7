package com.example.ledger;

import static com.example.ledger.KeyTable.NEVER;

import com.example.ledger.LedgerException.Reason;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Consumer;

/**
 * A producer's share of the check for repeated keys: its own keys, and those that were stored when it opened. The
 * server checks those that other writers have stored since, and those that retention has saved. One thread at a time
 * may use it.
 *
 * <p>A lookup in the stream takes far longer than an append, so two generations of hashes remember the window. The
 * stream is asked only about a key whose hash is known, or whose window reaches back beyond the hashes.
 */
final class UniqueKeys {
    private static final int GENERATION_MAX = 1 << 20;
    private static final int GENERATION_MIN = 4096; // so that a short window does not start one with every batch
    private static final int LOOKUP_MAX = 4096;
    private static final int EXCUSE_AFTER = 256; // lookups

    private final Nodes nodes;
    private final Target target;
    private final Key key;
    private final List<String> fields;
    private final long window; // in the stream's unit; 0 is no limit
    private final boolean allowGaps;
    private final List<Target> parts = new ArrayList<>(); // that may have the producer's keys

    private KeyTable newer = new KeyTable();
    private KeyTable older = new KeyTable();
    private boolean stamps; // the stream sets ts
    private long forgotten = NEVER; // records with a ts up to this may be in neither generation
    private long unseen = NEVER; // records with a ts up to this were gone before the producer opened
    private boolean tiered; // there is a window, and a bucket
    private boolean warnedOfLookups;
    private boolean bypassed; // records in the bucket were not read, because the server has their saved keys
    private Excuse excuse; // may be null
    private int lookups; // since one was asked for

    /** Says that the stream has no record with a ts in (after, forgotten]. It lasts a second, to notice a restore. */
    private record Excuse(long after, long forgotten, long gone, long deadline) {}

    /** The result of the Call keys. */
    private record Survey(long from, long before, long gone) {}

    private UniqueKeys(Nodes nodes, Target target, ProducerOptions options) {
        this.nodes = nodes;
        this.target = target;
        key = new Key(target, options.unique);
        fields = options.unique;
        window = options.windowIn(target.schema);
        allowGaps = options.allowGaps;
    }

    /** Returns null if the options ask for no check. */
    static UniqueKeys of(Nodes nodes, Target target, ProducerOptions options) {
        if (!options.unique.isEmpty()) {
            return new UniqueKeys(nodes, target, options);
        }
        if (options.window != 0 || options.allowGaps) {
            throw new IllegalArgumentException("window and allowGaps need a unique key");
        }
        return null;
    }

    /** Reads the keys of the window that ends with the last record. */
    void load() {
        Json config = nodes.run(target::config);
        stamps = window != 0 && config.get("append_time").flag();
        tiered = window != 0 && config.get("tier").exists();
        checkSettings(config);
        findParts();
        long expired = expiredBy(target.schema.countAtLeast(Instant.now()));
        parts.forEach(part -> load(part, afterBucket(part, expired)));
        unseen = goneUntil(expired); // last, so that it covers what was deleted meanwhile
    }

    /** Refuses a stream whose settings would remove keys that the check needs. */
    private void checkSettings(Json config) {
        Json compaction = config.get("compaction");
        boolean keepsEachKey = compaction.exists() && !compaction.get("tombstone").exists() && fields.size() == 1
                && key.has(compaction.get("key").text());
        if (compaction.exists() && !keepsEachKey) {
            refuse("cannot know the keys of records that compaction removes; use a stream without compaction");
        }
        boolean drops = !config.get("retention").names().isEmpty() && !config.get("tier").exists();
        if (window == 0 && drops) {
            refuse("needs a window, because retention drops this stream's records; set one");
        }
    }

    /** Adds the partitions from which keys have moved when the set grew. They move only to new partitions. */
    private void findParts() {
        parts.add(target);
        if (!target.isPartition()) {
            return;
        }
        int at = target.name.lastIndexOf('@');
        int index = Integer.parseInt(target.name.substring(at + 1));
        Target set = nodes.run(c -> Target.open(c, target.name.substring(0, at))).in(target.version);
        if (!key.has(set.key())) {
            refuse("lacks the field by which the set is partitioned, so two partitions could store one key; add it");
            return;
        }
        long earlier = set.earlierCounts().stream().filter(count -> count <= index).reduce(0L, Math::max);
        parts.addAll(set.parts.subList(0, (int) earlier));
    }

    /** Returns a scan that has all records after a time, and needs no bucket if those are on the disk. */
    private Scan afterBucket(Target part, long after) {
        if (!tiered) {
            return Scan.all();
        }
        Survey survey = survey(part, after);
        forgotten = Math.max(forgotten, survey.before());
        bypassed |= survey.from() != 0;
        return survey.from() == 0 ? Scan.all() : Scan.all().from(survey.from());
    }

    private void load(Target part, Scan all) {
        List<Long> last = new ArrayList<>();
        read(part, all.reverse().limit(1), batch -> last.add(batch.time(0)));
        if (last.isEmpty()) {
            return;
        }
        if (window == 0) {
            forgotten = Long.MAX_VALUE;
            return;
        }
        long expired = expiredBy(last.get(0));
        int room = GENERATION_MAX / parts.size();
        long[] oldest = {0};
        long records = read(part, all.sinceStored(expired + 1).reverse().limit(room), batch -> {
            use(batch);
            oldest[0] = batch.seq(batch.size() - 1);
        });
        forgotten = Math.max(forgotten, expired);
        if (records == room) { // with a bound on the times of the rest, the lookups end when retention has dropped it
            boolean later = hasAny(part, all.to(oldest[0]).sinceStored(newer.latest + 1));
            forgotten = later ? Long.MAX_VALUE : Math.max(forgotten, newer.latest);
        }
    }

    private boolean hasAny(Target part, Scan scan) {
        return read(part, scan.limit(1), batch -> {}) > 0;
    }

    /** Reports whether retention has dropped all forgotten records after a time, so that the server checks them. */
    private boolean isExcused(long after) {
        if (excuse != null) {
            // The saved keys that a late batch needs may expire at any time. Half a window is left for clock skew.
            boolean late = after < expiredBy(target.schema.countAtLeast(Instant.now()) - window / 2);
            boolean covers = after >= excuse.after() && forgotten == excuse.forgotten();
            if (!late && covers && Waits.left(excuse.deadline()) > 0) {
                return true;
            }
        } else if (++lookups < EXCUSE_AFTER) {
            return false;
        }
        excuse = null;
        lookups = 0;
        if (forgotten != Long.MAX_VALUE && parts.stream().noneMatch(part -> hasForgotten(part, after))) {
            excuse = new Excuse(after, forgotten, goneUntil(after), Waits.after(Waits.SECOND));
        } else if (!warnedOfLookups && newer.size() + older.size() >= GENERATION_MAX) {
            warnedOfLookups = true;
            warn("has more records inside its window than a producer remembers, so each batch costs a lookup");
        }
        return excuse != null;
    }

    private boolean hasForgotten(Target part, long after) {
        return hasAny(part, afterBucket(part, after).sinceStored(after).untilStored(Math.max(after, forgotten) + 1));
    }

    /** Returns the latest ts whose key a record at a time may use again. */
    private long expiredBy(long time) {
        return window == 0 || time < NEVER + window ? NEVER : time - window;
    }

    /** Notes the keys of a batch that is about to be sent, or refuses it. settle makes earlier batches visible. */
    void admit(Batch batch, Runnable settle) {
        if (isCrowded()) {
            settle.run();
            rotate();
        }
        long now = stamps ? target.schema.countAtLeast(Instant.now()) : 0;
        boolean known = false;
        int earliest = -1;
        for (int record = 0; record < batch.size(); record++) {
            if (stamps) { // about what the stream will store, whatever the caller has put there
                batch.rows.setLong(batch.offsetOf(record, target.schema.time), now);
            }
            if (key.isIn(batch, record)) {
                long hash = key.hash(batch, record);
                known |= newer.has(hash) || older.has(hash);
                newer.add(hash);
                earliest = earliest < 0 || batch.time(record) < batch.time(earliest) ? record : earliest;
            }
        }
        if (earliest < 0) {
            return;
        }
        if (known) {
            settle.run();
        }
        long expired = expiredBy(batch.time(earliest));
        long gone = NEVER;
        // Saved keys are kept for two windows. A record that is later than one may need those that only the bucket has.
        boolean needsBucket = bypassed && batch.time(earliest) < expiredBy(target.schema.countAtLeast(Instant.now()));
        boolean unsure = needsBucket || expired < forgotten;
        if (unsure && !known && window != 0 && isExcused(expired)) {
            gone = excuse.gone();
        } else if (known || unsure) {
            gone = lookUp(batch, expired);
        }
        long unknowable = Math.max(unseen, needsBucket ? gone : Math.min(gone, forgotten));
        if (!allowGaps && expired < unknowable) {
            throw keysGone(earliest);
        }
        use(batch);
    }

    private boolean isCrowded() {
        boolean spansWindow = window != 0 && newer.earliest <= expiredBy(newer.latest);
        return newer.size() >= GENERATION_MAX || (newer.size() >= GENERATION_MIN && spansWindow);
    }

    private void rotate() {
        KeyTable emptied = older;
        forgotten = Math.max(forgotten, emptied.latest);
        emptied.clear();
        older = newer;
        newer = emptied;
    }

    private void use(Batch batch) {
        for (int record = 0; record < batch.size(); record++) {
            if (key.isIn(batch, record)) {
                newer.use(key.hash(batch, record), batch.time(record));
            }
        }
    }

    /**
     * Compares the keys of a batch with each other, and with the stored records after a time. It returns the latest ts
     * of the records that are gone.
     */
    private long lookUp(Batch batch, long after) {
        Map<List<String>, Long> latest = new HashMap<>();
        for (int start = 0; start < batch.size(); start += LOOKUP_MAX) {
            String ids = idsOf(batch, start);
            parts.forEach(part -> read(part, afterBucket(part, after).sinceStored(after).whereText(ids), found -> {
                for (int record = 0; record < found.size(); record++) {
                    latest.merge(key.value(found, record), found.time(record), Math::max);
                }
            }));
        }
        long gone = window == 0 && allowGaps ? NEVER : goneUntil(after);
        for (int record = 0; record < batch.size(); record++) {
            if (!key.isIn(batch, record)) {
                continue;
            }
            long expired = expiredBy(batch.time(record));
            List<String> value = key.value(batch, record);
            if (latest.getOrDefault(value, NEVER) > expired) {
                String message = "record " + record + " of the batch repeats " + key.describe(batch, record);
                throw new DuplicateKeyException(record, message);
            }
            long hash = key.hash(batch, record);
            long remembered = Math.max(newer.lastUse(hash), older.lastUse(hash));
            if (remembered > expired && remembered <= gone) { // only the hash is left of its record
                throw keysGone(record);
            }
            latest.merge(value, batch.time(record), Math::max);
        }
        return gone;
    }

    private String idsOf(Batch batch, int start) {
        StringJoiner condition = new StringJoiner(",", key.id.name() + " in [", "]");
        for (int record = start; record < Math.min(batch.size(), start + LOOKUP_MAX); record++) {
            if (key.isIn(batch, record)) {
                condition.add(key.literal(batch, record));
            }
        }
        return condition.toString();
    }

    /** Passes over gaps, which goneUntil accounts for. It returns the number of records. */
    private long read(Target part, Scan scan, Consumer<Batch> visit) {
        long records = 0;
        try (StreamReader<?> reader = StreamReader.open(new Scanner(nodes, part, scan.ignoreAmendments(), 0), null)) {
            while (true) {
                try {
                    Batch batch = reader.next();
                    if (batch == null) {
                        return records;
                    }
                    records += batch.size();
                    visit.accept(batch);
                } catch (GapException e) {
                    // The reader goes on after the gap.
                }
            }
        }
    }

    private long goneUntil(long after) {
        long latest = NEVER;
        for (Target part : parts) {
            latest = Math.max(latest, survey(part, after).gone());
        }
        return latest;
    }

    private Survey survey(Target part, long after) {
        Map<String, Object> request = part.read("keys", 0);
        request.put("fields", window == 0 ? List.of() : fields); // without a window, no saved key is checked
        request.put("after", after);
        Json found = nodes.run(c -> c.value(request));
        long gone = Math.max(Long.parseLong(found.get("gone").text()), Long.parseLong(found.get("unsaved").text()));
        return new Survey(found.get("from").number(), Long.parseLong(found.get("before").text()), gone);
    }

    private void refuse(String why) {
        if (!allowGaps) {
            throw new IllegalArgumentException(
                    target.name + ": the unique key " + why + ", or accept repeats with allowGaps");
        }
    }

    private void warn(String what) {
        Nodes.LOG.log(Level.WARNING, "{0}: the unique key {1}", target.name, what);
    }

    private static LedgerException keysGone(int record) {
        return new LedgerException(Reason.KEYS_GONE, "record " + record + " of the batch cannot be checked, because "
                + "records inside its window are gone: restore them, set a shorter window, or use allowGaps");
    }
}
