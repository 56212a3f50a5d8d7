/* The hazards of Go's runtime in another program's process. */
#define _GNU_SOURCE
#include "check.h"

#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Keeps Go allocating and collecting, on this thread and on its own. */
static void work(ledger_handle s) {
    for (uint32_t i = 0; i < 40; i++) {
        append_orders(s, 500 * i, 500 * i + 500);
        size_t rows, columns;
        const char *const *arguments = LEDGER_OPTIONS("select=sum(px)", "by=n");
        OK(ledger_close(OK(ledger_query(s, "query", arguments, &rows, &columns, &e)), &e));
    }
}

static void exits_well(pid_t child) {
    int status;
    CHECK(waitpid(child, &status, 0) == child && status == 0);
}

static volatile sig_atomic_t own_fault;

static void report_crash(int) {
    _exit(own_fault ? 0 : 3);
}

static void truncated_segment(void) {
    signal(SIGBUS, report_crash);
    ledger_handle db = open_store();
    append_orders(OK(ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("capacity=20000"), &e)), 0, 20001);
    OK(ledger_close(db, &e));
    ledger_handle reader = OK(ledger_scan(open_orders(open_store()), NULL, &e));
    order rows[64];
    CHECK(OK(ledger_next(reader, rows, sizeof *rows, 1, NULL, LEDGER_FOREVER, &e)) == 1);
    glob_t sealed;
    CHECK(glob("data/orders/*.seg", 0, NULL, &sealed) == 0 && truncate(sealed.gl_pathv[0], 0) == 0);
    FAILS(LEDGER_CORRUPT, "", ledger_next(reader, rows, sizeof *rows, COUNT(rows), NULL, LEDGER_FOREVER, &e));

    own_fault = 1; /* the host's fault still reaches the host's reporter */
    volatile char *beyond = mmap(NULL, 4096, PROT_READ, MAP_SHARED, open(sealed.gl_pathv[0], O_RDONLY), 0);
    CHECK(beyond[0] == 0 && !"the read has not faulted");
}

static void truncated_segment_with_late_reporter(void) {
    OK(ledger_close(open_store(), &e));
    static char small[16 << 10];
    CHECK(sigaltstack(&(stack_t){.ss_sp = small, .ss_size = sizeof small}, NULL) == 0);
    truncated_segment();
}

static void warning_to_broken_pipe(void) {
    int ends[2];
    CHECK(pipe(ends) == 0 && close(ends[0]) == 0 && dup2(ends[1], STDERR_FILENO) >= 0);
    ledger_handle s = open_orders(OK(ledger_open("data", NULL, &e)));
    signal(SIGPIPE, SIG_DFL);
    CHECK(drain(OK(ledger_scan(s, LEDGER_OPTIONS("where=sym == ?", "param=UNKNOWN"), &e))) == 0);
}

static void null_pointer_in_host(void) {
    signal(SIGSEGV, report_crash);
    append_orders(open_orders(open_store()), 0, 1);
    own_fault = 1;
    volatile char *forbidden = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(forbidden[0] == 0 && !"the read has not faulted");
}

static atomic_long signals, strays;

static void count_signal(int number) {
    volatile char frame[4096]; /* more than a goroutine's stack has to spare */
    for (size_t i = 0; i < sizeof frame; i++) {
        frame[i] = (char)number;
    }
    signals++;
    strays += gettid() != getpid();
}

static void endure_signals(ledger_handle db) {
    struct sigaction action;
    CHECK(sigaction(SIGALRM, NULL, &action) == 0 && (action.sa_flags & SA_ONSTACK) == 0);
    struct itimerval often = {{0, 300}, {0, 300}}, never = {{0, 0}, {0, 0}};
    CHECK(setitimer(ITIMER_REAL, &often, NULL) == 0);
    ledger_handle s = open_orders(db);
    work(s);
    CHECK(setitimer(ITIMER_REAL, &never, NULL) == 0);
    CHECK(signals > 0 && strays == 0 && count_orders(s) == 20000);
}

static void handler_before_open(void) {
    signal(SIGALRM, count_signal);
    endure_signals(open_store());
}

static void handler_between_opens(void) {
    open_store();
    signal(SIGALRM, count_signal);
    endure_signals(open_store());
}

/* If a thread of Go did not block the signal, it would end the process. */
static void sigwait_after_open(void) {
    work(open_orders(open_store()));
    sigset_t term;
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigset_t mask;
    CHECK(pthread_sigmask(SIG_BLOCK, &term, &mask) == 0 && !sigismember(&mask, SIGTERM));
    CHECK(kill(getpid(), SIGTERM) == 0);
    usleep(20000);
    int number;
    CHECK(sigwait(&term, &number) == 0 && number == SIGTERM);
}

static atomic_int worked;

/* A Rust thread gives up its signal stack before its destructors run. */
static void *work_without_signal_stack(void *stream) {
    append_orders(*(ledger_handle *)stream, 0, 1);
    stack_t none = {.ss_flags = SS_DISABLE}, old;
    CHECK(sigaltstack(&none, &old) == 0);
    work(*(ledger_handle *)stream);
    CHECK(sigaltstack(&old, NULL) == 0);
    worked = 1;
    return NULL;
}

static void no_signals_from_go(void) {
    ledger_handle s = open_orders(open_store());
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, work_without_signal_stack, &s) == 0);
    while (!worked) {
        CHECK(nanosleep(&(struct timespec){0, 200000}, NULL) == 0); /* and not EINTR */
    }
    pthread_join(thread, NULL);
}

static void fork_after_open(void) {
    ledger_handle s = open_orders(open_store());
    append_orders(s, 0, 1);
    order o = make_order(s, 1);
    pid_t child = fork();
    if (child == 0) {
        FAILS(LEDGER_PROCESS, "fork", ledger_append(s, &o, sizeof o, 1, NULL, 0, &e));
        FAILS(LEDGER_PROCESS, "fork", ledger_close(s, &e));
        FAILS(LEDGER_PROCESS, "fork", ledger_open("other", NULL, &e));
        _exit(0);
    }
    exits_well(child);
    CHECK(system("true") == 0);
    append_orders(s, 1, 2);
    CHECK(count_orders(s) == 2);
    FAILS(LEDGER_LOCKED, "", ledger_ensure(open_store(), "orders", &order_layout, LEDGER_OPTIONS("write=true"), &e));
}

/* The parent stores the batch, so the child must not report that it is not stored. */
static void fork_with_batches(void) {
    ledger_handle s = open_orders(open_store()), p = OK(ledger_producer(s, "gateway", NULL, NULL, &e));
    order o = make_order(s, 0);
    int64_t ticket = OK(ledger_send(p, &o, sizeof o, 1, &e));
    pid_t child = fork();
    if (child == 0) {
        ledger_range earlier[] = {{1, 2, 0}, {1, 2, 0}};
        FAILS(LEDGER_PROCESS, "fork", ledger_append(s, &o, sizeof o, 1, &earlier[0], 1, &e));
        CHECK(e.fate == LEDGER_NOT_STORED && earlier[0].end == 0);
        FAILS(LEDGER_PROCESS, "fork", ledger_wait(p, ticket, &earlier[1], 1, 0, &e));
        CHECK(e.fate == LEDGER_IN_DOUBT && earlier[1].end == 0);
        CHECK(ledger_flush(p, 0, &e) == LEDGER_PROCESS && e.fate == LEDGER_IN_DOUBT);
        CHECK(ledger_sync(s, &e) == LEDGER_PROCESS && e.fate == LEDGER_IN_DOUBT);
        _exit(0);
    }
    exits_well(child);
    CHECK(OK(ledger_wait(p, ticket, NULL, 0, LEDGER_FOREVER, &e)) == 1);
}

static const char *const set_options[] = {"partitions=2", "key=n", "write=true", NULL};

/* Takes each kind of lock. */
static void lock_all(void) {
    ledger_handle db = open_store();
    ledger_handle s = OK(ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("write=true"), &e));
    OK(ledger_ensure(db, "set", &order_layout, set_options, &e));
    append_orders(s, 0, 1);
    order o;
    OK(ledger_next(OK(ledger_consume(s, "risk", NULL, &e)), &o, sizeof o, 1, NULL, INT64_C(60000000000), &e));
}

/* The writer is itself forked, before any ledger_open. */
static void child_outlives_writer(void) {
    int ready[2], done[2];
    CHECK(pipe(ready) == 0 && pipe(done) == 0);
    char byte = 0;
    pid_t writer = fork();
    if (writer == 0) {
        close(done[1]);
        lock_all();
        int own = open(".", O_RDONLY), listed = open("data/orders", O_RDONLY);
        CHECK(flock(own, LOCK_EX) == 0);
        if (fork() == 0) {
            byte = fcntl(own, F_GETFD) >= 0 && fcntl(listed, F_GETFD) >= 0; /* the host's descriptors stay */
            _exit(write(ready[1], &byte, 1) != 1 || read(done[0], &byte, 1) != 0);
        }
        _exit(0);
    }
    close(ready[1]);
    exits_well(writer);
    CHECK(read(ready[0], &byte, 1) == 1 && byte == 1);
    lock_all();
}

/* Pins this thread to one of its processors. */
static int pin(cpu_set_t *before) {
    CHECK(sched_getaffinity(0, sizeof *before, before) == 0);
    int cpu = sched_getcpu();
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(cpu, &one);
    CHECK(sched_setaffinity(0, sizeof one, &one) == 0);
    return cpu;
}

static void other_threads_use(const cpu_set_t *want) {
    DIR *tasks = opendir("/proc/self/task");
    int others = 0;
    for (struct dirent *task; (task = readdir(tasks)) != NULL;) {
        cpu_set_t cpus;
        pid_t id = atoi(task->d_name);
        if (id != 0 && id != getpid() && sched_getaffinity(id, sizeof cpus, &cpus) == 0) {
            CHECK(CPU_EQUAL(&cpus, want));
            others++;
        }
    }
    closedir(tasks);
    CHECK(others > 0);
}

static void pinned_thread(void) {
    cpu_set_t all, own;
    pin(&all);
    work(open_orders(open_store()));
    other_threads_use(&all);
    CHECK(sched_getaffinity(0, sizeof own, &own) == 0 && CPU_COUNT(&own) == 1);
}

static void chosen_processors(void) {
    const char *bad[] = {"x", "1-0", "0,", "0-", "-1", "99999", "1023"};
    for (size_t i = 0; i < COUNT(bad); i++) {
        setenv("LEDGER_CPUS", bad[i], 1);
        FAILS(LEDGER_PROCESS, "LEDGER_CPUS", ledger_open("data", NULL, &e));
    }
    cpu_set_t all, one;
    int cpu = pin(&all);
    CHECK(sched_getaffinity(0, sizeof one, &one) == 0 && sched_setaffinity(0, sizeof all, &all) == 0);
    char list[32];
    snprintf(list, sizeof list, "%d,%d-%d", cpu, cpu, cpu);
    setenv("LEDGER_CPUS", list, 1);
    work(open_orders(open_store()));
    other_threads_use(&one);
}

static void file_limit(void) {
    struct rlimit limit;
    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    limit.rlim_cur = 256;
    CHECK(setrlimit(RLIMIT_NOFILE, &limit) == 0);
    append_orders(open_orders(open_store()), 0, 1);
    CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur == 256);
}

static void log_to_standard_descriptors(void) {
    for (int fd = 0; fd <= 2; fd++) {
        struct stat file;
        CHECK(fstat(fd, &file) != 0 || S_ISCHR(file.st_mode) || (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDWR);
        dprintf(fd, "a log line\n");
    }
}

static void journal_without_standard_descriptors(bool closes_first) {
    ledger_handle db = closes_first ? 0 : open_store();
    CHECK(close(0) == 0 && close(1) == 0 && close(2) == 0);
    db = closes_first ? open_store() : db;
    ledger_handle s = OK(ledger_ensure(db, "orders", &order_layout, LEDGER_OPTIONS("capacity=20"), &e));
    for (uint32_t n = 0; n < 70; n++) {
        append_orders(s, n, n + 1);
        log_to_standard_descriptors();
    }
    OK(ledger_close(db, &e));
    CHECK(count_orders(open_orders(open_store())) == 70 && system("! grep -rq 'a log line' data") == 0);
}

static void descriptors_closed_before_open(void) { journal_without_standard_descriptors(true); }

static void descriptors_closed_after_open(void) { journal_without_standard_descriptors(false); }

/* Calls ledger_open in a copy of the loader, beside which a command has put an engine, and unloads the copy. */
static int64_t open_in_copy(const char *directory, const char *command) {
    char line[256];
    snprintf(line, sizeof line, "mkdir %s && cd %s && cp \"$LIBLEDGER/lib/libledger.so.1\" . && %s", directory,
          directory, command);
    CHECK(system(line) == 0);
    snprintf(line, sizeof line, "./%s/libledger.so.1", directory);
    void *copy = dlopen(line, RTLD_NOW | RTLD_LOCAL);
    CHECK(copy != NULL);
    typeof(ledger_open) *open_there;
    *(void **)&open_there = dlsym(copy, "ledger_open");
    int64_t result = open_there("data", NULL, &e);
    CHECK(dlclose(copy) == 0);
    return result;
}

static void copies(void) {
    FAILS(LEDGER_PROCESS, "cannot load", open_in_copy("broken", "touch libledger-engine.so.1"));
    ledger_handle db = OK(open_in_copy("first", "ln -s \"$LIBLEDGER/lib/libledger-engine.so.1\" ."));
    open_store(); /* a second loader shares the same file */
    append_orders(open_orders(db), 0, 1);
    FAILS(LEDGER_PROCESS, "two in a process", open_in_copy("second", "cp \"$LIBLEDGER/lib/libledger-engine.so.1\" ."));
    CHECK(count_orders(open_orders(db)) == 1);
}

/* Each library in Rust has a loader of its own, which may be used first in a child. */
static void fork_after_open_in_copy(void) {
    OK(open_in_copy("first", "ln -s \"$LIBLEDGER/lib/libledger-engine.so.1\" ."));
    pid_t child = fork();
    if (child == 0) {
        FAILS(LEDGER_PROCESS, "fork", ledger_open("data", NULL, &e));
        _exit(0);
    }
    exits_well(child);
    append_orders(open_orders(open_store()), 0, 1);
}

int main(int argc, char **argv) {
    static const test_case cases[] = {
        CASE(truncated_segment), CASE(null_pointer_in_host), CASE(handler_before_open), CASE(handler_between_opens),
        CASE(sigwait_after_open), CASE(no_signals_from_go), CASE(fork_after_open), CASE(child_outlives_writer),
        CASE(pinned_thread), CASE(chosen_processors), CASE(file_limit), CASE(copies), CASE(fork_with_batches),
        CASE(fork_after_open_in_copy), CASE(descriptors_closed_before_open), CASE(descriptors_closed_after_open),
        CASE(truncated_segment_with_late_reporter), CASE(warning_to_broken_pipe),
    };
    return run_cases(cases, COUNT(cases), argc > 1 ? argv[1] : NULL);
}
