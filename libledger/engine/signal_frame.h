/* What differs between processors in the frame that the kernel builds for a handler. */
#ifndef LEDGER_SIGNAL_FRAME_H
#define LEDGER_SIGNAL_FRAME_H

#include "guest.h"

#include <ucontext.h>

/* Code may use so many bytes below its stack pointer, and saved vector registers need that alignment. */
enum { RED_ZONE = 128, FRAME_ALIGNMENT = 64 };

/* A signal on its way to the host's handler. */
struct delivery {
    int number;
    siginfo_t *info;
    ucontext_t *context;
    signal_handler handler;
    uint64_t mask;

    uintptr_t frame, frame_end;              /* the part of the signal stack that moves */
    uintptr_t shift;                         /* from there to the handler's stack */
    uintptr_t frame_pointer, return_address; /* as the kernel has set them */
};

typedef void (*delivery_step)(const struct delivery *);

/* For each processor:
 *   kernel_frame   returns the start of the frame, given a handler's canonical frame address and its arguments; or 0
 *                  if its caller is not the kernel
 *   stack_pointer  returns that of the interrupted code
 *   shift_context  corrects the pointers within a context that has moved
 *   enter_frame    continues in a function as if the kernel had called it, with the frame at its new place. It gets
 *                  there from an address above, so that valgrind sees the stack grow. */

#if defined(__x86_64__)

static inline uintptr_t kernel_frame(void *canonical, siginfo_t *info, void *context) {
    return canonical == context ? (uintptr_t)context - sizeof(void *) : 0;
}

static inline uintptr_t stack_pointer(const ucontext_t *context) { return context->uc_mcontext.gregs[REG_RSP]; }

static inline void shift_context(ucontext_t *context, uintptr_t shift) {
    if (context->uc_mcontext.fpregs != NULL) {
        context->uc_mcontext.fpregs = (void *)((uintptr_t)context->uc_mcontext.fpregs + shift);
    }
}

[[noreturn]] static inline void enter_frame(const struct delivery *d, uintptr_t above, delivery_step next) {
    __asm__ volatile("mov %1, %%rsp; mov (%0), %%r8d; mov %2, %%rsp; mov %3, %%rbp; jmp *%4"
                     :
                     : "D"(d), "S"(above), "d"(d->frame + d->shift), "c"(d->frame_pointer), "a"(next)
                     : "r8", "memory");
    __builtin_unreachable();
}

#elif defined(__aarch64__)

static inline uintptr_t kernel_frame(void *canonical, siginfo_t *info, void *context) {
    return canonical == info ? (uintptr_t)info : 0;
}

static inline uintptr_t stack_pointer(const ucontext_t *context) { return context->uc_mcontext.sp; }

static inline void shift_context(ucontext_t *context, uintptr_t shift) {
    struct _aarch64_ctx *record = (void *)context->uc_mcontext.__reserved;
    for (; record->magic != 0; record = (void *)((char *)record + record->size)) {
        if (record->magic == EXTRA_MAGIC) {
            ((struct extra_context *)record)->datap += shift;
        }
    }
}

[[noreturn]] static inline void enter_frame(const struct delivery *d, uintptr_t above, delivery_step next) {
    register const struct delivery *argument __asm__("x0") = d;
    register uintptr_t start __asm__("x1") = above;
    register uintptr_t frame __asm__("x2") = d->frame + d->shift;
    register uintptr_t record __asm__("x3") = d->frame_pointer + d->shift;
    register uintptr_t link __asm__("x4") = d->return_address;
    register delivery_step target __asm__("x16") = next;
    __asm__ volatile("mov sp, x1; ldr w5, [x0]; mov sp, x2; mov x29, x3; mov x30, x4; br x16"
                     :
                     : "r"(argument), "r"(start), "r"(frame), "r"(record), "r"(link), "r"(target)
                     : "x5", "memory");
    __builtin_unreachable();
}

#else
#error "libledger needs x86-64 or arm64"
#endif

#endif
