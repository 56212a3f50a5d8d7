package com.example.ledger.kafka;

import static com.example.ledger.kafka.WithServer.assertStops;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.example.ledger.Batch;
import com.example.ledger.Schema;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.data.Timestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Values are stored exactly, or refused. */
class MessagesTest {
    private static Batch convert(String field, Object message, String ignored, String optional) {
        Schema schema = Schema.parse("ns " + field + " kafka_offset:u64");
        SinkSettings settings = new SinkSettings(Map.of(Settings.LOCATION, "unused", Settings.STREAM, "fills",
                "topics", "east", SinkSettings.BROKERS, "unused", SinkSettings.IGNORED_FIELDS, ignored,
                SinkSettings.OPTIONAL_FIELDS, optional, SinkSettings.ISOLATION, "read_committed"));
        Batch batch = new Batch(schema);
        new Messages(settings, schema).convert(message, batch);
        return batch;
    }

    private static Object stored(String field, Object message) {
        Batch batch = convert(field, message, "", "");
        return batch.get(0, batch.schema().fields().get(0));
    }

    private static Object storedValue(String kind, Object value) {
        return stored("v:" + kind, Map.of("ts", 1, "v", value));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            v:i64:2    | 10.25                                 | 10.25
            v:i64:2    | 10                                    | 10.00
            v:i64:2    | "-0.5"                                | -0.50
            v:i64:18   | 9.223372036854775807                  | 9.223372036854775807
            v:i64      | 1e3                                   | 1000
            v:i64      | -9223372036854775808                  | -9223372036854775808
            v:u64      | 18446744073709551615                  | 18446744073709551615
            v:u8       | true                                  | 1
            v:char8    | "Ä-17"                                | Ä-17
            v:u16:dict | "ACME"                                | ACME
            v_ts:i64   | 1791797400000000001                   | 2026-10-12T09:30:00.000000001Z
            v_ts:i64   | "1791797400000000001"                 | 2026-10-12T09:30:00.000000001Z
            v_ts:i64   | "2026-10-12T11:30:00.000000001+02:00" | 2026-10-12T09:30:00.000000001Z
            """)
    void exactJson(String field, String value, String want) {
        String message = "{\"ts\": 1, \"" + field.substring(0, field.indexOf(':')) + "\": " + value + "}";
        assertEquals(want, stored(field, message).toString());
        assertEquals(want, stored(field, message.getBytes(UTF_8)).toString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            v:i64:2    | {"ts": 1, "v": 10.255}                    | has more than 2 decimals
            v:i64:2    | {"ts": 1, "v": 10.100000000000000001}     | has more than 2 decimals
            v:i64      | {"ts": 1, "v": 18446744073709551621}      | is out of range
            v:i64      | {"ts": 1, "v": 1e999999999}               | is out of range
            v:u8       | {"ts": 1, "v": -1}                        | is out of range
            v:char8    | {"ts": 1, "v": "123456789"}               | has 9 bytes, and the limit is 8
            v:u16:dict | {"ts": 1, "v": 0}                         | it takes text
            v:i64      | {"ts": 1, "v": "ACME"}                    | is not a number
            v:i64      | {"ts": 1, "v": {"a": [1]}}                | not a nested one
            v:char8    | {"ts": 1, "v": null}                      | v is null or missing
            v:i64      | {"v": 1}                                  | ts is null or missing
            v:i64      | {"ts": 1.5, "v": 1}                       | needs ledger.time.unit
            v:i64      | {"ts": "2026-10-12T09:30:00", "v": 1}     | a time such as
            v:i64      | {"ts": 1, "v": 1, "w": 2}                 | fills cannot store w
            v:i64      | {"ts": 1, "v": 1, "seq": 2}               | fills cannot store seq
            v:i64      | {"ts": 1, "v": 1, "kafka_offset": 2}      | fills cannot store kafka_offset
            v:i64      | {"ts": 1, "v": 1, "v": 2}                 | has the field v twice
            v:i64      | {"ts": 1, "v": 1} {}                      | continues after
            v:i64      | {"ts": 1, "v":                            | is not JSON
            v:i64      | [1]                                       | is not a JSON object
            """)
    void refusedJson(String field, String message, String reason) {
        WithServer.assertContains(reason,
                assertThrows(IllegalArgumentException.class, () -> stored(field, message)).getMessage());
    }

    @Test
    void doublesOfUpTo15Digits() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            BigDecimal decimal = BigDecimal.valueOf(random.nextLong() % 1_000_000_000_000_000L, 1 + random.nextInt(18));
            assertEquals(decimal, storedValue("i64:" + decimal.scale(), Double.valueOf(decimal.toString())));
        }
        assertEquals(new BigDecimal("10.10"), storedValue("i64:2", 10.1f));
    }

    @Test
    void aMissingSideIsNone() {
        for (String message : new String[] {"{\"ts\": 1}", "{\"ts\": 1, \"side\": null}"}) {
            Batch batch = convert("side:u8", message, "", "*");
            assertEquals(2, batch.getLong(0, batch.schema().field("side")));
        }
    }

    @Test
    void negativeSalesOfEachType() {
        SchemaBuilder type = SchemaBuilder.struct().name("io.debezium.data.VariableScaleDecimal")
                .field("scale", SchemaBuilder.int32().build()).field("value", SchemaBuilder.bytes().build());
        Struct variable = new Struct(type.build()).put("scale", 1).put("value", new byte[] {-101});
        for (Object qty : new Object[] {variable, -10.1, -10.1f, new BigDecimal("-10.1")}) {
            Map<String, Object> message = Map.of("ts", 1, "side", "sell", "qty", qty);
            assertEquals(new BigDecimal("10.10"), stored("qty:u32:2 side:u8", message));
        }
        assertStops("decimals", () -> storedValue("i64", variable));
    }

    @Test
    void inexactDoubles() {
        for (Object value : new Object[] {0.1 + 0.2, 10.255, 1e13, 16777.21f, Double.NaN, Double.POSITIVE_INFINITY}) {
            assertStops("is not exact", () -> storedValue("i64:2", value));
        }
        assertStops("is not exact", () -> storedValue("i64:18", 0.1)); // it may have been 0.100000000000000001
        assertStops("it takes an Instant", () -> stored("v:i64", Map.of("ts", 1.7917974e18, "v", 1)));
    }

    @Test
    void structs() {
        SchemaBuilder schema = SchemaBuilder.struct().field("ts", Timestamp.SCHEMA)
                .field("v", Decimal.builder(1).optional().defaultValue(BigDecimal.ONE).build());
        Struct message = new Struct(schema.build()).put("ts", Date.from(Instant.ofEpochMilli(1500)));
        assertStops("v is null", () -> stored("v:i64:2", message));
        Batch batch = convert("v:i64:2", message.put("v", new BigDecimal("10.5")), "", "");
        assertEquals(1_500_000_000, batch.time(0));
        assertEquals(1050, batch.getUnscaled(0, batch.schema().field("v")));
    }

    @Test
    void timesOfAStreamWithAnotherUnit() {
        Struct nanos = new Struct(new Structs(Schema.parse("ns v:i64")).schema).put("ts", 5L).put("v", 1L);
        assertEquals(5, convert("v:i64", nanos, "seq", "").time(0));
        Struct micros = new Struct(new Structs(Schema.parse("us v:i64")).schema).put("ts", 5L).put("v", 1L);
        assertEquals(5000, convert("v:i64", micros, "seq", "").time(0));
    }

    @Test
    void bytesThatAreNotUtf8() {
        byte[] message = "{\"ts\": 1, \"v\": \"Ä-17\"}".getBytes(ISO_8859_1);
        assertStops("is not JSON", () -> stored("v:char8", message));
        assertStops("not UTF-8", () -> stored("v:char8", new String(message, UTF_8)));
    }

    @Test
    void ignoredAndOptionalFields() {
        Map<String, Object> message = Map.of("ts", 1, "w", 2, "kafka_offset", 3);
        for (Batch batch : new Batch[] {
            convert("v:char8", message, "w,kafka_offset", "v"), convert("v:char8", message, "*", "*")
        }) {
            assertNull(batch.get(0, batch.schema().field("v")));
            assertEquals(BigInteger.ZERO, batch.get(0, batch.schema().field("kafka_offset")));
        }
        assertStops("cannot store kafka_offset", () -> convert("v:char8", message, "w", "v"));
        assertStops("ts is null", () -> convert("v:char8", Map.of(), "*", "*"));
    }

    @ParameterizedTest
    @CsvSource({"4102444800000,true,true", "253402300799000,false,true", "5,false,false",
            "4102444800000000,false,false"})
    void distantDatesAreNoticed(long count, boolean inTs, boolean inOtherField) {
        Times ts = new Times(TimeUnit.MICROSECONDS, null);
        assertEquals(inTs, ts.mayBeDistantDate(count));
        assertEquals(inOtherField, new Times(TimeUnit.MICROSECONDS, ts).mayBeDistantDate(count));
    }
}
