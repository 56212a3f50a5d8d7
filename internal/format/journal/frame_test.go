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

// Keep writes what Records writes, and copies the records, whatever their width.
func TestKeepEqualsRecords(t *testing.T) {
	source := rand.NewChaCha8([32]byte{2})
	for width := 16; width <= 320; width += 8 {
		for _, n := range []int{1, 2, 37} {
			size := Size(40, width)
			open := func() *Journal {
				j := &Journal{bytes: make([]byte, size), size: size, mode: Mmap, stores: true}
				j.Prepare(Header{Width: uint16(width), Salt: 7})
				return j
			}
			kept, plain := open(), open()
			recs, rows := make([]byte, n*width), make([]byte, n*width+8)
			for fits := true; fits; { // until the journal is full
				_, _ = source.Read(recs)
				errKept, errPlain := kept.Keep(rows[:len(recs)], recs, n == 1, 3), plain.Records(recs, n == 1, 3)
				fits = errPlain == nil
				if (errKept == nil) != fits || kept.pos != plain.pos || !bytes.Equal(kept.bytes, plain.bytes) {
					t.Fatalf("%d records of %d bytes: the journals differ; errors: %v, %v", n, width, errKept, errPlain)
				}
				if fits && !bytes.Equal(rows, append(bytes.Clone(recs), make([]byte, 8)...)) {
					t.Fatalf("%d records of %d bytes: the copy differs", n, width)
				}
			}
		}
	}
}
