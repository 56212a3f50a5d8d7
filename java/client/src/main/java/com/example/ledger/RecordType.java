package com.example.ledger;

import static java.lang.invoke.MethodHandles.lookup;

import java.lang.annotation.Annotation;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** The fields that a Java record declares. {@link Ledger#ensure(String, Class)} documents the rules. */
final class RecordType<T> {
    private static final Map<Class<?>, String> KINDS = Map.of(
            boolean.class, "u8", byte.class, "i8", short.class, "i16", int.class, "i32", long.class, "i64",
            BigInteger.class, "u64", BigDecimal.class, "i64", Instant.class, "i64", UUID.class, "uuid");

    /** A record component, and the field that stores it. */
    record Component(String label, Class<?> type, Field.Spec spec, MethodHandle getter) {}

    /** The places of a component's annotations. Kotlin puts them on the parameter, the field or the accessor. */
    private record Annotations(List<AnnotatedElement> places) {
        <A extends Annotation> A get(Class<A> kind) {
            return places.stream().map(p -> p.getAnnotation(kind)).filter(Objects::nonNull).findFirst().orElse(null);
        }
    }

    final Class<T> type;
    final List<Component> components = new ArrayList<>();
    final MethodHandle constructor;

    RecordType(Class<T> type) {
        this.type = type;
        RecordComponent[] declared = type.getRecordComponents();
        try {
            Class<?>[] types = Arrays.stream(declared).map(RecordComponent::getType).toArray(Class<?>[]::new);
            Constructor<T> canonical = accessible(type.getDeclaredConstructor(types));
            for (int i = 0; i < declared.length; i++) {
                RecordComponent c = declared[i];
                String label = type.getSimpleName() + "." + c.getName();
                Method accessor = accessible(c.getAccessor());
                Annotations annotations = new Annotations(
                        List.of(c, canonical.getParameters()[i], type.getDeclaredField(c.getName()), accessor));
                Field.Spec spec = specOf(c, annotations, label);
                components.add(new Component(label, c.getType(), spec, lookup().unreflect(accessor)));
            }
            constructor = lookup().unreflectConstructor(canonical);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(type + " cannot be used: " + e, e);
        }
        if (components.stream().noneMatch(c -> c.spec.name().equals("ts"))) {
            throw new IllegalArgumentException(type.getSimpleName() + " needs a component ts, an Instant or a long");
        }
    }

    private <M extends AccessibleObject> M accessible(M member) {
        if (!member.trySetAccessible()) {
            throw new IllegalArgumentException(type.getName() + " is not accessible: add \"opens "
                    + type.getPackageName() + " to com.example.ledger\" to its module");
        }
        return member;
    }

    private static Field.Spec specOf(RecordComponent c, Annotations annotations, String label) {
        Name name = annotations.get(Name.class);
        Scale scale = annotations.get(Scale.class);
        boolean dict = annotations.get(Dict.class) != null;
        try {
            String field = name == null ? snakeCase(c.getName()) : name.value();
            String word = field + ":" + kindOf(c, field, annotations)
                    + (scale == null ? "" : ":" + scale.value()) + (dict ? ":dict" : "");
            Field.Spec spec = Schema.parseField(word);
            check(c.getType(), spec, scale != null);
            return spec;
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(label + ": " + e.getMessage(), e);
        }
    }

    private static String kindOf(RecordComponent c, String field, Annotations annotations) {
        Kind kind = annotations.get(Kind.class);
        Id id = annotations.get(Id.class);
        boolean dict = annotations.get(Dict.class) != null;
        if (c.getType().isEnum() && id == null && !dict) {
            if (Codes.applyTo(field)) {
                Codes.constants(field, c.getType()); // refuses an unfit enum before a stream is created
            }
            return kind == null ? "u8" : kind.value();
        }
        boolean isText = c.getType() == String.class || c.getType().isEnum();
        if (isText != (id != null || dict)) {
            throw new IllegalArgumentException("a String or an enum needs @Id or @Dict, and no other type takes them");
        }
        if (!isText && !KINDS.containsKey(c.getType())) {
            throw new IllegalArgumentException("a record cannot hold a " + c.getType().getSimpleName()
                    + "; use an integer primitive, boolean, BigDecimal, BigInteger, Instant, UUID, String or enum");
        }
        if (id != null) {
            return "char" + id.value() + (kind == null ? "" : ":" + kind.value()); // parseField refuses both
        }
        if (kind != null) {
            return kind.value();
        }
        return dict ? "u32" : KINDS.get(c.getType());
    }

    private static void check(Class<?> type, Field.Spec spec, boolean hasScale) {
        boolean isTime = new Field(spec, 0, 0, "").isTime();
        boolean isNumber = type.isPrimitive() || type == BigDecimal.class || type == BigInteger.class;
        if (type == BigDecimal.class && !hasScale) {
            throw new IllegalArgumentException("a BigDecimal needs @Scale");
        }
        if (type == Instant.class && !isTime) {
            throw new IllegalArgumentException("an Instant is an i64 whose name is ts or ends in _ts");
        }
        boolean holdsTime = type == Instant.class || type == long.class;
        if ((isTime || spec.name().equals("ts")) && !(isTime && holdsTime)) {
            throw new IllegalArgumentException("a time is an Instant or a long, without a scale");
        }
        if (spec.name().equals("seq") && (type != long.class || hasScale)) {
            throw new IllegalArgumentException("seq is a long");
        }
        boolean wrongId = type == UUID.class ? !spec.kind().equals("uuid") : isNumber && spec.isId();
        boolean takesNoScale = type == BigInteger.class || type == boolean.class || type.isEnum();
        if (wrongId || (hasScale && takesNoScale)) {
            throw new IllegalArgumentException(spec + " cannot hold a " + type.getSimpleName());
        }
    }

    /** Turns clOrdID into cl_ord_id and numIDs into num_ids, as Go's client does. Streams store the result. */
    static String snakeCase(String name) {
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < name.length(); i++) {
            if (i > 0 && Character.isUpperCase(name.charAt(i)) && name.charAt(i - 1) != '_') {
                boolean beforeLower = isLower(name, i + 1);
                boolean plural = beforeLower && name.charAt(i + 1) == 's' && !isLower(name, i + 2);
                boolean beginsWord = beforeLower && !plural;
                if (beginsWord || !Character.isUpperCase(name.charAt(i - 1))) {
                    out.append('_');
                }
            }
            out.append(Character.toLowerCase(name.charAt(i)));
        }
        return out.toString();
    }

    private static boolean isLower(String name, int index) {
        return index < name.length() && Character.isLowerCase(name.charAt(index));
    }

    Schema schema(TimeUnit unit) {
        List<String> head = List.of("seq", "ts");
        List<Field.Spec> specs = components.stream().map(Component::spec).toList();
        return new Schema(unit, specs.stream().filter(spec -> !head.contains(spec.name())).toList());
    }

    /** Refuses to create a stream for an enum that only a statement of the stream can give its values. */
    void requireNoStatement() {
        for (Component c : components) {
            boolean isCoded = c.type.isEnum() && !c.spec.isId() && !c.spec.dict();
            if (isCoded && !Codes.applyTo(c.spec.name())) {
                throw new IllegalArgumentException(c.label + ": " + unstatedEnum(c.type, c.spec.name()));
            }
        }
    }

    static String unstatedEnum(Class<?> type, String field) {
        return "the enum " + type.getSimpleName() + " needs @Id or @Dict, unless the stream states the values of "
                + field;
    }

    /** Reports whether a component counts the stream's unit. An Instant converts to any. */
    boolean dependsOnUnit() {
        return components.stream().anyMatch(c -> c.type == long.class && new Field(c.spec, 0, 0, "").isTime());
    }
}
