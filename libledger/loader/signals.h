/* The loader's versions of the functions that install handlers and signal stacks. They take the place of the C
 * library's in a program that links the loader, and pass each call on unchanged until the engine has started.
 * They are weak, because a program that links statically may have its own. docs/adr/0076 has the reasons. */
#ifndef LEDGER_SIGNALS_H
#define LEDGER_SIGNALS_H

#include "signal_hooks.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdatomic.h>

#define WRAPPER __attribute__((weak))

static const struct signal_hooks *_Atomic hooks; /* NULL until the engine has started */

/* A sanitizer installs its handlers before any constructor has run. */
static int (*next_sigaction)(int, const struct sigaction *, struct sigaction *) = __sigaction;

/* Another wrapper may follow, such as Java's libjsig. A handler may call sigaction, and could not look that up. */
__attribute__((constructor(101))) static void find_next_sigaction(void) {
    void *found = dlsym(RTLD_NEXT, "sigaction");
    if (found != NULL) {
        *(void **)&next_sigaction = found;
    }
}

/* Such a handler would overrun the small stack of the Go code that it interrupts. */
static bool lacks_signal_stack(const struct sigaction *action) {
    return has_handler(action) && (action->sa_flags & SA_ONSTACK) == 0;
}

static int install_on_signal_stack(int number, const struct sigaction *action, struct sigaction *old) {
    if (action == NULL || !lacks_signal_stack(action)) {
        return next_sigaction(number, action, old);
    }
    struct sigaction moved = *action;
    moved.sa_flags |= SA_ONSTACK;
    return next_sigaction(number, &moved, old);
}

static int install_action(int number, const struct sigaction *action, struct sigaction *old) {
    struct sigaction copy;
    if (action != NULL) { /* old may be the same memory */
        copy = *action;
        action = &copy;
    }
    if (hooks == NULL) {
        int result = next_sigaction(number, action, old);
        if (result != 0 || hooks == NULL) {
            return result;
        }
        old = NULL; /* the engine has started meanwhile, and may have missed this action */
    }
    if (next_sigaction != __sigaction) { /* the engine would bypass that wrapper */
        return install_on_signal_stack(number, action, old);
    }
    return hooks->set_action(number, action, old);
}

/* Finds the handlers that have bypassed the wrappers, as all do if the loader was opened with dlopen. */
static void move_handlers_to_signal_stack(void) {
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (__sigaction(number, NULL, &action) == 0 && lacks_signal_stack(&action)) {
            action.sa_flags |= SA_ONSTACK;
            __sigaction(number, &action, NULL);
        }
    }
}

WRAPPER int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
    return install_action(number, action, old);
}

/* The C library's older functions do not go through sigaction, so each is repeated here. */

static sighandler_t install_handler(int number, sighandler_t handler, int flags) {
    if (handler == SIG_ERR) {
        errno = EINVAL;
        return SIG_ERR;
    }
    struct sigaction action = {.sa_handler = handler, .sa_flags = flags}, old;
    return install_action(number, &action, &old) == 0 ? old.sa_handler : SIG_ERR;
}

static atomic_bool interrupts_calls[NSIG];

WRAPPER int siginterrupt(int number, int interrupts) {
    struct sigaction action;
    if (install_action(number, NULL, &action) != 0) {
        return -1;
    }
    interrupts_calls[number] = interrupts != 0;
    action.sa_flags = interrupts ? action.sa_flags & ~SA_RESTART : action.sa_flags | SA_RESTART;
    return install_action(number, &action, NULL);
}

WRAPPER sighandler_t signal(int number, sighandler_t handler) {
    bool interrupts = number > 0 && number < NSIG && interrupts_calls[number];
    return install_handler(number, handler, interrupts ? 0 : SA_RESTART);
}

WRAPPER sighandler_t bsd_signal(int number, sighandler_t handler) { return signal(number, handler); }

WRAPPER sighandler_t ssignal(int number, sighandler_t handler) { return signal(number, handler); }

/* This is signal in a program that is compiled as strict ISO C, such as with -std=c23. */
WRAPPER sighandler_t __sysv_signal(int number, sighandler_t handler) {
    return install_handler(number, handler, SA_RESETHAND | SA_NODEFER);
}

WRAPPER sighandler_t sysv_signal(int number, sighandler_t handler) { return __sysv_signal(number, handler); }

WRAPPER sighandler_t sigset(int number, sighandler_t handler) {
    bool holds = handler == SIG_HOLD;
    struct sigaction action = {.sa_handler = handler}, old;
    if (install_action(number, holds ? NULL : &action, &old) != 0) {
        return SIG_ERR;
    }
    sigset_t one, blocked;
    sigemptyset(&one);
    sigaddset(&one, number);
    pthread_sigmask(holds ? SIG_BLOCK : SIG_UNBLOCK, &one, &blocked);
    return sigismember(&blocked, number) ? SIG_HOLD : old.sa_handler;
}

/* A sanitizer calls this while it starts, when none of the functions that it replaces works yet. */
WRAPPER int sigaltstack(const stack_t *next, stack_t *old) {
    if (next != NULL && next->ss_flags == SIGNAL_HOOKS_FLAGS) {
        hooks = next->ss_sp;
        return 0;
    }
    return hooks == NULL ? kernel_sigaltstack(next, old) : hooks->set_stack(next, old);
}

#endif
