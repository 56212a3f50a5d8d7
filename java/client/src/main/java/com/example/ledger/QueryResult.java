package com.example.ledger;

import java.math.BigDecimal;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The result of {@link LedgerStream#query}. It is immutable. */
public final class QueryResult {
    // The kinds of columns. The others are text.
    private static final int INTEGER = 1;
    private static final int DECIMAL = 2;
    private static final int TIME = 3;
    private static final int BOOLEAN = 4;

    private final List<Map<String, Object>> rows = new ArrayList<>();
    private final List<Json> notes = new ArrayList<>();
    private final List<GapException> gaps = new ArrayList<>();
    private List<Json> head = List.of();
    private LedgerException undecided;

    private QueryResult() {}

    static QueryResult run(Nodes nodes, Target target, String name, Map<String, String> arguments) {
        if (isSet(arguments, "follow") || isSet(arguments, "save")) {
            throw new IllegalArgumentException("a query has one complete result, and takes neither follow nor save");
        }
        Map<String, Object> request = target.read("query", nodes.maxStaleness);
        QueryResult result = nodes.run(c -> {
            Map<String, String> args = new LinkedHashMap<>(Map.copyOf(arguments));
            args.putIfAbsent("allow_unknown", "true");
            request.put("query", Json.object("name", name, "args", args));
            return receive(c, request);
        });
        result.notes.forEach(note -> Wording.ARGUMENTS.log(target.name, note));
        if (!result.gaps.isEmpty() && !isSet(arguments, "partial")) {
            throw result.gaps.get(0);
        }
        if (result.undecided != null) {
            throw new IncompleteException(result.undecided, result);
        }
        return result;
    }

    /** Passes on the rows up to each point from which another connection can continue, until each returns false. */
    static void follow(
            Nodes nodes, Target target, String name, Map<String, String> arguments, Predicate<QueryResult> each) {
        Map<String, String> args = new LinkedHashMap<>(Map.copyOf(arguments));
        args.put("follow", "true");
        args.putIfAbsent("allow_unknown", "true");
        Session session = nodes.borrow();
        Retry retry = new Retry(session);
        session.lock.lock();
        try {
            while (true) {
                Map<String, Object> request = target.read("query", nodes.maxStaleness);
                request.put("query", Json.object("name", name, "args", args));
                boolean isCallers = false; // a failure of the caller's own requests must not repeat this one
                try (Call call = session.connection().call(request)) {
                    call.wording = Wording.ARGUMENTS;
                    QueryResult r = nextRound(call, List.of(), args);
                    for (; r != null; r = nextRound(call, r.head, args)) {
                        retry.progress();
                        r.notes.forEach(note -> Wording.ARGUMENTS.log(target.name, note));
                        isCallers = true;
                        if (!each.test(r)) {
                            break;
                        }
                        isCallers = false;
                    }
                    return;
                } catch (LedgerException e) {
                    if (isCallers || !session.isTransient(e)) {
                        throw e;
                    }
                    retry.pause(e);
                }
            }
        } finally {
            session.lock.unlock();
            nodes.giveBack(session);
        }
    }

    /** Returns null at the end of the response. It replaces args by those that continue after the round. */
    private static QueryResult nextRound(Call call, List<Json> head, Map<String, String> args) {
        QueryResult result = new QueryResult();
        result.head = head;
        long never = Waits.after(Waits.FOREVER);
        for (int kind = call.next(never); kind != Call.DONE; kind = call.next(never)) {
            switch (kind) {
                case Call.COLUMNS -> result.head = call.json().items();
                case Call.ROW -> result.addRow(call.data);
                case Call.EVENT -> {
                    Json event = call.json();
                    Json resume = event.get("resume");
                    if (resume.exists()) {
                        args.clear();
                        resume.names().forEach(arg -> args.put(arg, resume.get(arg).text()));
                        return result;
                    }
                    result.addEvent(event);
                }
                default -> {} // progress
            }
        }
        return null;
    }

    /** Accepts the spellings that the server does. */
    private static boolean isSet(Map<String, String> arguments, String flag) {
        return arguments.getOrDefault(flag, "").matches("1|t|T|true|True|TRUE");
    }

    private static QueryResult receive(Connection c, Map<String, Object> request) {
        QueryResult result = new QueryResult();
        long never = Waits.after(Waits.FOREVER); // the server limits a query's time
        try (Call call = c.call(request)) {
            call.wording = Wording.ARGUMENTS;
            for (int kind = call.next(never); kind != Call.DONE; kind = call.next(never)) {
                switch (kind) {
                    case Call.COLUMNS -> result.head = call.json().items();
                    case Call.ROW -> result.addRow(call.data);
                    case Call.EVENT -> result.addEvent(call.json());
                    default -> {} // progress
                }
            }
        } catch (LedgerException e) {
            if (e.reason() != LedgerException.Reason.INCOMPLETE) {
                throw e;
            }
            result.undecided = e; // it follows the last row
        }
        return result;
    }

    private void addRow(Bytes cells) {
        Map<String, Object> row = new LinkedHashMap<>();
        int at = 0;
        for (Json column : head) {
            int length = 0;
            int digit = 0x80;
            for (int shift = 0; digit >= 0x80; shift += 7) {
                digit = cells.getByte(at++);
                length |= (digit & 0x7f) << shift;
            }
            row.put(column.get("Name").text(), cell(column, cells.text(at, length)));
            at += length;
        }
        rows.add(Collections.unmodifiableMap(row));
    }

    private static Object cell(Json column, String text) {
        return switch ((int) column.get("Kind").number()) {
            case INTEGER, DECIMAL -> text.isEmpty() ? null : new BigDecimal(text);
            case TIME -> text.isEmpty() || text.equals("0") ? null : OffsetDateTime.parse(text).toInstant();
            case BOOLEAN -> text.isEmpty() ? null : Boolean.valueOf(text);
            default -> text.isEmpty() && column.get("Null").flag() ? null : text;
        };
    }

    private void addEvent(Json event) {
        Json gap = event.get("gap");
        if (gap.exists() && !gap.get("Prefix").flag()) { // a dropped prefix is the normal state under retention
            gaps.add(new GapException(gap.get("From").number(), gap.get("To").number(), gap.get("Reason").text()));
        }
        if (event.get("note").exists()) {
            notes.add(event);
        }
    }

    /** {@return the names of the columns, in their order} */
    public List<String> columns() {
        return head.stream().map(column -> column.get("Name").text()).toList();
    }

    /** {@return the rows, as maps keyed by column name} A value is a BigDecimal, String, Instant, Boolean or null. */
    public List<Map<String, Object>> rows() {
        return Collections.unmodifiableList(rows);
    }

    /** {@return the server's warnings, which are also logged} */
    public List<String> notes() {
        return notesWithKinds().stream().map(Note::text).toList();
    }

    /** {@return the same notes, each with its kind and severity} */
    public List<Note> notesWithKinds() {
        return notes.stream().map(Wording.ARGUMENTS::note).toList();
    }

    /** {@return the ranges of deleted or lost records that the result lacks, if the query has the argument partial} */
    public List<GapException> gaps() {
        return Collections.unmodifiableList(gaps);
    }
}
