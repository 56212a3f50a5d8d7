package com.example.ledger;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;

/** A field of one {@link Schema}. Look it up once, and use it with every {@link Batch} of that schema. */
public final class Field {
    /** What a field's bytes mean. */
    enum Form { NUMBER, TIME, STRING, CHARS, UUID }

    final Form form;
    final int offset;
    final int size;
    final boolean signed;
    /** The index among the schema's string fields. */
    final int slot;
    /** The text of the schema. */
    final String owner;
    /** Whether it holds numbers or times. */
    final boolean numeric;

    // An integer lies within one word of 8 bytes. Masking that word is quicker than a branch for each size.
    private final int word;
    private final int shift;
    private final long mask;
    private final long least;
    private final long most; // that a long can hold

    private final int scale;
    private final Spec spec;

    /** A field as it is written, without a place in a record. */
    record Spec(String name, String kind, int scale, boolean dict) {
        boolean isId() {
            return kind.equals("uuid") || kind.startsWith("char");
        }

        int size() {
            if (isId()) {
                return kind.equals("uuid") ? 16 : Integer.parseInt(kind.substring("char".length()));
            }
            return Integer.parseInt(kind.substring(1)) / 8;
        }

        Spec withDict(boolean holdsStrings) {
            return new Spec(name, kind, scale, holdsStrings);
        }

        @Override
        public String toString() {
            return name + ":" + kind + (scale == 0 ? "" : ":" + scale) + (dict ? ":dict" : "");
        }
    }

    Field(Spec spec, int offset, int slot, String owner) {
        this.spec = spec;
        this.offset = offset;
        this.slot = slot;
        this.owner = owner;
        size = spec.size();
        signed = spec.kind.startsWith("i");
        form = formOf(spec);
        numeric = form == Form.NUMBER || form == Form.TIME;
        scale = spec.scale;
        word = offset & ~7;
        shift = 8 * (offset & 7);
        mask = size < 8 ? (1L << (8 * size)) - 1 : -1;
        most = signed || size >= 8 ? mask >>> 1 : mask;
        least = signed ? ~most : 0;
    }

    private static Form formOf(Spec spec) {
        if (spec.isId()) {
            return spec.kind.equals("uuid") ? Form.UUID : Form.CHARS;
        }
        if (spec.dict) {
            return Form.STRING;
        }
        boolean namedAsTime = spec.name.equals("ts") || spec.name.endsWith("_ts");
        return namedAsTime && spec.kind.equals("i64") && spec.scale == 0 ? Form.TIME : Form.NUMBER;
    }

    /** {@return the name in this version of the schema} */
    public String name() {
        return spec.name;
    }

    /** {@return the kind: i8 to u64, uuid, or char8 to char64} */
    public String kind() {
        return spec.kind;
    }

    /** {@return the number of decimals, from 0 to 18} */
    public int scale() {
        return scale;
    }

    /** {@return whether it is ts, or another time such as venue_ts} */
    public boolean isTime() {
        return form == Form.TIME;
    }

    /** {@return whether it holds dictionary strings} */
    public boolean isString() {
        return form == Form.STRING;
    }

    /** {@return whether its kind is uuid or char8 to char64} */
    public boolean isId() {
        return form == Form.CHARS || form == Form.UUID;
    }

    Spec spec() {
        return spec;
    }

    boolean isU64() {
        return size == 8 && !signed;
    }

    boolean holds(long value) {
        return least <= value && value <= most;
    }

    /** Returns the integer in the record at an offset. */
    long read(Bytes rows, int record) {
        long stored = (rows.getLong(record + word) >>> shift) & mask;
        return (stored ^ -least) + least; // which extends the sign
    }

    /** Stores the low bytes of an integer in the record at an offset. */
    void write(Bytes rows, int record, long value) {
        long others = rows.getLong(record + word) & ~(mask << shift);
        rows.setLong(record + word, others | ((value & mask) << shift));
    }

    /** Returns the bits that stand for a number. It never rounds. */
    long stored(BigDecimal value) {
        if (value.signum() == 0) {
            return 0;
        }
        // These two checks keep an exponent such as that of 1e999999999 from being expanded.
        long wholeDigits = (long) value.precision() - value.scale();
        if (wholeDigits > 20) {
            throw outOfRange(value);
        }
        if (wholeDigits <= -scale()) {
            throw tooFine(value);
        }
        BigInteger steps;
        try {
            steps = value.setScale(scale(), RoundingMode.UNNECESSARY).unscaledValue();
        } catch (ArithmeticException e) {
            throw tooFine(value);
        }
        boolean fitsU64 = isU64() && steps.signum() > 0 && steps.bitLength() <= 64;
        boolean fitsLong = steps.bitLength() < 64 && holds(steps.longValue());
        if (!fitsU64 && !fitsLong) {
            throw outOfRange(value);
        }
        return steps.longValue();
    }

    BigDecimal decimal(long stored) {
        boolean exceedsLong = stored < 0 && isU64();
        return exceedsLong ? new BigDecimal(Json.unsigned(stored), scale()) : BigDecimal.valueOf(stored, scale());
    }

    IllegalArgumentException outOfRange(Object value) {
        return new IllegalArgumentException(Texts.quote(value) + " is out of range");
    }

    private IllegalArgumentException tooFine(BigDecimal value) {
        return new IllegalArgumentException(Texts.quote(value) + " has more than " + scale() + " decimals");
    }

    /** {@return the field as {@link Schema#parse} takes it, such as px:i64:2} */
    @Override
    public String toString() {
        return spec.toString();
    }
}
