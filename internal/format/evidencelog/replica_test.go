package evidencelog

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/sim"
)

// Putting the frames again, from any one on and over a torn log, gives the same log.
func TestPutIsIdempotent(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	// The second frame ends with its file, and the trailer of the third spans two files.
	payloads := [][]byte{{1}, make([]byte, ChunkSize-49), bytes.Repeat([]byte{3}, ChunkSize-16), {4}}
	offsets := []int64{0}
	for i, p := range payloads {
		offsets = append(offsets, offsets[i]+FrameSize(p))
	}
	end := offsets[len(payloads)]
	log := Log{FS: sim.New().FS(), Dir: "/", Generation: 1}
	if err := log.Put(offsets[1], payloads[1]); !errors.Is(err, disk.ErrCorrupt) {
		t.Fatalf("a frame without its predecessor: %v", err)
	}
	for round, from := 0, 0; round < 20; round++ {
		var found [][]byte
		var err error
		for i := from; i < len(payloads); i++ {
			err = errors.Join(err, log.Put(offsets[i], payloads[i]))
		}
		err = errors.Join(err, log.ScanTo(end, func(p []byte) { found = append(found, p) }))
		longer, reachErr := log.Reaches(end + 1)
		if err != nil || reachErr != nil || !slices.EqualFunc(found, payloads, bytes.Equal) || longer {
			t.Fatalf("round %d, from frame %d: %d frames, %v", round, from, len(found), err)
		}
		last := rng.IntN(len(payloads))
		if from = rng.IntN(last + 1); round%2 == 0 {
			if err := log.Truncate(offsets[last+1] - rng.Int64N(20)); err != nil {
				t.Fatal(err)
			}
		}
	}
}
