package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Schema;
import com.example.ledger.SchemaChanges;
import java.math.BigDecimal;

/** The rules of docs/reference/values.md for a side and its quantity. A field is null unless it holds numbers. */
record Sides(Field side, Field quantity) {
    /** The side of a message that has none, because 0 is a purchase. */
    private static final long NONE = 2;

    static Sides of(Schema schema, SchemaChanges changes) {
        return new Sides(find("side", schema, changes), find("qty", schema, changes));
    }

    private static Field find(String original, Schema schema, SchemaChanges changes) {
        String name = schema.statedField(original).orElse(changes.renamed().getOrDefault(original, original));
        return schema.fields().stream().filter(f -> f.name().equals(name) && !f.isString() && !f.isId())
                .findAny().orElse(null);
    }

    /** Returns the side of a message that has none. A stream with its own codes refuses it unless it has one for it. */
    Object none(Schema schema) {
        return schema.statesWords(side) ? "none" : (Object) NONE;
    }

    /** Reports whether a side is given by name. Beside a number, a quantity keeps its sign. */
    static boolean isName(Object side) {
        return side instanceof String text && !text.isEmpty() && text.charAt(0) > '9';
    }

    /** Returns a quantity without its sign, which must agree with the side in the batch's only record. */
    Object magnitude(Object value, Batch batch) {
        Object positive = negated(value);
        if (positive == null) {
            return value;
        }
        if (!wordOf(batch).equals("sell")) {
            throw new IllegalArgumentException(quantity + ": a negative quantity means a sale, but the side does not");
        }
        return positive;
    }

    private String wordOf(Batch batch) {
        return batch.schema().word(side, batch.get(0, side)).orElse("");
    }

    /** Returns null unless a value is negative. A binary number keeps its type, which says how exact it is. */
    private static Object negated(Object value) {
        return switch (value) {
            case JsonText.Fraction fraction -> negated(fraction.number());
            case String text when text.matches("-[0.]*+[1-9].*") -> text.substring(1);
            case Float number when number < 0 -> Float.valueOf(-number);
            case Double number when number < 0 -> Double.valueOf(-number);
            case Number number when number.doubleValue() < 0 -> new BigDecimal(number.toString()).negate();
            case null, default -> null;
        };
    }
}
