//go:build !amd64 || purego

package journal

// putFrame fills b with a frame. word is from frameWord.
func putFrame(b, payload []byte, seed, word uint32, durable uint64) {
	putAnyFrame(b, payload, seed, word, durable)
}

func isSmall([]byte) bool { return false }

// putSmallFrame is not called here.
func putSmallFrame(_, _, _ *byte, _ int, _, _ uint32, _ uint64) {}
