//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// func putSmallFrame(b, kept, payload *byte, n int, seed, word uint32, durable uint64)
// Requires: SSE4.2
TEXT ·putSmallFrame(SB), NOSPLIT, $0-48
	MOVQ b+0(FP), DI
	MOVQ kept+8(FP), R10
	MOVQ payload+16(FP), SI
	MOVQ n+24(FP), CX
	MOVL seed+32(FP), AX
	MOVL word+36(FP), R8
	MOVQ durable+40(FP), R9

	PREFETCHT0 2048(R10)
	PREFETCHT0 2560(DI)
	PREFETCHT0 2624(DI)

	NOTL   AX
	CRC32L R8, AX
	CRC32Q R9, AX
	XORL   BX, BX

	PCALIGN $32

next:
	MOVQ   (SI)(BX*1), DX
	MOVQ   DX, (R10)(BX*1)
	MOVQ   DX, const_FrameSize(DI)(BX*1)
	CRC32Q DX, AX
	ADDQ   $8, BX
	CMPQ   BX, CX
	JB     next

	// The head comes last, as in putAnyFrame.
	NOTL AX
	MOVL R8, 4(DI)
	MOVQ R9, 8(DI)
	MOVL AX, (DI)
	RET
