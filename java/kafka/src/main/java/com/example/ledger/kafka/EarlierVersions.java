package com.example.ledger.kafka;

import com.example.ledger.Field;
import com.example.ledger.Schema;
import com.example.ledger.SchemaChanges;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Lets messages that were made for an earlier version of the schema fill the newest, as old programs' records do. */
final class EarlierVersions {
    // All names are those in messages.
    private final Map<String, String> renamed = new HashMap<>();
    private final Set<String> retired = new HashSet<>();
    /** The values of the fields that a message may lack. */
    private final Map<String, Object> defaults = new HashMap<>();
    private final Set<String> nullable = new HashSet<>();

    EarlierVersions(SinkSettings settings, Schema schema, SchemaChanges changes) {
        changes.renamed().forEach((old, now) -> renamed.put(old, settings.nameInMessages(schema.field(now))));
        renamed.keySet().removeAll(settings.ignored);
        retired.addAll(changes.absent());
        Sides sides = Sides.of(schema, changes);
        for (Field field : settings.filledFields(schema)) {
            String name = settings.nameInMessages(field);
            renamed.remove(name);
            retired.remove(name);
            boolean wasOptional = settings.optional.stream().map(changes.renamed()::get).anyMatch(field.name()::equals);
            if (wasOptional || settings.optional.contains(field.name()) || settings.optional.contains("*")) {
                nullable.add(name);
            }
            long unscaled = changes.defaults().getOrDefault(field.name(), 0L);
            if (schema.nullOf(field).isPresent()) { // a null stays one, and only a missing member has a default
                nullable.remove(name);
                if (changes.defaults().containsKey(field.name())) {
                    defaults.put(name, valueOf(field, unscaled));
                }
            } else if (field.equals(sides.side()) && nullable.contains(name) && unscaled == 0) {
                defaults.put(name, sides.none(schema));
            } else if (wasOptional || changes.defaults().containsKey(field.name())) {
                defaults.put(name, valueOf(field, unscaled));
            }
        }
    }

    private static Object valueOf(Field field, long unscaled) {
        if (field.isId() || field.isString()) {
            return "";
        }
        if (field.isTime()) {
            return new Times.Stored(unscaled);
        }
        String digits = field.kind().equals("u64") ? Long.toUnsignedString(unscaled) : Long.toString(unscaled);
        return new BigDecimal(new BigInteger(digits), field.scale());
    }

    /** Returns the name that a member of a message has in the newest version. */
    String newestName(String name) {
        return renamed.getOrDefault(name, name);
    }

    /** Returns the members of a message as the newest version names them. */
    Map<?, ?> update(Map<?, ?> members) {
        if (renamed.isEmpty() && retired.isEmpty() && defaults.isEmpty()) {
            return members;
        }
        Map<Object, Object> updated = new HashMap<>(members);
        updated.keySet().removeAll(retired);
        renamed.forEach((old, now) -> {
            if (updated.containsKey(old) && !updated.containsKey(now)) { // with both names, the message is refused
                updated.put(now, updated.remove(old));
            }
        });
        defaults.forEach((name, value) -> {
            if (!updated.containsKey(name) || nullable.contains(name)) {
                updated.putIfAbsent(name, value);
            }
        });
        return updated;
    }
}
