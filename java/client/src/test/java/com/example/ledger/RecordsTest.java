package com.example.ledger;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Batches and the conversion of values, without a server. */
class RecordsTest {
    record All(Instant ts, boolean flag, byte tiny, short small, @Kind("u32") int medium, @Scale(4) long steps,
            BigInteger huge, @Scale(2) BigDecimal px, Instant venueTs, UUID ref, @Id(8) String clOrdID,
            @Name("sym") @Dict String symbol, @Dict @Kind("u8") DayOfWeek day) {}

    record NoTime(long n) {}

    record Inexact(Instant ts, double px) {}

    record Unscaled(Instant ts, BigDecimal px) {}

    record Plain(Instant ts, String sym) {}

    record Misnamed(Instant ts, Instant sent) {}

    record OddId(Instant ts, @Id(10) String id) {}

    record Both(Instant ts, @Id(8) @Dict String id) {}

    record Narrow(int ts) {}

    private final RecordType<All> type = new RecordType<>(All.class);
    private final Schema schema = type.schema(NANOSECONDS);
    private final RecordCodec<All> codec = new RecordCodec<>(type, schema);
    private final Batch batch = new Batch(schema);

    @Test
    void everyTypeComesBack() {
        assertEquals("ns flag:u8 tiny:i8 small:i16 medium:u32 steps:i64:4 huge:u64 px:i64:2 venue_ts:i64 ref:uuid "
                + "cl_ord_id:char8 sym:u32:dict day:u8:dict", schema.toString());
        List<All> values = List.of(
                new All(Instant.EPOCH.plusNanos(Long.MIN_VALUE), true, (byte) -1, (short) -2, 3, -4,
                        BigInteger.TWO.pow(63), new BigDecimal("-0.50"), Instant.EPOCH.plusNanos(Long.MAX_VALUE),
                        new UUID(1, -2), "caf\u00e9", "ACME", DayOfWeek.FRIDAY),
                new All(Instant.EPOCH, false, (byte) 0, (short) 0, 0, 0, BigInteger.ZERO, new BigDecimal("0.00"), null,
                        null, null, null, null));
        values.forEach(value -> codec.encode(value, batch));
        assertEquals(values, List.of(codec.decode(batch, 0), codec.decode(batch, 1)));
    }

    @Test
    void invalidRecordsAreRefused() {
        for (Class<?> invalid : List.of(NoTime.class, Inexact.class, Unscaled.class, Plain.class, Misnamed.class,
                OddId.class, Both.class, Narrow.class)) {
            Exception e = assertThrows(IllegalArgumentException.class, () -> new RecordType<>(invalid));
            assertTrue(e.getMessage().startsWith(invalid.getSimpleName()), e.getMessage());
        }
    }

    @Test
    void namesAreThoseOfGo() {
        assertEquals(List.of("cl_ord_id", "http_code", "num_ids", "px2", "a_b"),
                Stream.of("clOrdID", "HTTPCode", "numIDs", "px2", "a_B").map(RecordType::snakeCase).toList());
    }

    @Test
    void storedValueThatExceedsItsComponent() {
        batch.add(1).putLong(schema.field("medium"), 1L << 31);
        assertThrows(ArithmeticException.class, () -> codec.decode(batch, 0));
        batch.add(1).put(schema.field("huge"), BigInteger.TWO.pow(63));
        assertThrows(ArithmeticException.class, () -> batch.getLong(1, schema.field("huge")));
    }

    @Test
    void refusedValueRemovesOnlyItsRecord() {
        Field px = schema.field("px");
        Field id = schema.field("cl_ord_id");
        batch.add(1).putUnscaled(px, 7);
        List<Runnable> mistakes = List.of(
                () -> batch.put(px, 0.5),
                () -> batch.put(px, null),
                () -> batch.put(px, "1e-999999999"),
                () -> batch.putLong(px, 1),
                () -> batch.putString(px, "1"),
                () -> batch.putLong(id, 1),
                () -> batch.putString(id, "\ud800"),
                () -> batch.putLong(schema.field("sym"), 1),
                () -> batch.putLong(schema.field("huge"), -1),
                () -> batch.put(schema.field("ts"), null),
                () -> batch.put(schema.field("ts"), Instant.MAX),
                () -> batch.put(schema.field("venue_ts"), Instant.EPOCH),
                () -> batch.putLong(Schema.parse("ns flag:u8").field("flag"), 1));
        for (Runnable mistake : mistakes) {
            batch.add(2);
            assertThrows(IllegalArgumentException.class, mistake::run);
            assertThrows(IllegalStateException.class, () -> batch.putUnscaled(px, 8));
            assertEquals(List.of(1, 7L), List.of(batch.size(), batch.getUnscaled(0, px)));
        }
    }

    @Test
    void shorterIdLeavesNoBytesBehind() {
        Field id = schema.field("cl_ord_id");
        batch.add(1).putString(id, "12345678").putString(id, "A-7");
        batch.add(1).putString(id, "12345678").putString(id, "\u00e9");
        StringBuilder out = new StringBuilder();
        batch.appendString(0, id, out);
        batch.appendString(1, id, out);
        assertEquals("A-7\u00e9", out.toString());
    }

    /** Every byte at every place, which the quick check of 8 bytes must judge as the general one does. */
    @Test
    void idsFromBytes() {
        Batch ids = new Batch(Schema.parse("ns id:char16"));
        Field id = ids.schema().field("id");
        for (int length = 1; length <= 17; length++) {
            for (int value = 0; value < 256 * length; value++) {
                byte[] text = ("-" + "~ ".repeat(9)).getBytes(US_ASCII);
                int changed = value % 256;
                text[1 + value / 256] = (byte) changed;
                int size = length;
                ids.clear().add(1).putString(id, "x".repeat(16));
                if (changed >= ' ' && changed <= '~' && length <= 16) {
                    ids.putString(id, text, 1, size);
                    assertEquals(new String(text, 1, size, US_ASCII), ids.getString(0, id));
                } else {
                    assertThrows(IllegalArgumentException.class, () -> ids.putString(id, text, 1, size));
                }
            }
        }
        assertEquals("\u00e9", ids.add(1).putString(id, new byte[] {'e', -52, -127}, 0, 3).getString(0, id));
    }

    @Test
    void mapNeedsExactlyItsFields() {
        MapCodec maps = new MapCodec(Schema.parse("ns a:u8"));
        Batch rows = new Batch(maps.schema());
        maps.encode(Map.of("seq", 9, "ts", 5L, "a", 1), rows);
        assertEquals(Map.of("seq", 0L, "ts", Instant.EPOCH.plusNanos(5), "a", 1L), maps.decode(rows, 0));
        assertThrows(IllegalArgumentException.class, () -> maps.encode(Map.of("ts", 5L), rows));
        assertThrows(IllegalArgumentException.class, () -> maps.encode(Map.of("ts", 5L, "a", 1, "b", 1), rows));
    }
}
