package com.example.ledger.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import com.example.ledger.Schema;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.junit.jupiter.api.Test;

/** The shared table of values, in the sink and in the client's batches. */
class ValueTableTest {
    private final List<String> differences = new ArrayList<>();

    private record Row(Schema schema, String value, String want, String form, String refusing) {
        static Row parse(String line) {
            String[] v = URLDecoder.decode(line.replace("+", "%2B") + "\t\t", UTF_8).split("\t", -1);
            Schema schema = Schema.parse("us " + v[0] + " kafka_offset:u64");
            return new Row(schema, v[1], v[2].equals("refused") ? v[2] : v[3], v[4], v[5]);
        }

        Field field() {
            return schema.fields().get(0);
        }
    }

    private static List<String> lines(String name) throws IOException {
        Path table = Path.of(System.getProperty("repository.root"), "internal/testkit/clients/testdata", name);
        List<String> lines = Files.readAllLines(table).stream().filter(s -> !s.startsWith("#")).toList();
        assertFalse(lines.isEmpty());
        return lines;
    }

    private static List<Row> rows() throws IOException {
        return lines("values.tsv").stream().map(Row::parse).toList();
    }

    private static Messages messages(String unit, Schema schema) {
        SinkSettings settings = new SinkSettings(Map.of(Settings.LOCATION, "unused", Settings.STREAM, "fills",
                "topics", "east", SinkSettings.BROKERS, "unused", SinkSettings.ISOLATION, "read_committed",
                SinkSettings.TIME_UNIT, unit));
        return new Messages(settings, schema);
    }

    private static Batch convert(Object message, String unit, Batch batch) {
        messages(unit, batch.schema()).convert(message, batch);
        return batch;
    }

    private static String printed(Field field, Object value) {
        if (value instanceof Instant time) {
            BigDecimal whole = BigDecimal.valueOf(time.getEpochSecond()).movePointRight(9); // may exceed a long
            return whole.add(BigDecimal.valueOf(time.getNano())).toPlainString();
        }
        if (value instanceof BigDecimal number) {
            return number.toPlainString();
        }
        String text = value == null ? "" : value.toString();
        return field.isString() ? Normalizer.normalize(text, Normalizer.Form.NFC) : text; // as the server will
    }

    private void check(String door, Row row, Consumer<Batch> fill) {
        Batch batch = new Batch(row.schema);
        String got;
        try {
            fill.accept(batch);
            got = printed(row.field(), batch.get(0, row.field()));
        } catch (IllegalArgumentException e) {
            got = "refused";
        }
        if (!got.equals(row.refusing.contains(door) ? "refused" : row.want)) {
            differences.add(door + " differs: " + row + " gives " + got);
        }
    }

    @Test
    void sink() throws IOException {
        for (Row row : rows()) {
            String count = row.value.isEmpty() ? "0" : row.value;
            String text = row.field().isTime() && row.form.isEmpty() ? count + "ns" : row.value;
            String quoted = '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
            String member = row.form.equals("number") ? text : quoted;
            String message = "{\"ts\": 1, \"" + row.field().name() + "\": " + member + "}";
            check("kafka", row, batch -> convert(message, "auto", batch));
        }
        assertEquals(List.of(), differences);
    }

    @Test
    void wholeRows() throws IOException {
        for (String line : lines("rows.tsv")) {
            String[] v = (line + "\t").split("\t", -1);
            Batch batch = new Batch(Schema.parse("us kafka_offset:u64 " + v[0]));
            Messages messages = messages("auto", batch.schema());
            List<String> got = new ArrayList<>();
            try {
                for (String members : v[1].split(";", -1)) {
                    messages.convert("{\"ts\": 1791815400000, " + members + "}", batch);
                }
                batch.schema().fields().stream().skip(1).forEach(f -> got.add(Long.toString(batch.getUnscaled(0, f))));
            } catch (IllegalArgumentException e) {
                got.add("refused");
            }
            assertEquals(v[3].contains("kafka") ? "refused" : v[2], String.join(" ", got), "kafka differs: " + line);
        }
    }

    @Test
    void client() throws IOException {
        for (Row row : rows()) {
            if (!row.field().isTime()) {
                check("java", row, batch -> batch.add(1).put(row.field(), row.value));
            } else if (row.value.matches("\\d+")) { // a typed integer is never converted
                long count = Long.parseLong(row.value);
                assertEquals(count, new Batch(row.schema).add(1).put(row.field(), count).getUnscaled(0, row.field()));
            }
        }
        assertEquals(List.of(), differences);
    }

    private static long time(String logicalType, String unit, long count) {
        SchemaBuilder struct = SchemaBuilder.struct().field("ts", SchemaBuilder.int64().name(logicalType).build());
        Struct message = new Struct(struct.build()).put("ts", count);
        return convert(message, unit, new Batch(Schema.parse("us kafka_offset:u64"))).time(0);
    }

    @Test
    void statedUnits() {
        long count = 1_791_815_400; // which looks like seconds
        assertEquals(count * 1_000_000, time("plain", "auto", count));
        assertEquals(count, time("plain", "us", count));
        assertEquals(count * 1000, time("plain", "ms", count));
        assertEquals(count * 1000, time("io.debezium.time.Timestamp", "s", count));
        assertEquals(count, time("io.debezium.time.MicroTimestamp", "auto", count));
        assertEquals(86_400_000_000L, time("io.debezium.time.Date", "auto", 1));
        assertThrows(IllegalArgumentException.class, () -> time("io.debezium.time.NanoTimestamp", "auto", count));
        assertThrows(IllegalArgumentException.class, () -> time("io.debezium.time.MicroTime", "auto", count));
        assertThrows(IllegalArgumentException.class, () -> time("plain", "s", Long.MAX_VALUE));
    }
}
