package com.example.ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The strings of a reader's codes, which are fetched in pages as records need them.
 *
 * <p>They hold on one connection. A restore can give the codes to other strings, and the server then refuses further
 * requests about the dictionary on every connection that has made one.
 */
final class Dictionary {
    /** Neighbouring records often have neighbouring codes. */
    private static final int PAGE = 256;

    private final Target target;
    private final List<List<String[]>> pages = new ArrayList<>(); // by slot
    private final Set<Field> gained;
    private final Map<Field, List<String[]>> gainedPages = new HashMap<>();

    Dictionary(Target target) {
        this.target = target;
        gained = target.version.strings().gained;
        for (int i = 0; i < target.schema.strings.length; i++) {
            pages.add(new ArrayList<>());
        }
    }

    /** Precedes a scan, so that its records cannot be from before a restore and their strings from after it. */
    void start(Connection c) {
        forget();
        if (!pages.isEmpty()) {
            fetch(c, target.schema.strings[0], 0);
        }
        gained.forEach(field -> fetch(c, field, 0));
    }

    void forget() {
        pages.forEach(List::clear);
        gainedPages.clear();
    }

    /** Replaces the codes of a batch by their strings. A code without one stays. */
    void decode(Connection c, Batch batch) {
        for (Field field : target.schema.strings) {
            decode(c, batch, field);
        }
        if (gained.isEmpty()) {
            return;
        }
        batch.gained = new HashMap<>();
        for (Field field : gained) {
            batch.gained.put(field, new HashMap<>());
            decode(c, batch, field);
        }
    }

    private void decode(Connection c, Batch batch, Field field) {
        long absentFrom = Integer.MAX_VALUE; // a node stores a string before its first record
        for (int record = 0; record < batch.size(); record++) {
            long code = batch.bits(record, field);
            if (code <= 0 || code >= absentFrom) {
                continue;
            }
            int index = (int) (code - 1);
            String text = cached(field, index);
            if (text == null) {
                absentFrom = Math.min(absentFrom, fetch(c, field, index / PAGE));
                text = cached(field, index);
            }
            if (text == null || text.isEmpty()) {
                continue;
            }
            if (field.isString()) {
                batch.setString(record, field, text);
            } else {
                batch.gained.get(field).put(code, text);
            }
        }
    }

    private List<String[]> pagesOf(Field field) {
        return field.isString() ? pages.get(field.slot) : gainedPages.computeIfAbsent(field, f -> new ArrayList<>());
    }

    private String cached(Field field, int index) {
        List<String[]> known = pagesOf(field);
        String[] page = index / PAGE < known.size() ? known.get(index / PAGE) : null;
        return page == null ? null : page[index % PAGE];
    }

    /** Returns the first code that is known to have no entry. */
    private long fetch(Connection c, Field field, int pageIndex) {
        long first = (long) pageIndex * PAGE + 1;
        Map<String, Object> request = target.call("entry");
        request.putAll(Json.object("field", field.name(), "number", first, "following", PAGE - 1));
        Json found = c.value(request);
        if (found.get("code").number() == 0) {
            return first;
        }
        List<Json> entries = new ArrayList<>(found.get("following").items());
        entries.add(0, found.get("entry"));
        String[] page = new String[PAGE];
        for (int i = 0; i < entries.size(); i++) {
            String text = entries.get(i).get("text").text();
            boolean onlyReserves = text.startsWith("(") && text.matches("\\(reserved code " + (first + i) + "\\)'*");
            page[i] = onlyReserves ? "" : text;
        }
        List<String[]> known = pagesOf(field);
        while (known.size() <= pageIndex) {
            known.add(null);
        }
        known.set(pageIndex, page);
        return entries.size() < PAGE ? first + entries.size() : Integer.MAX_VALUE;
    }
}
