package com.example.ledger;

import com.example.ledger.Field.Form;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Records of one schema, in a buffer that can be used again. Once it has grown, the methods that take or return
 * primitives, ASCII IDs and dictionary strings allocate nothing.
 *
 * <pre>{@code
 * batch.clear().add(nanos).putUnscaled(px, 10_25).putString(id, text).putString(sym, "ACME");
 * producer.send(batch);
 * }</pre>
 *
 * <p>The put methods set a field of the record that was added last. A field that is not set is 0, or null. If a value
 * does not fit exactly, they remove that record and throw an IllegalArgumentException; the other records stay.
 *
 * <p>A missing ID, string or time is null. An empty string also counts as missing. A batch is not thread safe.
 */
public final class Batch {
    private static final int STRING_MAX = 256;

    final Schema schema;
    /** The records in row form. A string field's bytes are 0, unless it was read with a code that has no string. */
    final Bytes rows = new Bytes();
    /** For a reader of a set, the partition of each record in 2 bytes. */
    final Bytes partitions = new Bytes();
    /** The symbol of each string in 4 bytes, while the batch is being sent: see {@link Symbols}. */
    final Bytes symbols = new Bytes();
    /** For a reader, the strings by code of the fields that have got their first since the stream was opened. */
    Map<Field, Map<Long, String>> gained = Map.of();

    private String[] strings = new String[0]; // by record, and then by slot
    private int size;
    private int filling = -1; // the offset of the last record, while it takes values

    /**
     * Creates an empty batch.
     *
     * @param schema the stream's schema: see {@link LedgerStream#schema}
     */
    public Batch(Schema schema) {
        this.schema = schema;
    }

    /** {@return the schema of the records} */
    public Schema schema() {
        return schema;
    }

    /** {@return the number of records} */
    public int size() {
        return size;
    }

    /** {@return this batch, without records} */
    public Batch clear() {
        truncate(0);
        return this;
    }

    void truncate(int records) {
        size = records;
        filling = -1;
        rows.truncate(records * schema.width);
        partitions.truncate(Math.min(partitions.size(), 2 * records));
    }

    /**
     * {@return this batch, with one more record}
     *
     * @param time its ts, in the stream's unit since 1970
     */
    public Batch add(long time) {
        filling = rows.size();
        rows.addZeros(schema.width);
        rows.setLong(filling + schema.time.offset, time);
        grow(size + 1);
        return this;
    }

    /**
     * {@return this batch, with one more record}
     *
     * @param time its ts, which must not be finer than the stream's unit
     */
    public Batch add(Instant time) {
        return add(0).put(schema.time, time);
    }

    /**
     * {@return this batch, with a copy of another batch's record} The put methods cannot change the copy.
     *
     * @param from a batch of the same schema
     * @param record the record's index in that batch
     */
    public Batch add(Batch from, int record) {
        if (!from.schema.equals(schema)) {
            if (from.schema.owns(schema.time)) {
                throw new IllegalArgumentException("the record's stream states other meanings: copy it by its fields");
            }
            throw new IllegalArgumentException("the record has the schema " + from.schema + ", and not " + schema);
        }
        rows.add(from.rows, from.offsetOf(record, schema.seq), schema.width);
        filling = -1;
        grow(size + 1);
        int slots = schema.strings.length;
        System.arraycopy(from.strings, record * slots, strings, (size - 1) * slots, slots);
        return this;
    }

    /** Counts the records that were added to rows. They have no strings yet. */
    void grow(int records) {
        int slots = schema.strings.length;
        if (strings.length < records * slots) {
            strings = Arrays.copyOf(strings, 2 * records * slots);
        }
        for (int i = size * slots; i < records * slots; i++) {
            strings[i] = null;
        }
        size = records;
    }

    /**
     * {@return this batch, with a whole number or a time in the last record}
     *
     * @param field a field without a scale
     * @param value the number, or the time in the stream's unit
     */
    public Batch putLong(Field field, long value) {
        if (field.scale() != 0) {
            throw refuseNumber(field, value);
        }
        return putUnscaled(field, value);
    }

    /**
     * {@return this batch, with a decimal in the last record}
     *
     * @param field a field that holds numbers
     * @param steps the digits without the point: 1025 is 10.25 if the scale is 2
     */
    public Batch putUnscaled(Field field, long steps) {
        if (!field.numeric || !field.holds(steps)) {
            throw refuseNumber(field, steps);
        }
        field.write(rows, recordFor(field), steps);
        return this;
    }

    /** Is apart so that the JIT inlines the methods that call it. */
    private IllegalArgumentException refuseNumber(Field field, long value) {
        recordFor(field);
        if (!field.numeric) {
            return refuse(field, new IllegalArgumentException("it takes text, and not a number"));
        }
        if (!field.holds(value)) {
            return refuse(field, field.outOfRange(value));
        }
        return refuse(field, new IllegalArgumentException("it has a scale: use putUnscaled or put"));
    }

    /**
     * {@return this batch, with an ID or a dictionary string in the last record}
     *
     * @param field an ID or string field
     * @param text the value, or null. A dictionary string is copied unless it is a String.
     */
    public Batch putString(Field field, CharSequence text) {
        int at = recordFor(field) + field.offset;
        CharSequence value = text == null ? "" : text;
        try {
            switch (field.form) {
                case STRING -> putDictionaryString(field, Values.string(schema, field, value).toString());
                case CHARS -> putChars(at, field, Values.string(schema, field, value));
                case UUID -> putUuid(at, value.isEmpty() ? new UUID(0, 0) : Texts.parseUuid(value.toString()));
                case NUMBER, TIME -> putName(field, value);
            }
        } catch (IllegalArgumentException e) {
            throw refuse(field, e);
        }
        return this;
    }

    /**
     * {@return this batch, with an ID from a message's bytes in the last record} The call allocates a String unless the
     * field's kind is char8 to char64.
     *
     * @param field an ID or string field
     * @param text UTF-8
     * @param offset where the value begins
     * @param length its number of bytes
     */
    public Batch putString(Field field, byte[] text, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, text.length);
        int at = recordFor(field) + field.offset;
        boolean isPlain = field.form == Form.CHARS && !schema.meanings.words().containsKey(field.name());
        if (isPlain && rows.setAscii(at, field.size, text, offset, length)) {
            return this;
        }
        try {
            return putString(field, StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(text, offset, length)));
        } catch (CharacterCodingException e) {
            throw refuse(field, new IllegalArgumentException("the bytes are not UTF-8", e));
        }
    }

    private void putName(Field field, CharSequence name) {
        String role = schema.meanings.unstatedRole(field);
        boolean isStandardName = role != null && Codes.of(role, name.toString()) != null;
        if (!isStandardName && !schema.meanings.words().containsKey(field.name())) {
            throw new IllegalArgumentException(
                    "it takes numbers; for dictionary strings, open the stream with :dict or @Dict on the field");
        }
        field.write(rows, filling, Values.stored(schema, field, name));
    }

    private void putDictionaryString(Field field, String text) {
        boolean plain = text.length() <= STRING_MAX && Texts.isPrintableAscii(text);
        if (!plain) {
            Texts.stored(text, STRING_MAX);
        }
        setString(size - 1, field, text.isEmpty() ? null : text);
    }

    private void putChars(int at, Field field, CharSequence text) {
        if (!rows.setAscii(at, field.size, text)) {
            rows.view(at, field.size).put(Arrays.copyOf(Texts.stored(text.toString(), field.size), field.size));
        }
    }

    private void putUuid(int at, UUID value) {
        rows.setLong(at, Long.reverseBytes(value.getMostSignificantBits()));
        rows.setLong(at + 8, Long.reverseBytes(value.getLeastSignificantBits()));
    }

    /**
     * {@return this batch, with any value in the last record}
     *
     * @param field the field
     * @param value the value. A numeric field takes an integer type, a BigDecimal, a number as text or a Boolean; at
     *     the scale 2, the integer 5 means 5.00. A time takes an Instant, or a Long in the stream's unit. An ID or
     *     string field takes text, a UUID or an enum. A side or a kind also takes a name or an enum, and stores
     *     the stream's own value for it. A field with a declared null stores that for null.
     */
    public Batch put(Field field, Object value) {
        int at = recordFor(field) + field.offset;
        if (value instanceof UUID uuid && field.form == Form.UUID) {
            putUuid(at, uuid);
            return this;
        }
        String text;
        try {
            if (field.numeric) {
                field.write(rows, filling, Values.stored(schema, field, value));
                return this;
            }
            text = value instanceof Enum<?> constant ? Values.string(schema, field, constant) : Values.text(value);
        } catch (IllegalArgumentException e) {
            throw refuse(field, e);
        }
        return putString(field, text);
    }

    /** Returns the offset of the record that takes a field's value. */
    private int recordFor(Field field) {
        if (filling < 0 || !schema.owns(field)) {
            throw misplaced(field);
        }
        return filling;
    }

    private RuntimeException misplaced(Field field) {
        if (filling < 0) {
            return new IllegalStateException("add a record first");
        }
        return refuse(field, new IllegalArgumentException("it belongs to another schema than " + schema));
    }

    private IllegalArgumentException refuse(Field field, IllegalArgumentException cause) {
        truncate(size - 1);
        return new IllegalArgumentException("record " + size + ", " + field + ": " + cause.getMessage(), cause);
    }

    /**
     * {@return the sequence number of a record that was read}
     *
     * @param record its index in the batch
     */
    public long seq(int record) {
        return bits(record, schema.seq);
    }

    /**
     * {@return the ts of a record, in the stream's unit since 1970}
     *
     * @param record its index in the batch
     */
    public long time(int record) {
        return bits(record, schema.time);
    }

    /**
     * {@return the partition of a record that was read from a set, and otherwise 0}
     *
     * @param record its index in the batch
     */
    public int partition(int record) {
        Objects.checkIndex(record, size);
        return 2 * record < partitions.size() ? partitions.getShort(2 * record) : 0;
    }

    /**
     * {@return a whole number, or a time in the stream's unit} A declared null is {@link Schema#nullOf}.
     *
     * @param record its index in the batch
     * @param field a field without a scale
     * @throws ArithmeticException if a u64 exceeds a long
     */
    public long getLong(int record, Field field) {
        expect(field, field.scale() == 0, "whole numbers");
        return getUnscaled(record, field);
    }

    /**
     * {@return the digits of a decimal without the point} A declared null is {@link Schema#nullOf}.
     *
     * @param record its index in the batch
     * @param field a field that holds numbers
     * @throws ArithmeticException if a u64 exceeds a long
     */
    public long getUnscaled(int record, Field field) {
        expect(field, field.numeric, "numbers");
        long value = bits(record, field);
        if (value < 0 && !field.signed) {
            throw new ArithmeticException(field + " of record " + seq(record) + " exceeds a long: use getDecimal");
        }
        return value;
    }

    /**
     * {@return a number with the field's scale, or null for the field's declared null}
     *
     * @param record its index in the batch
     * @param field a field that holds numbers
     */
    public BigDecimal getDecimal(int record, Field field) {
        expect(field, field.numeric, "numbers");
        long stored = bits(record, field);
        return schema.isNull(field, stored) ? null : field.decimal(stored);
    }

    /**
     * {@return an ID or a dictionary string, or null}
     *
     * @param record its index in the batch
     * @param field an ID or string field
     * @throws IllegalStateException if another writer has stored a number that has no string
     */
    public String getString(int record, Field field) {
        expect(field, field.isId() || field.isString(), "text");
        if (field.form == Form.UUID) {
            return Objects.toString(get(record, field), null);
        }
        if (field.form == Form.CHARS) {
            int at = offsetOf(record, field);
            int length = idLength(at, field);
            String text = rows.text(at, length);
            String checked = Texts.isPrintableAscii(text) ? text : Texts.escaped(rows.copy(at, length));
            return length == 0 ? null : checked;
        }
        long code = bits(record, field);
        if (code != 0) {
            throw new IllegalStateException(field + " of record " + seq(record) + " has " + code + ", and no string");
        }
        return string(record, field);
    }

    /**
     * Appends an ID or a dictionary string to a buffer. It appends nothing if the value is missing.
     *
     * @param record its index in the batch
     * @param field an ID or string field
     * @param out the buffer
     */
    public void appendString(int record, Field field, StringBuilder out) {
        expect(field, field.isId() || field.isString(), "text");
        boolean copied = field.form == Form.CHARS && appendAscii(offsetOf(record, field), field, out);
        if (!copied) {
            out.append(Objects.toString(getString(record, field), ""));
        }
    }

    private boolean appendAscii(int at, Field field, StringBuilder out) {
        int before = out.length();
        int end = at + idLength(at, field);
        for (int i = at; i < end; i++) {
            int c = rows.getByte(i);
            if (c < ' ' || c > '~') {
                out.setLength(before);
                return false;
            }
            out.append((char) c);
        }
        return true;
    }

    private int idLength(int at, Field field) {
        for (int word = field.size - 8; word >= 0; word -= 8) {
            long bytes = rows.getLong(at + word);
            if (bytes != 0) {
                return word + 8 - Long.numberOfLeadingZeros(bytes) / 8;
            }
        }
        return 0;
    }

    /**
     * {@return any value: a Long, a BigInteger for a u64 other than seq, a BigDecimal if there is a scale, an Instant,
     * a String, a UUID, or null}
     *
     * @param record its index in the batch
     * @param field the field
     */
    public Object get(int record, Field field) {
        expect(field, true, "");
        return switch (field.form) {
            case NUMBER, TIME -> Values.object(schema, field, bits(record, field));
            case STRING, CHARS -> getString(record, field);
            case UUID -> uuid(offsetOf(record, field));
        };
    }

    private UUID uuid(int at) {
        long high = Long.reverseBytes(rows.getLong(at));
        long low = Long.reverseBytes(rows.getLong(at + 8));
        return high == 0 && low == 0 ? null : new UUID(high, low);
    }

    private void expect(Field field, boolean holds, String what) {
        if (!holds || !schema.owns(field)) {
            throw unexpected(field, holds, what);
        }
    }

    private IllegalArgumentException unexpected(Field field, boolean holds, String what) {
        return new IllegalArgumentException(
                field + (holds ? " belongs to another schema than " + schema : " does not hold " + what));
    }

    int offsetOf(int record, Field field) {
        return Objects.checkIndex(record, size) * schema.width + field.offset;
    }

    /** Returns the stored integer of a field that is no ID. */
    long bits(int record, Field field) {
        return field.read(rows, Objects.checkIndex(record, size) * schema.width);
    }

    String string(int record, Field field) {
        return strings[record * schema.strings.length + field.slot];
    }

    void setString(int record, Field field, String text) {
        strings[record * schema.strings.length + field.slot] = text;
        field.write(rows, record * schema.width, 0);
    }
}
