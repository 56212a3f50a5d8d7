//go:build !purego

package journal

import "golang.org/x/sys/cpu"

// smallPayload is the size up to which the calls of copy and crc32.Update take longer than their work.
const smallPayload = 256

// putFrame fills b with a frame. word is from frameWord.
func putFrame(b, payload []byte, seed, word uint32, durable uint64) {
	n := len(payload)
	if n == 0 || n > smallPayload || n%8 != 0 || !cpu.X86.HasSSE42 {
		putAnyFrame(b, payload, seed, word, durable)
		return
	}
	putSmallFrame(&b[:FrameSize+n][0], &payload[0], n, seed, word, durable)
}

// putSmallFrame is putFrame for a payload of n bytes, which are one or more whole words. It also prefetches the memory
// behind both: the next appends write there, and nobody sees a record before those stores are done.
//
//go:noescape
func putSmallFrame(b, payload *byte, n int, seed, word uint32, durable uint64)
