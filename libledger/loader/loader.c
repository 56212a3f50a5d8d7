/* The loader is the library that programs link. It loads the engine, which has Go's runtime, at the first ledger_open.
 * So a host has none of Go's threads or handlers until then, and a process that cannot run Go gets an error.
 * docs/adr/0072 has the reasons. */
#define _GNU_SOURCE
#include "calls.h"
#include "signals.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ENGINE "libledger-engine.so.1"

enum state { UNLOADED, LOADING, READY, FORKED };

static _Atomic enum state state;
static pthread_mutex_t loading = PTHREAD_MUTEX_INITIALIZER;

#define MEMBER(name, parameters, arguments) int64_t(*name) parameters;
static struct {
    LEDGER_CALLS(MEMBER)
} engine;

/* As they were before main, which may change its directory and pin its threads. */
static char own_directory[PATH_MAX];
static cpu_set_t first_cpus;

/* The processor of Go's threads if they have only one, and otherwise -1. */
static int only_cpu = -1;

__attribute__((format(printf, 3, 4))) static int64_t fail(ledger_error *e, int32_t code, const char *format, ...) {
    if (e != NULL) {
        *e = (ledger_error){.code = code};
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(e->message, sizeof e->message, format, arguments);
        va_end(arguments);
    }
    return code;
}

static bool may_call(void) { return state == READY && hooks->prepare_thread(); }

static int64_t refuse(ledger_error *e) {
    if (state == FORKED) {
        return fail(e, LEDGER_PROCESS, "Ledger cannot run in the child of a fork: fork before ledger_open, or exec");
    }
    if (hooks != NULL && !hooks->prepare_thread()) {
        return fail(e, LEDGER_PROCESS, "cannot give the thread a signal stack: %m");
    }
    return fail(e, LEDGER_HANDLE, "the handle is not open: ledger_open has not succeeded in this process");
}

/* ---- fork ---- */

/* Reports whether a descriptor holds a lock on the directory of a stream or set, or on one that is inside it. */
static bool locks_stream(int descriptors, const char *number) {
    static const char *const marks[] = {"stream.json", "partitions.json", "../stream.json", "../../stream.json"};
    int fd = atoi(number);
    bool marked = false;
    for (size_t i = 0; i < sizeof marks / sizeof marks[0] && !marked; i++) {
        marked = faccessat(fd, marks[i], F_OK, 0) == 0;
        if (!marked && errno == ENOTDIR) {
            return false;
        }
    }
    int info = marked ? openat(descriptors, number, O_RDONLY | O_CLOEXEC) : -1;
    if (info < 0) {
        return false;
    }
    char text[512] = {0};
    bool locked = read(info, text, sizeof text - 1) > 0 && strstr(text, "FLOCK") != NULL;
    close(info);
    return locked;
}

/* A child shares its parent's locks, and would keep the next writer out after the parent's death. This runs between
 * fork and exec, so it allocates nothing. */
static void release_locks(void) {
    int descriptors = open("/proc/self/fdinfo", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (descriptors < 0) {
        return;
    }
    alignas(struct dirent64) char entries[2048];
    long size;
    while ((size = syscall(SYS_getdents64, descriptors, entries, sizeof entries)) > 0) {
        for (long at = 0; at < size;) {
            unsigned short length;
            memcpy(&length, entries + at + offsetof(struct dirent64, d_reclen), sizeof length);
            const char *name = entries + at + offsetof(struct dirent64, d_name);
            if (name[0] != '.' && locks_stream(descriptors, name)) {
                close(atoi(name));
            }
            at += length;
        }
    }
    close(descriptors);
}

static void in_child(void) {
    if (state == LOADING || state == READY) {
        int saved = errno;
        state = FORKED;
        release_locks();
        errno = saved;
    }
    pthread_mutex_init(&loading, NULL); /* its holder does not exist here */
}

/* ---- Loading ---- */

/* The priority puts it before the constructors of a program that links the loader statically. */
__attribute__((constructor(101))) static void remember_start(void) {
    pthread_atfork(NULL, NULL, in_child);
    sched_getaffinity(0, sizeof first_cpus, &first_cpus);
    Dl_info info;
    struct link_map *self;
    if (dladdr1(own_directory, &info, (void **)&self, RTLD_DL_LINKMAP) == 0) {
        return;
    }
    if (realpath(self->l_name[0] != '\0' ? self->l_name : "/proc/self/exe", own_directory) == NULL) {
        own_directory[0] = '\0';
        return;
    }
    *strrchr(own_directory, '/') = '\0';
}

/* Returns the engine beside the loader's file, or else the one that the build has named, or else its bare name. */
static const char *find_engine(char *path, size_t size) {
    snprintf(path, size, "%s/" ENGINE, own_directory);
    if (own_directory[0] != '\0' && access(path, F_OK) == 0) {
        return path;
    }
#ifdef LEDGER_ENGINE_DIR
    if (access(LEDGER_ENGINE_DIR "/" ENGINE, F_OK) == 0) {
        return LEDGER_ENGINE_DIR "/" ENGINE;
    }
#endif
    return ENGINE;
}

static size_t round_up(size_t n, size_t unit) { return (n + unit - 1) / unit * unit; }

/* Is a callback of dl_iterate_phdr that stops at an object with Go's build ID, and stores its name. */
static int find_go(struct dl_phdr_info *object, size_t, void *name) {
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        const char *notes = (const char *)(object->dlpi_addr + segment->p_vaddr);
        size_t unit = segment->p_align == 8 ? 8 : 4;
        for (size_t at = 0; segment->p_type == PT_NOTE && at + sizeof(ElfW(Nhdr)) <= segment->p_memsz;) {
            const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)(notes + at);
            if (note->n_namesz == 4 && memcmp(note + 1, "Go\0", 4) == 0) {
                *(const char **)name = object->dlpi_name[0] != '\0' ? object->dlpi_name : "the program";
                return 1;
            }
            at += round_up(sizeof *note + note->n_namesz, unit) + round_up(note->n_descsz, unit);
        }
    }
    return 0;
}

/* Reads a list such as "0,4-7". */
static bool parse_cpus(const char *text, cpu_set_t *cpus) {
    CPU_ZERO(cpus);
    for (;;) {
        char *end;
        unsigned long first = strtoul(text, &end, 10);
        unsigned long last = first;
        if (end != text && *end == '-') {
            text = end + 1;
            last = strtoul(text, &end, 10);
        }
        if (end == text || first > last || last >= CPU_SETSIZE) {
            return false;
        }
        for (unsigned long cpu = first; cpu <= last; cpu++) {
            CPU_SET(cpu, cpus);
        }
        if (*end != ',') {
            return *end == '\0';
        }
        text = end + 1;
    }
}

/* Go's threads take their processors and their signal mask from the thread that loads it, so this thread has theirs
 * for a moment. With all signals blocked, they leave the host's signals to the host's threads. */
static void *start_runtime(const char *path, ledger_error *e) {
    cpu_set_t own, cpus = first_cpus;
    bool known = sched_getaffinity(0, sizeof own, &own) == 0;
    const char *chosen = getenv("LEDGER_CPUS");
    if (chosen == NULL || chosen[0] == '\0') {
        sched_setaffinity(0, sizeof cpus, &cpus); /* if they are gone, the present ones will do */
    } else if (!known || !parse_cpus(chosen, &cpus) || sched_setaffinity(0, sizeof cpus, &cpus) != 0) {
        fail(e, LEDGER_PROCESS, "LEDGER_CPUS=%s is not a list of available processors, such as 0,4-7", chosen);
        return NULL;
    }
    only_cpu = CPU_COUNT(&cpus) == 1 ? sched_getcpu() : -1;
    sigset_t all, mask;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &mask);
    state = LOADING;
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) {
        state = UNLOADED;
        fail(e, LEDGER_PROCESS, "cannot load Ledger's engine: %s", dlerror());
    }
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    if (known) {
        sched_setaffinity(0, sizeof own, &own);
    }
    return library;
}

/* The engine does the same before it opens a file, but Go's runtime opens its poller earlier. */
static void reserve_standard_descriptors(void) {
    int fd;
    do {
        fd = open("/dev/null", O_RDWR);
    } while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0) {
        close(fd);
    }
}

static int64_t load(ledger_error *e) {
    reserve_standard_descriptors();
    char buffer[PATH_MAX + sizeof ENGINE + 1];
    const char *path = find_engine(buffer, sizeof buffer);
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    void *library = dlopen(path, RTLD_NOW | RTLD_NOLOAD); /* another loader may have started the same file */
    const char *other;
    if (library == NULL && dl_iterate_phdr(find_go, &other) != 0) {
        return fail(e, LEDGER_PROCESS, "%s has a Go runtime, and Go does not support two in a process", other);
    }
    if (library == NULL && (library = start_runtime(path, e)) == NULL) {
        return LEDGER_PROCESS;
    }
#define RESOLVE(name, parameters, arguments)                                                                \
    *(void **)&engine.name = dlsym(library, "ledger_engine_" #name);                                        \
    if (engine.name == NULL) {                                                                              \
        return fail(e, LEDGER_PROCESS, "%s lacks ledger_" #name ": install the engine of this release", path); \
    }
    LEDGER_CALLS(RESOLVE)
    const pid_t *process = dlsym(library, "ledger_engine_process");
    if (process != NULL && *process != getpid()) {
        state = FORKED;
        return refuse(e);
    }
    const struct signal_hooks *found = dlsym(library, "ledger_engine_signals");
    if (found == NULL) {
        return fail(e, LEDGER_PROCESS, "%s is older than this library: install the engine of this release", path);
    }
    if (!found->knows_runtime()) {
        return fail(e, LEDGER_PROCESS, "%s would take the program's signals: build it with the Go of go.mod", path);
    }
    hooks = found;
    if (!hooks->prepare_thread()) {
        return refuse(e);
    }
    int64_t version = engine.version(); /* it waits until Go has started */
    setrlimit(RLIMIT_NOFILE, &files);   /* Go has raised it, which endangers a host that uses select */
    if (version < LEDGER_ABI_VERSION) {
        return fail(e, LEDGER_PROCESS, "%s is older than this library: install the engine of this release", path);
    }
    state = READY;
    return 0;
}

/* ---- The functions of ledger.h ---- */

int64_t ledger_version(void) { return LEDGER_ABI_VERSION; }

ledger_handle ledger_open(const char *location, const char *const *options, ledger_error *e) {
    if (state == FORKED) {
        return refuse(e);
    }
    pthread_mutex_lock(&loading);
    int64_t result = state == READY ? 0 : load(e);
    if (result == 0) {
        move_handlers_to_signal_stack();
    }
    pthread_mutex_unlock(&loading);
    if (result < 0) {
        return result;
    }
    return may_call() ? engine.open(location, options, e) : refuse(e);
}

/* A thread that polls on Go's only processor would keep it until its time slice ends. */
static int64_t yield_after_timeout(int64_t result) {
    if (result == LEDGER_TIMEOUT && only_cpu >= 0 && sched_getcpu() == only_cpu) {
        sched_yield();
    }
    return result;
}

#define FORWARD(name, parameters, arguments) \
    int64_t ledger_##name parameters { return may_call() ? yield_after_timeout(engine.name arguments) : refuse(e); }
LEDGER_HANDLE_CALLS(FORWARD)

/* The parent of a fork may still store what it has sent, and ranges must not keep those of an earlier call. */
static int64_t refuse_batch(int32_t fate, ledger_range *ranges, size_t room, ledger_error *e) {
    if (ranges != NULL && room <= 1 << 30) { /* more is a negative number, as for the engine */
        memset(ranges, 0, room * sizeof *ranges);
    }
    int64_t code = refuse(e);
    if (e != NULL) {
        e->fate = fate;
    }
    return code;
}

int64_t ledger_append(int64_t h, in_rows rows, size_t width, size_t count, ledger_range *ranges, size_t room,
                      ledger_error *e) {
    if (!may_call()) {
        return refuse_batch(LEDGER_NOT_STORED, ranges, room, e);
    }
    return engine.append(h, rows, width, count, ranges, room, e);
}

int64_t ledger_wait(int64_t h, int64_t ticket, ledger_range *ranges, size_t room, int64_t timeout, ledger_error *e) {
    if (!may_call()) {
        return refuse_batch(LEDGER_IN_DOUBT, ranges, room, e);
    }
    return yield_after_timeout(engine.wait(h, ticket, ranges, room, timeout, e));
}

int64_t ledger_flush(int64_t h, int64_t timeout, ledger_error *e) {
    return may_call() ? yield_after_timeout(engine.flush(h, timeout, e)) : refuse_batch(LEDGER_IN_DOUBT, NULL, 0, e);
}

int64_t ledger_sync(int64_t h, ledger_error *e) {
    return may_call() ? engine.sync(h, e) : refuse_batch(LEDGER_IN_DOUBT, NULL, 0, e);
}
