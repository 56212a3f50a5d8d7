package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import com.example.ledger.Target.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Creates a stream, chooses the version of its schema, and finds out which fields hold strings. */
final class Opener {
    private final Nodes nodes;
    private final String name;
    private final Schema wanted;
    private final boolean anyUnit;

    /** Without a wanted schema, the newest version is chosen. */
    Opener(Nodes nodes, String name, Schema wanted, boolean anyUnit) {
        this.nodes = nodes;
        this.name = name;
        this.wanted = wanted;
        this.anyUnit = anyUnit;
    }

    Target open() {
        Target newest = nodes.run(c -> Target.open(c, name));
        Target chosen = wanted == null ? newest : newest.in(choose(newest.versions));
        Set<String> stored = stringFields(chosen);
        Meanings meanings = nodes.run(chosen::meanings);
        meanings.words().forEach((field, words) -> {
            if (words.strings() && !chosen.schema.field(field).isId()) { // also before its first string
                stored.add(field);
            }
        });
        List<Field.Spec> specs = new ArrayList<>();
        for (Field field : chosen.schema.fields()) {
            boolean asked = wanted != null && wanted.field(field.name()).isString();
            specs.add(field.spec().withDict(asked || stored.contains(field.name())));
        }
        return chosen.in(new Version(new Schema(chosen.schema.unit(), specs, meanings), chosen.version.names()));
    }

    /** beforeCreating may refuse a new stream. */
    Target ensure(StreamOptions options, Runnable beforeCreating) {
        Target target;
        try {
            target = open();
        } catch (LedgerException e) {
            if (e.reason() != Reason.NOT_FOUND || name.contains("@")) {
                throw e;
            }
            beforeCreating.run();
            create(options);
            target = open();
        }
        checkFixed(target, options);
        declareStrings(target);
        return target;
    }

    private void create(StreamOptions options) {
        Map<String, Object> config = new LinkedHashMap<>(options.config);
        config.put("schema", wanted.toJson());
        try {
            nodes.run(c -> c.value(Json.object("op", "create", "name", name, "config", config)));
        } catch (LedgerException e) {
            if (e.code() != Wire.EXISTS) { // another program, or an earlier attempt, has created it
                throw e;
            }
        }
    }

    private Version choose(List<Version> versions) {
        for (int i = versions.size() - 1; i >= 0; i--) {
            if (differences(versions.get(i).schema()).isEmpty()) {
                return versions.get(i);
            }
        }
        throw mismatch(String.join("; ", differences(versions.getLast().schema())));
    }

    /** The order of the fields does not count. */
    private List<String> differences(Schema version) {
        List<String> found = new ArrayList<>();
        if (!anyUnit && version.unit() != wanted.unit()) {
            found.add("its times are in " + version.unit() + ", and not in " + wanted.unit());
        }
        for (Field field : wanted.fields()) {
            Field.Spec spec = field.spec().withDict(false);
            if (!version.has(field.name())) {
                found.add("it lacks " + spec + ", which ledgerctl alter --add can add");
            } else if (!version.field(field.name()).spec().equals(spec)) {
                found.add("it has " + version.field(field.name()) + ", and not " + spec);
            }
        }
        version.fields().stream().filter(f -> !wanted.has(f.name())).forEach(f -> found.add("it also has " + f));
        return found;
    }

    private LedgerException mismatch(String what) {
        return new LedgerException(Reason.SCHEMA_MISMATCH, name + " does not match: " + what);
    }

    private Set<String> stringFields(Target target) {
        Set<String> names = new HashSet<>();
        ifAllowed(() -> names.addAll(nodes.run(c -> StringFields.ask(c, target, 0))));
        return names;
    }

    /** Compares the settings that a program relies on, and that cannot be altered. */
    private void checkFixed(Target target, StreamOptions options) {
        Object key = options.config.get("key");
        if (key != null && !target.isPartition() && !target.nameOf(key.toString()).equals(target.key())) {
            throw mismatch("it is not partitioned by " + key);
        }
        if (options.config.containsKey("append_time")) {
            ifAllowed(() -> {
                if (!nodes.run(target.members().get(0)::config).get("append_time").flag()) {
                    throw mismatch("it was created without the append time");
                }
            });
        }
    }

    /**
     * Lets filters and other writers know the string fields before the first record. A stream that has records is left
     * alone, so that a wrong annotation cannot change what its numbers mean.
     */
    private void declareStrings(Target target) {
        if (target.schema.strings.length == 0) {
            return;
        }
        ifAllowed(() -> nodes.run(c -> {
            Cursor range = Scanner.rangeOf(c, target, Scan.all().limit(1).ignoreAmendments());
            if (IntStream.range(0, range.size()).allMatch(i -> range.next(i) >= range.end(i))) {
                for (Field field : target.schema.strings) {
                    Symbols.intern(c, target, field, List.of());
                }
            }
            return null;
        }));
    }

    /** A gateway may have only the role append, and a reader only read and a follower's address. */
    private static void ifAllowed(Runnable step) {
        try {
            step.run();
        } catch (LedgerException e) {
            if (e.reason() != Reason.ACCESS && e.reason() != Reason.NOT_LEADER) {
                throw e;
            }
        }
    }
}
