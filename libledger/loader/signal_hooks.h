/* What the engine does for the signals of a loader's host. It is exported as ledger_engine_signals. Programs contain
 * their release's loader, so members can only be added at the end. */
#ifndef LEDGER_SIGNAL_HOOKS_H
#define LEDGER_SIGNAL_HOOKS_H

#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

struct signal_hooks {
    bool (*knows_runtime)(void);  /* false if the engine could not keep Go from taking the host's signals */
    bool (*prepare_thread)(void); /* must succeed before each call */
    int (*set_action)(int, const struct sigaction *, struct sigaction *);
    int (*set_stack)(const stack_t *, stack_t *);
};

/* The program's wrappers may belong to another loader than the one that opens a store, and an executable exports
 * nothing else. So the engine calls sigaltstack with its hooks in ss_sp and these flags, which the kernel refuses. */
enum { SIGNAL_HOOKS_FLAGS = 0x4c454400 };

/* These two bypass all wrappers, also those of a sanitizer. */

int __sigaction(int, const struct sigaction *, struct sigaction *);

static inline int kernel_sigaltstack(const stack_t *next, stack_t *old) {
    return (int)syscall(SYS_sigaltstack, next, old);
}

static inline bool has_handler(const struct sigaction *action) {
    return action->sa_handler != SIG_DFL && action->sa_handler != SIG_IGN;
}

#endif
