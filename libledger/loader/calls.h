/* The calls that the loader passes to the engine, as CALL(name, parameters, arguments). The engine exports each as
 * ledger_engine_NAME. Both include this list, so the compiler compares both with it, and it with ledger.h. */
#ifndef LEDGER_CALLS_H
#define LEDGER_CALLS_H

#include "../include/ledger.h"

/* cgo has no const, except in a typedef. */
typedef const char *in_text;
typedef const char *const *in_list;
typedef const void *in_rows;
typedef const ledger_layout *in_layout;

#define LEDGER_OPEN_CALL(CALL) CALL(open, (in_text location, in_list options, ledger_error *e), (location, options, e))

#define LEDGER_HANDLE_CALLS(CALL)                                                                                    \
    CALL(close, (int64_t h, ledger_error *e), (h, e))                                                                \
    CALL(note, (int64_t h, char *text, size_t size, ledger_error *e), (h, text, size, e))                            \
    CALL(ensure, (int64_t h, in_text name, in_layout layout, in_list options, ledger_error *e),                      \
         (h, name, layout, options, e))                                                                              \
    CALL(symbol, (int64_t h, in_text field, in_text text, ledger_error *e), (h, field, text, e))                     \
    CALL(declare, (int64_t h, in_text field, in_list texts, ledger_error *e), (h, field, texts, e))                  \
    CALL(text, (int64_t h, in_text field, uint64_t symbol, char *text, size_t size, ledger_error *e),                \
         (h, field, symbol, text, size, e))                                                                          \
    CALL(set, (int64_t h, void *row, size_t width, in_text field, in_text text, ledger_error *e),                    \
         (h, row, width, field, text, e))                                                                            \
    CALL(get, (int64_t h, in_rows row, size_t width, in_text field, char *text, size_t size, ledger_error *e),       \
         (h, row, width, field, text, size, e))                                                                      \
    CALL(route, (int64_t h, in_rows row, size_t width, ledger_error *e), (h, row, width, e))                         \
    CALL(producer, (int64_t h, in_text name, in_list options, uint64_t *newest, ledger_error *e),                    \
         (h, name, options, newest, e))                                                                              \
    CALL(send, (int64_t h, in_rows rows, size_t width, size_t count, ledger_error *e), (h, rows, width, count, e))   \
    CALL(settled, (int64_t h, ledger_error *e), (h, e))                                                              \
    CALL(number, (int64_t h, int64_t ticket, ledger_error *e), (h, ticket, e))                                       \
    CALL(last, (int64_t h, void *row, size_t width, ledger_error *e), (h, row, width, e))                            \
    CALL(scan, (int64_t h, in_list options, ledger_error *e), (h, options, e))                                       \
    CALL(consume, (int64_t h, in_text name, in_list options, ledger_error *e), (h, name, options, e))                \
    CALL(find, (int64_t h, in_text field, in_list ids, ledger_error *e), (h, field, ids, e))                         \
    CALL(next,                                                                                                       \
         (int64_t h, void *rows, size_t width, size_t room, uint32_t *partitions, int64_t timeout, ledger_error *e), \
         (h, rows, width, room, partitions, timeout, e))                                                             \
    CALL(cursor, (int64_t h, char *text, size_t size, ledger_error *e), (h, text, size, e))                          \
    CALL(finish, (int64_t h, ledger_error *e), (h, e))                                                               \
    CALL(query, (int64_t h, in_text name, in_list arguments, size_t *rows, size_t *columns, ledger_error *e),        \
         (h, name, arguments, rows, columns, e))                                                                     \
    CALL(cell, (int64_t h, int64_t row, size_t column, char *text, size_t size, ledger_error *e),                    \
         (h, row, column, text, size, e))

/* These say what became of batches, also when the loader refuses them. */
#define LEDGER_BATCH_CALLS(CALL)                                                                                     \
    CALL(append,                                                                                                     \
         (int64_t h, in_rows rows, size_t width, size_t count, ledger_range *ranges, size_t room, ledger_error *e),  \
         (h, rows, width, count, ranges, room, e))                                                                   \
    CALL(sync, (int64_t h, ledger_error *e), (h, e))                                                                 \
    CALL(wait, (int64_t h, int64_t ticket, ledger_range *ranges, size_t room, int64_t timeout, ledger_error *e),     \
         (h, ticket, ranges, room, timeout, e))                                                                      \
    CALL(flush, (int64_t h, int64_t timeout, ledger_error *e), (h, timeout, e))

#define LEDGER_CALLS(CALL) \
    CALL(version, (void), ()) LEDGER_OPEN_CALL(CALL) LEDGER_HANDLE_CALLS(CALL) LEDGER_BATCH_CALLS(CALL)

#endif
