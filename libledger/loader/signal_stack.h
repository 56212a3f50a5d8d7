/* A large, guarded signal stack for each thread. The loader gives one to the host's threads, and the engine to Go's.
 *
 * The host's handlers must run on a signal stack, because a goroutine's is too small. Go would give a thread one of
 * 32 KiB in its heap, without a guard, but it keeps one that the thread already has. */
#ifndef LEDGER_SIGNAL_STACK_H
#define LEDGER_SIGNAL_STACK_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

/* These are what Linux gives the main thread by default. Only the pages that a handler touches take memory. */
enum { SIGNAL_STACK_SIZE = 8 << 20, SIGNAL_STACK_GUARD = 1 << 20 };

/* Another model would allocate on first use after a dlopen, which a handler cannot do and LeakSanitizer misreads. */
static _Thread_local struct {
    bool ready;     /* the thread has a large stack: the library's, or the host's own */
    char *memory;   /* the library's, above its guard, or NULL */
    stack_t hidden; /* what the host has set, while the library's takes its place */
} signal_stack __attribute__((tls_model("initial-exec")));

static pthread_once_t signal_stack_once = PTHREAD_ONCE_INIT;
static pthread_key_t signal_stack_key;
static bool has_signal_stack_key;

static int kernel_sigaltstack(const stack_t *next, stack_t *old) { return (int)syscall(SYS_sigaltstack, next, old); }

static bool is_large_stack(const stack_t *stack) {
    return (stack->ss_flags & SS_DISABLE) == 0 && stack->ss_size >= SIGNAL_STACK_SIZE;
}

/* Runs at the end of a thread. If a later destructor calls the library, the thread gets another stack. */
static void free_signal_stack(void *memory) {
    stack_t now;
    kernel_sigaltstack(NULL, &now);
    if (now.ss_sp == memory && kernel_sigaltstack(&signal_stack.hidden, NULL) != 0) {
        return; /* it is in use */
    }
    munmap((char *)memory - SIGNAL_STACK_GUARD, SIGNAL_STACK_GUARD + SIGNAL_STACK_SIZE);
    signal_stack.memory = NULL;
    signal_stack.ready = false;
}

static void create_signal_stack_key(void) {
    has_signal_stack_key = pthread_key_create(&signal_stack_key, free_signal_stack) == 0;
}

static bool map_signal_stack(void) {
    pthread_once(&signal_stack_once, create_signal_stack_key);
    size_t size = SIGNAL_STACK_GUARD + SIGNAL_STACK_SIZE;
    char *guard = mmap(NULL, size, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (guard == MAP_FAILED) {
        return false;
    }
    char *memory = guard + SIGNAL_STACK_GUARD;
    if (!has_signal_stack_key || mprotect(memory, SIGNAL_STACK_SIZE, PROT_READ | PROT_WRITE) != 0 ||
        pthread_setspecific(signal_stack_key, memory) != 0) {
        munmap(guard, size);
        return false;
    }
    signal_stack.memory = memory;
    return true;
}

/* Reports whether the calling thread now has a large signal stack. */
static bool ensure_signal_stack(void) {
    if (signal_stack.ready) {
        return true;
    }
    stack_t now;
    if (kernel_sigaltstack(NULL, &now) != 0) {
        return false;
    }
    if (!is_large_stack(&now)) {
        if (signal_stack.memory == NULL && !map_signal_stack()) {
            return false;
        }
        stack_t large = {.ss_sp = signal_stack.memory, .ss_size = SIGNAL_STACK_SIZE};
        if (kernel_sigaltstack(&large, &signal_stack.hidden) != 0) {
            return false;
        }
    }
    signal_stack.ready = true;
    return true;
}

#endif
