package com.example.ledger;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

/** The names of sides, kinds and parameters. */
class NamesTest {
    enum Side { SELL, BUY }

    enum Event { POST_ONLY, EXECUTE }

    enum Sale { SELL_SHORT, SELL, CROSS }

    record Order(long ts, Side side, Event kind) {}

    record Lossy(long ts, Sale side) {}

    record Spelled(long ts, @Dict Sale side) {}

    record Mistaken(long ts, Event side) {}

    @Test
    void enumsAreCodes() {
        RecordType<Order> type = new RecordType<>(Order.class);
        Schema schema = type.schema(NANOSECONDS);
        assertEquals("ns side:u8 kind:u8", schema.toString());
        RecordCodec<Order> codec = new RecordCodec<>(type, schema);
        Batch batch = new Batch(schema);
        Order order = new Order(1, Side.BUY, Event.POST_ONLY);
        codec.encode(order, batch);
        assertEquals(0, batch.getUnscaled(0, schema.field("side")));
        assertEquals(11, batch.getUnscaled(0, schema.field("kind")));
        assertEquals(order, codec.decode(batch, 0));
        assertThrows(IllegalArgumentException.class, () -> codec.encode(new Order(1, null, Event.EXECUTE), batch));
        assertThrows(IllegalArgumentException.class, () -> new RecordType<>(Mistaken.class));
    }

    @Test
    void furtherConstants() {
        RecordType<Lossy> type = new RecordType<>(Lossy.class);
        Batch batch = new Batch(type.schema(NANOSECONDS));
        RecordCodec<Lossy> codec = new RecordCodec<>(type, batch.schema());
        codec.encode(new Lossy(1, Sale.SELL), batch);
        assertEquals(Sale.SELL, codec.decode(batch, 0).side());
        assertThrows(IllegalArgumentException.class, () -> codec.encode(new Lossy(1, Sale.SELL_SHORT), batch));
        Field side = batch.schema().field("side");
        assertThrows(IllegalArgumentException.class, () -> batch.add(1).put(side, Sale.SELL_SHORT));
        assertEquals(1, batch.size());
        assertThrows(IllegalArgumentException.class, () -> codec.encode(new Lossy(1, Sale.CROSS), batch));
    }

    @Test
    void dictKeepsEveryConstant() {
        RecordType<Spelled> type = new RecordType<>(Spelled.class);
        Batch batch = new Batch(type.schema(NANOSECONDS));
        RecordCodec<Spelled> codec = new RecordCodec<>(type, batch.schema());
        codec.encode(new Spelled(1, Sale.SELL_SHORT), batch);
        assertEquals(Sale.SELL_SHORT, codec.decode(batch, 0).side());
    }

    @Test
    void parameters() {
        Json failure = Json.parse("""
                {"parts": [{"param": "amendments", "value": "apply"}, {"text": " or "}, {"param": "sync_every"}]}""");
        assertEquals("net() or syncEvery()", Wording.METHODS.text(failure, "message"));
        assertEquals("amendments=apply or sync_every", Wording.ARGUMENTS.text(failure, "message"));
    }
}
