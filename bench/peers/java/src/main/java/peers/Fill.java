package peers;

import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.stream.IntStream;
import net.openhft.chronicle.bytes.BytesIn;
import net.openhft.chronicle.bytes.BytesMarshallable;
import net.openhft.chronicle.bytes.BytesOut;
import org.agrona.concurrent.UnsafeBuffer;

/** The struct of worker/fills.go as a reused object. Its time is a long, as is usual with Chronicle. */
final class Fill implements BytesMarshallable {
    private static final String[] ACCOUNTS = names("ACC%04d", 1024);
    private static final String[] SYMBOLS = names("SYM%03d", 256);
    private static final int SERIAL_AT = "GATEWAY-".length();

    private final byte[] text = new byte[24];
    private long seq;
    private long ts;
    private String orderId = new String("GATEWAY-AAAAAAAA-NEW".toCharArray());
    private long px;
    private long qty;
    private String account = "";
    private String sym = "";
    private byte side;
    private byte flags;
    private final UnsafeBuffer generatedId = bytesOf(orderId);
    private final UnsafeBuffer serial = new UnsafeBuffer(new byte[Long.BYTES]);

    private static String[] names(String format, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> String.format(Locale.ROOT, format, i))
                .toArray(String[]::new);
    }

    /** Returns a string's own bytes, so that generating an ID allocates nothing, as in Go. */
    private static UnsafeBuffer bytesOf(String string) {
        try {
            Field value = String.class.getDeclaredField("value");
            value.setAccessible(true);
            return new UnsafeBuffer((byte[]) value.get(string));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Makes this the fill of that number. It gets the time {@code time}, or a generated one if that is 0. */
    void generate(long number, long time) {
        long random = Fills.randomOf(number);
        long codes = Fills.codesOf(random);
        seq = number;
        ts = Fills.timeOf(number, time);
        generatedId.putLong(SERIAL_AT, Fills.serialOf(number));
        px = Fills.pxOf(random);
        qty = Fills.qtyOf(random);
        account = ACCOUNTS[(int) codes];
        sym = SYMBOLS[(short) (codes >> 32)];
        side = (byte) (codes >> 48);
    }

    /** Throws unless this is the fill of that number, whatever its time. */
    @SuppressWarnings("deprecation") // only this method copies a part of a string without allocating
    void check(long number) {
        long random = Fills.randomOf(number);
        long codes = Fills.codesOf(random);
        orderId.getBytes(SERIAL_AT, SERIAL_AT + Long.BYTES, serial.byteArray(), 0);
        boolean same = seq == number
                && serial.getLong(0) == Fills.serialOf(number)
                && px == Fills.pxOf(random)
                && qty == Fills.qtyOf(random)
                && account.equals(ACCOUNTS[(int) codes])
                && sym.equals(SYMBOLS[(short) (codes >> 32)])
                && side == (byte) (codes >> 48);
        if (!same) {
            throw new IllegalStateException("record " + number + " is not the one that was written");
        }
    }

    long time() {
        return ts;
    }

    @Override
    public void writeMarshallable(BytesOut<?> out) {
        out.writeLong(seq).writeLong(ts).write8bit(orderId).writeLong(px).writeLong(qty);
        out.write8bit(account).write8bit(sym).writeByte(side).writeByte(flags);
    }

    @Override
    public void readMarshallable(BytesIn<?> in) {
        seq = in.readLong();
        ts = in.readLong();
        orderId = readString(in);
        px = in.readLong();
        qty = in.readLong();
        account = readString(in);
        sym = readString(in);
        side = in.readByte();
        flags = in.readByte();
    }

    /** A new string takes half as long as the interning of {@code read8bit}. */
    private String readString(BytesIn<?> in) {
        int length = (int) in.readStopBit();
        in.read(text, 0, length);
        return new String(text, 0, length, StandardCharsets.ISO_8859_1);
    }
}
