package com.example.ledger;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** The names of sides and kinds, as docs/reference/values.md has them. */
final class Codes {
    // Begin of what TestConstants generates.
    private static final List<String> SIDES = List.of(
            "buy b bid bot bought cover buytocover buytoopen buytoclose",
            "sell s ask offer sld sold short ss sellshort shortsell sellshortexempt selltoopen selltoclose",
            "none");
    private static final List<String> KINDS = List.of(
            "",
            "limit",
            "reduce",
            "cancel",
            "ioc",
            "print",
            "market",
            "halt",
            "resume",
            "replace",
            "fok",
            "post-only postonly",
            "execute",
            "clear",
            "new",
            "reject",
            "expire",
            "pending",
            "memo");
    // End of what TestConstants generates.

    private static final Map<String, Map<String, Long>> BY_FIELD = Map.of("side", index(SIDES), "kind", index(KINDS));
    private static final Pattern INNER_SEPARATOR = Pattern.compile("(?<=.)[ _-](?=.)");

    /** The results of {@link #constants} for an enum, by field. */
    private static final ClassValue<Map<String, Map<Long, Object>>> READ_BACK = new ClassValue<>() {
        @Override
        protected Map<String, Map<Long, Object>> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private Codes() {}

    private static Map<String, Long> index(List<String> spellings) {
        Map<String, Long> codes = new HashMap<>();
        for (int i = 0; i < spellings.size(); i++) {
            long code = i;
            Pattern.compile("\\S+").matcher(spellings.get(i)).results().forEach(name -> codes.put(name.group(), code));
        }
        return codes;
    }

    static boolean applyTo(String field) {
        return BY_FIELD.containsKey(field);
    }

    /** Returns the code of a name in the field side or kind, or null. */
    static Long of(String field, String name) {
        Map<String, Long> codes = BY_FIELD.get(field);
        String lower = name.toLowerCase(Locale.ROOT);
        Long code = codes.get(lower);
        return code != null ? code : codes.get(INNER_SEPARATOR.matcher(lower).replaceAll(""));
    }

    /** Returns Ledger's own name for a code in the field side or kind, or null. */
    static String word(String field, long code) {
        List<String> all = field.equals("side") ? SIDES : KINDS;
        String spellings = code >= 0 && code < all.size() ? all.get((int) code) : "";
        return spellings.isEmpty() ? null : spellings.split(" ", 2)[0];
    }

    /** Returns the constant that is read for each code: that with Ledger's own name, or else the first. */
    static Map<Long, Object> constants(String field, Class<?> type) {
        Map<Long, Object> constants = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            String name = ((Enum<?>) constant).name();
            Long code = of(field, name);
            if (code == null) {
                continue; // an append refuses it
            }
            if (!constants.containsKey(code) || name.equalsIgnoreCase(word(field, code))) {
                constants.put(code, constant);
            }
        }
        if (constants.isEmpty()) {
            throw new IllegalArgumentException(
                    type.getSimpleName() + " has no " + field + " of Ledger; @Dict stores any name");
        }
        return constants;
    }

    /** Refuses a constant that would be read back as another one, as SELL_SHORT would be as SELL. */
    static void refuseSynonym(String field, Enum<?> constant) {
        Long code = applyTo(field) ? of(field, constant.name()) : null;
        if (code == null) {
            return;
        }
        Class<?> type = constant.getDeclaringClass();
        Object read = READ_BACK.get(type).computeIfAbsent(field, role -> constants(role, type)).get(code);
        if (!constant.equals(read)) {
            throw new IllegalArgumentException(constant.name() + " would be stored and read back as " + read
                    + ": append " + read + " and keep the difference in another field, or use @Dict in a new stream");
        }
    }
}
