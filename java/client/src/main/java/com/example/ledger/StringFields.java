package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds out which fields hold strings. A field that was empty when its stream was opened counts as one for numbers, but
 * may yet get its first string. So the server is asked again when a reader meets its first value. It is thread safe.
 */
final class StringFields {
    private volatile Field[] unproven;

    StringFields(Schema schema) {
        unproven = schema.fields().stream()
                .filter(f -> !f.isString() && !f.isId() && !f.isTime() && f.scale() == 0).toArray(Field[]::new);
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

    /** Refuses records whose codes would be taken for numbers. */
    void check(Connection c, Target target, Batch batch, long maxStaleness) {
        Set<String> strings = null;
        for (Field field : unproven) {
            if (!isUsed(field, batch)) {
                continue;
            }
            if (strings == null) {
                strings = ask(c, target, maxStaleness);
            }
            if (strings.contains(field.name())) {
                throw new LedgerException(Reason.SCHEMA_MISMATCH,
                        target.name + " has strings in " + field.name() + " now: open the stream again");
            }
            unproven = Arrays.stream(unproven).filter(other -> !other.equals(field)).toArray(Field[]::new);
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
