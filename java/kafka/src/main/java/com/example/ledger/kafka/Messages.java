package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Schema;
import com.example.ledger.SchemaChanges;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.DataException;

/** Turns the value of a message into a record, exactly or not at all. */
final class Messages {
    // A double keeps any 15 digits, and a float any 6. Beyond that, neighbouring decimals become the same number.
    private static final double DOUBLE_STEPS_LIMIT = 1e15;
    private static final double FLOAT_STEPS_LIMIT = 1e6;
    /** Each is exact, as it is an integer that a double holds. */
    private static final double[] POWERS_OF_TEN =
            IntStream.rangeClosed(0, 18).mapToDouble(n -> Math.pow(10, n)).toArray();
    private static final Set<String> NO_FLAGS = Set.of("px", "qty", "sym", "side", "kind");
    private static final String VARIABLE_DECIMAL = "io.debezium.data.VariableScaleDecimal";

    /** A field of the stream, and the name that it has in messages. */
    private record Input(Field field, String name, boolean optional, boolean takesFlag, Times times) {}

    private final SinkSettings settings;
    private final EarlierVersions earlier;
    private final Sides sides;
    private final List<Input> inputs = new ArrayList<>();
    private final Set<String> names;

    Messages(SinkSettings settings, Schema schema) {
        this(settings, schema, SchemaChanges.NONE);
    }

    Messages(SinkSettings settings, Schema schema, SchemaChanges changes) {
        earlier = new EarlierVersions(settings, schema, changes);
        this.settings = settings;
        sides = Sides.of(schema, changes);
        Times ts = new Times(schema.unit(), null);
        for (Field field : settings.filledFields(schema)) {
            boolean hasCodes = field.equals(sides.side()) || field.name().equals(changes.renamed().get("kind"));
            boolean hasRole = NO_FLAGS.stream().anyMatch(role -> hasRole(schema, field, role));
            boolean takesFlag = field.scale() == 0 && !hasCodes && !hasRole;
            Times times = field.name().equals("ts") ? ts : new Times(schema.unit(), ts);
            inputs.add(new Input(field, settings.nameInMessages(field), isOptional(field), takesFlag, times));
        }
        inputs.sort(Comparator.comparing(input -> input.field.equals(sides.quantity()))); // which needs the side
        names = inputs.stream().map(Input::name).collect(Collectors.toSet());
    }

    private static boolean hasRole(Schema schema, Field field, String role) {
        return field.name().equals(role) || field.name().equals(schema.statedField(role).orElse(""));
    }

    /**
     * Makes a message the only record of a batch, or throws an IllegalArgumentException with the reason. It reports
     * whether it has left out a field only because the schema lacks it.
     */
    boolean convert(Object message, Batch batch) {
        Map<?, ?> members = earlier.update(membersOf(message));
        batch.clear().add(0);
        int used = 0;
        boolean hasNamedSide = false;
        for (Input input : inputs) {
            Object value = unwrapped(members.get(input.name));
            if (value instanceof Boolean && !input.takesFlag) {
                throw new IllegalArgumentException(input.field + ": it does not take " + value);
            }
            hasNamedSide |= input.field.equals(sides.side()) && Sides.isName(value);
            if (hasNamedSide && input.field.equals(sides.quantity())) {
                value = sides.magnitude(value, batch);
            }
            if (value != null && input.field.isTime()) {
                batch.put(input.field, time(message, input, value));
                used++;
            } else if (value != null) {
                put(batch, input.field, value);
                used++;
            } else if (batch.schema().nullOf(input.field).isPresent()) {
                batch.put(input.field, null);
            } else if (!input.optional) {
                throw new IllegalArgumentException(
                        input.name + " is null or missing, and not in " + SinkSettings.OPTIONAL_FIELDS);
            }
        }
        if (used == members.size()) {
            return false;
        }
        if (settings.ignored.contains("*")) {
            return true;
        }
        refuseUnknown(members);
        return false;
    }

    private Map<?, ?> membersOf(Object message) {
        return switch (message) {
            case Map<?, ?> map -> map;
            case Struct struct -> {
                Map<String, Object> members = new HashMap<>();
                struct.schema().fields().forEach(f -> members.put(f.name(), struct.getWithoutDefault(f.name())));
                yield members;
            }
            case byte[] text -> JsonText.parse(text);
            case String text -> JsonText.parse(text);
            case null -> throw new IllegalArgumentException(
                    "the message is a tombstone: drop those with the transform Filter");
            default -> throw new IllegalArgumentException(
                    "the message has no fields: it is a " + message.getClass().getSimpleName());
        };
    }

    /** Debezium sends a NUMERIC column without a fixed scale as a struct. */
    private static Object unwrapped(Object value) {
        if (!(value instanceof Struct struct && VARIABLE_DECIMAL.equals(struct.schema().name()))) {
            return value;
        }
        try {
            byte[] unscaled = struct.getBytes("value");
            Integer scale = struct.getInt32("scale");
            return unscaled == null || scale == null ? value : new BigDecimal(new BigInteger(unscaled), scale);
        } catch (DataException e) {
            throw new IllegalArgumentException("a " + VARIABLE_DECIMAL + " is malformed: " + e.getMessage(), e);
        }
    }

    private boolean isOptional(Field field) {
        boolean listed = settings.optional.contains(field.name()) || settings.optional.contains("*");
        return listed && !field.name().equals("ts");
    }

    private void refuseUnknown(Map<?, ?> members) {
        for (Object key : members.keySet()) {
            String name = String.valueOf(key);
            if (!names.contains(name) && !settings.ignored.contains(name)) {
                throw new IllegalArgumentException(
                        settings.stream + " cannot store " + name + ", which is not in " + SinkSettings.IGNORED_FIELDS);
            }
        }
    }

    private static void put(Batch batch, Field field, Object value) {
        boolean isWhole = value instanceof Long || value instanceof Integer;
        boolean isText = field.isId() || field.isString();
        if (value instanceof JsonText.Fraction fraction) {
            boolean mayBeRounded = fraction.text().contains("e") || fraction.text().contains("E");
            batch.put(field, isText && !mayBeRounded ? fraction.text() : fraction.number());
        } else if (isText && isSpelledInDigits(field, value)) {
            batch.put(field, value.toString());
        } else if (isWhole && field.scale() == 0) {
            batch.putLong(field, ((Number) value).longValue());
        } else if (!isText && (value instanceof Double || value instanceof Float)) {
            batch.putUnscaled(field, steps(field, (Number) value));
        } else if (value instanceof Collection || value instanceof Map || value instanceof Struct) {
            throw new IllegalArgumentException(field + ": it takes a single value, and not a nested one");
        } else {
            batch.put(field, value);
        }
    }

    /** Reports whether a number stands for its digits. Among strings, 0 may mean none, and a side may be a code. */
    private static boolean isSpelledInDigits(Field field, Object value) {
        if (!(value instanceof Number number) || value instanceof Double || value instanceof Float) {
            return false;
        }
        if (value instanceof BigDecimal decimal && decimal.scale() != 0) {
            return false;
        }
        boolean mayBeCode = number.doubleValue() == 0 || field.name().equals("side") || field.name().equals("kind");
        return field.isId() || !mayBeCode;
    }

    private Object time(Object message, Input input, Object value) {
        try {
            TimeUnit stated = message instanceof Struct struct ? statedUnit(struct, input.name) : null;
            Object plain = value instanceof JsonText.Fraction fraction ? fraction.text() : value;
            return input.times.read(plain, stated == null ? settings.timeUnit : stated);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(input.field + ": " + e.getMessage(), e);
        }
    }

    private TimeUnit statedUnit(Struct message, String name) {
        for (var member : message.schema().fields()) {
            if (earlier.newestName(member.name()).equals(name)) {
                return Times.unitOf(member.schema());
            }
        }
        return null;
    }

    /** Returns the only decimal of the field's scale that a binary number can stand for. */
    private static long steps(Field field, Number value) {
        boolean isFloat = value instanceof Float;
        double perUnit = POWERS_OF_TEN[field.scale()];
        double steps = Math.rint(value.doubleValue() * perUnit);
        boolean isDistinct = Math.abs(steps) < (isFloat ? FLOAT_STEPS_LIMIT : DOUBLE_STEPS_LIMIT);
        // Both operands are exact, so the quotient is what parsing the decimal gives.
        double parsed = isFloat ? (float) (steps / perUnit) : steps / perUnit;
        if (!isDistinct || parsed != value.doubleValue()) {
            throw new IllegalArgumentException(
                    field + ": the floating-point number " + value + " is not exact at this scale");
        }
        return (long) steps;
    }
}
