//go:build libledger

/* A loader that has not started the engine itself reads this to learn that it is in the child of a fork. It cannot ask
 * Go, because a thread that the child lacks may hold a lock of the runtime. */
#include <unistd.h>

pid_t ledger_engine_process;

__attribute__((constructor)) static void remember_process(void) { ledger_engine_process = getpid(); }
