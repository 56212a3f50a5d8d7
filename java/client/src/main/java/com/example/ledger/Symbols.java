package com.example.ledger;

import com.example.ledger.LedgerException.Reason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjLongConsumer;

/**
 * The dictionary strings that a client has appended to one stream. It is thread safe.
 *
 * <p>A restore takes a dictionary back, and its lost codes then go to other strings. So a code holds only on the
 * connection that has returned it, and a queued batch has no codes. It has the numbers of symbols, which are this
 * process's own and never change. {@link Sender} translates them while it writes a frame.
 */
final class Symbols {
    /** So many strings fit in one request, however they are escaped. */
    private static final int REQUEST_MAX = 4096;

    static final class Symbol {
        /** Starts at 1. In a batch, 0 stands for no string. */
        final int number;
        final Field field;
        final String text;
        /** The code on some connection, or 0. It is good enough for routing, because the server checks that. */
        volatile long lastCode;
        /** The epoch in which that code was asked for. */
        private volatile long epoch;

        private Symbol(int number, Field field, String text) {
            this.number = number;
            this.field = field;
            this.text = text;
        }

        /** A slow response must not replace that to a later request. */
        private synchronized void learn(long code, long askedIn) {
            if (askedIn >= epoch) {
                lastCode = code;
                epoch = askedIn;
            }
        }
    }

    private final Nodes nodes;
    private final Target target;
    private final List<Map<String, Symbol>> byText = new ArrayList<>(); // by slot
    private final Map<Integer, Symbol> byNumber = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicLong epoch = new AtomicLong();

    Symbols(Nodes nodes, Target target) {
        this.nodes = nodes;
        this.target = target;
        for (int i = 0; i < target.schema.strings.length; i++) {
            byText.add(new ConcurrentHashMap<>());
        }
    }

    /**
     * Fills the batch's symbols, and stores its new strings. A string that the stream refuses therefore fails its own
     * call, and not the producer.
     */
    void resolve(Batch batch) {
        resolveSince(batch, 0);
    }

    /** Is resolve that also asks again for the codes from before {@link #doubtCodes}. */
    void resolveForRouting(Batch batch) {
        resolveSince(batch, epoch.get());
    }

    private void resolveSince(Batch batch, long leastEpoch) {
        target.version.strings().notice(batch);
        batch.symbols.truncate(0);
        Field[] fields = target.schema.strings;
        Set<Symbol> unstored = null;
        for (int record = 0; fields.length > 0 && record < batch.size(); record++) {
            for (Field field : fields) {
                String text = batch.getString(record, field);
                Symbol symbol = text == null ? null : of(field, text);
                batch.symbols.addInt(symbol == null ? 0 : symbol.number);
                if (symbol != null && (symbol.lastCode == 0 || symbol.epoch < leastEpoch)) {
                    unstored = unstored == null ? new LinkedHashSet<>() : unstored;
                    unstored.add(symbol);
                }
            }
        }
        if (unstored != null) {
            store(unstored);
        }
    }

    private void store(Set<Symbol> symbols) {
        nodes.run(c -> {
            intern(c, symbols, (symbol, code) -> {});
            return null;
        });
    }

    Symbol of(Field field, String text) {
        Map<String, Symbol> known = byText.get(field.slot);
        Symbol symbol = known.get(text);
        if (symbol != null) {
            return symbol;
        }
        Symbol fresh = new Symbol(numbers.incrementAndGet(), field, text);
        byNumber.put(fresh.number, fresh);
        Symbol earlier = known.putIfAbsent(text, fresh);
        return earlier == null ? fresh : earlier;
    }

    Symbol get(int number) {
        return byNumber.get(number);
    }

    /** The codes stay until they are replaced, because another thread may be routing with them. */
    void doubtCodes() {
        epoch.incrementAndGet();
    }

    /** Passes on the code that each symbol has on a connection. The server assigns those that are missing. */
    void intern(Connection c, Collection<Symbol> symbols, ObjLongConsumer<Symbol> found) {
        long askedIn = epoch.get();
        for (Field field : target.schema.strings) {
            List<Symbol> all = symbols.stream().filter(symbol -> symbol.field.slot == field.slot).toList();
            for (int start = 0; start < all.size(); start += REQUEST_MAX) {
                List<Symbol> some = all.subList(start, Math.min(all.size(), start + REQUEST_MAX));
                List<Json> codes = intern(c, target, field, some.stream().map(symbol -> symbol.text).toList());
                for (int i = 0; i < some.size(); i++) {
                    some.get(i).learn(codes.get(i).number(), askedIn);
                    found.accept(some.get(i), codes.get(i).number());
                }
            }
        }
    }

    /** Returns the codes of strings. Without any, it declares that the field holds strings. */
    static List<Json> intern(Connection c, Target target, Field field, List<String> texts) {
        Map<String, Object> request = target.call("intern");
        request.put("field", field.name());
        request.put("entries", texts.stream().map(text -> Json.object("text", text)).toList());
        List<Json> codes = c.value(request).items();
        if (codes.size() != texts.size()) {
            throw c.violation("has sent " + codes.size() + " codes for " + texts.size() + " strings");
        }
        if (!codes.stream().allMatch(code -> field.holds(code.number()))) {
            throw new LedgerException(Reason.SCHEMA_MISMATCH, "a code does not fit " + field + "; use a newer version");
        }
        return codes;
    }
}
