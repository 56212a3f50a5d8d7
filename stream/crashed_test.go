package stream

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
)

// TestResumeCrashed: after a kill the journal goes on being used. What it has is on disk when Open returns, and
// nothing is left there of a frame that was never complete.
func TestResumeCrashed(t *testing.T) {
	for _, mode := range modes {
		d, s := onSim(t, mode, 100)
		put(t, s, 3, 2)
		gen := s.live[0].j.Header().Generation
		died := d.Kill()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		path := "/s/" + journal.Name(0)
		f := must[disk.File](t)(died.FS().OpenRW(path))
		size := must[int64](t)(f.Size())
		if _, err := f.WriteAt(bytes.Repeat([]byte{0xa5}, 700), size-900); err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}

		s = must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
		cut := died.CutRandom(rand.New(rand.NewPCG(1, 2)), 0)
		m := s.live[0]
		if r := s.Report(); r.Clean || r.Replayed != 5 || r.DurableSeq != 5 || len(s.live) != 1 || m.j.N != 0 ||
			m.j.Header().Generation != gen {
			t.Errorf("%v: %+v, in journal %d of generation %d, want journal 0 of %d", mode, r, m.j.N, m.j.Header().Generation, gen)
		}
		end := m.j.Pos()
		put(t, s, 1)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		f = must[disk.File](t)(cut.FS().Open(path))
		rest := make([]byte, size-end-journal.FrameSize) // a mark may be there
		if _, err := f.ReadAt(rest, end+journal.FrameSize); err != nil || bytes.Count(rest, []byte{0}) != len(rest) {
			t.Errorf("%v: %v, and %d bytes after the last frame aren't zeros", mode, err, len(rest)-bytes.Count(rest, []byte{0}))
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		s = must[*Stream](t)(OpenOn(cut.FS(), "/s", OpenOptions{}))
		if next := s.Report().NextSeq; next != 5 {
			t.Errorf("%v: after a power cut right after Open the next number is %d, want 5", mode, next)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
