/* What the engine's files in C share. docs/adr/0076 describes the design. */
#ifndef LEDGER_GUEST_H
#define LEDGER_GUEST_H

#include "signal_hooks.h"

#include <stdint.h>

typedef void (*signal_handler)(int, siginfo_t *, void *);

struct thread_state {
    volatile bool in_engine; /* it is in a call, or is one of Go's threads */
    bool prepared;           /* it has a spare stack, and some signal stack */
    bool has_small_stack;    /* its own is smaller than the spare one */
    stack_t spare;           /* for the handlers that interrupt the engine */
};

/* Another model would allocate on first use, which a handler cannot do and LeakSanitizer misreads. */
#define THREAD_LOCAL thread_local __attribute__((tls_model("initial-exec")))

/* Link-time optimisation does not see the calls that the linker's --wrap redirects. */
#define WRAPS __attribute__((used))

/* process.c */
extern pid_t ledger_engine_process;

/* signal_stacks.c */
extern THREAD_LOCAL struct thread_state this_thread;
bool prepare_host_thread(void);
void prepare_engine_thread(void);
int set_host_stack(const stack_t *next, stack_t *old);

/* signal_runtime.c */
extern signal_handler go_handler;
extern bool takes_sigchld;
bool knows_runtime(void);

/* signal_actions.c */
void adopt_host_actions(void);
int set_host_action(int number, const struct sigaction *action, struct sigaction *old);
void take_host_action(int number, struct sigaction *action);

/* signal_dispatch.c */
void dispatch_signal(int number, siginfo_t *info, void *context);

static inline bool is_fault_signal(int number) { return number == SIGSEGV || number == SIGBUS || number == SIGFPE; }

/* Returns the previous mask. A handler must not call the C library's function, which sanitizers replace. */
static inline uint64_t swap_signal_mask(uint64_t mask) {
    uint64_t previous;
    syscall(SYS_rt_sigprocmask, SIG_SETMASK, &mask, &previous, sizeof mask);
    return previous;
}

#endif
