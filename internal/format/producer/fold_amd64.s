//go:build !purego

#include "textflag.h"

// FOLD moves the 16 bytes in acc over as many bytes as the constants in X14 stand for, and adds
// the 16 bytes in next.
#define FOLD(acc, other, next) \
	MOVOU     acc, other         \
	PCLMULQDQ $0x00, X14, acc    \
	PCLMULQDQ $0x11, X14, other  \
	PXOR      other, acc         \
	PXOR      next, acc

// func foldCLMUL(rest *[2]uint64, p *byte, n int, sum uint64, by *folds)
// Requires: PCLMULQDQ, SSE2
TEXT ·foldCLMUL(SB), NOSPLIT, $0-40
	MOVQ rest+0(FP), DI
	MOVQ p+8(FP), SI
	MOVQ n+16(FP), CX
	MOVQ sum+24(FP), X8
	MOVQ by+32(FP), DX

	MOVOU 0(SI), X0
	MOVOU 16(SI), X1
	MOVOU 32(SI), X2
	MOVOU 48(SI), X3
	PXOR  X8, X0
	MOVOU 0(DX), X14

next:
	ADDQ  $64, SI
	SUBQ  $64, CX
	JLE   join
	MOVOU 0(SI), X8
	MOVOU 16(SI), X9
	MOVOU 32(SI), X10
	MOVOU 48(SI), X11
	FOLD(X0, X4, X8)
	FOLD(X1, X5, X9)
	FOLD(X2, X6, X10)
	FOLD(X3, X7, X11)
	JMP   next

join:
	MOVOU 16(DX), X14
	FOLD(X0, X4, X1)
	FOLD(X0, X4, X2)
	FOLD(X0, X4, X3)
	MOVOU X0, (DI)
	RET
