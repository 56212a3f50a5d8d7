package journal

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestSmallFramesEqualOthers(t *testing.T) {
	source := rand.NewChaCha8([32]byte{1})
	random := rand.New(source)
	for size := range 300 {
		payload, got := make([]byte, size), make([]byte, 400)
		_, _ = source.Read(payload)
		_, _ = source.Read(got)
		want := bytes.Clone(got)
		seed, word, durable, at := random.Uint32(), random.Uint32(), random.Uint64(), random.IntN(16)
		putFrame(got[at:][:FrameSize+size], payload, seed, word, durable)
		putAnyFrame(want[at:][:FrameSize+size], payload, seed, word, durable)
		if !bytes.Equal(got, want) {
			t.Errorf("a payload of %d bytes: got %x, want %x", size, got, want)
		}
	}
}
