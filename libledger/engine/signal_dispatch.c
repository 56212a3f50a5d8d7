//go:build libledger

/* The handler that the kernel calls. Go gets the engine's faults, and the host all else, as it would without Ledger.
 *
 * A signal may interrupt Go, so it always arrives on the signal stack. If the host has not asked for that stack, the
 * kernel's frame moves to the interrupted one. Nothing then remains on the signal stack, so the handler can be
 * interrupted, walk the stack, change the context or jump away.
 *
 * This runs below a sanitizer's own handler, so it calls no function that one replaces, not even memcpy. */
#define _GNU_SOURCE
#include "signal_frame.h"

static bool is_on(const stack_t *stack, uintptr_t address) {
    return address - (uintptr_t)stack->ss_sp < stack->ss_size;
}

static uintptr_t top_of(const stack_t *stack) { return (uintptr_t)stack->ss_sp + stack->ss_size; }

/* During a call, the interrupted code may also be another handler of the host. */
static bool interrupts_engine(const ucontext_t *context) {
    if (!this_thread.in_engine) {
        return false;
    }
    uintptr_t at = stack_pointer(context);
    return !is_on(&context->uc_stack, at) && !is_on(&this_thread.spare, at);
}

static bool is_crash_signal(int number) {
    return is_fault_signal(number) || number == SIGILL || number == SIGTRAP || number == SIGABRT || number == SIGSYS;
}

/* Release 7 promised a large stack to all handlers but crash reporters. */
static bool needs_larger_stack(const struct delivery *d) {
    bool has_it = is_on(&this_thread.spare, stack_pointer(d->context));
    return this_thread.has_small_stack && !has_it && !is_crash_signal(d->number);
}

/* Returns the address below which the handler's frame belongs, or 0 if it stays where it is. */
static uintptr_t choose_stack(const struct delivery *d, int flags) {
    const stack_t *signal_stack = &d->context->uc_stack;
    bool has_switched = is_on(signal_stack, d->frame) && !is_on(signal_stack, stack_pointer(d->context));
    bool is_hosts = signal_stack->ss_sp != this_thread.spare.ss_sp;
    bool is_wanted = is_hosts && (flags & SA_ONSTACK) != 0;
    if (!has_switched || is_wanted) {
        return 0;
    }
    if (!interrupts_engine(d->context) && !needs_larger_stack(d)) {
        return stack_pointer(d->context);
    }
    return is_hosts ? top_of(&this_thread.spare) : 0; /* a thread has no spare stack with an earlier loader */
}

/* Runs on the handler's stack, directly below the place of its frame. */
static void move_and_handle(const struct delivery *d) {
    for (uintptr_t at = d->frame; at < d->frame_end; at++) {
        *(volatile char *)(at + d->shift) = *(const char *)at;
    }
    int number = d->number;
    signal_handler handler = d->handler;
    siginfo_t *info = (siginfo_t *)((uintptr_t)d->info + d->shift);
    ucontext_t *context = (ucontext_t *)((uintptr_t)d->context + d->shift);
    shift_context(context, d->shift);
    swap_signal_mask(d->mask); /* the next signal overwrites d */
    handler(number, info, context);
}

/* Returns the host's handler if the caller is to run it, with its mask in place. If the frame must move, it runs the
 * handler itself and does not return. */
static signal_handler deliver(struct delivery *d, bool is_fault) {
    struct sigaction action;
    take_host_action(d->number, &action);
    if (action.sa_handler == SIG_IGN && !is_fault) {
        return NULL;
    }
    if (!has_handler(&action)) {
        action.sa_handler = SIG_DFL;
        __sigaction(d->number, &action, NULL);
        if (!is_fault) { /* a fault recurs by itself */
            syscall(SYS_tgkill, getpid(), syscall(SYS_gettid), d->number);
        }
        return NULL;
    }
    if (d->frame == 0) { /* another handler has called this one, perhaps with only the number */
        return action.sa_sigaction;
    }
    d->handler = action.sa_sigaction;
    d->mask = d->context->uc_sigmask.__val[0] | action.sa_mask.__val[0];
    if ((action.sa_flags & SA_NODEFER) == 0) {
        d->mask |= UINT64_C(1) << (d->number - 1);
    }
    uintptr_t above = choose_stack(d, action.sa_flags);
    if (above == 0) {
        swap_signal_mask(d->mask);
        return d->handler;
    }
    d->frame_end = top_of(&d->context->uc_stack);
    d->shift = (above - RED_ZONE - d->frame_end) & -(uintptr_t)FRAME_ALIGNMENT;
    enter_frame(d, above, move_and_handle);
}

void dispatch_signal(int number, siginfo_t *info, void *context) {
    bool is_fault = is_fault_signal(number) && info != NULL && info->si_code > 0;
    if (is_fault && interrupts_engine(context)) {
        go_handler(number, info, context);
        return;
    }
    if (number == SIGPIPE && interrupts_engine(context) && info->si_pid == getpid()) {
        return; /* the engine's write gets EPIPE */
    }
    signal_handler handler;
    { /* once d has ended, the last call can be a jump, which leaves no trace in a crash report */
        struct delivery d = {.number = number, .info = info, .context = context};
        d.frame = kernel_frame(__builtin_dwarf_cfa(), info, context);
        d.frame_pointer = *(uintptr_t *)__builtin_frame_address(0);
        d.return_address = (uintptr_t)__builtin_return_address(0);
        handler = deliver(&d, is_fault);
    }
    if (handler != NULL) {
        handler(number, info, context);
    }
}
