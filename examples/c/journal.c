/* Usage: journal_c LOCATION COUNT
 *
 * A gateway journals COUNT orders, and acknowledges each once it is durable. Kill it at any time and start it again: it
 * rebuilds its state from the journal, and continues with the first order that is not there. */
#include "order.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static ledger_error error;

static int64_t check(int64_t result) {
    if (result < 0) {
        fprintf(stderr, "%s\n", error.message);
        exit(1);
    }
    return result;
}

static void report(ledger_handle orders, const char *when) {
    ledger_handle reader = check(ledger_scan(orders, NULL, &error));
    order rows[256];
    uint64_t count = 0, shares = 0;
    for (int64_t n; (n = check(ledger_next(reader, rows, sizeof *rows, 256, NULL, LEDGER_FOREVER, &error))) > 0;) {
        for (int64_t i = 0; i < n; i++) {
            count++;
            shares += rows[i].qty;
        }
    }
    check(ledger_close(reader, &error));
    printf("%s %" PRIu64 " orders, %" PRIu64 " shares\n", when, count, shares);
}

int main(int argc, char **argv) {
    if (argc != 3) {
        fprintf(stderr, "usage: %s LOCATION COUNT\n", argv[0]);
        return 2;
    }
    uint64_t count = strtoull(argv[2], NULL, 10), stored;
    ledger_handle db = check(ledger_open(argv[1], NULL, &error));
    const char *const *settings = LEDGER_OPTIONS("append_time=true");
    ledger_handle orders = check(ledger_ensure(db, "orders", &order_layout, settings, &error));
    /* The takeover comes first, so that no earlier gateway can add to what is recovered. */
    ledger_handle gateway = check(ledger_producer(orders, "gateway", LEDGER_OPTIONS("takeover=true"), &stored, &error));
    report(orders, "recovered");

    uint16_t acme = (uint16_t)check(ledger_symbol(orders, "sym", "ACME", &error));
    for (uint64_t n = stored + 1; n <= count; n++) {
        order o = {.px = 1025, .qty = (uint32_t)n, .sym = acme};
        snprintf(o.id, sizeof o.id, "A-%" PRIu64, n);
        int64_t ticket = check(ledger_send(gateway, &o, sizeof o, 1, &error));
        check(ledger_wait(gateway, ticket, NULL, 0, LEDGER_FOREVER, &error));
        printf("acknowledged %s\n", o.id);
        fflush(stdout);
    }
    report(orders, "finished");
    check(ledger_close(db, &error));
    return 0;
}
