package com.example.ledger;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Puts values into the text of a condition. Prefer {@link LedgerStream#fill}, which knows the fields. */
public final class Conditions {
    private static final int SCALE_MAX = 1000;
    private static final Pattern QUOTED = Pattern.compile("'[^']*'?|\"[^\"]*\"?");
    private static final Pattern BOUNDS = Pattern.compile("(?is)\\bbetween\\b(.*?)\\band\\b");
    private static final Pattern LOGICAL = Pattern.compile("(?i)&&|\\|\\||\\b(?:and|or)\\b");
    private static final Pattern PLACE = Pattern.compile("(?:[*/]\\s*)?\\?(?:\\s*[*/])?");
    private static final Pattern WORD = Pattern.compile("\\w+");

    private Conditions() {}

    /**
     * {@return a condition in which each ? outside quotes is replaced by the next parameter} A parameter is always one
     * value or one list, whatever it contains.
     *
     * @param condition text such as {@code client in ? && qty > ?}
     * @param parameters strings, exact numbers, UUIDs, enums, instants, durations, or collections of those. An
     *     integer counts whole units, so pass a long with {@code @Scale(2)} as {@code BigDecimal.valueOf(px, 2)}.
     */
    public static String fill(String condition, Object... parameters) {
        StringBuilder out = new StringBuilder();
        char quote = 0; // of the string that is being copied
        int used = 0;
        for (int i = 0; i < condition.length(); i++) {
            char c = condition.charAt(i);
            if (quote == 0 && c == '?') {
                // The blanks keep a parameter from joining its neighbours.
                out.append(' ').append(used < parameters.length ? parameter(parameters[used]) : "").append(' ');
                used++;
                continue;
            }
            if (quote == 0 && (c == '"' || c == '\'')) {
                quote = c;
            } else if (c == quote) {
                quote = 0;
            }
            out.append(c);
        }
        if (used != parameters.length) {
            throw new IllegalArgumentException("the condition takes " + used
                    + " parameters, one for each ? outside quotes, and has got " + parameters.length);
        }
        return out.toString();
    }

    /** Returns the words of the comparisons with an integer parameter, in a condition that fill has accepted. */
    static Set<String> besideIntegers(String condition, Object... parameters) {
        Set<String> words = new HashSet<>();
        String bare = BOUNDS.matcher(QUOTED.matcher(condition).replaceAll(" ")).replaceAll(" $1 ");
        int used = 0;
        for (String comparison : LOGICAL.split(bare, -1)) {
            boolean hasInteger = false;
            for (Matcher place = PLACE.matcher(comparison); place.find(); used++) {
                boolean isFactor = place.group().length() > 1;
                hasInteger |= !isFactor && dependsOnScale(parameters[used]);
            }
            if (hasInteger) {
                WORD.matcher(comparison).results().forEach(word -> words.add(word.group()));
            }
        }
        return words;
    }

    private static boolean dependsOnScale(Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream().anyMatch(Conditions::dependsOnScale);
        }
        return value instanceof Number number && !(value instanceof BigDecimal) && number.longValue() != 0;
    }

    private static String parameter(Object value) {
        if (value instanceof Collection<?> items) {
            return items.stream().map(Conditions::literal).collect(Collectors.joining(",", "[", "]"));
        }
        return literal(value);
    }

    static String literal(Object value) {
        if (value == null) {
            throw new IllegalArgumentException("a parameter is null");
        }
        if (value instanceof Duration span) {
            return span.toNanos() + "ns";
        }
        if (value instanceof Number || value instanceof Boolean) {
            BigDecimal number = Values.decimal(value);
            if (Math.abs((long) number.scale()) > SCALE_MAX) {
                throw new IllegalArgumentException("the parameter " + Texts.quote(number) + " is out of range");
            }
            return number.toPlainString();
        }
        return quoted(value instanceof Instant ? value.toString() : Values.text(value));
    }

    /** Literals have no escapes, so a string that fits in no quotes is written in hexadecimal. */
    private static String quoted(String text) {
        if (text.indexOf('\'') < 0) {
            return '\'' + text + '\'';
        }
        if (text.indexOf('"') < 0) {
            return '"' + text + '"';
        }
        return "x'" + HexFormat.of().formatHex(Texts.utf8(text)) + "'";
    }
}
