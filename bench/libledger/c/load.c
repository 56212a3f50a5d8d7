/* Usage: load DIRECTORY BATCH COUNT
 * It does what load.go does, through libledger. */
#define _GNU_SOURCE
#include <ledger.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

typedef struct {
    uint64_t seq;
    int64_t ts, px, qty;
    char id[24];
    uint32_t account;
    uint16_t sym;
    uint8_t side, flags;
} fill;

static const ledger_field fields[] = {
    LEDGER_FIELD(fill, seq, "u64"),      LEDGER_FIELD(fill, ts, "i64"),    LEDGER_FIELD(fill, px, "i64:2"),
    LEDGER_FIELD(fill, qty, "i64"),      LEDGER_FIELD(fill, id, "char24"), LEDGER_FIELD(fill, account, "u32"),
    LEDGER_FIELD(fill, sym, "u16:dict"), LEDGER_FIELD(fill, side, "u8"),   LEDGER_FIELD(fill, flags, "u8"),
};
static const ledger_layout layout = LEDGER_LAYOUT(fill, "ns", fields);

enum { POOL = 1024, SYMBOLS = 16, PAUSE = 200000 };

static thread_local ledger_error e;
static fill pool[POOL];
static ledger_handle fills;
static long count;

static int64_t check(int64_t result) {
    if (result < 0) {
        fprintf(stderr, "%s\n", e.message);
        exit(1);
    }
    return result;
}

static int64_t now(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * INT64_C(1000000000) + t.tv_nsec;
}

static void append_all(long first, long end, long batch) {
    for (long n = first; n < end; n += batch) {
        fill *rows = &pool[n % POOL];
        for (long i = 0; i < batch; i++) {
            rows[i].ts = n + i;
        }
        ledger_range range;
        check(ledger_append(fills, rows, sizeof *rows, batch, &range, 1, &e));
    }
}

static void *append_slowly(void *unused) {
    for (long n = 0; n < count; n++) {
        nanosleep(&(struct timespec){0, PAUSE}, NULL);
        pool[0].ts = now();
        check(ledger_append(fills, pool, sizeof *pool, 1, NULL, 0, &e));
    }
    return unused;
}

static void follow(void) {
    ledger_handle reader = check(ledger_scan(fills, LEDGER_OPTIONS("follow=true"), &e));
    int64_t *delays = calloc(count, sizeof *delays);
    pthread_t writer;
    pthread_create(&writer, NULL, append_slowly, NULL);
    for (long got = 0; got < count;) {
        fill rows[64];
        int64_t n = check(ledger_next(reader, rows, sizeof *rows, 64, NULL, LEDGER_FOREVER, &e));
        int64_t arrival = now();
        for (int64_t i = 0; i < n; i++) {
            delays[got++] = arrival - rows[i].ts;
        }
    }
    pthread_join(writer, NULL);
    for (long n = 0; n < count; n++) {
        printf("%ld\n", delays[n]);
    }
    free(delays);
}

int main(int argc, char **argv) {
    if (argc != 4) {
        return 2;
    }
    long batch = atol(argv[2]);
    count = atol(argv[3]);
    ledger_handle db = check(ledger_open(argv[1], NULL, &e));
    fills = check(ledger_ensure(db, "fills", &layout, LEDGER_OPTIONS("durability=os", "write=true"), &e));
    for (int i = 0; i < POOL; i++) {
        char name[8];
        snprintf(name, sizeof name, "S%d", i % SYMBOLS);
        pool[i] = (fill){.px = 10000 + i, .qty = 1 + i % 100, .account = i % 50, .side = 1 + i % 2};
        pool[i].sym = check(ledger_symbol(fills, "sym", name, &e));
        snprintf(pool[i].id, sizeof pool[i].id, "ORDER-20261012-%06d", i);
    }
    if (batch == 0) {
        follow();
    } else {
        append_all(0, POOL, batch);
        int64_t began = now();
        append_all(POOL, POOL + count, batch);
        printf("%ld\n", now() - began);
    }
    check(ledger_close(db, &e));
    return 0;
}
