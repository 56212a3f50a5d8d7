//go:build libledger

/* A goroutine's stack is too small for a handler, so each thread that runs Go has a guarded spare one. It is also the
 * thread's signal stack, unless the host has set its own. */
#define _GNU_SOURCE
#include "guest.h"

#include <pthread.h>
#include <sys/mman.h>

enum {
    HOST_STACK_SIZE = 8 << 20,     /* what Linux gives the main thread by default */
    ENGINE_STACK_SIZE = 256 << 10, /* Go's threads block all signals but faults */
    GUARD_SIZE = 1 << 20,
};

THREAD_LOCAL struct thread_state this_thread;

static const stack_t no_stack = {.ss_flags = SS_DISABLE};
static pthread_key_t key;
static bool has_key;

/* Runs at the end of a thread. If a later destructor calls the library, the thread gets another stack. */
static void free_spare(void *memory) {
    stack_t now;
    kernel_sigaltstack(NULL, &now);
    if (now.ss_sp == memory && kernel_sigaltstack(&no_stack, NULL) != 0) {
        return; /* it is in use */
    }
    size_t size = this_thread.spare.ss_size;
    this_thread = (struct thread_state){0};
    munmap((char *)memory - GUARD_SIZE, GUARD_SIZE + size);
}

__attribute__((constructor(101))) static void create_key(void) { has_key = pthread_key_create(&key, free_spare) == 0; }

static bool map_spare(size_t size) {
    int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK;
    char *guard = mmap(NULL, GUARD_SIZE + size, PROT_NONE, flags, -1, 0);
    if (guard == MAP_FAILED) {
        return false;
    }
    munlock(guard, GUARD_SIZE + size); /* after mlockall, every page would become resident in the next step */
    char *memory = guard + GUARD_SIZE;
    if (!has_key || mprotect(memory, size, PROT_READ | PROT_WRITE) != 0 || pthread_setspecific(key, memory) != 0) {
        munmap(guard, GUARD_SIZE + size);
        return false;
    }
    this_thread.spare = (stack_t){.ss_sp = memory, .ss_size = size};
    return true;
}

static bool prepare_thread(size_t size) {
    if (this_thread.spare.ss_sp == NULL && !map_spare(size)) {
        return false;
    }
    stack_t now;
    if (kernel_sigaltstack(NULL, &now) != 0) {
        return false;
    }
    if ((now.ss_flags & SS_DISABLE) != 0 && kernel_sigaltstack(&this_thread.spare, NULL) != 0) {
        return false;
    }
    this_thread.prepared = true;
    return true;
}

static bool is_small_thread(void) {
    pthread_attr_t attributes;
    bool is_main = syscall(SYS_gettid) == getpid(); /* its stack grows on demand */
    if (is_main || pthread_getattr_np(pthread_self(), &attributes) != 0) {
        return false;
    }
    size_t size = 0;
    pthread_attr_getstacksize(&attributes, &size);
    pthread_attr_destroy(&attributes);
    return size < HOST_STACK_SIZE;
}

bool prepare_host_thread(void) {
    if (this_thread.prepared) {
        return true;
    }
    if (!prepare_thread(HOST_STACK_SIZE)) {
        return false;
    }
    this_thread.has_small_stack = is_small_thread();
    return true;
}

void prepare_engine_thread(void) {
    this_thread.in_engine = true;
    size_t size = takes_sigchld ? HOST_STACK_SIZE : ENGINE_STACK_SIZE;
    prepare_thread(size); /* without the memory, Go's own signal stack has to do */
}

/* Is sigaltstack. It hides the spare stack, because the host may free what this returns. */
int set_host_stack(const stack_t *next, stack_t *old) {
    if (kernel_sigaltstack(next, old) != 0) {
        return -1;
    }
    if (old != NULL && old->ss_sp == this_thread.spare.ss_sp) {
        *old = no_stack;
    }
    if (next != NULL) {
        this_thread.prepared = false;
    }
    return 0;
}
