package stream

import (
	"errors"
	"math"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// TestAppendTime: the engine's times never decrease, whatever the clock does, and over
// every way in which a stream can end and be opened again, with and without records left.
func TestAppendTime(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for _, mode := range modes {
		d := sim.New()
		var clock atomic.Int64
		clock.Store(1_800_000_000e9)
		highest := clock.Load()
		o := OpenOptions{Now: func() time.Time { return time.Unix(0, clock.Load()) }}
		s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: small(t), Capacity: 8,
			Durability: mode, AppendTime: true, Now: o.Now}))
		newest, next := int64(math.MinInt64), uint64(0)
		for range 400 {
			highest = max(highest, clock.Add(int64(random.IntN(3000)-1000)*1e6))
			switch random.IntN(40) {
			case 0:
				if err := s.Seal(); err != nil {
					t.Fatal(err)
				}
			case 1, 2:
				if err := s.Seal(); err != nil {
					t.Fatal(err)
				}
				must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: math.MaxInt64}, false))
				if random.IntN(2) == 0 {
					clock.Add(-1e9)
				}
				fallthrough
			case 3:
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = must[*Stream](t)(openOn(d.FS(), "/s", o))
			case 4:
				d.Crash()
				_ = s.Close() // of a dead process
				d = d.Kill()
				s = must[*Stream](t)(openOn(d.FS(), "/s", o))
			}
			b := recs(s.schema, 1, 1+random.IntN(11))
			first, end, err := s.Append(b)
			if err != nil || uint64(first) != next {
				t.Fatalf("%v: Append = [%d, %d), %v; the next is %d", mode, first, end, err, next)
			}
			next = uint64(end)
			for i := range len(b) / s.width {
				got := schema.Time(b[i*s.width:])
				if got < newest || got < clock.Load() || got > highest {
					t.Fatalf("%v: record %d has time %d: the clock is at %d and was at %d, and the one before had %d",
						mode, int(first)+i, got, clock.Load(), highest, newest)
				}
				newest = got
			}
		}
		snap := must[*Snapshot](t)(s.Snapshot())
		if b := all(t, snap); schema.Time(b[len(b)-s.width:]) != newest {
			t.Errorf("%v: the newest record is read with time %d, not %d", mode,
				schema.Time(b[len(b)-s.width:]), newest)
		}
		_ = snap.Close()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestAppendTimeOnce: a numbered batch that is sent again with another time gets the
// first answer, as ts isn't the producer's; other records don't.
func TestAppendTimeOnce(t *testing.T) {
	for _, u := range []schema.Unit{schema.Nanosecond, schema.Microsecond, schema.Millisecond} {
		sch := must[*schema.Schema](t)(small(t).WithUnit(u))
		d := sim.New()
		now := time.Unix(1_800_000_000, 123456789)
		s := must[*Stream](t)(createOn(d.FS(), "/s", Options{Schema: sch, Capacity: 64,
			AppendTime: true, Now: func() time.Time { return now }}))
		b := recs(sch, 1, 2)
		for i := range 3 {
			schema.PutTime(b, int64(i))
			if first, end, err := s.AppendOnce(ProducerID{1}, 1, b); first != 0 || end != 2 || err != nil {
				t.Fatalf("%v: AppendOnce = [%d, %d), %v", u, first, end, err)
			}
		}
		if _, _, err := s.AppendOnce(ProducerID{1}, 1, recs(sch, 2, 2)); !errors.Is(err, ErrProducer) {
			t.Errorf("%v: other records under the same number: %v", u, err)
		}
		snap := must[*Snapshot](t)(s.Snapshot())
		got, want := schema.Time(all(t, snap)), 1_800_000_000*u.PerSecond()+123456789/(1e9/u.PerSecond())
		if got != want {
			t.Errorf("ts = %d, want %d %v", got, want, u)
		}
		_ = snap.Close()
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
