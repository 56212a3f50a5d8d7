//go:build !purego

#include "textflag.h"

// FOLD advances an accumulator by 1,024 bits and adds the input at that position.
#define FOLD(offset, acc) \
	VPCLMULQDQ $0x00, Y4, acc, Y5; \
	VPCLMULQDQ $0x11, Y4, acc, acc; \
	VPXOR      offset(SI), Y5, Y5; \
	VPXOR      Y5, acc, acc

// func fold(to *[128]byte, b []byte, state uint32)
TEXT ·fold(SB), NOSPLIT, $0-36
	MOVQ to+0(FP), DI
	MOVQ b_base+8(FP), SI
	MOVQ b_len+16(FP), CX

	// x^(1024+32) and x^(1024-32) modulo the polynomial, bit-reversed and shifted left by one.
	MOVQ        $0x1e88ef372, AX
	MOVQ        $0x14a7fe880, BX
	VMOVQ       AX, X4
	VPINSRQ     $1, BX, X4, X4
	VINSERTI128 $1, X4, Y4, Y4

	MOVL    state+32(FP), AX
	VMOVQ   AX, X0
	VPXOR   (SI), Y0, Y0
	VMOVDQU 32(SI), Y1
	VMOVDQU 64(SI), Y2
	VMOVDQU 96(SI), Y3
	SUBQ    $128, CX

loop:
	ADDQ       $128, SI
	PREFETCHT0 2048(SI) // hardware prefetching stops at page boundaries
	PREFETCHT0 2112(SI)
	FOLD(0, Y0)
	FOLD(32, Y1)
	FOLD(64, Y2)
	FOLD(96, Y3)
	SUBQ       $128, CX
	JNZ        loop

	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VMOVDQU Y2, 64(DI)
	VMOVDQU Y3, 96(DI)
	VZEROUPPER
	RET
