/* What the tests in C share. A program runs the case that its argument names, in an empty directory, or lists them. */
#include <ledger.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static thread_local ledger_error e;

#define CHECK(condition)                                                                               \
    do {                                                                                               \
        if (!(condition)) {                                                                            \
            fprintf(stderr, "%s:%d: %s\nlast error: %s\n", __FILE__, __LINE__, #condition, e.message); \
            exit(1);                                                                                   \
        }                                                                                              \
    } while (0)

static inline int64_t succeeded(int64_t result, const char *file, int line) {
    if (result < 0) {
        fprintf(stderr, "%s:%d: error %d: %s\n", file, line, e.code, e.message);
        exit(1);
    }
    return result;
}

#define OK(call) succeeded(call, __FILE__, __LINE__)
#define FAILS(want, words, call) CHECK((call) == (want) && e.code == (want) && strstr(e.message, words) != NULL)
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* It has padding after sym and at its end. */
typedef struct {
    uint64_t seq;
    int64_t ts;
    uint16_t sym;
    int64_t px;
    char id[16];
    uint32_t n;
} order;

static const ledger_field order_fields[] = {
    LEDGER_FIELD(order, seq, "u64"),  LEDGER_FIELD(order, ts, "i64"),    LEDGER_FIELD(order, sym, "u16:dict"),
    LEDGER_FIELD(order, px, "i64:2"), LEDGER_FIELD(order, id, "char16"), LEDGER_FIELD(order, n, "u32"),
};
static const ledger_layout order_layout = LEDGER_LAYOUT(order, "ns", order_fields);

static inline ledger_handle open_store(void) { return OK(ledger_open("data", LEDGER_OPTIONS("notes=keep"), &e)); }

static inline ledger_handle open_orders(ledger_handle db) {
    return OK(ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("durability=os"), &e));
}

static inline order make_order(ledger_handle s, uint32_t n) {
    order o = {.ts = n + 1, .px = 100 * (int64_t)n, .n = n};
    o.sym = (uint16_t)OK(ledger_symbol(s, "sym", n % 2 ? "BOLT" : "ACME", &e));
    snprintf(o.id, sizeof o.id, "A-%u", n);
    return o;
}

/* Appends the orders from first up to end as one batch. */
static inline void append_orders(ledger_handle s, uint32_t first, uint32_t end) {
    order *rows = calloc(end - first, sizeof *rows);
    for (uint32_t n = first; n < end; n++) {
        rows[n - first] = make_order(s, n);
    }
    OK(ledger_append(s, rows, sizeof *rows, end - first, NULL, 0, &e));
    free(rows);
}

/* Reads and closes a reader, and returns the number of its records. */
static inline int64_t drain(ledger_handle reader) {
    order rows[64];
    int64_t all = 0;
    for (int64_t n; (n = OK(ledger_next(reader, rows, sizeof *rows, COUNT(rows), NULL, LEDGER_FOREVER, &e))) > 0;) {
        all += n;
    }
    OK(ledger_close(reader, &e));
    return all;
}

static inline int64_t count_orders(ledger_handle s) { return drain(OK(ledger_scan(s, NULL, &e))); }

typedef struct {
    const char *name;
    void (*run)(void);
} test_case;

#define CASE(name) {#name, name}

static inline int run_cases(const test_case *cases, size_t count, const char *name) {
    for (size_t i = 0; i < count; i++) {
        if (name == NULL) {
            puts(cases[i].name);
        } else if (strcmp(name, cases[i].name) == 0) {
            cases[i].run();
            return 0;
        }
    }
    return name != NULL;
}
