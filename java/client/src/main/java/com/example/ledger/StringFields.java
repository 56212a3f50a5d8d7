package com.example.ledger;

import java.lang.System.Logger.Level;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Finds out which fields hold strings. A field that was empty when its stream was opened counts as one for numbers, but
 * may yet get its first string. So the server is asked again at its first value. It is thread safe.
 */
final class StringFields {
    /** The fields for numbers that have turned out to hold strings. */
    final Set<Field> gained = new CopyOnWriteArraySet<>();
    /** The names of the fields for numbers. The server refuses a number that it would take for a string's code. */
    final String numbers;

    private final Set<Field> used = new CopyOnWriteArraySet<>();
    private volatile Field[] unproven;

    StringFields(Schema schema) {
        unproven = schema.fields().stream()
                .filter(f -> !f.isString() && !f.isId() && !f.isTime() && f.scale() == 0).toArray(Field[]::new);
        numbers = String.join(",", Arrays.stream(unproven).map(Field::name).toList());
    }

    /** Returns the names of the fields that hold strings now. */
    static Set<String> ask(Connection c, Target target, long maxStaleness) {
        Map<String, Object> request = target.read("dictionary", maxStaleness);
        request.put("brief", true);
        Json dictionary = c.value(request);
        Set<String> names = new HashSet<>();
        dictionary.get("fields").names().forEach(field -> names.add(target.nameOf(field)));
        dictionary.get("omitted").names().forEach(field -> names.add(target.nameOf(field)));
        dictionary.get("declared").items().forEach(field -> names.add(target.nameOf(field.text())));
        return names;
    }

    /** Notes the fields that have their first value in a batch. It needs no connection. */
    void notice(Batch batch) {
        for (Field field : unproven) {
            if (isUsed(field, batch)) {
                used.add(field);
                unproven = Arrays.stream(unproven).filter(other -> !other.equals(field)).toArray(Field[]::new);
            }
        }
    }

    boolean isSettled() {
        return used.isEmpty();
    }

    /** Asks about the fields that were noticed. The warning is for readers. */
    void settle(Connection c, Target target, long maxStaleness) {
        if (isSettled()) {
            return;
        }
        List<Field> asked = List.copyOf(used);
        Set<String> strings = Set.of();
        try {
            strings = ask(c, target, maxStaleness);
        } catch (LedgerException e) {
            if (e.refusal() == null || e.refusal().isTransient()) { // a gateway may lack the role read
                throw e;
            }
        }
        for (Field field : asked) {
            if (strings.contains(field.name()) && gained.add(field)) {
                Nodes.LOG.log(Level.WARNING, "{0} has strings in {1} now, and its numbers stand for those: "
                        + "open the stream again", target.name, field.name());
            }
            used.remove(field);
        }
    }

    private static boolean isUsed(Field field, Batch batch) {
        for (int record = 0; record < batch.size(); record++) {
            if (batch.bits(record, field) != 0) {
                return true;
            }
        }
        return false;
    }
}
