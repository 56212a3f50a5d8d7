/* The functions of ledger.h in a directory. The conformance suite has servers and clusters. */
#define _GNU_SOURCE
#include "check.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

static char text[1024];

static order next_order(ledger_handle reader) {
    order o;
    CHECK(OK(ledger_next(reader, &o, sizeof o, 1, NULL, LEDGER_FOREVER, &e)) == 1);
    return o;
}

/* These are permanent. */
static_assert(sizeof(ledger_error) == 1024 && offsetof(ledger_error, message) == 24);
static_assert(sizeof(ledger_field) == 32 && offsetof(ledger_field, type) == 24);
static_assert(sizeof(ledger_layout) == 32 && sizeof(ledger_range) == 24);

static void round_trip(void) {
    CHECK(ledger_version() == LEDGER_ABI_VERSION);
    ledger_handle db = open_store(), s = open_orders(db);
    order rows[2], before[2];
    memset(rows, 0xAA, sizeof rows); /* which stays in seq and in the padding */
    for (int i = 0; i < 2; i++) {
        const char *values[][2] = {{"ts", "5"}, {"sym", "ACME"}, {"px", "10.25"}, {"id", "A-7"}, {"n", "3"}};
        for (size_t k = 0; k < COUNT(values); k++) {
            OK(ledger_set(s, &rows[i], sizeof(order), values[k][0], values[k][1], &e));
        }
    }
    memcpy(before, rows, sizeof rows);
    ledger_range ranges[2] = {{9, 9, 9}, {9, 9, 9}};
    CHECK(OK(ledger_append(s, rows, sizeof *rows, 2, ranges, 2, &e)) == 1);
    CHECK(ranges[0].first == 0 && ranges[0].end == 2 && ranges[1].end == 0);
    CHECK(memcmp(before, rows, sizeof rows) == 0);
    OK(ledger_sync(s, &e));
    OK(ledger_close(db, &e));

    s = open_orders(open_store());
    order want, got;
    memset(&want, 0, sizeof want);
    want.seq = 1, want.ts = 5, want.sym = rows[0].sym, want.px = 1025, want.n = 3;
    strcpy(want.id, "A-7");
    memset(&got, 0xAA, sizeof got);
    ledger_handle reader = OK(ledger_scan(s, LEDGER_OPTIONS("from=1"), &e));
    CHECK(OK(ledger_next(reader, &got, sizeof got, 1, NULL, LEDGER_FOREVER, &e)) == 1);
    CHECK(memcmp(&got, &want, sizeof got) == 0);
    CHECK(OK(ledger_get(s, &got, sizeof got, "px", text, sizeof text, &e)) == 5 && strcmp(text, "10.25") == 0);
    CHECK(drain(reader) == 0);
}

static void empty_stream(void) {
    ledger_handle s = open_orders(open_store());
    CHECK(ledger_append(s, NULL, sizeof(order), 0, NULL, 0, &e) == 0);
    CHECK(count_orders(s) == 0);
    CHECK(drain(OK(ledger_find(s, "id", LEDGER_OPTIONS("A-1"), &e))) == 0);
    CHECK(drain(OK(ledger_scan(s, LEDGER_OPTIONS("where=sym == ?", "param=ACME"), &e))) == 0);
    ledger_handle follower = OK(ledger_scan(s, LEDGER_OPTIONS("follow=true"), &e));
    OK(ledger_cursor(follower, text, sizeof text, &e));
    order o;
    FAILS(LEDGER_TIMEOUT, "no record", ledger_next(follower, &o, sizeof o, 1, NULL, 0, &e));
    FAILS(LEDGER_TIMEOUT, "no record", ledger_next(follower, &o, sizeof o, 1, NULL, 1000000, &e));
    CHECK(ledger_finish(OK(ledger_consume(s, "idle", NULL, &e)), &e) == 0);
    ledger_handle newer = OK(ledger_scan(s, LEDGER_OPTIONS("follow=true", "last=0"), &e));
    append_orders(s, 0, 1);
    CHECK(next_order(follower).n == 0 && next_order(newer).n == 0);
}

static void handles(void) {
    FAILS(LEDGER_HANDLE, "ledger_open", ledger_sync(1, &e));
    ledger_handle db = open_store(), s = open_orders(db);
    ledger_handle reader = OK(ledger_scan(s, NULL, &e)), producer = OK(ledger_producer(s, "p", NULL, NULL, &e));
    order o = make_order(s, 0);
    FAILS(LEDGER_HANDLE, "is a store, and this needs a stream", ledger_append(db, &o, sizeof o, 1, NULL, 0, &e));
    FAILS(LEDGER_HANDLE, "is a reader", ledger_send(reader, &o, sizeof o, 1, &e));
    FAILS(LEDGER_HANDLE, "not a consumer", ledger_finish(reader, &e));
    ledger_handle never[] = {0, -1, LEDGER_FAILED, INT64_MIN, INT64_MAX, s + 65536};
    for (size_t i = 0; i < COUNT(never); i++) {
        FAILS(LEDGER_HANDLE, "not open", ledger_close(never[i], &e));
    }
    OK(ledger_send(producer, &o, sizeof o, 1, &e));
    OK(ledger_close(s, &e));
    ledger_handle again = open_orders(db);
    CHECK(count_orders(again) == 1); /* closing has flushed the producer */
    FAILS(LEDGER_HANDLE, "not open", ledger_append(s, &o, sizeof o, 1, NULL, 0, &e));
    FAILS(LEDGER_HANDLE, "not open", ledger_next(reader, &o, sizeof o, 1, NULL, 0, &e));
    FAILS(LEDGER_HANDLE, "not open", ledger_flush(producer, 0, &e));
    CHECK(e.fate == LEDGER_IN_DOUBT);
    CHECK(ledger_close(s, NULL) == LEDGER_HANDLE);
}

static void null_pointers(void) {
    ledger_handle db = open_store(), s = open_orders(db);
    ledger_handle reader = OK(ledger_scan(s, NULL, &e)), producer = OK(ledger_producer(s, "", NULL, NULL, &e));
    size_t rows, columns, size = sizeof(order);
    ledger_handle result = OK(ledger_query(s, "query", LEDGER_OPTIONS("select=count()"), &rows, &columns, &e));
    order o = make_order(s, 0);
    ledger_layout no_fields = {"ns", size, NULL, 6}, no_unit = {NULL, size, order_fields, 6};
    ledger_field unnamed[2] = {{0}, {0}};
    ledger_layout no_names = {"ns", size, unnamed, 2};
#define NULL_REFUSED(call) FAILS(LEDGER_ARGUMENT, "is NULL", call)
    NULL_REFUSED(ledger_open(NULL, NULL, &e));
    NULL_REFUSED(ledger_note(db, NULL, 1, &e));
    NULL_REFUSED(ledger_ensure(db, NULL, &order_layout, NULL, &e));
    NULL_REFUSED(ledger_ensure(db, "s", NULL, NULL, &e));
    NULL_REFUSED(ledger_ensure(db, "s", &no_fields, NULL, &e));
    NULL_REFUSED(ledger_ensure(db, "s", &no_unit, NULL, &e));
    NULL_REFUSED(ledger_ensure(db, "s", &no_names, NULL, &e));
    NULL_REFUSED(ledger_symbol(s, NULL, "A", &e));
    NULL_REFUSED(ledger_symbol(s, "sym", NULL, &e));
    NULL_REFUSED(ledger_text(s, "sym", 0, NULL, 1, &e));
    NULL_REFUSED(ledger_set(s, NULL, size, "n", "1", &e));
    NULL_REFUSED(ledger_set(s, &o, size, "n", NULL, &e));
    NULL_REFUSED(ledger_get(s, NULL, size, "n", text, sizeof text, &e));
    NULL_REFUSED(ledger_route(s, NULL, size, &e));
    NULL_REFUSED(ledger_append(s, NULL, size, 1, NULL, 0, &e));
    NULL_REFUSED(ledger_append(s, &o, size, 1, NULL, 1, &e));
    NULL_REFUSED(ledger_producer(s, NULL, NULL, NULL, &e));
    NULL_REFUSED(ledger_send(producer, NULL, size, 1, &e));
    NULL_REFUSED(ledger_wait(producer, 1, NULL, 1, 0, &e));
    NULL_REFUSED(ledger_consume(s, NULL, NULL, &e));
    NULL_REFUSED(ledger_find(s, "id", NULL, &e));
    NULL_REFUSED(ledger_next(reader, NULL, size, 1, NULL, 0, &e));
    NULL_REFUSED(ledger_cursor(reader, NULL, 1, &e));
    NULL_REFUSED(ledger_query(s, NULL, NULL, &rows, &columns, &e));
    NULL_REFUSED(ledger_query(s, "query", NULL, NULL, &columns, &e));
    NULL_REFUSED(ledger_cell(result, 0, 0, NULL, 1, &e));
    CHECK(count_orders(s) == 0);
}

static void sizes(void) {
    ledger_handle s = open_orders(open_store());
    order o = make_order(s, 0);
    char *exact = malloc(5);
    CHECK(ledger_text(s, "sym", o.sym, exact, 5, &e) == 4);
    FAILS(LEDGER_SHORT_BUFFER, "5 bytes", ledger_text(s, "sym", o.sym, exact + 1, 4, &e));
    CHECK(e.a == 5 && strcmp(exact, "ACME") == 0);
    free(exact);
    FAILS(LEDGER_SHORT_BUFFER, "", ledger_text(s, "sym", 0, NULL, 0, &e));
    FAILS(LEDGER_MISMATCH, "row_size is 8", ledger_append(s, &o, sizeof &o, 1, NULL, 0, &e));
    FAILS(LEDGER_MISMATCH, "row_size is 1", ledger_append(s, &o, 1, sizeof o, NULL, 0, &e));
    FAILS(LEDGER_ARGUMENT, "1 GiB", ledger_append(s, &o, sizeof o, (size_t)-1, NULL, 0, &e));
    FAILS(LEDGER_ARGUMENT, "1 GiB", ledger_append(s, &o, sizeof o, ((size_t)1 << 61) + 1, NULL, 0, &e));
    FAILS(LEDGER_ARGUMENT, "no room", ledger_next(OK(ledger_scan(s, NULL, &e)), &o, sizeof o, 0, NULL, 0, &e));
    char name[3000] = "x://";
    memset(name + 4, 'x', sizeof name - 5);
    FAILS(LEDGER_ARGUMENT, "xx...", ledger_open(name, NULL, &e));
    CHECK(strlen(e.message) == sizeof e.message - 1);
}

static void options(void) {
    FAILS(LEDGER_ARGUMENT, "empty", ledger_open("", NULL, &e));
    FAILS(LEDGER_ARGUMENT, "no option \"tokn\"", ledger_open("data", LEDGER_OPTIONS("tokn=x"), &e));
    FAILS(LEDGER_ARGUMENT, "not name=value", ledger_open("data", LEDGER_OPTIONS("secret"), &e));
    CHECK(strstr(e.message, "secret") == NULL);
    ledger_handle db = open_store();
    FAILS(LEDGER_NOT_FOUND, "", ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("create=false"), &e));
    CHECK(chdir("/proc") == 0); /* the store keeps its directory */
    ledger_handle s = open_orders(db);
    FAILS(LEDGER_ARGUMENT, "without append_time",
          ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("append_time=true"), &e));
    const char *bad[][3] = {{"from=1", "from=2"}, {"from=-1"}, {"follow=yes"}, {"limit=0"}, {"cursor=[]"}, {"param=1"},
                            {"where=nothing > 1"}, {"follow=true", "reverse=true"}, {"amendments=maybe"}};
    for (size_t i = 0; i < COUNT(bad); i++) {
        FAILS(LEDGER_ARGUMENT, "", ledger_scan(s, bad[i], &e));
    }
    FAILS(LEDGER_ARGUMENT, "only one", ledger_consume(s, "c", LEDGER_OPTIONS("from=1", "end=true"), &e));
    append_orders(s, 0, 10);
    CHECK(drain(OK(ledger_scan(s, LEDGER_OPTIONS("since=3", "until=9", "where=sym == ?", "param=BOLT"), &e))) == 3);
    CHECK(drain(OK(ledger_scan(s, LEDGER_OPTIONS("from=2", "to=9", "limit=4"), &e))) == 4);
    CHECK(next_order(OK(ledger_scan(s, LEDGER_OPTIONS("last=2"), &e))).n == 8);
}

/* Returns the result of ensure for the fields of an order in another struct. */
#define ENSURE_AS(members, px_kind, sym_kind)                                                                       \
    __extension__({                                                                                                 \
        typedef struct { uint64_t seq; int64_t ts; members } row;                                                   \
        ledger_field fields[] = {LEDGER_FIELD(row, seq, "u64"), LEDGER_FIELD(row, ts, "i64"),                       \
                                 LEDGER_FIELD(row, sym, sym_kind), LEDGER_FIELD(row, px, px_kind),                  \
                                 LEDGER_FIELD(row, id, "char16"), LEDGER_FIELD(row, n, "u32")};                     \
        ledger_layout layout = LEDGER_LAYOUT(row, "ns", fields);                                                    \
        ledger_ensure(db, "orders", &layout, NULL, &e);                                                             \
    })
#define SAME uint16_t sym; int64_t px; char id[16]; uint32_t n;

static void layouts(void) {
    ledger_handle db = open_store();
    append_orders(open_orders(db), 0, 2);
    OK(ENSURE_AS(SAME, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "at offset 40",
          ENSURE_AS(uint16_t sym; char id[16]; int64_t px; uint32_t n;, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "another type",
          ENSURE_AS(uint16_t sym; double px; char id[16]; uint32_t n;, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "has a signed",
          ENSURE_AS(uint16_t sym; int64_t px; char id[16]; int32_t n;, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "of 4 bytes",
          ENSURE_AS(uint32_t sym; int64_t px; char id[16]; uint32_t n;, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "struct has 64", ENSURE_AS(SAME int64_t more;, "i64:2", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "px:i64:4", ENSURE_AS(SAME, "i64:4", "u16:dict"));
    FAILS(LEDGER_MISMATCH, "sym holds strings", ENSURE_AS(SAME, "i64:2", "u16"));
    FAILS(LEDGER_ARGUMENT, "cannot hold symbols", ENSURE_AS(SAME, "i64:2:dict", "u16:dict"));
    ledger_field fields[COUNT(order_fields)];
    memcpy(fields, order_fields, sizeof fields);
    fields[5].kind = "u32:dict";
    ledger_layout other = LEDGER_LAYOUT(order, "ns", fields);
    FAILS(LEDGER_MISMATCH, "n holds numbers", ledger_ensure(db, "orders", &other, NULL, &e));
    other = order_layout;
    other.unit = "us";
    FAILS(LEDGER_MISMATCH, "us", ledger_ensure(db, "orders", &other, NULL, &e));
    other.fields++;
    other.count--;
    FAILS(LEDGER_MISMATCH, "begins with seq", ledger_ensure(db, "orders", &other, NULL, &e));
}

static void ids(void) {
    ledger_handle s = open_orders(open_store());
    order rows[] = {make_order(s, 0), make_order(s, 123456)};
    strcpy(rows[1].id, "A-7");
    FAILS(LEDGER_VALUE, "row 1 of the batch", ledger_append(s, rows, sizeof *rows, 2, NULL, 0, &e));
    CHECK(e.fate == LEDGER_NOT_STORED && count_orders(s) == 0);
    FAILS(LEDGER_VALUE, "after \"A-7\"",
          ledger_send(OK(ledger_producer(s, "", NULL, NULL, &e)), rows, sizeof *rows, 2, &e));
    FAILS(LEDGER_VALUE, "", ledger_set(s, &rows[1], sizeof *rows, "id", "12345678901234567", &e));
    memcpy(rows[0].id, "1234567890123456", 16);
    memcpy(rows[1].id, "e\xCC\x81\0\0\0\0\0\0\0\0\0\0\0\0", 16); /* it is stored in its composed form */
    OK(ledger_append(s, rows, sizeof *rows, 2, NULL, 0, &e));
    CHECK(drain(OK(ledger_find(s, "id", LEDGER_OPTIONS("1234567890123456", "\xC3\xA9"), &e))) == 2);
    FAILS(LEDGER_ARGUMENT, "no ID", ledger_find(s, "id", LEDGER_OPTIONS(""), &e));
}

static void symbols(void) {
    ledger_handle db = open_store(), s = open_orders(db);
    order o = make_order(s, 0);
    uint16_t raw[] = {1, 60000};
    for (size_t i = 0; i < COUNT(raw); i++) {
        o.sym = raw[i];
        FAILS(LEDGER_VALUE, "no symbol", ledger_append(s, &o, sizeof o, 1, NULL, 0, &e));
    }
    FAILS(LEDGER_ARGUMENT, "with dict", ledger_symbol(s, "px", "A", &e));

    /* Declared strings get their codes in order, and a list with a bad one adds none. */
    ledger_handle declared = OK(ledger_ensure(db, "declared", &order_layout, NULL, &e));
    FAILS(LEDGER_VALUE, "", ledger_declare(declared, "sym", LEDGER_OPTIONS("ACME", "\xff"), &e));
    OK(ledger_declare(declared, "sym", LEDGER_OPTIONS("BOLT", "", "ACME"), &e));
    char stored[1024] = "";
    FILE *dictionary = fopen("data/declared/dictionary.json", "r");
    CHECK(dictionary != NULL && fread(stored, 1, sizeof stored - 1, dictionary) > 0 && fclose(dictionary) == 0);
    CHECK(strstr(stored, "BOLT") != NULL && strstr(strstr(stored, "BOLT"), "ACME") != NULL);

    /* The two streams give the strings opposite codes, and a row is still right in both. */
    ledger_handle other = OK(ledger_ensure(db, "other", &order_layout, NULL, &e));
    append_orders(s, 0, 2);
    append_orders(other, 1, 2);
    o = next_order(OK(ledger_scan(s, NULL, &e)));
    OK(ledger_append(other, &o, sizeof o, 1, NULL, 0, &e));
    CHECK(next_order(OK(ledger_scan(other, LEDGER_OPTIONS("where=sym == \"ACME\""), &e))).seq == 1);

    for (int i = 2; i < 65280; i++) {
        snprintf(text, sizeof text, "S%d", i);
        CHECK(OK(ledger_symbol(s, "sym", text, &e)) == 256 + i);
    }
    FAILS(LEDGER_VALUE, "symbols=private", ledger_symbol(s, "sym", "one more", &e));
    ledger_handle own = OK(ledger_ensure(db, "other", &order_layout, LEDGER_OPTIONS("symbols=private"), &e));
    o.sym = (uint16_t)OK(ledger_symbol(own, "sym", "one more", &e));
    OK(ledger_append(own, &o, sizeof o, 1, NULL, 0, &e));
    ledger_handle reader = OK(ledger_scan(other, LEDGER_OPTIONS("from=2"), &e));
    for (int i = 0; i < 2; i++) { /* the error is final, and never turns into an end */
        FAILS(LEDGER_VALUE, "one more", ledger_next(reader, &o, sizeof o, 1, NULL, LEDGER_FOREVER, &e));
    }
}

static void producers(void) {
    ledger_handle s = open_orders(open_store());
    uint64_t newest = 9;
    ledger_handle p = OK(ledger_producer(s, "gateway", LEDGER_OPTIONS("unique=id"), &newest, &e));
    CHECK(newest == 0);
    order last;
    CHECK(OK(ledger_last(p, &last, sizeof last, &e)) == 0 && OK(ledger_settled(p, &e)) == 0);
    FAILS(LEDGER_BUSY, "", ledger_producer(s, "gateway", NULL, NULL, &e));
    for (uint32_t n = 0; n < 5000; n++) {
        order o = make_order(s, n);
        CHECK(OK(ledger_send(p, &o, sizeof o, 1, &e)) == n + 1);
    }
    order rows[] = {make_order(s, 5000), make_order(s, 7)};
    FAILS(LEDGER_DUPLICATE, "A-7", ledger_send(p, rows, sizeof *rows, 2, &e));
    CHECK(e.a == 1 && e.fate == LEDGER_NOT_STORED);
    ledger_range range;
    CHECK(OK(ledger_wait(p, 905, &range, 1, LEDGER_FOREVER, &e)) == 1 && range.first == 904);
    FAILS(LEDGER_ARGUMENT, "tickets", ledger_wait(p, 904, &range, 1, 0, &e));
    CHECK(e.fate == LEDGER_IN_DOUBT);
    FAILS(LEDGER_ARGUMENT, "tickets", ledger_wait(p, 5001, &range, 1, 0, &e));
    OK(ledger_flush(p, LEDGER_FOREVER, &e));
    CHECK(OK(ledger_settled(p, &e)) == 5000 && OK(ledger_number(p, 4000, &e)) == 4000);
    CHECK(OK(ledger_last(p, &last, sizeof last, &e)) == 1 && last.seq == 4999 && last.sym == make_order(s, 4999).sym);
    OK(ledger_producer(s, "gateway", LEDGER_OPTIONS("takeover=true"), &newest, &e));
    CHECK(newest == 5000);
    CHECK(ledger_send(p, rows, sizeof *rows, 1, &e) == LEDGER_FENCED ||
          ledger_flush(p, LEDGER_FOREVER, &e) == LEDGER_FENCED);
    CHECK(e.fate == LEDGER_NOT_STORED && count_orders(s) == 5000);
    FAILS(LEDGER_LOCKED, "", ledger_ensure(open_store(), "orders", &order_layout, LEDGER_OPTIONS("write=true"), &e));
}

static ledger_handle open_set(void) {
    const char *const *settings = LEDGER_OPTIONS("partitions=3", "key=n", "durability=os");
    return OK(ledger_ensure(open_store(), "set", &order_layout, settings, &e));
}

static void sets(void) {
    ledger_handle s = open_set();
    order rows[30];
    uint64_t routed[3] = {0};
    for (uint32_t n = 0; n < COUNT(rows); n++) {
        rows[n] = make_order(s, n);
        routed[OK(ledger_route(s, &rows[n], sizeof *rows, &e))]++;
    }
    ledger_range ranges[2];
    CHECK(OK(ledger_append(s, rows, sizeof *rows, COUNT(rows), ranges, 2, &e)) == 3);
    CHECK(ranges[0].end == routed[0] && ranges[1].end == routed[1] && ranges[1].partition == 1);
    uint32_t partitions[COUNT(rows)];
    ledger_handle reader = OK(ledger_scan(s, NULL, &e));
    int64_t n = OK(ledger_next(reader, rows, sizeof *rows, COUNT(rows), partitions, LEDGER_FOREVER, &e));
    CHECK(n == COUNT(rows));
    for (uint32_t i = 0; i < n; i++) {
        CHECK(rows[i].n == i && partitions[i] == ledger_route(s, &rows[i], sizeof *rows, &e));
    }
    FAILS(LEDGER_ARGUMENT, "set@0", ledger_producer(s, "named", NULL, NULL, &e));
}

/* Each row comes from a new reader, so each cursor is from within a step. */
static void cursors(void) {
    ledger_handle streams[] = {open_orders(open_store()), open_set()};
    for (int i = 0; i < 4; i++) {
        ledger_handle s = streams[i / 2];
        int reverse = i % 2;
        if (!reverse) {
            append_orders(s, 0, 20);
        }
        char cursor[1024] = "cursor=";
        const char *list[] = {reverse ? "reverse=true" : "reverse=false", NULL, NULL};
        for (uint32_t n = 0; n < 20; n++) {
            ledger_handle reader = OK(ledger_scan(s, list, &e));
            CHECK(next_order(reader).n == (reverse ? 19 - n : n));
            OK(ledger_cursor(reader, cursor + 7, sizeof cursor - 7, &e));
            OK(ledger_close(reader, &e));
            list[1] = cursor;
        }
        CHECK(drain(OK(ledger_scan(s, list, &e))) == 0);
    }
}

static void consumers(void) {
    ledger_handle s = open_orders(open_store());
    append_orders(s, 0, 3);
    ledger_handle c = OK(ledger_consume(s, "risk", NULL, &e));
    CHECK(next_order(c).n == 0 && next_order(c).n == 1);
    CHECK(OK(ledger_finish(c, &e)) == 2); /* the step is unfinished */
    for (int finish = 0; finish < 2; finish++) { /* closing commits nothing */
        c = OK(ledger_consume(s, "risk", NULL, &e));
        CHECK(next_order(c).n == 0 && next_order(c).n == 1 && next_order(c).n == 2);
        CHECK(OK(finish ? ledger_finish(c, &e) : ledger_close(c, &e)) == 0);
    }
    FAILS(LEDGER_HANDLE, "not open", ledger_close(c, &e));
    append_orders(s, 3, 4);
    c = OK(ledger_consume(s, "risk", NULL, &e));
    order o = next_order(c);
    CHECK(o.n == 3);

    /* A step that arrives after a timeout is not committed unseen. */
    FAILS(LEDGER_TIMEOUT, "", ledger_next(c, &o, sizeof o, 1, NULL, 1000000, &e));
    append_orders(s, 4, 5);
    usleep(50000);
    CHECK(OK(ledger_finish(c, &e)) == 0);
    c = OK(ledger_consume(s, "risk", NULL, &e));
    CHECK(next_order(c).n == 4);
    OK(ledger_close(c, &e));
    CHECK(next_order(OK(ledger_consume(s, "risk", LEDGER_OPTIONS("from=1", "restart=true"), &e))).n == 1);
}

static void queries(void) {
    ledger_handle s = open_orders(open_store());
    append_orders(s, 0, 5);
    size_t rows, columns;
    const char *const *arguments = LEDGER_OPTIONS("select=sum(px) as total", "by=sym", "where=id != ?", "param=A-4");
    ledger_handle result = OK(ledger_query(s, "query", arguments, &rows, &columns, &e));
    CHECK(rows == 2 && columns == 2);
    const char *want[] = {"sym", "total", "ACME", "2", "BOLT", "4"};
    for (size_t i = 0; i < COUNT(want); i++) {
        OK(ledger_cell(result, LEDGER_HEADER + (int64_t)i / 2, i % 2, text, sizeof text, &e));
        CHECK(strcmp(text, want[i]) == 0);
    }
    FAILS(LEDGER_ARGUMENT, "no cell", ledger_cell(result, 2, 0, text, sizeof text, &e));
    FAILS(LEDGER_ARGUMENT, "no cell", ledger_cell(result, -2, 0, text, sizeof text, &e));
    FAILS(LEDGER_ARGUMENT, "no cell", ledger_cell(result, 0, 2, text, sizeof text, &e));
    FAILS(LEDGER_ARGUMENT, "selct", ledger_query(s, "query", LEDGER_OPTIONS("selct=count()"), &rows, &columns, &e));
}

/* A correction of a trade that the stream lacks leaves the sum undecided. */
static void undecided_query(void) {
    typedef struct {
        uint64_t seq;
        int64_t ts;
        uint64_t trade;
        int32_t qty;
        uint32_t flags;
    } fill;
    static const ledger_field fields[] = {
        LEDGER_FIELD(fill, seq, "u64"), LEDGER_FIELD(fill, ts, "i64"),    LEDGER_FIELD(fill, trade, "u64"),
        LEDGER_FIELD(fill, qty, "i32"), LEDGER_FIELD(fill, flags, "u32"),
    };
    static const ledger_layout layout = LEDGER_LAYOUT(fill, "ns", fields);
    ledger_handle s = OK(ledger_ensure(open_store(), "fills", &layout, LEDGER_OPTIONS("durability=os"), &e));
    fill correction = {.ts = 1, .trade = 9, .qty = 5, .flags = 256};
    OK(ledger_append(s, &correction, sizeof correction, 1, NULL, 0, &e));
    size_t rows, columns;
    const char *const *arguments = LEDGER_OPTIONS("select=sum(qty)");
    FAILS(LEDGER_INCOMPLETE, "finds no trade", ledger_query(s, "query", arguments, &rows, &columns, &e));
    const char *const *partial = LEDGER_OPTIONS("select=sum(qty)", "partial=true");
    ledger_handle result = OK(ledger_query(s, "query", partial, &rows, &columns, &e));
    CHECK(rows == 1 && columns == 2);
    OK(ledger_cell(result, 0, 0, text, sizeof text, &e));
    CHECK(strcmp(text, "") == 0);
}

static ledger_handle shared;

static void *wait_for_record(void *result) {
    order o;
    do {
        *(int64_t *)result = ledger_next(shared, &o, sizeof o, 1, NULL, LEDGER_FOREVER, &e);
    } while (*(int64_t *)result == LEDGER_IN_USE);
    return NULL;
}

static void close_during_wait(void) {
    for (int i = 0; i < 6; i++) {
        ledger_handle db = open_store(), s = open_orders(db);
        shared = OK(i < 3 ? ledger_scan(s, LEDGER_OPTIONS("follow=true"), &e) : ledger_consume(s, "c", NULL, &e));
        pthread_t thread;
        int64_t result;
        CHECK(pthread_create(&thread, NULL, wait_for_record, &result) == 0);
        while (ledger_cursor(shared, text, sizeof text, &e) != LEDGER_IN_USE) {
            usleep(1000);
        }
        ledger_handle closed[] = {shared, s, db};
        OK(ledger_close(closed[i % 3], &e));
        pthread_join(thread, NULL);
        CHECK(result == LEDGER_CLOSED);
        ledger_close(db, NULL);
    }
}

static ledger_handle shared_producer;
static atomic_long accepted;

static void *append_until_closed(void *sends) {
    for (uint32_t n = 0;; n++) {
        order o = {.ts = 1};
        char name[16];
        snprintf(name, sizeof name, "S%u", n % 20);
        int64_t result = ledger_set(shared, &o, sizeof o, "sym", name, &e);
        if (result >= 0) {
            result = sends ? ledger_send(shared_producer, &o, sizeof o, 1, &e)
                           : ledger_append(shared, &o, sizeof o, 1, NULL, 0, &e);
        }
        if (result < 0) {
            CHECK((result == LEDGER_HANDLE || result == LEDGER_CLOSED) && e.fate == LEDGER_NOT_STORED);
            return NULL;
        }
        accepted++;
    }
}

static void close_during_appends(void) {
    ledger_handle db = open_store();
    shared = open_orders(db);
    shared_producer = OK(ledger_producer(shared, "p", NULL, NULL, &e));
    pthread_t threads[4];
    for (size_t i = 0; i < COUNT(threads); i++) {
        CHECK(pthread_create(&threads[i], NULL, append_until_closed, i % 2 ? threads : NULL) == 0);
    }
    while (accepted < 20000) {
        usleep(1000);
    }
    OK(ledger_close(db, &e));
    for (size_t i = 0; i < COUNT(threads); i++) {
        pthread_join(threads[i], NULL);
    }
    CHECK(count_orders(open_orders(open_store())) == accepted);
}

int main(int argc, char **argv) {
    static const test_case cases[] = {
        CASE(round_trip), CASE(empty_stream), CASE(handles), CASE(null_pointers), CASE(sizes), CASE(options),
        CASE(layouts), CASE(ids), CASE(symbols), CASE(producers), CASE(sets), CASE(cursors), CASE(consumers),
        CASE(queries), CASE(undecided_query), CASE(close_during_wait), CASE(close_during_appends),
    };
    return run_cases(cases, COUNT(cases), argc > 1 ? argv[1] : NULL);
}
