/* A program with one error of its own, for valgrind. */
#include "check.h"

static void read_beyond_the_end(void) {
    volatile char *bytes = calloc(8, 1);
    bytes[0] = bytes[8];
    free((void *)bytes);
}

int main(void) {
    ledger_handle db = open_store(), s = open_orders(db), p = OK(ledger_producer(s, "gateway", NULL, NULL, &e));
    append_orders(s, 0, 100);
    order o = make_order(s, 100);
    OK(ledger_wait(p, OK(ledger_send(p, &o, sizeof o, 1, &e)), NULL, 0, LEDGER_FOREVER, &e));
    CHECK(count_orders(s) == 101);
    order first;
    OK(ledger_next(OK(ledger_consume(s, "risk", NULL, &e)), &first, sizeof first, 1, NULL, LEDGER_FOREVER, &e));
    CHECK(first.n == 0 && strcmp(first.id, "A-0") == 0);
    size_t rows, columns;
    char text[32];
    ledger_handle result = OK(ledger_query(s, "query", LEDGER_OPTIONS("select=sum(n)"), &rows, &columns, &e));
    CHECK(OK(ledger_cell(result, 0, 0, text, sizeof text, &e)) == 4 && strcmp(text, "5050") == 0);
    OK(ledger_close(db, &e));
    read_beyond_the_end();
}
