//go:build libledger

/* The engine's exports. Each marks its thread while Go runs, which tells dispatch_signal whose a fault is. */
#define _GNU_SOURCE
#include "../loader/calls.h"
#include "guest.h"

#include <pthread.h>

const struct signal_hooks ledger_engine_signals = {knows_runtime, prepare_host_thread, set_host_action, set_host_stack};

#define RUN(name, arguments)                     \
    this_thread.in_engine = true;                \
    int64_t result = ledger_go_##name arguments; \
    this_thread.in_engine = false;               \
    return result;

#define DECLARE(name, parameters, arguments) int64_t ledger_go_##name parameters;
LEDGER_CALLS(DECLARE)

#define DEFINE(name, parameters, arguments) \
    int64_t ledger_engine_##name parameters { RUN(name, arguments) }
LEDGER_OPEN_CALL(DEFINE)
LEDGER_HANDLE_CALLS(DEFINE)
LEDGER_BATCH_CALLS(DEFINE)

static void start_dispatching(void) {
    static const stack_t offer = {.ss_sp = (void *)&ledger_engine_signals, .ss_flags = SIGNAL_HOOKS_FLAGS};
    sigaltstack(&offer, NULL);
    adopt_host_actions();
}

/* The loader of every release calls this first. */
int64_t ledger_engine_version(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start_dispatching);
    RUN(version, ())
}
