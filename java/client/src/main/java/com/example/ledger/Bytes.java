package com.example.ledger;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A queue of bytes that grows as needed. Integers are little-endian, and offsets count from the first byte. */
final class Bytes {
    private static final VarHandle SHORTS = MethodHandles.byteArrayViewVarHandle(short[].class, LITTLE_ENDIAN);
    private static final VarHandle INTS = MethodHandles.byteArrayViewVarHandle(int[].class, LITTLE_ENDIAN);
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, LITTLE_ENDIAN);
    private static final long ONES = 0x0101010101010101L;

    private byte[] data = new byte[256];
    private ByteBuffer view = ByteBuffer.wrap(data);
    private int start;
    private int end;

    int size() {
        return end - start;
    }

    /** Removes bytes from the front. */
    void skip(int count) {
        start += count;
        if (start == end) {
            start = 0;
            end = 0;
        }
    }

    void truncate(int size) {
        end = start + size;
    }

    private void reserve(int count) {
        if (data.length - end < count) {
            makeRoom(count);
        }
    }

    /** Moves the content only into twice its size, so that moves stay rare. */
    private void makeRoom(int count) {
        int size = size();
        int wanted = Math.addExact(Math.multiplyExact(2, size), count);
        byte[] old = data;
        if (wanted > data.length) {
            data = new byte[Math.max(wanted, 2 * data.length)];
            view = ByteBuffer.wrap(data);
        }
        System.arraycopy(old, start, data, 0, size);
        start = 0;
        end = size;
    }

    /** Returns a part of the content. All views are one object, which is valid until the next call. */
    ByteBuffer view(int offset, int count) {
        return view.clear().position(index(offset, count)).limit(start + offset + count);
    }

    /** Returns a view of the room at the end. Call {@link #extend} with the number of bytes that were put there. */
    ByteBuffer room(int count) {
        reserve(count);
        return view.clear().position(end).limit(end + count);
    }

    void extend(int count) {
        end += count;
    }

    /** Takes a multiple of 8. */
    void addZeros(int count) {
        reserve(count);
        for (int i = 0; i < count; i += 8) {
            LONGS.set(data, end + i, 0L);
        }
        end += count;
    }

    Bytes addShort(int value) {
        reserve(2);
        SHORTS.set(data, end, (short) value);
        end += 2;
        return this;
    }

    Bytes addInt(int value) {
        reserve(4);
        INTS.set(data, end, value);
        end += 4;
        return this;
    }

    Bytes addLong(long value) {
        reserve(8);
        LONGS.set(data, end, value);
        end += 8;
        return this;
    }

    Bytes add(byte[] bytes) {
        reserve(bytes.length);
        System.arraycopy(bytes, 0, data, end, bytes.length);
        end += bytes.length;
        return this;
    }

    Bytes add(String text) {
        return add(Texts.utf8(text));
    }

    Bytes add(Bytes from, int offset, int count) {
        int source = from.index(offset, count);
        reserve(count);
        System.arraycopy(from.data, source, data, end, count);
        end += count;
        return this;
    }

    private int index(int offset, int count) {
        if ((offset | count | (end - start - offset - count)) < 0) {
            throw new IndexOutOfBoundsException(offset);
        }
        return start + offset;
    }

    int getByte(int offset) {
        return data[index(offset, 1)] & 0xff;
    }

    int getShort(int offset) {
        return (short) SHORTS.get(data, index(offset, 2)) & 0xffff;
    }

    int getInt(int offset) {
        return (int) INTS.get(data, index(offset, 4));
    }

    long getLong(int offset) {
        return (long) LONGS.get(data, index(offset, 8));
    }

    long getUnsignedInt(int offset) {
        return Integer.toUnsignedLong(getInt(offset));
    }

    void setInt(int offset, int value) {
        INTS.set(data, index(offset, 4), value);
    }

    void setLong(int offset, long value) {
        LONGS.set(data, index(offset, 8), value);
    }

    /** Stores text in a multiple of 8 bytes, and pads it with zeros. It returns false unless it is printable ASCII. */
    boolean setAscii(int offset, int size, CharSequence text) {
        int at = index(offset, size);
        int length = text.length();
        if (length > size) {
            return false;
        }
        for (int i = length & ~7; i < size; i += 8) {
            LONGS.set(data, at + i, 0L);
        }
        int outside = 0; // becomes negative
        for (int i = 0; i < length; i++) {
            char c = text.charAt(i);
            outside |= (c - ' ') | ('~' - c);
            data[at + i] = (byte) c;
        }
        return outside >= 0;
    }

    /** Is the same for bytes, of which it checks 8 at a time. */
    boolean setAscii(int offset, int size, byte[] text, int from, int length) {
        int at = index(offset, size);
        if (length > size) {
            return false;
        }
        long tops = 0; // a byte's top bit is set if the byte is below 0x20 or above 0x7e
        for (int i = 0; i < size; i += 8) {
            int present = Math.max(0, length - i);
            long word = present >= 8 ? (long) LONGS.get(text, from + i) : shortWord(text, from + i, present);
            LONGS.set(data, at + i, word);
            long padded = present >= 8 ? word : word | ((' ' * ONES) << (8 * present));
            tops |= padded | (padded - ' ' * ONES) | (padded + ONES);
        }
        return (tops & (ONES << 7)) == 0;
    }

    private static long shortWord(byte[] bytes, int from, int count) {
        long word = 0;
        for (int i = 0; i < count; i++) {
            word |= (bytes[from + i] & 0xffL) << (8 * i);
        }
        return word;
    }

    byte[] copy(int offset, int count) {
        int at = index(offset, count);
        return Arrays.copyOfRange(data, at, at + count);
    }

    String text(int offset, int count) {
        return new String(data, index(offset, count), count, UTF_8);
    }
}
