package com.example.ledger;

import com.example.ledger.Symbols.Symbol;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;

/** Writes waiting batches as AppendGroup frames, with the dictionary codes of one connection. */
final class GroupWriter {
    private static final int GROUP_MAX = 1024;
    private static final int FRAME_BYTES = 256 << 10; // a larger batch has a frame of its own

    private final BatchQueue queue;
    private final Symbols symbols;
    private final Schema schema;
    private long[] codes = new long[1]; // by the number of a symbol; 0 if the connection has not confirmed it

    GroupWriter(BatchQueue queue, Symbols symbols, Schema schema) {
        this.queue = queue;
        this.symbols = symbols;
        this.schema = schema;
    }

    void forgetCodes() {
        Arrays.fill(codes, 0);
    }

    /** Returns how many of the waiting batches go into the next frame. */
    int groupSize(long most) {
        int batches = 1;
        int bytes = queue.size(queue.sent);
        while (batches < Math.min(most, GROUP_MAX)) {
            bytes += queue.size(queue.sent + batches);
            if (bytes > FRAME_BYTES) {
                break;
            }
            batches++;
        }
        return batches;
    }

    /** Returns the symbols of the next batches that need {@link #confirm}, or null. */
    Set<Symbol> unconfirmed(int batches) {
        Set<Symbol> missing = null;
        int start = queue.sentBytes;
        for (int i = 0; schema.strings.length > 0 && i < batches; i++) {
            int end = start + queue.size(queue.sent + i);
            for (int at = start + queue.count(queue.sent + i) * schema.width; at < end; at += 4) {
                int number = queue.content.getInt(at);
                boolean confirmed = number < codes.length && codes[number] != 0;
                if (number != 0 && !confirmed) {
                    missing = missing == null ? new LinkedHashSet<>() : missing;
                    missing.add(symbols.get(number));
                }
            }
            start = end;
        }
        return missing;
    }

    /** Asks for codes. It does not use the queue, and so needs no lock. */
    void confirm(Connection c, Set<Symbol> missing) {
        symbols.intern(c, missing, (symbol, code) -> {
            if (symbol.number >= codes.length) {
                codes = Arrays.copyOf(codes, 2 * symbol.number);
            }
            codes[symbol.number] = code;
        });
    }

    /** Adds the frame of the next batches to a connection's output, and returns its request. */
    long write(Connection c, int handle, int chain, int batches) {
        long request = c.nextRequest();
        long number = queue.acknowledged + 1 + (queue.sent - queue.head);
        Bytes out = c.begin(Wire.APPEND_GROUP, request).addInt(handle).addLong(number).addInt(chain).addInt(batches);
        for (int i = 0; i < batches; i++) {
            out.addInt(queue.count(queue.sent + i));
        }
        for (int i = 0; i < batches; i++) {
            writeRows(out, queue.count(queue.sent));
            queue.sentBytes += queue.size(queue.sent);
            queue.sent++;
        }
        c.credit -= c.finish();
        return request;
    }

    private void writeRows(Bytes out, int count) {
        int row = out.size();
        out.add(queue.content, queue.sentBytes, count * schema.width);
        int symbol = queue.sentBytes + count * schema.width;
        for (; schema.strings.length > 0 && row < out.size(); row += schema.width) {
            for (Field field : schema.strings) {
                field.write(out, row, codes[queue.content.getInt(symbol)]);
                symbol += 4;
            }
        }
    }
}
