package verify_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A power cut is no corruption. So verify passes before the recovery, beside the next writer, and after that writer.
func TestVerifyPassesAroundEachRecovery(t *testing.T) {
	t.Parallel()
	modes := []stream.Durability{stream.Os, stream.Os, stream.Sealed, stream.Commit}
	for seed := range longtest.Pick(12, 200, 4000) {
		mode := modes[seed%len(modes)]
		t.Run(fmt.Sprint(mode, seed), func(t *testing.T) {
			t.Parallel()
			l := &life{t: t, disk: sim.New(), random: rand.New(rand.NewPCG(uint64(seed), 0))}
			l.run(mode)
		})
	}
}

// A life is a stream's history of appends and power cuts.
type life struct {
	t      *testing.T
	disk   *sim.Disk
	random *rand.Rand
}

func (l *life) run(mode stream.Durability) {
	l.disk.SetBootID([16]byte{1})
	capacity := []int{8, 64, 512}[l.random.IntN(3)]
	s := must(stream.Create("/s", stream.Options{FS: l.disk.FS(), Schema: theFields(), Capacity: capacity,
		Durability: mode}))
	for boot := range byte(4) {
		l.work(s, capacity)
		keep := []float64{0, 0.5, 0.9, 0.99}[l.random.IntN(4)]
		image := l.disk.CutRandom(l.random, keep)
		l.disk.Crash()
		_ = s.Close() // its disk has crashed
		l.disk = image
		l.disk.SetBootID([16]byte{2 + boot})

		l.expectSound("before the recovery")
		s = l.open()
		l.expectSound("after the recovery")
		if l.random.IntN(2) == 0 {
			l.check(s.Close())
			l.expectSound("after the recovered writer has closed")
			s = l.open()
		}
	}
	l.check(s.Close())
}

func (l *life) open() *stream.Stream {
	s := must(stream.Open("/s", stream.OpenOptions{FS: l.disk.FS()}))
	stream.Internal(access.Key{}).AwaitIdle(s)
	return s
}

func (l *life) work(s *stream.Stream, capacity int) {
	for range l.random.IntN(24) {
		switch l.random.IntN(24) {
		case 0:
			l.check(s.Sync())
		case 1:
			l.check(s.Seal())
		case 2:
			must(s.Retain(retention.Policy{KeepRecords: uint64(2 * capacity)}, false))
		default:
			next := int(s.Cursors().Appended)
			_, _, err := s.Append(records(theFields(), next, 1+l.random.IntN(capacity/2)))
			l.check(err)
		}
		stream.Internal(access.Key{}).AwaitIdle(s) // so that a seed has one history
	}
}

func (l *life) expectSound(when string) {
	l.t.Helper()
	if r := must(verify.StreamOn(l.t.Context(), l.disk.FS(), "/s", nil)); !r.OK {
		l.t.Errorf("%s, verify finds %+v", when, r.Problems)
	}
}

func (l *life) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}
