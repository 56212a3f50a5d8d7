//go:build !purego

package journal

import "golang.org/x/sys/cpu"

// smallPayload is the size up to which the calls of copy and crc32.Update take longer than their work.
const smallPayload = 256

// isSmall reports whether putSmallFrame takes a payload.
func isSmall(payload []byte) bool {
	return len(payload) > 0 && len(payload) <= smallPayload && len(payload)%8 == 0 && cpu.X86.HasSSE42
}

// putFrame fills b with a frame. word is from frameWord.
func putFrame(b, payload []byte, seed, word uint32, durable uint64) {
	if !isSmall(payload) {
		putAnyFrame(b, payload, seed, word, durable)
		return
	}
	b = b[:FrameSize+len(payload)]
	putSmallFrame(&b[0], &b[FrameSize], &payload[0], len(payload), seed, word, durable)
}

// putSmallFrame is putFrame for a payload of n bytes, which it also copies to kept. It prefetches the memory behind
// both copies: the next appends write there, and nobody sees a record before those stores are done.
//
//go:noescape
func putSmallFrame(b, kept, payload *byte, n int, seed, word uint32, durable uint64)
