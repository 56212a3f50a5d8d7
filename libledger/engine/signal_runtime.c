//go:build libledger

/* Keeps Go's runtime away from the host's signals. It would install handlers, and unblock SIGCHLD and others in every
 * thread that it meets. It has no setting for that, but it ignores a signal that has no flags in its table. */
#define _GNU_SOURCE
#include "guest.h"

#include <link.h>
#include <stdlib.h>
#include <string.h>

/* An element of runtime.sigtable, whose index is the signal. Go's linker does not show that symbol to C. */
struct go_signal {
    int32_t flags;
    const char *name;
    size_t name_length;
};

/* The linker defines it as the start of this library. */
extern ElfW(Ehdr) __ehdr_start __attribute__((visibility("hidden")));

static struct go_signal *table;
signal_handler go_handler;
bool takes_sigchld; /* and SIGPROF, as in release 7, whose programs may block them in all of their own threads */

static char *start_of(const ElfW(Phdr) *segment) { return (char *)((uintptr_t)&__ehdr_start + segment->p_vaddr); }

static const ElfW(Phdr) *segment_at(int index) {
    return (const ElfW(Phdr) *)((uintptr_t)&__ehdr_start + __ehdr_start.e_phoff) + index;
}

static bool is_named(const struct go_signal *entry, const char *name, size_t length) {
    for (int i = 0; entry->name_length == length && i < __ehdr_start.e_phnum; i++) {
        const ElfW(Phdr) *segment = segment_at(i);
        uintptr_t offset = (uintptr_t)entry->name - (uintptr_t)start_of(segment);
        if (segment->p_type == PT_LOAD && offset < segment->p_filesz && offset + length <= segment->p_filesz) {
            return memcmp(entry->name, name, length) == 0;
        }
    }
    return false;
}

static bool is_table(const struct go_signal *entries) {
    static const char child[] = "SIGCHLD: child status has changed", last[] = "signal 64";
    return is_named(&entries[SIGCHLD], child, sizeof child - 1) && is_named(&entries[64], last, sizeof last - 1);
}

static struct go_signal *find_table(void) {
    for (int i = __ehdr_start.e_phnum - 1; i >= 0; i--) {
        const ElfW(Phdr) *segment = segment_at(i);
        bool is_data = segment->p_type == PT_LOAD && (segment->p_flags & PF_W) != 0;
        for (size_t at = 0; is_data && at + NSIG * sizeof *table <= segment->p_filesz; at += sizeof(void *)) {
            struct go_signal *entries = (struct go_signal *)(start_of(segment) + at);
            if (is_table(entries)) {
                return entries;
            }
        }
    }
    return NULL;
}

/* The priority puts it before the constructor that starts Go. */
__attribute__((constructor(101))) static void clear_table(void) {
    const char *setting = getenv("LEDGER_TAKE_SIGCHLD");
    takes_sigchld = setting != NULL && strcmp(setting, "1") == 0;
    table = find_table();
    for (int number = 1; table != NULL && number < NSIG; number++) {
        bool is_of_libc = number == 32 || number == 33; /* setuid waits until every thread has handled the latter */
        bool is_taken = takes_sigchld && (number == SIGCHLD || number == SIGPROF);
        if (!is_fault_signal(number) && !is_of_libc && !is_taken) {
            table[number].flags = 0;
        }
    }
}

bool knows_runtime(void) { return table != NULL && go_handler != NULL; }

/* The linker sends Go's calls of sigaction here. Its handler of faults is only noted, and it finds none of the host. */
WRAPS int __wrap_sigaction(int number, const struct sigaction *action, struct sigaction *old) {
    bool is_dying = action != NULL && !has_handler(action);
    if (!is_fault_signal(number) || is_dying) {
        return __sigaction(number, action, old);
    }
    if (action != NULL) {
        go_handler = action->sa_sigaction;
    }
    if (old != NULL) {
        *old = (struct sigaction){.sa_handler = SIG_DFL};
    }
    return 0;
}
