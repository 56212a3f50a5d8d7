package server

import (
	"context"
	"sync"
	"testing"

	"golang.org/x/sync/semaphore"
)

// A buffer is pooled memory for one frame, charged to Limits.FrameBytes. It has one owner at a
// time. A function that receives a *buffer owns it, and either releases it or passes it on.
// Decoded messages point into the buffer, so they must not be used after the release.
type buffer struct {
	bytes  []byte
	budget *semaphore.Weighted // nil if the buffer is neither charged nor pooled
}

var bufferPool = sync.Pool{New: func() any { return new(buffer) }}

// overwriteReleased turns a use after release into a reproducible failure in every test binary.
var overwriteReleased = testing.Testing()

// releasedByte fills released buffers. It is invalid in JSON and in UTF-8.
const releasedByte = 0xff

// acquireBuffer waits until the budget allows size more bytes. The error is the cause of ctx.
func acquireBuffer(ctx context.Context, budget *semaphore.Weighted, size int) (*buffer, error) {
	if budget.Acquire(ctx, int64(size)) != nil {
		return nil, context.Cause(ctx)
	}
	b := bufferPool.Get().(*buffer)
	if cap(b.bytes) < size {
		b.bytes = make([]byte, size, max(size, 512))
	}
	b.bytes, b.budget = b.bytes[:size], budget
	return b, nil
}

// release ends the ownership of the buffer. Call it exactly once.
func (b *buffer) release() {
	if overwriteReleased && len(b.bytes) > 0 {
		b.bytes[0] = releasedByte
		for n := 1; n < len(b.bytes); n *= 2 {
			copy(b.bytes[n:], b.bytes[:n])
		}
	}
	if b.budget != nil {
		b.budget.Release(int64(len(b.bytes)))
		b.budget = nil
		bufferPool.Put(b)
	}
}
