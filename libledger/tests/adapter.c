/* The adapter of the conformance suite. internal/testkit/clients/README.md describes its commands. */
#define _GNU_SOURCE
#include <ledger.h>

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FIELDS_MAX = 18, WORDS_MAX = 65536, STEP_MAX = 1000, ROW_MAX = 512 };

/* A struct that is laid out at run time, by the compiler's rules. */
typedef struct {
    ledger_handle handle;
    ledger_layout layout;
    ledger_field fields[FIELDS_MAX];
    char text[1024]; /* of the names and kinds */
    int64_t tick;    /* nanoseconds in its unit */
} stream;

static stream streams[256];
static struct {
    ledger_handle handle;
    stream *of;
} opened[256]; /* producers and readers */

static ledger_handle db;
static int64_t timeout;
static ledger_error e;
static char text[65536];
static char result[4096];
static bool ended;

#define IS(a, b) (strcmp(a, b) == 0)

static void add_field(stream *s, const char *name, const char *kind) {
    bool id = kind[0] == 'c' || IS(kind, "uuid");
    uint32_t size = kind[0] == 'c' ? atoi(kind + 4) : id ? 16 : atoi(kind + 1) / 8;
    uint32_t alignment = id ? 8 : size;
    uint32_t offset = (s->layout.size + alignment - 1) / alignment * alignment;
    uint32_t type = id ? LEDGER_BYTES : kind[0] == 'i' ? LEDGER_SIGNED : LEDGER_UNSIGNED;
    s->fields[s->layout.count++] = (ledger_field){name, kind, offset, size, type};
    s->layout.size = offset + size;
}

static int64_t ensure(stream *s, const char *name, const char *schema) {
    char *rest = strcpy(s->text, schema);
    s->layout = (ledger_layout){.unit = strsep(&rest, " "), .fields = s->fields};
    s->tick = IS(s->layout.unit, "us") ? 1000 : 1;
    add_field(s, "seq", "u64");
    add_field(s, "ts", "i64");
    while (rest != NULL) {
        char *kind = strsep(&rest, " ");
        char *field = strsep(&kind, ":");
        add_field(s, field, kind);
    }
    s->layout.size = (s->layout.size + 7) / 8 * 8;
    return s->handle = ledger_ensure(db, name, &s->layout, NULL, &e);
}

static bool is_time(const char *name) {
    size_t n = strlen(name);
    return IS(name, "ts") || (n > 3 && IS(name + n - 3, "_ts"));
}

static int64_t set(stream *s, char *row, const char *field, const char *value) {
    if (is_time(field)) { /* with an exponent, so that the library refuses a time that is too fine */
        snprintf(text, sizeof text, "%s%s", value[0] != '\0' ? value : "0", s->tick == 1 ? "" : "e-3");
        value = text;
    }
    return ledger_set(s->handle, row, s->layout.size, field, value, &e);
}

/* Appends words as a batch, or sends them if there is a producer. */
static int64_t put(stream *s, ledger_handle producer, char **words, size_t count) {
    size_t values = s->layout.count - 1, width = s->layout.size, n = count / values;
    char *rows = malloc(n * width);
    int64_t status = 0;
    for (size_t i = 0; i < count && status >= 0; i++) {
        status = set(s, rows + i / values * width, s->fields[1 + i % values].name, words[i]);
    }
    ledger_range range;
    if (status >= 0 && producer != 0) {
        status = ledger_send(producer, rows, width, n, &e);
    } else if (status >= 0 && (status = ledger_append(s->handle, rows, width, n, &range, 1, &e)) >= 0) {
        sprintf(result, "\t%" PRIu64, range.first);
    }
    free(rows);
    return status;
}

/* Prints one call's records, and returns its result. */
static int64_t print_next(stream *s, ledger_handle reader) {
    static char rows[STEP_MAX * ROW_MAX];
    size_t width = s->layout.size;
    int64_t n = ledger_next(reader, rows, width, STEP_MAX, NULL, LEDGER_FOREVER, &e);
    for (int64_t i = 0; i < n; i++) {
        printf("row");
        for (size_t k = 0; k < s->layout.count; k++) {
            const char *name = s->fields[k].name;
            if (ledger_get(s->handle, rows + i * width, width, name, text, sizeof text, &e) < 0) {
                abort();
            }
            if (is_time(name) && !IS(name, "ts") && IS(text, "0")) {
                text[0] = '\0';
            } else if (is_time(name)) {
                sprintf(text, "%lld", atoll(text) * s->tick);
            }
            printf("\t%s", text);
        }
        printf("\n");
    }
    return n;
}

static int64_t find(stream *s, const char *field, char **ids) {
    ledger_handle reader = ledger_find(s->handle, field, (const char *const *)ids, &e);
    int64_t status = reader;
    while (status > 0) {
        status = print_next(s, reader);
    }
    ledger_close(reader, NULL);
    return status;
}

static int64_t query(stream *s, const char *name, char **arguments) {
    size_t rows = 0, columns = 0;
    ledger_handle table = ledger_query(s->handle, name, (const char *const *)arguments, &rows, &columns, &e);
    for (size_t row = 0; row < rows; row++) {
        printf("row");
        for (size_t column = 0; column < columns; column++) {
            if (ledger_cell(table, row, column, text, sizeof text, &e) < 0) {
                abort();
            }
            printf("\t%s", text);
        }
        printf("\n");
    }
    return table < 0 ? table : ledger_close(table, &e);
}

/* Returns the suite's options in the library's words. */
static const char *const *translate(char **words) {
    for (char **word = words; *word != NULL; word++) {
        if (IS(*word, "takeover=1")) {
            *word = "takeover=true";
        } else if (IS(*word, "follow=1")) {
            *word = "follow=true";
        } else if (IS(*word, "net=1")) {
            *word = "amendments=apply";
        } else if (strncmp(*word, "window=", 7) == 0) {
            snprintf(text, sizeof text, "%sns", *word);
            *word = text;
        }
    }
    return (const char *const *)words;
}

static int64_t connect_to(char **w) {
    char token[256], limit[64], ca[4096];
    snprintf(token, sizeof token, "token=%s", w[1]);
    snprintf(limit, sizeof limit, "timeout=%sms", w[2]);
    snprintf(ca, sizeof ca, "ca=%s", w[3]);
    timeout = atoll(w[2]) * 1000000;
    return db = ledger_open(w[0], LEDGER_OPTIONS(token, limit, ca), &e);
}

/* The commands whose first argument is a new producer or reader, and whose second is its stream. */
static int64_t open_in(const char *command, stream *s, char **w) {
    if (IS(command, "scan")) {
        return ledger_scan(s->handle, translate(w), &e);
    }
    if (IS(command, "consume")) {
        return ledger_consume(s->handle, w[0], NULL, &e);
    }
    uint64_t newest;
    ledger_handle producer = ledger_producer(s->handle, w[0], translate(w + 1), &newest, &e);
    sprintf(result, "\t%" PRIu64, newest);
    return producer;
}

static int64_t run(const char *command, char **w, size_t count) {
    if (IS(command, "features")) {
        return sprintf(result, "\tnames\treceipts\tunique\tsets\tcursors\tconsumers\tlocks\tnet\tqueries\ttls\tunix");
    }
    if (IS(command, "connect")) {
        return connect_to(w);
    }
    int h = atoi(w[0]);
    ledger_handle handle = opened[h].handle;
    if (IS(command, "ensure")) {
        return ensure(&streams[h], w[1], w[2]);
    } else if (IS(command, "append")) {
        return put(&streams[h], 0, w + 1, count - 1);
    } else if (IS(command, "find")) {
        return find(&streams[h], w[1], w + 2);
    } else if (IS(command, "query")) {
        return query(&streams[h], w[1], w + 2);
    } else if (IS(command, "producer") || IS(command, "scan") || IS(command, "consume")) {
        opened[h].of = &streams[atoi(w[1])];
        return opened[h].handle = open_in(command, opened[h].of, w + 2);
    } else if (IS(command, "send")) {
        return put(opened[h].of, handle, w + 1, count - 1);
    } else if (IS(command, "flush")) {
        return ledger_flush(handle, timeout, &e);
    } else if (IS(command, "receipt")) {
        ledger_range range;
        int64_t status = ledger_wait(handle, atoll(w[1]) + 1, &range, 1, timeout, &e);
        sprintf(result, "\t%" PRIu64, range.first);
        return status;
    } else if (IS(command, "next")) {
        int64_t status = print_next(opened[h].of, handle);
        ended = status == 0;
        return status;
    } else if (IS(command, "cursor")) {
        result[0] = '\t';
        return ledger_cursor(handle, result + 1, sizeof result - 1, &e);
    } else if (IS(command, "close")) {
        return ledger_close(handle, &e);
    }
    abort();
}

static const char *kind_of(int32_t code) {
    switch (code) {
    case LEDGER_VALUE: return "value";
    case LEDGER_MISMATCH: return "mismatch";
    case LEDGER_ACCESS: return "access";
    case LEDGER_BUSY: return "busy";
    case LEDGER_FENCED: return "fenced";
    case LEDGER_DUPLICATE: return "duplicate";
    case LEDGER_GAP: return "gap";
    case LEDGER_REWOUND: return "rewound";
    case LEDGER_COMPACTED: return "compacted";
    case LEDGER_REPLACED: return "changed";
    default: return "other";
    }
}

int main(void) {
    static char line[WORDS_MAX + 2];
    static char *words[WORDS_MAX + 2];
    while (fgets(line, sizeof line, stdin) != NULL) {
        line[strcspn(line, "\n")] = '\0';
        size_t count = 0;
        for (char *rest = line; (words[count] = strsep(&rest, "\t")) != NULL;) {
            count++;
        }
        result[0] = '\0';
        ended = false;
        if (run(words[0], words + 1, count - 1) >= 0) {
            printf("%s%s\n", ended ? "end" : "ok", result);
        } else {
            for (char *c; (c = strpbrk(e.message, "\t\n")) != NULL;) {
                *c = ' ';
            }
            const char *fate = e.fate == LEDGER_NOT_STORED ? "refused" : "unknown";
            printf("error\t%s\t%s\t%" PRIu64 "\t%" PRIu64 "\t%s\n", kind_of(e.code), fate, e.a, e.b, e.message);
        }
        fflush(stdout);
    }
    return 0;
}
