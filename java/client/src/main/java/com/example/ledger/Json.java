package com.example.ledger;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/**
 * A JSON value. An absent member reads as its type's zero, because the server omits those. Malformed text and a value
 * of another type give an IllegalArgumentException.
 */
final class Json {
    static final Json ABSENT = new Json(null);

    private static final int DEPTH_MAX = 64;
    private static final int NUMBER_MAX = 40;

    private final Object value;

    private Json(Object value) {
        this.value = value;
    }

    static Json parse(String text) {
        Parser parser = new Parser(text);
        Object value = parser.value(0);
        parser.skipBlanks();
        if (parser.at < text.length()) {
            throw parser.malformed();
        }
        return new Json(value);
    }

    boolean exists() {
        return value != null;
    }

    Json get(String name) {
        return new Json(as(Map.class, Map.of()).get(name));
    }

    List<String> names() {
        Map<?, ?> members = as(Map.class, Map.of());
        return members.keySet().stream().map(String::valueOf).toList();
    }

    List<Json> items() {
        List<?> items = as(List.class, List.of());
        return items.stream().map(Json::new).toList();
    }

    String text() {
        return as(String.class, "");
    }

    boolean flag() {
        return as(Boolean.class, false);
    }

    /** Returns the 64 bits of a signed or unsigned integer. */
    long number() {
        BigDecimal number = as(BigDecimal.class, BigDecimal.ZERO);
        if (number.scale() != 0 || number.unscaledValue().bitLength() > Long.SIZE) {
            throw new IllegalArgumentException(number + " is not an integer of 64 bits");
        }
        return number.longValue();
    }

    /** Returns an ID, which is an array of 16 numbers. */
    byte[] id() {
        List<Json> items = items();
        byte[] id = new byte[16];
        if (items.size() != id.length) {
            throw new IllegalArgumentException("an ID has " + items.size() + " bytes");
        }
        for (int i = 0; i < id.length; i++) {
            id[i] = (byte) items.get(i).number();
        }
        return id;
    }

    private <T> T as(Class<T> type, T zero) {
        if (value != null && !type.isInstance(value)) {
            throw new IllegalArgumentException(Texts.quote(value) + " is not a " + type.getSimpleName());
        }
        return value == null ? zero : type.cast(value);
    }

    /** Returns an object that can be changed, from names and values. */
    static Map<String, Object> object(Object... pairs) {
        Map<String, Object> members = new LinkedHashMap<>();
        for (int i = 0; i < pairs.length; i += 2) {
            members.put((String) pairs[i], pairs[i + 1]);
        }
        return members;
    }

    static BigInteger unsigned(long bits) {
        BigInteger low = BigInteger.valueOf(bits & Long.MAX_VALUE);
        return bits < 0 ? low.setBit(63) : low;
    }

    /** Writes maps, lists, IDs, strings, numbers and booleans. It leaves out members that are null. */
    static String format(Object value) {
        if (value instanceof Map<?, ?> members) {
            StringJoiner out = new StringJoiner(",", "{", "}");
            members.forEach((name, member) -> {
                if (member != null) {
                    out.add(format(name) + ":" + format(member));
                }
            });
            return out.toString();
        }
        StringJoiner out = new StringJoiner(",", "[", "]");
        if (value instanceof List<?> items) {
            items.forEach(item -> out.add(format(item)));
            return out.toString();
        }
        if (value instanceof byte[] id) {
            for (byte b : id) {
                out.add(Integer.toString(b & 0xff));
            }
            return out.toString();
        }
        return value instanceof String text ? quoted(text) : value.toString();
    }

    private static String quoted(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }

    private static final class Parser {
        private final String text;
        private int at;

        Parser(String text) {
            this.text = text;
        }

        Object value(int depth) {
            if (depth > DEPTH_MAX) {
                throw malformed();
            } else if (take("{")) {
                return members(depth);
            } else if (take("[")) {
                return items(depth);
            } else if (take("\"")) {
                return string();
            } else if (take("true")) {
                return true;
            } else if (take("false")) {
                return false;
            }
            return take("null") ? null : number();
        }

        private Map<String, Object> members(int depth) {
            Map<String, Object> members = new LinkedHashMap<>();
            while (!take("}")) {
                if (!members.isEmpty()) {
                    expect(",");
                }
                expect("\"");
                String name = string();
                expect(":");
                members.put(name, value(depth + 1));
            }
            return members;
        }

        private List<Object> items(int depth) {
            List<Object> items = new ArrayList<>();
            while (!take("]")) {
                if (!items.isEmpty()) {
                    expect(",");
                }
                items.add(value(depth + 1));
            }
            return items;
        }

        private String string() {
            StringBuilder out = new StringBuilder();
            for (char c = next(); c != '"'; c = next()) {
                out.append(c == '\\' ? escape() : c);
            }
            return out.toString();
        }

        private char escape() {
            char c = next();
            if (c == 'u') {
                return (char) HexFormat.fromHexDigits(new String(new char[] {next(), next(), next(), next()}));
            }
            int index = "\"\\/bfnrt".indexOf(c);
            if (index < 0) {
                throw malformed();
            }
            return "\"\\/\b\f\n\r\t".charAt(index);
        }

        private BigDecimal number() {
            int start = at;
            while (at < text.length() && "+-.0123456789eE".indexOf(text.charAt(at)) >= 0) {
                at++;
            }
            if (at == start || at - start > NUMBER_MAX) {
                throw malformed();
            }
            return new BigDecimal(text.substring(start, at));
        }

        private char next() {
            if (at == text.length()) {
                throw malformed();
            }
            return text.charAt(at++);
        }

        void skipBlanks() {
            while (at < text.length() && " \t\r\n".indexOf(text.charAt(at)) >= 0) {
                at++;
            }
        }

        private boolean take(String token) {
            skipBlanks();
            if (!text.startsWith(token, at)) {
                return false;
            }
            at += token.length();
            return true;
        }

        private void expect(String token) {
            if (!take(token)) {
                throw malformed();
            }
        }

        IllegalArgumentException malformed() {
            return new IllegalArgumentException("malformed JSON at character " + at);
        }
    }
}
