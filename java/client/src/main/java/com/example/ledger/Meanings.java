package com.example.ledger;

import java.math.BigInteger;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * What a stream states, in the names of one version: see "Meanings" in docs/spec/wire.md. What it leaves unstated
 * has the names of {@link Codes}.
 *
 * @param roles the field of each stated role, which is empty if no field has it
 * @param words by field
 * @param nulls the stored value that means absent, by field
 * @param required whether a program that ignores them would misread the stream
 */
record Meanings(Map<String, String> roles, Map<String, Words> words, Map<String, Long> nulls, boolean required) {
    static final Meanings NONE = new Meanings(Map.of(), Map.of(), Map.of(), false);

    /** The stated values of a side, a kind or a status. A value is a decimal integer, or else a string. */
    record Words(String role, boolean standard, boolean strings, SortedMap<String, String> byValue) {
        /** Returns the word that a name spells, whether or not a value has it. */
        String spelled(String name) {
            Long code = Codes.applyTo(role) ? Codes.of(role, name) : null;
            if (code != null) {
                return Codes.word(role, code);
            }
            return name.toLowerCase(Locale.ROOT).replace("canceled", "cancelled");
        }

        /** Returns the stream's value for a word, or null. */
        String valueFor(String word) {
            if (standard) {
                Long code = Codes.of(role, word);
                return code == null ? null : code.toString();
            }
            List<String> values = byValue.keySet().stream().filter(value -> byValue.get(value).equals(word)).toList();
            if (values.size() > 1) {
                throw new IllegalArgumentException(
                        word + " may be " + String.join(" or ", values) + ": write the value");
            }
            return values.isEmpty() ? null : values.get(0);
        }

        /** Returns the stream's string for a word, and any other text as it is. */
        String stringFor(String text, boolean inAnySpelling) {
            if (!strings || byValue.containsKey(text)) {
                return text;
            }
            String value = valueFor(inAnySpelling ? spelled(text) : text);
            return value == null ? text : value;
        }

        String listed() {
            return String.join(", ", new TreeSet<>(byValue.values()));
        }
    }

    /** Returns those in the result of the operation open, for a schema. */
    static Meanings of(Json opened, Schema schema) {
        Json all = opened.get("meanings");
        Map<String, String> roles = new TreeMap<>();
        for (String role : all.get("roles").names()) {
            if (all.get("roles").get(role).get("stated").flag()) {
                roles.put(role, all.get("roles").get(role).get("field").text());
            }
        }
        Map<String, Words> words = new TreeMap<>();
        for (String field : all.get("codes").names()) {
            if (all.get("codes").get(field).get("stated").flag()) {
                words.put(field, wordsOf(all.get("codes").get(field)));
            }
        }
        Map<String, Long> nulls = new TreeMap<>();
        for (String field : all.get("nulls").names()) {
            long stored = new BigInteger(all.get("nulls").get(field).text()).longValue();
            if (stored != 0 || !schema.field(field).isTime()) { // which needs no statement
                nulls.put(field, stored);
            }
        }
        return new Meanings(roles, words, nulls, opened.get("stated").get("required").flag());
    }

    private static Words wordsOf(Json codes) {
        SortedMap<String, String> byValue = new TreeMap<>();
        codes.get("words").names().forEach(value -> byValue.put(value, codes.get("words").get(value).text()));
        return new Words(codes.get("role").text(), codes.get("standard").flag(), codes.get("strings").flag(), byValue);
    }

    /** Returns the role by which a field has Ledger's own codes without a statement, or null. */
    String unstatedRole(Field field) {
        String name = field.name();
        boolean isUnstated = !words.containsKey(name) && roles.getOrDefault(name, name).equals(name);
        return isUnstated && Codes.applyTo(name) ? name : null;
    }

    /** Returns a text that differs if the same values would be stored differently. */
    String encoding() {
        return required ? words + " " + nulls : "";
    }
}
