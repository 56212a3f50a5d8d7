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

// func foldWords(p *byte, n int, sum uint64, by *uint64, barrett *[2]uint64) uint64
// Requires: PCLMULQDQ, SSE2
TEXT ·foldWords(SB), NOSPLIT, $0-48
	MOVQ p+0(FP), SI
	MOVQ n+8(FP), CX
	MOVQ sum+16(FP), X0
	MOVQ by+24(FP), DX
	MOVQ barrett+32(FP), AX

	// The earlier sum moves with the first word.
	MOVQ      (DX), X2
	PCLMULQDQ $0x00, X2, X0

word:
	MOVQ      -8(SI)(CX*8), X1
	MOVQ      -8(DX)(CX*8), X2
	PCLMULQDQ $0x00, X2, X1
	PXOR      X1, X0
	DECQ      CX
	JNZ       word

	// The low half is in the place of the last word, and its remainder is added to the high half.
	MOVOU     (AX), X2
	MOVOU     X0, X1
	PCLMULQDQ $0x00, X2, X1
	MOVQ      X1, AX        // the quotient, which is also its product with the lowest term
	PCLMULQDQ $0x10, X2, X1
	PXOR      X1, X0
	PSRLDQ    $8, X0
	MOVQ      X0, BX
	XORQ      BX, AX
	MOVQ      AX, ret+40(FP)
	RET
