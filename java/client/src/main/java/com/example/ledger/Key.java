package com.example.ledger;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/** The one or two fields of a unique key. The last is its ID. */
final class Key {
    final Field id;

    private final Field[] fields;

    Key(Target target, List<String> names) {
        fields = names.stream().map(name -> target.schema.field(target.nameOf(name))).toArray(Field[]::new);
        id = fields[fields.length - 1];
        boolean twice = fields.length == 2 && fields[0].offset == id.offset;
        if (twice || Arrays.stream(fields).anyMatch(field -> field.isTime() || field.name().equals("seq"))) {
            throw new IllegalArgumentException("a unique key has ID or integer fields, each once, and not " + names);
        }
        if (id.isString()) {
            throw new IllegalArgumentException(id + " holds dictionary strings; store a unique key as an ID");
        }
    }

    boolean has(String name) {
        return Arrays.stream(fields).anyMatch(field -> field.name().equals(name));
    }

    boolean isIn(Batch batch, int record) {
        for (int word = 0; word < id.size; word += 8) {
            if (word(batch, record, id, word) != 0) {
                return true;
            }
        }
        return false;
    }

    private static long word(Batch batch, int record, Field field, int offset) {
        return field.isId() ? batch.rows.getLong(batch.offsetOf(record, field) + offset) : batch.bits(record, field);
    }

    /** Returns a number other than 0. Equal hashes cost only a lookup. */
    long hash(Batch batch, int record) {
        long hash = 0;
        for (Field field : fields) {
            for (int word = 0; word < field.size; word += 8) {
                hash = Partitions.mix(hash + word(batch, record, field, word));
            }
            String text = string(batch, record, field);
            for (int i = 0; i < text.length(); i++) {
                hash = Partitions.mix(hash + text.charAt(i));
            }
        }
        return hash | 1;
    }

    /** Returns something that is equal only for equal keys. */
    List<String> value(Batch batch, int record) {
        List<String> parts = new ArrayList<>();
        for (Field field : fields) {
            parts.add(HexFormat.of().formatHex(batch.rows.copy(batch.offsetOf(record, field), field.size)));
            parts.add(string(batch, record, field));
        }
        return parts;
    }

    private static String string(Batch batch, int record, Field field) {
        String text = field.isString() ? batch.string(record, field) : null;
        return text == null ? "" : Texts.composed(text);
    }

    /** Returns a record's ID as a literal of a condition. */
    String literal(Batch batch, int record) {
        if (!id.isId()) {
            return id.decimal(batch.bits(record, id)).toPlainString();
        }
        String text = batch.getString(record, id);
        byte[] stored = batch.rows.copy(batch.offsetOf(record, id), id.size);
        // Bytes that another program has stored unchecked match only a literal with all bytes of the field.
        boolean isText = id.form == Field.Form.UUID || Arrays.equals(Arrays.copyOf(Texts.utf8(text), id.size), stored);
        return isText ? Conditions.literal(text) : "x'" + HexFormat.of().formatHex(stored) + "'";
    }

    String describe(Batch batch, int record) {
        return Arrays.stream(fields)
                .map(field -> "the " + field.name() + " " + Texts.quote(batch.get(record, field)))
                .collect(Collectors.joining(" and "));
    }
}
