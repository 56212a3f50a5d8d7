package com.example.ledger;

import java.util.LinkedHashMap;
import java.util.Map;

/** Records as maps by the names of their fields. */
record MapCodec(Schema schema) implements Codec<Map<String, Object>> {
    @Override
    public void encode(Map<String, Object> row, Batch batch) {
        int index = batch.size();
        for (String name : row.keySet()) {
            if (!schema.has(name)) {
                throw new IllegalArgumentException(
                        "record " + index + ": there is no field " + Texts.quote(name) + " in " + schema);
            }
        }
        batch.add(0).put(schema.time, row.get("ts"));
        for (Field field : schema.fields()) {
            if (!row.containsKey(field.name())) {
                throw new IllegalArgumentException("record " + index + " lacks " + field);
            }
            batch.put(field, row.get(field.name()));
        }
    }

    @Override
    public Map<String, Object> decode(Batch batch, int record) {
        Map<String, Object> row = new LinkedHashMap<>();
        row.put("seq", batch.seq(record));
        row.put("ts", batch.get(record, schema.time));
        for (Field field : schema.fields()) {
            row.put(field.name(), batch.get(record, field));
        }
        batch.gained.forEach((field, texts) -> {
            long code = batch.bits(record, field);
            if (code == 0 || texts.containsKey(code)) {
                row.put(field.name(), texts.get(code));
            }
        });
        return row;
    }
}
