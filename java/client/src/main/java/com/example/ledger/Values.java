package com.example.ledger;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.UUID;

/** The exact conversion between objects and what a field stores. */
final class Values {
    /** The longest text of a number. Parsing takes quadratic time. */
    private static final int DIGITS_MAX = 1000;

    private Values() {}

    /** Returns the integer that a number or time field stores for a value. */
    static long stored(Schema schema, Field field, Object value) {
        boolean isName = value instanceof CharSequence || value instanceof Enum;
        Meanings.Words words = isName ? schema.meanings.words().get(field.name()) : null;
        if (words != null) {
            if (value instanceof Enum<?> constant) {
                Codes.refuseSynonym(words.role(), constant);
            }
            String own = words.valueFor(words.spelled(text(value)));
            if (own == null && text(value).chars().noneMatch(Character::isDigit)) {
                throw unfit(value, "a number, or one of " + words.listed());
            }
            return field.stored(decimal(own == null ? value : own));
        }
        if (value == null && schema.nullOf(field).isPresent()) {
            return schema.nullOf(field).getAsLong();
        }
        if (isName && field.scale() == 0 && schema.meanings.unstatedRole(field) != null) {
            if (value instanceof Enum<?> constant) {
                Codes.refuseSynonym(field.name(), constant);
            }
            Long code = Codes.of(field.name(), text(value));
            if (code != null) {
                return code;
            }
            if (text(value).chars().noneMatch(Character::isDigit)) {
                throw unfit(value, "a number, or the name of a " + field.name());
            }
        }
        if (!field.isTime()) {
            return field.stored(decimal(value));
        }
        if (value instanceof Instant instant) {
            if (instant.equals(Instant.EPOCH) && field.offset != schema.time.offset) {
                throw new IllegalArgumentException(instant + " would be stored as 0, which means no time");
            }
            return schema.count(instant);
        }
        if (value == null && field.offset != schema.time.offset) {
            return 0;
        }
        if (value instanceof Long count) {
            return count;
        }
        throw unfit(value, "an Instant, or a Long in " + schema.unit());
    }

    /** Returns the string that a field stores for a text, which may be one of the stream's words. */
    static CharSequence string(Schema schema, Field field, CharSequence text) {
        Meanings.Words words = schema.meanings.words().get(field.name());
        return words == null ? text : words.stringFor(text.toString(), false);
    }

    static String string(Schema schema, Field field, Enum<?> constant) {
        Meanings.Words words = schema.meanings.words().get(field.name());
        if (words == null) {
            return constant.name();
        }
        String stored = words.stringFor(constant.name(), true);
        if (!stored.equals(constant.name())) {
            Codes.refuseSynonym(words.role(), constant);
        }
        return stored;
    }

    static BigDecimal decimal(Object value) {
        if (value instanceof BigDecimal decimal) {
            return decimal;
        }
        if (value instanceof Long || value instanceof Integer || value instanceof Short || value instanceof Byte) {
            return BigDecimal.valueOf(((Number) value).longValue());
        }
        if (value instanceof BigInteger integer) {
            return new BigDecimal(integer);
        }
        if (value instanceof Boolean flag) {
            return flag ? BigDecimal.ONE : BigDecimal.ZERO;
        }
        if (value instanceof CharSequence text && text.length() <= DIGITS_MAX) {
            try {
                return new BigDecimal(text.toString());
            } catch (NumberFormatException e) {
                throw new IllegalArgumentException(Texts.quote(text) + " is not a number", e);
            }
        }
        throw unfit(value, "an exact number, such as a Long or a BigDecimal");
    }

    static String text(Object value) {
        if (value == null) {
            return "";
        }
        if (value instanceof CharSequence || value instanceof UUID) {
            return value.toString();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name();
        }
        throw unfit(value, "text");
    }

    private static IllegalArgumentException unfit(Object value, String wanted) {
        String given = value == null ? "null" : "the " + value.getClass().getSimpleName() + " " + Texts.quote(value);
        return new IllegalArgumentException("it takes " + wanted + ", and not " + given);
    }

    /** Is the inverse of {@link #stored}. */
    static Object object(Schema schema, Field field, long stored) {
        if (schema.isNull(field, stored)) {
            return null;
        }
        if (field.isTime()) {
            boolean none = stored == 0 && field.offset != schema.time.offset;
            return none ? null : schema.instant(stored);
        }
        if (field.scale() != 0) {
            return field.decimal(stored);
        }
        if (field.isU64() && field.offset != schema.seq.offset) {
            return Json.unsigned(stored);
        }
        return stored;
    }
}
