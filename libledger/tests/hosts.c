/* Small hosts that print what they see of their own signals, threads and crashes. TestHosts requires the same output
 * and the same end with and without Ledger. The program finds the library at run time, so one object serves for all.
 *
 * STORE says when a store is opened: never, early (before the host's set-up) or late. PLUGIN names a loader to open. */
#define _GNU_SOURCE
#include "check.h"

#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(value) printf("%s: %ld\n", #value, (long)(value))
#define CALL(name) ((typeof(name) *)dlsym(library, #name))

static void *library = RTLD_DEFAULT;
static ledger_handle orders;

/* Lets the calling thread run the engine, if there is a store. */
static void journal(void) {
    static const order o = {.ts = 1};
    if (orders != 0) {
        OK(CALL(ledger_append)(orders, &o, sizeof o, 1, NULL, 0, &e));
    }
}

static void open_if(const char *moment) {
    if (strcmp(getenv("STORE"), moment) != 0) {
        return;
    }
    if (getenv("PLUGIN") != NULL) {
        library = dlopen(getenv("PLUGIN"), RTLD_NOW);
        CHECK(library != NULL);
    }
    ledger_handle db = OK(CALL(ledger_open)("data", NULL, &e));
    orders = OK(CALL(ledger_ensure)(db, "orders", &order_layout, LEDGER_OPTIONS("durability=os"), &e));
    journal();
}

static void ready(void) { open_if("late"); }

static void install(int number, void (*handler)(int, siginfo_t *, void *), int flags) {
    struct sigaction action = {.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags};
    sigaddset(&action.sa_mask, SIGHUP);
    CHECK(sigaction(number, &action, NULL) == 0);
}

static char own_stack[1 << 16];

static void use_own_stack(void) {
    CHECK(sigaltstack(&(stack_t){.ss_sp = own_stack, .ss_size = sizeof own_stack}, NULL) == 0);
}

static void in_thread(void *(*run)(void *)) {
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, run, NULL) == 0 && pthread_join(thread, NULL) == 0);
}

static long blocked(void) {
    sigset_t mask = {0};
    pthread_sigmask(SIG_BLOCK, NULL, &mask);
    return (long)mask.__val[0];
}

/* ---- Crashes ---- */

static char *forbidden;
static volatile uintptr_t interrupted_frame;
static void *volatile crash_caller;

__attribute__((noinline)) static void crash(void) {
    interrupted_frame = (uintptr_t)__builtin_frame_address(0);
    crash_caller = __builtin_return_address(0);
    *(volatile char *)forbidden = 1;
}

static void describe(int number, siginfo_t *info, void *context) {
    uintptr_t here = (uintptr_t)__builtin_frame_address(0);
    SHOW(number);
    SHOW(info->si_code);
    SHOW(info->si_addr == forbidden);
    SHOW(blocked());
    SHOW(here - (uintptr_t)own_stack < sizeof own_stack);
    SHOW(interrupted_frame - here < 1 << 16);
    SHOW((uintptr_t)context - here < 1 << 16);
    static void *callers[32];
    for (int depth = backtrace(callers, COUNT(callers)) - 1; depth >= 0; depth--) {
        if (callers[depth] == crash_caller) {
            SHOW(depth);
        }
    }
}

static void report_and_raise(int number, siginfo_t *info, void *context) {
    static int reports;
    CHECK(++reports == 1);
    describe(number, info, context);
    raise(number);
}

static void unhandled_crash(void) {
    ready();
    crash();
}

static void reporter(void) {
    install(SIGSEGV, report_and_raise, SA_RESETHAND | SA_ONSTACK);
    unhandled_crash();
}

static void reporter_on_own_stack(void) {
    use_own_stack();
    reporter();
}

static void reporter_beside_own_stack(void) {
    use_own_stack();
    install(SIGSEGV, report_and_raise, SA_RESETHAND | SA_NODEFER);
    unhandled_crash();
}

static void ignored_crash(void) {
    signal(SIGSEGV, SIG_IGN);
    unhandled_crash();
}

static void sent_fault(void) {
    install(SIGBUS, describe, SA_RESETHAND);
    ready();
    raise(SIGBUS);
    raise(SIGBUS);
}

static void aborts(void) {
    install(SIGABRT, describe, 0);
    ready();
    abort();
}

static void repair(int number, siginfo_t *info, void *context) {
    describe(number, info, context);
    raise(SIGUSR1); /* overwrites the signal stack */
    sigaddset(&((ucontext_t *)context)->uc_sigmask, SIGTERM);
    mprotect(forbidden, 1, PROT_READ | PROT_WRITE);
}

static void repaired_fault(void) {
    use_own_stack();
    install(SIGSEGV, repair, 0);
    install(SIGUSR1, describe, SA_ONSTACK);
    unhandled_crash();
    SHOW(forbidden[0]);
    SHOW(blocked());
}

static sigjmp_buf recovery;

static void jump_back(int number) { siglongjmp(recovery, number); }

static void jumps_out(void) {
    signal(SIGSEGV, jump_back);
    ready();
    for (volatile int round = 0; round < 3; round++) {
        if (sigsetjmp(recovery, 1) == 0) {
            crash();
        }
        journal();
        SHOW(blocked());
    }
}

static long recurse(long depth) {
    volatile char frame[1024] = {0};
    return depth < 1 << 20 ? recurse(depth + 1) + frame[0] : 0;
}

static void leave(int number, siginfo_t *info, void *context) { _exit(info != NULL && context != NULL ? number : 1); }

static void overflow(void) {
    install(SIGSEGV, leave, SA_ONSTACK);
    ready();
    recurse(0);
}

static void overflow_with_own_stack(void) {
    use_own_stack();
    overflow();
}

/* ---- Other signals ---- */

static void broken_pipe(void) {
    int ends[2];
    CHECK(pipe(ends) == 0 && close(ends[0]) == 0);
    install(SIGPIPE, describe, SA_RESETHAND);
    ready();
    SHOW(write(ends[1], "", 1));
    SHOW(write(ends[1], "", 1));
}

static void inherited_by_programs(void) {
    signal(SIGPIPE, SIG_IGN);
    ready();
    SHOW(system("grep SigIgn /proc/self/status"));
}

static void urgent_data(void) {
    install(SIGURG, describe, 0);
    ready();
    raise(SIGURG);
}

static void settings(void) {
    install(SIGINT, describe, SA_RESTART | SA_RESETHAND);
    ready();
    for (int number = 1; number < 32; number++) {
        struct sigaction action;
        CHECK(sigaction(number, NULL, &action) == 0);
        printf("%d: %d %d %x\n", number, action.sa_handler == SIG_DFL, action.sa_sigaction == describe,
               action.sa_flags & (SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_RESETHAND | SA_NODEFER));
    }
    stack_t stack = {0};
    CHECK(sigaltstack(NULL, &stack) == 0);
    SHOW(stack.ss_size);
}

static void reap(int) {
    int saved = errno;
    while (waitpid(-1, NULL, WNOHANG) > 0) {
    }
    errno = saved;
}

static void reaper(void) {
    signal(SIGCHLD, reap);
    ready();
    for (int i = 0; i < 20; i++) {
        SHOW(system("exit 3"));
    }
}

static void signal_descriptor(void) {
    const int numbers[] = {SIGCHLD, SIGPROF, SIGTERM, SIGURG, SIGPIPE, SIGTRAP, SIGRTMIN};
    sigset_t set = {0};
    for (size_t i = 0; i < COUNT(numbers); i++) {
        sigaddset(&set, numbers[i]);
    }
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    for (size_t i = 0; i < COUNT(numbers); i++) {
        kill(getpid(), numbers[i]);
    }
    ready();
    journal();
    SHOW(blocked());
    int fd = signalfd(-1, &set, SFD_NONBLOCK);
    for (struct signalfd_siginfo info; read(fd, &info, sizeof info) > 0;) {
        SHOW(info.ssi_signo);
    }
}

/* ---- Threads ---- */

static atomic_int handled;

static void use_much_stack(int number) {
    volatile char frame[4 * sizeof own_stack];
    for (size_t i = 0; i < sizeof frame; i += 512) {
        frame[i] = (char)number;
    }
    handled++;
}

static void *compute_and_journal(void *unused) {
    use_own_stack();
    handled++;
    while (handled <= 40) {
        double sum = 0;
        for (int i = 0; i < 1000; i++) {
            sum += 0.5;
        }
        CHECK(sum == 500);
        journal();
        sched_yield();
    }
    sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
    return unused;
}

static void interrupted_work(void) {
    signal(SIGUSR1, use_much_stack);
    signal(SIGUSR2, use_much_stack);
    ready();
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, compute_and_journal, NULL) == 0);
    while (handled <= 40) {
        pthread_kill(thread, SIGUSR1);
        pthread_kill(thread, SIGUSR2);
        usleep(200);
    }
    SHOW(pthread_join(thread, NULL));
}

static long resident_mib(void) {
    long pages = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    CHECK(fscanf(file, "%*d %ld", &pages) == 1);
    fclose(file);
    return pages * getpagesize() >> 20;
}

/* Go may start a thread at any time, whose stack is locked too. So the best of several attempts counts. */
static long least_growth = 1000;

static void *measure_growth(void *unused) {
    long before = resident_mib();
    use_own_stack();
    journal();
    long growth = resident_mib() - before;
    least_growth = growth < least_growth ? growth : least_growth;
    sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL);
    return unused;
}

static bool may_lock_enough(void) {
    mlockall(MCL_FUTURE);
    void *probe = mmap(NULL, 1 << 30, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    munlockall();
    return probe != MAP_FAILED;
}

static void locked_memory(void) {
    bool may_lock = may_lock_enough();
    ready();
    SHOW(may_lock && mlockall(MCL_FUTURE) == 0);
    for (int i = 0; i < 4; i++) {
        in_thread(measure_growth);
    }
    SHOW(least_growth < 4);
}

static void *use_and_unload(void *unused) {
    ready();
    journal();
    CHECK(library == RTLD_DEFAULT || dlclose(library) == 0);
    return unused;
}

static void unloaded_plugin(void) {
    install(SIGUSR1, describe, 0);
    in_thread(use_and_unload);
    raise(SIGUSR1);
}

static void changes_user(void) {
    ready();
    SHOW(setuid(getuid()));
}

int main(int argc, char **argv) {
    static const test_case cases[] = {
        CASE(unhandled_crash), CASE(reporter), CASE(reporter_on_own_stack), CASE(reporter_beside_own_stack),
        CASE(ignored_crash), CASE(sent_fault), CASE(aborts), CASE(repaired_fault), CASE(jumps_out), CASE(overflow),
        CASE(overflow_with_own_stack), CASE(broken_pipe), CASE(inherited_by_programs), CASE(urgent_data),
        CASE(settings), CASE(reaper), CASE(signal_descriptor), CASE(interrupted_work), CASE(locked_memory),
        CASE(unloaded_plugin), CASE(changes_user),
    };
    if (argc == 1) {
        return run_cases(cases, COUNT(cases), NULL);
    }
    alarm(120);
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    setvbuf(stdout, NULL, _IONBF, 0);
    backtrace(&(void *){NULL}, 1); /* its first call loads a library */
    forbidden = mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    puts("started");
    open_if("early");
    return run_cases(cases, COUNT(cases), argv[1]);
}
