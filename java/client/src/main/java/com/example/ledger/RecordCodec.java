package com.example.ledger;

import static java.lang.invoke.MethodType.methodType;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Converts a Java record to a version of a schema that has its fields, in any order. */
final class RecordCodec<T> implements Codec<T> {
    /** The getter takes an Object, and returns a long for a primitive and otherwise an Object. */
    private record Column(String label, Class<?> type, Field field, MethodHandle getter, boolean primitive,
            Map<?, Object> constants) {}

    private final Class<T> type;
    private final List<Column> columns;
    private final MethodHandle constructor; // takes an array

    RecordCodec(RecordType<T> declared, Schema schema) {
        type = declared.type;
        columns = declared.components.stream().map(c -> column(c, schema)).toList();
        constructor = declared.constructor.asSpreader(Object[].class, columns.size())
                .asType(methodType(Object.class, Object[].class));
    }

    @Override
    public boolean isScaledInteger(Field field) {
        return field.scale() > 0
                && columns.stream().anyMatch(c -> c.field().name().equals(field.name()) && c.type() != BigDecimal.class);
    }

    private static Column column(RecordType.Component c, Schema schema) {
        boolean primitive = c.type().isPrimitive();
        MethodHandle getter = MethodHandles.explicitCastArguments( // which turns a boolean into 0 or 1
                c.getter(), methodType(primitive ? long.class : Object.class, Object.class));
        Field field = schema.field(c.spec().name());
        return new Column(c.label(), c.type(), field, getter, primitive, constants(c.type(), schema, field));
    }

    /** Returns the constants of an enum by what a field holds for them. */
    private static Map<?, Object> constants(Class<?> type, Schema schema, Field field) {
        if (!type.isEnum()) {
            return Map.of();
        }
        Meanings.Words words = schema.meanings.words().get(field.name());
        if (words != null && !words.standard()) {
            return statedConstants(type, field, words);
        }
        if (field.numeric) {
            String role = words == null ? field.name() : words.role();
            if (!Codes.applyTo(role)) {
                throw new IllegalArgumentException(RecordType.unstatedEnum(type, field.name()));
            }
            return Codes.constants(role, type);
        }
        Map<String, Object> byName = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            byName.put(((Enum<?>) constant).name(), constant);
        }
        return Collections.unmodifiableMap(byName);
    }

    /** A value is read as the constant of its own name, or else of its word, or else the first that spells that. */
    private static Map<?, Object> statedConstants(Class<?> type, Field field, Meanings.Words words) {
        Map<Object, Object> constants = new HashMap<>();
        Map<String, Object> byWord = new HashMap<>();
        for (Object constant : type.getEnumConstants()) {
            String name = ((Enum<?>) constant).name();
            String word = words.spelled(name);
            if (!byWord.containsKey(word) || word.equalsIgnoreCase(name)) {
                byWord.put(word, constant);
            }
            constants.put(name, constant);
        }
        words.byValue().forEach((value, word) -> {
            Object stored = field.numeric ? (Object) new BigInteger(value).longValue() : value;
            constants.putIfAbsent(stored, byWord.get(word));
        });
        return constants;
    }

    @Override
    public void encode(T value, Batch batch) {
        batch.add(0);
        try {
            for (int i = 0; i < columns.size(); i++) {
                Column c = columns.get(i);
                if (!c.primitive) {
                    batch.put(c.field, (Object) c.getter.invokeExact((Object) value));
                } else if (c.field.offset != batch.schema.seq.offset) {
                    batch.putUnscaled(c.field, (long) c.getter.invokeExact((Object) value));
                }
            }
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("an accessor declares no checked exception", e);
        }
    }

    @Override
    public T decode(Batch batch, int record) {
        Object[] values = new Object[columns.size()];
        for (int i = 0; i < values.length; i++) {
            Column c = columns.get(i);
            values[i] = c.primitive ? primitive(c, batch, record) : object(c, batch, record);
        }
        try {
            return type.cast((Object) constructor.invokeExact(values));
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw new AssertionError("a canonical constructor declares no checked exception", e);
        }
    }

    private static Object primitive(Column c, Batch batch, int record) {
        long value = batch.getUnscaled(record, c.field);
        if (c.type == long.class) {
            return value;
        } else if (c.type == int.class && value == (int) value) {
            return (int) value;
        } else if (c.type == short.class && value == (short) value) {
            return (short) value;
        } else if (c.type == byte.class && value == (byte) value) {
            return (byte) value;
        } else if (c.type == boolean.class && (value == 0 || value == 1)) {
            return value == 1;
        }
        throw new ArithmeticException(c.label + " cannot hold the " + value + " of record " + batch.seq(record));
    }

    private static Object object(Column c, Batch batch, int record) {
        if (c.type == BigDecimal.class) {
            return batch.getDecimal(record, c.field);
        }
        if (c.type == BigInteger.class) {
            BigDecimal whole = batch.getDecimal(record, c.field);
            return whole == null ? null : whole.toBigIntegerExact();
        }
        Object value = batch.get(record, c.field);
        if (value == null || !c.type.isEnum()) {
            return value;
        }
        Object constant = c.constants.get(value instanceof BigInteger code ? (Object) code.longValue() : value);
        if (constant != null) {
            return constant;
        }
        throw new UnfitRecordException(c.label + " cannot hold the " + value + " of record " + batch.seq(record));
    }
}
