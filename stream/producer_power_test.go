package stream

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"math/rand/v2"
	"strings"
	"syscall"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
)

// TestAppendOncePowerLoss: after a power loss that may take any part of what wasn't synced,
// a producer sends what it has on from its newest number, and a part of a batch is never
// there: neither alone nor next to the same records again.
func TestAppendOncePowerLoss(t *testing.T) {
	sch := small(t)
	const capacity = 20
	size := func(number uint64) int { return 1 + int(number*7)%(2*capacity) }
	for _, mode := range modes {
		for seed := range uint64(8) {
			rng := rand.New(rand.NewPCG(seed, 8))
			d := sim.New()
			s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: capacity, Durability: mode}))
			number := uint64(0)
			for round := range 5 {
				for range 1 + rng.IntN(12) {
					number++
					if _, _, err := s.AppendOnce(ProducerID{9}, number, recs(sch, int(number), size(number))); err != nil {
						t.Fatal(err)
					}
				}
				d.Crash()
				_ = s.Close() // of a dead process
				d = d.CutRandom(rng, rng.Float64())
				s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
				newest := uint64(0)
				if at, err := s.Producer(ProducerID{9}); err == nil {
					newest = at.Newest
				} else if !errors.Is(err, ErrProducerUnknown) {
					t.Fatal(err)
				}
				for again := newest + 1; again <= number; again++ {
					if _, _, err := s.AppendOnce(ProducerID{9}, again, recs(sch, int(again), size(again))); err != nil {
						t.Fatalf("%v, seed %d, round %d: batch %d of %d, after %d: %v", mode, seed, round,
							again, number, newest, err)
					}
				}
				snap := must[*Snapshot](t)(s.Snapshot())
				var rows []byte
				w := sch.Width()
				for b, err := range snap.Range(snap.First(), snap.End()) {
					if _, gone := errors.AsType[*DroppedError](err); gone {
						continue // an Os stream's file that the power loss took
					}
					if err == nil {
						rows, err = b.Rows(rows)
					}
					if err != nil {
						t.Fatal(err)
					}
				}
				snap.Close()
				for last := uint64(0); len(rows) > 0; {
					got := uint64(binary.LittleEndian.Uint32(rows[16:]))
					if got <= last || got > number {
						t.Fatalf("%v, seed %d, round %d: batch %d comes after %d", mode, seed, round, got, last)
					}
					for i := range size(got) {
						if len(rows) < w || uint64(binary.LittleEndian.Uint32(rows[16:])) != got || rows[20] != byte(i) {
							t.Fatalf("%v, seed %d, round %d: of batch %d there are %d records of %d", mode,
								seed, round, got, i, size(got))
						}
						rows = rows[w:]
					}
					last = got
				}
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestProducersNotRead: where the file of producers can't be read, a batch that is sent again
// is never appended: either Open fails, and finds all there later, or it is refused.
func TestProducersNotRead(t *testing.T) {
	sch := small(t)
	for name, why := range map[string]error{"limit": syscall.EMFILE, "forbidden": syscall.EACCES, "sector": syscall.EIO} {
		d := sim.New()
		s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 10}))
		for number := range uint64(50) {
			if _, _, err := s.AppendOnce(ProducerID{1}, number+1, recs(sch, int(number), 2)); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(s.Seal(), s.Close()); err != nil {
			t.Fatal(err)
		}
		d.SetHook(func(op sim.Op) error {
			if op.Kind == sim.OpOpen && strings.HasSuffix(op.Path, metafile.ProducersFile) {
				return &fs.PathError{Op: "open", Path: op.Path, Err: why}
			}
			return nil
		})
		s, err := OpenOn(d.FS(), "/s", OpenOptions{})
		if damage := why == syscall.EIO; damage != (err == nil) || !damage && !errors.Is(err, why) {
			t.Fatalf("%s: Open: %v", name, err)
		}
		d.SetHook(nil)
		if err != nil {
			s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		}
		_, _, again := s.AppendOnce(ProducerID{1}, 1, recs(sch, 0, 2))
		if s.Cursors().Appended != 100 || err != nil && again != nil ||
			err == nil && !errors.Is(again, ErrProducerUnknown) && !errors.Is(again, ErrProducerWindow) {
			t.Errorf("%s: a batch again: %v; the stream ends at %d", name, again, s.Cursors().Appended)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
