package com.example.ledger;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.CRC32;

/** The time unit and the fields of a stream's records, which also have seq and ts. It is immutable. */
public final class Schema {
    private static final List<String> UNIT_NAMES = List.of("ns", "us", "ms");
    private static final List<TimeUnit> UNITS =
            List.of(TimeUnit.NANOSECONDS, TimeUnit.MICROSECONDS, TimeUnit.MILLISECONDS);
    private static final List<String> INTEGERS = List.of("i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64");
    private static final Pattern FIELD = Pattern.compile("([a-z0-9_]{1,64}):"
            + "(?:([iu](?:8|16|32|64))(?::(1[0-8]|\\d)|(:dict))?|(uuid|char(?:8|16|24|32|40|48|56|64)))");
    private static final int SHORT_NAME = 12;

    final Field seq;
    final Field time;
    /** The fields that hold dictionary strings, by their slot. */
    final Field[] strings;
    final int width;
    final String text;
    final Meanings meanings;
    final String encoding;

    private final TimeUnit unit;
    private final List<Field> fields;
    private final Map<String, Field> byName = new HashMap<>();

    Schema(TimeUnit unit, List<Field.Spec> specs) {
        this(unit, specs, Meanings.NONE);
    }

    Schema(TimeUnit unit, List<Field.Spec> specs, Meanings meanings) {
        this.meanings = meanings;
        encoding = meanings.encoding();
        this.unit = unit;
        text = (unitName(unit) + specs.stream().map(spec -> " " + spec).collect(Collectors.joining())).intern();
        seq = add(new Field(new Field.Spec("seq", "u64", 0, false), 0, 0, text));
        time = add(new Field(new Field.Spec("ts", "i64", 0, false), 8, 0, text));
        List<Field> placed = new ArrayList<>();
        int end = 16;
        int slots = 0;
        for (Field.Spec spec : specs) {
            int offset = end + Math.floorMod(-end, Math.min(spec.size(), 8));
            placed.add(add(new Field(spec, offset, slots, text)));
            slots += spec.dict() ? 1 : 0;
            end = offset + spec.size();
        }
        fields = List.copyOf(placed);
        strings = placed.stream().filter(Field::isString).toArray(Field[]::new);
        width = end + Math.floorMod(-end, 8);
    }

    private Field add(Field field) {
        if (byName.put(field.name(), field) != null) {
            throw new IllegalArgumentException("a record already has the field " + field.name());
        }
        return field;
    }

    /**
     * {@return the schema of a text such as {@code ns px:i64:2 id:char24 sym:u16:dict}}
     *
     * @param text the unit, which is ns, us or ms, and then each field as NAME:KIND, NAME:KIND:SCALE or NAME:KIND:dict
     */
    public static Schema parse(String text) {
        List<String> words = List.of(text.strip().split("\\s+", -1));
        return new Schema(unitOf(words.get(0)), words.stream().skip(1).map(Schema::parseField).toList());
    }

    static Field.Spec parseField(String word) {
        Matcher m = FIELD.matcher(word);
        if (!m.matches()) {
            throw new IllegalArgumentException(
                    Texts.quote(word) + " is not a field such as px:i64:2, id:char24, ref:uuid or sym:u16:dict");
        }
        String kind = m.group(2) == null ? m.group(5) : m.group(2);
        int scale = m.group(3) == null ? 0 : Integer.parseInt(m.group(3));
        return new Field.Spec(m.group(1), kind, scale, m.group(4) != null);
    }

    static TimeUnit unitOf(String name) {
        if (!UNIT_NAMES.contains(name)) {
            throw new IllegalArgumentException("a schema begins with ns, us or ms, and not " + Texts.quote(name));
        }
        return UNITS.get(UNIT_NAMES.indexOf(name));
    }

    static String unitName(TimeUnit unit) {
        if (!UNITS.contains(unit)) {
            throw new IllegalArgumentException("a stream's unit is one of " + UNITS + ", and not " + unit);
        }
        return UNIT_NAMES.get(UNITS.indexOf(unit));
    }

    /** {@return the unit of all times: nanoseconds, microseconds or milliseconds} */
    public TimeUnit unit() {
        return unit;
    }

    /** {@return the fields in their order, without seq and ts} */
    public List<Field> fields() {
        return fields;
    }

    /**
     * {@return a field, which may also be seq or ts}
     *
     * @param name its name, which the schema must have
     */
    public Field field(String name) {
        Field field = byName.get(name);
        if (field == null) {
            throw new IllegalArgumentException("there is no field " + Texts.quote(name) + " in " + this);
        }
        return field;
    }

    /**
     * {@return whether {@link #field} finds a name}
     *
     * @param name the name
     */
    public boolean has(String name) {
        return byName.containsKey(name);
    }

    /**
     * {@return the name of the field that the stream states for a role, which is "" if it states that none has it}
     *
     * @param role a standard name, such as side, kind, px or qty
     */
    public Optional<String> statedField(String role) {
        return Optional.ofNullable(meanings.roles().get(role));
    }

    /**
     * {@return whether the stream states what the values of a field mean}
     *
     * @param field the field
     */
    public boolean statesWords(Field field) {
        return meanings.words().containsKey(field.name());
    }

    /**
     * {@return the word for a side, a kind or a status, such as buy, if the value has one}
     *
     * @param field the field
     * @param value what {@link Batch#get} returns for it
     */
    public Optional<String> word(Field field, Object value) {
        Meanings.Words words = meanings.words().get(field.name());
        if (words != null && !words.standard()) {
            return Optional.ofNullable(value).map(stored -> words.byValue().get(stored.toString()));
        }
        String role = words == null ? meanings.unstatedRole(field) : words.role();
        if (role == null || value == null || field.scale() != 0) {
            return Optional.empty();
        }
        Long code = value instanceof Number number ? (Long) number.longValue() : Codes.of(role, value.toString());
        return Optional.ofNullable(code).map(known -> Codes.word(role, known));
    }

    /**
     * {@return the unscaled value that the stream declares absent in a field, if any}
     *
     * @param field the field
     */
    public OptionalLong nullOf(Field field) {
        Long stored = meanings.nulls().get(field.name());
        return stored == null ? OptionalLong.empty() : OptionalLong.of(stored);
    }

    boolean isNull(Field field, long stored) {
        Long declared = meanings.nulls().get(field.name());
        return declared != null && declared == stored;
    }

    /** Runs for each value. The texts are interned, because String.equals would make its callers too big to inline. */
    @SuppressWarnings("ReferenceEquality")
    boolean owns(Field field) {
        return field.owner == text;
    }

    /** Returns the stored form of a time. It never rounds. */
    @SuppressWarnings("JavaInstantGetSecondsGetNano") // whole seconds fit every unit
    long count(Instant instant) {
        if (instant.getNano() % unit.toNanos(1) != 0) {
            throw new IllegalArgumentException(instant + " is finer than the stream's unit; truncate it to " + unit);
        }
        return countAtLeast(instant);
    }

    /** Returns the first stored time that is not before an instant. */
    long countAtLeast(Instant instant) {
        long step = unit.toNanos(1);
        long perSecond = Waits.SECOND / step;
        long fraction = (instant.getNano() + step - 1) / step;
        int borrowed = instant.getEpochSecond() < 0 ? 1 : 0; // the earliest second alone would overflow
        try {
            long whole = Math.multiplyExact(instant.getEpochSecond() + borrowed, perSecond);
            return Math.addExact(whole, fraction - borrowed * perSecond);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException(instant + " is too far from 1970 for " + unit, e);
        }
    }

    Instant instant(long count) {
        long step = unit.toNanos(1);
        long perSecond = Waits.SECOND / step;
        return Instant.ofEpochSecond(Math.floorDiv(count, perSecond), Math.floorMod(count, perSecond) * step);
    }

    Map<String, Object> toJson() {
        List<?> list = fields.stream()
                .map(f -> Json.object("name", f.name(), "kind", f.kind(), "scale", f.scale() == 0 ? null : f.scale()))
                .toList();
        return Json.object("unit", unitName(unit), "fields", list);
    }

    /** Returns the checksum that names this version of a stream's schema: see docs/spec/format.md. */
    int tag(byte[] streamId) {
        Bytes columns = new Bytes();
        int count = 0;
        for (Field field : fields) {
            int words = field.isId() ? field.size / 8 : 1; // an ID is stored as several columns of the kind u64
            int kind = INTEGERS.indexOf(field.isId() ? "u64" : field.kind()) + 1;
            int idMarker = 0x80 | (field.form == Field.Form.UUID ? 0x40 : 0) | ((words - 1) << 3);
            for (int word = 0; word < words; word++) {
                int scale = field.isId() ? idMarker | word : field.scale();
                columns.add(storedName(field.name())).addShort(kind | (scale << 8));
            }
            count += words;
        }
        CRC32 crc = new CRC32();
        crc.update(streamId);
        crc.update(UNITS.indexOf(unit) + 1);
        crc.update(count);
        crc.update(columns.view(0, columns.size()));
        return (int) crc.getValue();
    }

    private static byte[] storedName(String name) {
        byte[] bytes = Texts.utf8(name);
        if (bytes.length > SHORT_NAME) {
            CRC32 crc = new CRC32();
            crc.update(bytes);
            bytes = Texts.utf8(String.format("%.5s_%06x", name, crc.getValue() & 0xffffff));
        }
        return Arrays.copyOf(bytes, SHORT_NAME);
    }

    /** Schemas also differ if their streams state other values for words or nulls. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Schema schema && owns(schema.time) && encoding.equals(schema.encoding);
    }

    @Override
    public int hashCode() {
        return text.hashCode();
    }

    /** {@return the text that {@link #parse} takes} */
    @Override
    public String toString() {
        return text;
    }
}
