//go:build libledger

/* The actions that the host has set. The kernel has dispatch_signal in place of each handler, and for the signals that
 * the engine can cause. */
#define _GNU_SOURCE
#include "guest.h"

#include <stdatomic.h>
#include <time.h>

/* The flags that differ between the host's action and the kernel's. */
static const unsigned replaced_flags = SA_SIGINFO | SA_ONSTACK | SA_RESETHAND;

static struct sigaction actions[NSIG];
static atomic_flag busy = ATOMIC_FLAG_INIT;

/* A child never runs Go. It only reads the actions, because after vfork they are its parent's. */
static bool is_child(void) { return getpid() != ledger_engine_process; }

/* Handlers take the lock too, so its holder blocks all signals. It returns the mask for unlock. */
static uint64_t lock(void) {
    uint64_t mask = swap_signal_mask(UINT64_MAX);
    while (!is_child() && atomic_flag_test_and_set(&busy)) {
        syscall(SYS_nanosleep, &(struct timespec){.tv_nsec = 1000}, NULL); /* the holder may have a lower priority */
    }
    return mask;
}

static void unlock(uint64_t mask) {
    if (!is_child()) {
        atomic_flag_clear(&busy);
    }
    swap_signal_mask(mask);
}

static int install(int number, const struct sigaction *action) {
    /* Code that bypasses the wrappers has seen the dispatcher, and may put it back. */
    if (is_child() || action->sa_sigaction == dispatch_signal) {
        return __sigaction(number, action, NULL);
    }
    struct sigaction real = *action;
    bool pipe_kills = number == SIGPIPE && action->sa_handler == SIG_DFL;
    if (has_handler(action) || is_fault_signal(number) || pipe_kills) {
        real.sa_sigaction = dispatch_signal;
        real.sa_flags = (action->sa_flags & ~replaced_flags) | SA_SIGINFO | SA_ONSTACK;
        real.sa_mask.__val[0] = UINT64_MAX;
    }
    if (__sigaction(number, &real, NULL) != 0) {
        return -1;
    }
    actions[number] = *action;
    return 0;
}

/* Is sigaction. */
int set_host_action(int number, const struct sigaction *action, struct sigaction *old) {
    uint64_t mask = lock();
    struct sigaction before;
    int result = __sigaction(number, NULL, &before);
    if (result == 0 && before.sa_sigaction == dispatch_signal) {
        before.sa_sigaction = actions[number].sa_sigaction;
        before.sa_flags = (before.sa_flags & ~replaced_flags) | (actions[number].sa_flags & replaced_flags);
        before.sa_mask = actions[number].sa_mask;
    }
    if (result == 0 && action != NULL) {
        result = install(number, action);
    }
    unlock(mask);
    if (result == 0 && old != NULL) {
        *old = before;
    }
    return result;
}

/* Gets the action for one delivery. */
void take_host_action(int number, struct sigaction *action) {
    uint64_t mask = lock();
    *action = actions[number];
    if (has_handler(action) && (action->sa_flags & SA_RESETHAND) != 0) {
        struct sigaction reset = *action;
        reset.sa_handler = SIG_DFL;
        install(number, &reset);
    }
    unlock(mask);
}

/* Must run only once: a later handler may call the one that it has replaced, which would then call it in turn. */
void adopt_host_actions(void) {
    uint64_t mask = lock();
    for (int number = 1; number < NSIG; number++) {
        struct sigaction action;
        if (__sigaction(number, NULL, &action) != 0) {
            continue;
        }
        /* Setting another default again could discard a pending signal. */
        if (has_handler(&action) || is_fault_signal(number) || number == SIGPIPE) {
            install(number, &action);
        }
    }
    unlock(mask);
}
