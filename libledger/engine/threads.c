//go:build libledger

/* A new thread inherits the processors and the scheduling policy of its creator, and Go also creates threads during a
 * call from the host. They would then compete with a pinned real-time thread for its core. So the linker sends Go's
 * calls of pthread_create here. The first one comes from the loader, which has chosen the processors. */
#define _GNU_SOURCE
#include "guest.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>

int __real_pthread_create(pthread_t *, const pthread_attr_t *, void *(*)(void *), void *);

static pthread_once_t once = PTHREAD_ONCE_INIT;
static cpu_set_t cpus;

static void remember_cpus(void) { sched_getaffinity(0, sizeof cpus, &cpus); }

static int create_thread(pthread_t *thread, const pthread_attr_t *given, void *(*run)(void *), void *argument) {
    pthread_once(&once, remember_cpus);
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    int detached = PTHREAD_CREATE_JOINABLE;
    size_t stack;
    if (given != NULL && pthread_attr_getstacksize(given, &stack) == 0) {
        pthread_attr_setstacksize(&attributes, stack);
        pthread_attr_getdetachstate(given, &detached);
    }
    pthread_attr_setdetachstate(&attributes, detached);
    pthread_attr_setaffinity_np(&attributes, sizeof cpus, &cpus);
    int policy = sched_getscheduler(0);
    if (policy == SCHED_FIFO || policy == SCHED_RR) {
        pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED);
        pthread_attr_setschedpolicy(&attributes, SCHED_OTHER);
    }
    int result = __real_pthread_create(thread, &attributes, run, argument);
    pthread_attr_destroy(&attributes);
    if (result == EINVAL || result == EPERM) { /* the processors are no longer available, and Go needs the thread */
        return __real_pthread_create(thread, given, run, argument);
    }
    return result;
}

struct start {
    void *(*run)(void *);
    void *argument;
};

static void *run_with_signal_stack(void *allocated) {
    struct start start = *(struct start *)allocated;
    free(allocated);
    prepare_engine_thread();
    return start.run(start.argument);
}

WRAPS int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *given, void *(*run)(void *), void *argument) {
    struct start *start = malloc(sizeof *start);
    if (start == NULL) {
        return EAGAIN;
    }
    *start = (struct start){run, argument};
    int result = create_thread(thread, given, run_with_signal_stack, start);
    if (result != 0) {
        free(start);
    }
    return result;
}
