package com.example.ledger.kafka;

import com.example.ledger.Batch;
import com.example.ledger.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;

/** Turns records into Connect's structs. Times stay integers, because its Timestamp has only milliseconds. */
final class Structs {
    /** The parameter of a time's schema that names its unit. */
    static final String UNIT = "unit";

    final Schema schema;

    private final List<Field> fields = new ArrayList<>();

    Structs(com.example.ledger.Schema stored) {
        fields.add(stored.field("seq"));
        fields.add(stored.field("ts"));
        fields.addAll(stored.fields());
        String unit = unitOf(stored);
        SchemaBuilder struct = SchemaBuilder.struct().name("ledger.Record");
        for (Field field : fields) {
            struct.field(field.name(), schemaOf(field, unit, stored.nullOf(field).isPresent()));
        }
        schema = struct.build();
    }

    static String unitOf(com.example.ledger.Schema stored) {
        return stored.unit().name().toLowerCase(Locale.ROOT);
    }

    private static Schema schemaOf(Field field, String unit, boolean hasNull) {
        if (field.isId() || field.isString()) {
            return Schema.OPTIONAL_STRING_SCHEMA;
        }
        if (field.isTime()) {
            SchemaBuilder time = SchemaBuilder.int64().parameter(UNIT, unit);
            return isOptionalTime(field) ? time.optional().build() : time.build();
        }
        if (hasNull) {
            return isDecimal(field) ? Decimal.builder(field.scale()).optional().build() : Schema.OPTIONAL_INT64_SCHEMA;
        }
        return isDecimal(field) ? Decimal.schema(field.scale()) : Schema.INT64_SCHEMA;
    }

    private static boolean isOptionalTime(Field field) {
        return field.isTime() && !field.name().equals("ts");
    }

    private static boolean isDecimal(Field field) {
        return field.scale() != 0 || (field.kind().equals("u64") && !field.name().equals("seq"));
    }

    Struct of(Batch batch, int record) {
        Struct struct = new Struct(schema);
        for (int i = 0; i < fields.size(); i++) {
            struct.put(schema.fields().get(i), valueOf(batch, record, fields.get(i)));
        }
        return struct;
    }

    private static Object valueOf(Batch batch, int record, Field field) {
        if (field.isId() || field.isString()) {
            return batch.getString(record, field);
        }
        if (isDecimal(field)) {
            return batch.getDecimal(record, field);
        }
        long value = batch.getLong(record, field);
        if (batch.schema().nullOf(field).equals(OptionalLong.of(value))) {
            return null;
        }
        return value == 0 && isOptionalTime(field) ? null : value;
    }
}
