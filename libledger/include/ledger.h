/* libledger: Ledger's engine for C. docs/c.md is the guide, and this file is the reference.
 *
 * Results. A call returns 0 or more, or a negative ledger_code. It then also fills *error, unless that is NULL.
 * Memory. The caller owns every buffer, and the library keeps no pointer after a call.
 * Text. Strings are UTF-8 and end with a NUL. A call that returns text gives its length. It never cuts text: if the
 *   buffer is too short, the error is LEDGER_SHORT_BUFFER.
 * Options. They are a list of "name=value" that ends with NULL, or just NULL. An unknown or repeated name is an error.
 *   A flag is true or false, and a duration looks like 250ms or 2h.
 * Threads. Any thread may use any handle at any time, except that a reader serves one call at a time.
 *   Do not call from a signal handler, and do not cancel a thread during a call.
 * Compatibility. Later releases add functions, options and codes, and change no signature, struct or number. */
#ifndef LEDGER_H
#define LEDGER_H

#include <stddef.h>
#include <stdint.h>

#if !defined(__linux__) || !defined(__GLIBC__) || !defined(__LP64__) || !(defined(__x86_64__) || defined(__aarch64__))
#error "libledger needs Linux with glibc on x86-64 or arm64; Go's runtime cannot be loaded with musl"
#endif

#ifdef __cplusplus
#include <type_traits>
extern "C" {
#endif

/* It grows with each release that adds to this file. */
#define LEDGER_ABI_VERSION 3

/* A store, stream, producer, reader or result. A number is never used twice, and at most 65,536 are open. */
typedef int64_t ledger_handle;

/* Treat a code that you do not know like LEDGER_FAILED. A later release may give such a failure a code of its own. */
enum ledger_code {
    LEDGER_FAILED = -1,            /* see the message */
    LEDGER_ARGUMENT = -2,          /* a null pointer, or a bad name, option or condition */
    LEDGER_HANDLE = -3,            /* the handle is not open, or is of another kind */
    LEDGER_PROCESS = -4,           /* the engine cannot run in this process, as after a fork */
    LEDGER_SHORT_BUFFER = -5,      /* the text needs a buffer of a bytes */
    LEDGER_CLOSED = -6,            /* the handle was closed during the call */
    LEDGER_TIMEOUT = -7,
    LEDGER_IN_USE = -8,            /* another thread is in a call on this reader */
    LEDGER_VALUE = -9,             /* a number, ID or symbol does not fit its field */
    LEDGER_MISMATCH = -10,         /* the struct is not the stream's record */
    LEDGER_NOT_FOUND = -11,
    LEDGER_ACCESS = -12,           /* the credential is unknown, or lacks a role */
    LEDGER_LOCKED = -13,           /* another writer has the directory */
    LEDGER_BUSY = -14,             /* another producer has the name */
    LEDGER_FENCED = -15,           /* another producer has taken the name over */
    LEDGER_DUPLICATE = -16,        /* row a of the batch repeats a unique key; the producer continues */
    LEDGER_KEYS_GONE = -17,        /* records that the check of a unique key needs are gone; the producer continues */
    LEDGER_PRODUCER_UNKNOWN = -18, /* the stream has forgotten the producer's name */
    LEDGER_GAP = -19,              /* the records from a up to b are gone; a reader continues */
    LEDGER_REWOUND = -20,          /* the sequence numbers from a on were reused; a reader continues at a */
    LEDGER_COMPACTED = -21,        /* the reader may have missed a deletion */
    LEDGER_REPLACED = -22,         /* the name or the cursor belongs to another stream */
    LEDGER_SCHEMA_CHANGED = -23,   /* this needs a later version of the schema */
    LEDGER_CORRUPT = -24,          /* a file is damaged or cannot be read */
    LEDGER_NO_SPACE = -25,
    LEDGER_POISONED = -26,         /* a write or sync has failed; close the stream and open it again */
    LEDGER_BUG = -27,              /* a panic in the library */
    LEDGER_INCOMPLETE = -28        /* the records do not decide some cells of a query */
};

/* What became of the batch of a call that failed. */
enum ledger_fate {
    LEDGER_NOT_STORED = 0,
    LEDGER_IN_DOUBT = 1,      /* it may be stored, now or later; the next producer of the name can tell */
    LEDGER_PARTLY_STORED = 2, /* some partitions have their rows: see ledger_append */
    LEDGER_STORED = 3         /* it was stored before a reconnect, and the stream has forgotten where */
};

typedef struct ledger_error {
    int32_t code;       /* a ledger_code */
    int32_t fate;       /* a ledger_fate */
    uint64_t a, b;      /* 0 unless the code says otherwise */
    char message[1000]; /* for people; a longer one ends with "..." */
} ledger_error;

/* The sequence numbers from first up to end, which a partition has given to its rows of a batch. */
typedef struct ledger_range {
    uint64_t first, end;
    uint64_t partition;
} ledger_range;

/* How the compiler sees a member of a struct. */
enum ledger_type { LEDGER_OTHER_TYPE = 0, LEDGER_SIGNED = 1, LEDGER_UNSIGNED = 2, LEDGER_BYTES = 3 };

typedef struct ledger_field {
    const char *name;
    const char *kind; /* such as "u32", "i64:2" with a scale, "char24", "uuid", or "u16:dict" for symbols */
    uint32_t offset, size;
    uint32_t type; /* a ledger_type */
} ledger_field;

/* A struct that has the form of a record. `ledgerctl struct` prints it for a stream. */
typedef struct ledger_layout {
    const char *unit;           /* of all times: "ns", "us" or "ms" */
    size_t size;                /* of the struct */
    const ledger_field *fields; /* seq, ts, and then the others in their order */
    size_t count;
} ledger_layout;

/* LEDGER_FIELD(fill, px, "i64:2") describes a member. LEDGER_FIELD_AS is for a field with another name. */
#define LEDGER_FIELD(row, member, kind) LEDGER_FIELD_AS(row, member, #member, kind)
#define LEDGER_FIELD_AS(row, member, name, kind) \
    { name, kind, offsetof(row, member), LEDGER_SIZE_OF(row, member), LEDGER_TYPE_OF(row, member) }

/* LEDGER_LAYOUT(fill, "ns", fill_fields) describes a struct with an array of its fields. */
#define LEDGER_LAYOUT(row, unit, fields) { unit, sizeof(row), fields, sizeof(fields) / sizeof((fields)[0]) }

#ifdef __cplusplus
#define LEDGER_SIZE_OF(row, member) sizeof(row::member)
#define LEDGER_TYPE_OF(row, member) ::ledger_type_of<decltype(row::member)>()
#else
#define LEDGER_SIZE_OF(row, member) sizeof(((row *)0)->member)
#define LEDGER_TYPE_OF(row, member)                                                                            \
    _Generic(&((row *)0)->member,                                                                              \
        signed char *: LEDGER_SIGNED, short *: LEDGER_SIGNED, int *: LEDGER_SIGNED, long *: LEDGER_SIGNED,     \
        long long *: LEDGER_SIGNED, unsigned char *: LEDGER_UNSIGNED, unsigned short *: LEDGER_UNSIGNED,       \
        unsigned *: LEDGER_UNSIGNED, unsigned long *: LEDGER_UNSIGNED, unsigned long long *: LEDGER_UNSIGNED,  \
        char(*)[LEDGER_SIZE_OF(row, member)]: LEDGER_BYTES,                                                    \
        unsigned char(*)[LEDGER_SIZE_OF(row, member)]: LEDGER_BYTES, default: LEDGER_OTHER_TYPE)
#endif

#ifndef __cplusplus
/* LEDGER_OPTIONS("follow=true", "from=100") is a list of options or IDs. */
#define LEDGER_OPTIONS(...) ((const char *const[]){__VA_ARGS__, NULL})
#endif

/* A timeout is in nanoseconds. With 0, a call takes only what is ready. */
#define LEDGER_FOREVER INT64_C(-1)

/* ---- Stores ---- */

/* Returns the library's LEDGER_ABI_VERSION. It does not start the engine. */
int64_t ledger_version(void);

/* Opens a directory, ledger://HOST:PORT[,HOST:PORT...], ledger+unix:///PATH or https://HOST:PORT. The first call
 * starts the engine.
 *
 *   notes=keep    keeps warnings for ledger_note; by default, or with notes=print, they go to standard error
 *   note_kinds=true   begins each note of a scan, search or query as in "[warning unknown_string] "
 *
 * A directory needs none of the following, and accepts them so that a program can run at any location.
 *
 *   timeout=30s   limits each call on a server that has no timeout of its own; 0 is no limit
 *   token=TEXT    the credential; without it, ca and cert, credentials are found as ledgerctl finds them
 *   ca=FILE       connects with TLS, and trusts these certificates
 *   cert=FILE, key=FILE   a client certificate
 *   cluster=ID    refuses any other cluster */
ledger_handle ledger_open(const char *location, const char *const *options, ledger_error *error);

/* Closes a handle and all that were opened through it, even if it fails. Their waiting calls end with LEDGER_CLOSED.
 * Producers are flushed first, for at most 10 seconds in all. A consumer commits nothing: see ledger_finish. */
int64_t ledger_close(ledger_handle handle, ledger_error *error);

/* Takes the oldest warning of a store, reader or result, or returns 0. It needs notes=keep. A closed handle leaves its
 * warnings to the store. Those that are still there when it closes, or that exceed 1,024, go to standard error. */
int64_t ledger_note(ledger_handle handle, char *text, size_t size, ledger_error *error);

/* ---- Streams and rows ---- */

/* Opens a stream, a set of partitions, or one partition such as "fills@3", and first creates one that does not exist.
 * The layout must be a version of its schema, in which the handle then appends and reads for life.
 *
 *   create=false        fails with LEDGER_NOT_FOUND instead of creating
 *   write=true          takes a directory's lock and recovers now, and not at the first append
 *   max_staleness=0s    how old the reads from a cluster may be
 *   symbols=private     gives each field symbols of its own, which must not be used anywhere else: see ledger_symbol
 *   sides=FIELD,...     fails with LEDGER_MISMATCH if the stream states other sides there than 0=buy and 1=sell
 *
 * These configure a new stream, as the flags of `ledgerctl create` do. An existing one keeps its settings, but must
 * have key and append_time if they are given.
 *
 *   durability=commit|sealed|os, sync_every=DURATION, capacity=N, append_time=true, partitions=N, key=FIELD */
ledger_handle ledger_ensure(ledger_handle store, const char *name, const ledger_layout *layout,
                            const char *const *options, ledger_error *error);

/* Returns the symbol that stands for a string in a field with "dict". The empty string is 0.
 *
 * A symbol is valid until the process ends, also across restores, in all such fields of the same size in any stream.
 * It is not the stored code, so do not save it or send it to another process. A process has 255 symbols for fields of
 * one byte and 65,280 for those of two. Beyond that, this call and ledger_next fail with LEDGER_VALUE.
 * One that was assigned to a narrower field is refused, unless the narrower symbols have nearly run out. For that,
 * open a stream with a field of one byte before the first symbol of two: otherwise only some are refused. A private
 * symbol is valid in its own field, in every handle of that stream. */
int64_t ledger_symbol(ledger_handle stream, const char *field, const char *text, ledger_error *error);

/* Stores the strings of a field with "dict" now, with one sync. Otherwise the first row with each string waits for
 * that, because ledger_symbol stores nothing. texts ends with NULL. It needs the right to append. */
int64_t ledger_declare(ledger_handle stream, const char *field, const char *const *texts, ledger_error *error);

/* Is the inverse of ledger_symbol. */
int64_t ledger_text(ledger_handle stream, const char *field, uint64_t symbol, char *text, size_t size,
                    ledger_error *error);

/* Sets a field of a row from text: a number such as "10.25", an ID, a UUID, or the string of a symbol. A value is
 * stored exactly or refused. The empty text stores the field's declared null. Here and below, row_size is the size of
 * the struct. */
int64_t ledger_set(ledger_handle stream, void *row, size_t row_size, const char *field, const char *text,
                   ledger_error *error);

/* Is the inverse of ledger_set, so a declared null is the empty text. */
int64_t ledger_get(ledger_handle stream, const void *row, size_t row_size, const char *field, char *text, size_t size,
                   ledger_error *error);

/* Returns the partition to which a row would go now, or 0 unless the stream is a set. Like an append, it gives new
 * strings their codes. */
int64_t ledger_route(ledger_handle stream, const void *row, size_t row_size, ledger_error *error);

/* ---- Appending ---- */

/* Appends a batch of at most 1 GiB, and returns when it is as durable as the stream promises. The rows stay unchanged,
 * and their seq and padding are ignored. A char field must have only zeros after its text.
 *
 * The result is the number of ranges: 1 for a plain stream, or 0 without rows. As many as fit go to ranges, and the
 * rest of that array is zeroed. Each partition stores all of its rows or none. After an error, ranges has those that
 * are known to be stored. */
int64_t ledger_append(ledger_handle stream, const void *rows, size_t row_size, size_t count, ledger_range *ranges,
                      size_t capacity, ledger_error *error);

/* Makes all acknowledged records durable, whatever the stream's durability. */
int64_t ledger_sync(ledger_handle stream, ledger_error *error);

/* Opens a producer, which stores batches in order and each once, without waiting for one before it sends the next.
 * Unless newest is NULL, it receives how many batches the name has stored, without refused ones. The name "" cannot
 * be resumed and takes no options, but can append to a set. See docs/exactly-once.md.
 *
 *   takeover=true       fences earlier producers of the name
 *   new=true            declares that the name has never stored a batch
 *   unique=FIELD[,ID]   refuses a batch that repeats a key; also window=DURATION and allow_gaps=true */
ledger_handle ledger_producer(ledger_handle stream, const char *name, const char *const *options, uint64_t *newest,
                              ledger_error *error);

/* Copies the last record that the name has stored to row, and returns 1, or 0 if it has stored none. Call it before the
 * first batch, and resume after the place in the input that a field of the row names. The error is LEDGER_GAP if the
 * record is gone, and LEDGER_PRODUCER_UNKNOWN if the stream may have forgotten the name. */
int64_t ledger_last(ledger_handle producer, void *row, size_t row_size, ledger_error *error);

/* Takes a batch, and returns its ticket: 1 for the handle's first, and so on. It waits only for new strings, for the
 * lookup of a unique key, and while 2,048 batches or 8 MiB are unacknowledged. After an error the batch was not taken.
 * The first batch that fails later ends the producer, unless its code says otherwise.
 * A cluster may allow eight times as many batches, and ledger_wait then takes eight times as many tickets. */
int64_t ledger_send(ledger_handle producer, const void *rows, size_t row_size, size_t count, ledger_error *error);

/* Waits for one of the last 4,096 tickets, and returns what ledger_append would. After LEDGER_TIMEOUT the batch is
 * still on its way: wait again, and do not send it again. A timeout does not interrupt the sync of a local disk. */
int64_t ledger_wait(ledger_handle producer, int64_t ticket, ledger_range *ranges, size_t capacity, int64_t timeout,
                    ledger_error *error);

/* Returns the ticket up to which all batches have their outcomes, or 0, without waiting. That confirms none of them:
 * ask ledger_wait for each, with the timeout 0. */
int64_t ledger_settled(ledger_handle producer, ledger_error *error);

/* Returns the number of a ticket's batch among those of the name. It is 0 if the batch is known not to be stored, or
 * the name is "". Until the batch is settled, each refusal of an earlier one lowers it. A batch that is settled in
 * doubt is stored if its number is at most the newest of a producer that takes the name over. */
int64_t ledger_number(ledger_handle producer, int64_t ticket, ledger_error *error);

/* Waits for all batches. The error and its fate are those of the first that has failed. It also reports the refusals
 * for a key that no call had returned when it began. If threads share the producer, only ledger_wait confirms. */
int64_t ledger_flush(ledger_handle producer, int64_t timeout, ledger_error *error);

/* ---- Reading ---- */

/* Opens a reader of the records that exist now, by sequence number. Partitions are merged by ts.
 *
 *   from=SEQ, to=SEQ, since=TS, until=TS   half-open ranges; TS counts the stream's unit
 *   where=CONDITION     such as `sym == ? && qty > 100`, with one param=VALUE for each ?; a field with "dict" is
 *                       compared with strings, and not with symbols
 *   int_param=N         is param for an integer that may be a row's member. A symbol stands for its string, unless
 *                       the field has strings of digits, which warns once. For a decimal, only 0 is accepted.
 *   int_param=N:SIZE    also gives the size of its type. Among digits, a symbol of the field's size is refused.
 *   last=N, limit=N, reverse=true
 *   follow=true         continues with new records; with last=0 it reads only those
 *   cursor=TEXT         continues after ledger_cursor; give the other options again, except from, to and last
 *   amendments=apply|ignore   the net records after busts and corrections, or the stored ones without a warning */
ledger_handle ledger_scan(ledger_handle stream, const char *const *options, ledger_error *error);

/* Opens a reader that follows the stream from the stored position of a name. It starts at the first ledger_next, and
 * waits as a standby while another reader has the name. Its warnings are those of the store.
 *
 * Each record is delivered at least once. Records come in steps, which may take several calls of ledger_next. A step is
 * committed by the call after its last row, so finish your work on all rows before you ask for more.
 *
 *   from=SEQ, since=TS, end=true or cursor=TEXT   where a new consumer starts; by default at the oldest record
 *   restart=true        starts there even if the name has a position
 *   where=CONDITION, param=VALUE, int_param=N, amendments=ignore */
ledger_handle ledger_consume(ledger_handle stream, const char *name, const char *const *options, ledger_error *error);

/* Opens a reader of the records in which a field has one of the IDs. It sees all that was acknowledged before. */
ledger_handle ledger_find(ledger_handle stream, const char *field, const char *const *ids, ledger_error *error);

/* Waits for records, copies up to capacity of them to rows, and returns their number, or 0 at the end. Unless
 * partitions is NULL, it has the same capacity and receives the partition of each row.
 *
 * The reader continues after LEDGER_TIMEOUT, LEDGER_GAP, LEDGER_REWOUND and a refused argument. Any other error is
 * final, and each later call repeats it. */
int64_t ledger_next(ledger_handle reader, void *rows, size_t row_size, size_t capacity, uint32_t *partitions,
                    int64_t timeout, ledger_error *error);

/* Returns the position after the last row of ledger_next, as the JSON that the clients of all languages take. */
int64_t ledger_cursor(ledger_handle reader, char *text, size_t size, ledger_error *error);

/* Commits a consumer's last whole step, and closes the reader, even if the commit fails. It returns how many rows of an
 * unfinished step were delivered, and will therefore come again. */
int64_t ledger_finish(ledger_handle reader, ledger_error *error);

/* ---- Queries ---- */

/* Runs a query such as "query" or "candles" where the data is. The arguments are those of docs/queries.md, such as
 * "select=sum(qty)", and a parameter for each ? in where. If records in the range are gone, the error is LEDGER_GAP;
 * if the records do not decide some cells, it is LEDGER_INCOMPLETE. With partial=true both are warnings, such cells are
 * empty, and the column note says why. rows and columns receive the size of the result, which must be closed. */
ledger_handle ledger_query(ledger_handle stream, const char *name, const char *const *arguments, size_t *rows,
                           size_t *columns, ledger_error *error);

/* The row of a result that has the names of its columns. */
#define LEDGER_HEADER INT64_C(-1)

/* Returns a cell as exact text. An empty cell has no value. */
int64_t ledger_cell(ledger_handle result, int64_t row, size_t column, char *text, size_t size, ledger_error *error);

#ifdef __cplusplus
}

/* An enum has the type of its values. A bool or a plain char has none, because a record may hold any byte. */
template <class T> constexpr uint32_t ledger_type_of() {
    using Element = std::remove_extent_t<T>;
    if constexpr (std::is_enum_v<T>) {
        return ledger_type_of<std::underlying_type_t<T>>();
    } else if constexpr (std::is_array_v<T>) {
        bool bytes = std::is_same_v<Element, char> || std::is_same_v<Element, unsigned char>;
        return bytes ? LEDGER_BYTES : LEDGER_OTHER_TYPE;
    } else if constexpr (!std::is_integral_v<T> || std::is_same_v<T, bool> || std::is_same_v<T, char>) {
        return LEDGER_OTHER_TYPE;
    } else {
        return std::is_signed_v<T> ? LEDGER_SIGNED : LEDGER_UNSIGNED;
    }
}
#endif

#endif
