/* Handlers that need much stack, however and whenever they are installed, on each kind of thread. */
#define _GNU_SOURCE
#include "check.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

sighandler_t bsd_signal(int, sighandler_t);

static atomic_long handled;

static stack_t true_stack(void) {
    stack_t stack;
    CHECK(syscall(SYS_sigaltstack, NULL, &stack) == 0);
    return stack;
}

__attribute__((no_sanitize("address"))) static void report(int number) {
    volatile char frame[1 << 20];
    for (size_t i = 0; i < sizeof frame; i += 4096) {
        frame[i] = (char)number;
    }
    handled++;
}

static void await_handled(long count) {
    for (int i = 0; handled < count; i++) {
        CHECK(i < 60000);
        usleep(1000);
    }
}

static sighandler_t with_sigaction(int number, sighandler_t handler) {
    struct sigaction action = {.sa_handler = handler}, old;
    return sigaction(number, &action, &old) == 0 ? old.sa_handler : SIG_ERR;
}

static int flags_of(int number) {
    struct sigaction action;
    CHECK(sigaction(number, NULL, &action) == 0);
    return action.sa_flags & (SA_RESTART | SA_NODEFER);
}

static void each_way_to_install(void) {
    const struct {
        sighandler_t (*install)(int, sighandler_t);
        int flags;
    } ways[] = {{with_sigaction, 0},       {signal, SA_RESTART},        {bsd_signal, SA_RESTART}, {ssignal, SA_RESTART},
                {sysv_signal, SA_NODEFER}, {__sysv_signal, SA_NODEFER}, {sigset, 0}};
    open_store();
    for (size_t i = 0; i < COUNT(ways); i++) {
        signal(SIGUSR1, SIG_IGN);
        CHECK(ways[i].install(SIGUSR1, report) == SIG_IGN && flags_of(SIGUSR1) == ways[i].flags);
        CHECK(raise(SIGUSR1) == 0 && handled == (long)i + 1);
        CHECK(ways[i].install(SIGKILL, report) == SIG_ERR && errno == EINVAL);
    }
    CHECK(sigset(SIGUSR1, SIG_HOLD) == report && sigset(SIGUSR1, report) == SIG_HOLD);
    CHECK(siginterrupt(SIGUSR1, 1) == 0 && signal(SIGUSR1, report) == report && flags_of(SIGUSR1) == 0);
}

static void during_appends(void) {
    ledger_handle s = open_orders(open_store());
    signal(SIGALRM, report);
    struct itimerval often = {{0, 1000}, {0, 1000}}, never = {{0, 0}, {0, 0}};
    CHECK(setitimer(ITIMER_REAL, &often, NULL) == 0);
    uint32_t n = 0;
    for (; n < 5000 || handled < 50; n++) {
        append_orders(s, n, n + 1);
    }
    CHECK(setitimer(ITIMER_REAL, &never, NULL) == 0 && count_orders(s) == n);
}

/* This thread blocks the signal, so one of Go's takes it. */
static void children_end(void) {
    setenv("LEDGER_TAKE_SIGCHLD", "1", 1);
    ledger_handle s = open_orders(open_store());
    signal(SIGCHLD, report);
    sighold(SIGCHLD);
    for (uint32_t n = 0; n < 10; n++) {
        pid_t child = fork();
        if (child == 0) {
            _exit(0);
        }
        append_orders(s, n, n + 1);
        await_handled(n + 1);
        CHECK(waitpid(child, NULL, 0) == child);
    }
    CHECK(count_orders(s) == 10);
}

static bool warns_of(const char *name) {
    char note[1024];
    ledger_handle db = open_store();
    OK(ledger_note(db, note, sizeof note, &e));
    OK(ledger_close(db, &e));
    return strstr(note, name) != NULL;
}

static atomic_bool is_created;

static void *open_with_sigchld_blocked(void *unused) {
    sighold(SIGCHLD);
    for (int i = 0; !is_created && i < 60000; i++) { /* pthread_create blocks all signals for a moment */
        usleep(1000);
    }
    CHECK(!warns_of("SIGCHLD"));
    return unused;
}

static void handler_that_cannot_run(void) {
    sighold(SIGCHLD);
    CHECK(!warns_of("SIGCHLD")); /* as with signalfd */
    signal(SIGCHLD, SIG_IGN);
    CHECK(!warns_of("SIGCHLD"));
    signal(SIGCHLD, report);
    CHECK(warns_of("handler of SIGCHLD"));
    sigrelse(SIGCHLD);
    CHECK(!warns_of("SIGCHLD"));

    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, open_with_sigchld_blocked, NULL) == 0);
    is_created = true;
    CHECK(pthread_join(thread, NULL) == 0);
    signal(SIGPROF, report);
    sighold(SIGPROF);
    CHECK(warns_of("handler of SIGPROF"));
}

static atomic_int follows;

static void *follow(void *stream) {
    ledger_handle reader = OK(ledger_scan(*(ledger_handle *)stream, LEDGER_OPTIONS("follow=true"), &e));
    follows = 1;
    order o;
    CHECK(ledger_next(reader, &o, sizeof o, 1, NULL, LEDGER_FOREVER, &e) == 1);
    return NULL;
}

static void waiting_call_delays_no_handler(void) {
    ledger_handle s = open_orders(open_store());
    signal(SIGTERM, report);
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, follow, &s) == 0);
    while (!follows) {
        usleep(1000);
    }
    for (long n = 1; n <= 20; n++) {
        CHECK(pthread_kill(thread, SIGTERM) == 0);
        await_handled(n);
    }
    append_orders(s, 0, 1);
    pthread_join(thread, NULL);
}

/* It does what a thread in Rust does, and returns the library's stack. */
static void *change_stacks(void *stream) {
    static char memory[1 << 16];
    stack_t small = {.ss_sp = memory, .ss_size = sizeof memory}, none = {.ss_flags = SS_DISABLE}, first, seen;
    CHECK(sigaltstack(&small, &first) == 0 && raise(SIGUSR1) == 0);
    append_orders(*(ledger_handle *)stream, 0, 1);
    CHECK(sigaltstack(&none, &seen) == 0 && seen.ss_sp == memory && seen.ss_size == sizeof memory);
    append_orders(*(ledger_handle *)stream, 1, 2);
    void *spare = true_stack().ss_sp;
    CHECK(spare != NULL && raise(SIGUSR1) == 0 && sigaltstack(&first, &seen) == 0 && seen.ss_flags == SS_DISABLE);
    return spare;
}

static void stacks_of_the_host(void) {
    ledger_handle s = open_orders(open_store());
    signal(SIGUSR1, report);
    int freed = 0;
    for (int n = 1; n <= 20; n++) {
        pthread_t thread;
        void *stack;
        CHECK(pthread_create(&thread, NULL, change_stacks, &s) == 0 && pthread_join(thread, &stack) == 0);
        CHECK(handled == 2 * n);
        freed += msync(stack, 1, MS_ASYNC) != 0; /* unless another mapping has taken its place */
    }
    CHECK(freed > 0);
}

static void report_twice(int number) {
    raise(SIGUSR1);
    report(number);
}

static void *raise_between_calls(void *stream) {
    static char memory[1 << 16];
    stack_t first;
    append_orders(*(ledger_handle *)stream, 0, 1);
    CHECK(raise(SIGUSR2) == 0);
    CHECK(sigaltstack(&(stack_t){.ss_sp = memory, .ss_size = sizeof memory}, &first) == 0);
    CHECK(raise(SIGUSR2) == 0 && sigaltstack(&first, NULL) == 0);
    return NULL;
}

static void small_thread(void) {
    ledger_handle s = open_orders(open_store());
    signal(SIGUSR1, report);
    signal(SIGUSR2, report_twice);
    pthread_attr_t small;
    CHECK(pthread_attr_init(&small) == 0 && pthread_attr_setstacksize(&small, 256 << 10) == 0);
    pthread_t thread;
    CHECK(pthread_create(&thread, &small, raise_between_calls, &s) == 0 && pthread_join(thread, NULL) == 0);
    CHECK(handled == 4);
}

int main(int argc, char **argv) {
    static const test_case cases[] = {
        CASE(each_way_to_install), CASE(during_appends), CASE(waiting_call_delays_no_handler),
        CASE(stacks_of_the_host), CASE(children_end), CASE(small_thread), CASE(handler_that_cannot_run),
    };
    return run_cases(cases, COUNT(cases), argc > 1 ? argv[1] : NULL);
}
