package producer

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

// resum renews the checksum of a file.
func resum(b []byte) []byte {
	binary.LittleEndian.PutUint32(b[len(b)-4:], crc32.Checksum(b[:len(b)-4], castagnoli))
	return b
}

// TestTableAgainstHistory: over appends, saves, crashes that take the end, and reads of
// what was saved, a batch is appended again only if its records are gone.
func TestTableAgainstHistory(t *testing.T) {
	lost, repeats := 0, 0
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		var history []Entry // what the stream has
		// saved has the batches of the segments that are sealed, and file is its content.
		table, saved, file := new(Table), new(Table), []byte(nil)
		next := uint64(0)
		for range 300 {
			switch id := (ID{byte(r.IntN(5))}); {
			case r.IntN(20) == 0: // a segment up to upto is sealed
				upto := next - min(next, uint64(r.IntN(8)))
				for _, e := range history {
					if e.First < upto {
						saved.Add(e)
					}
				}
				if saved.Changed() {
					file = saved.Encode(ID{}, upto)
					saved.Saved()
				}
			case r.IntN(20) == 0: // a crash takes what is above stop; the journals have the rest
				stop := next - min(next, uint64(r.IntN(6)))
				gone := func(b Batch) bool { return b.End() > stop }
				table = new(Table)
				if file != nil {
					var err error
					if table, err = Decode(file, ID{}); err != nil {
						t.Fatal(err)
					}
				}
				table.Cut(stop, gone)
				table.Replay(history, gone)
				for len(history) > 0 && gone(history[len(history)-1].Batch) {
					history = history[:len(history)-1]
					lost++
				}
				next = stop
				file = table.Encode(ID{}, next)
				table.Saved()
				saved = table.Clone()
			case len(history) > 0 && r.IntN(3) == 0: // a batch is sent again
				e := history[r.IntN(len(history))]
				old, again, _, err := table.Check(Entry{e.ID, Batch{Number: e.Number,
					Count: e.Count, Sum: e.Sum}})
				if err != nil || !again || old != e.Batch {
					t.Fatalf("seed %d: %+v again: %+v, %v, %v", seed, e, old, again, err)
				}
				repeats++
			default:
				newest, _, _ := table.Newest(id)
				e := Entry{id, Batch{Number: newest + 1, First: next,
					Count: 1 + uint64(r.IntN(4)), Sum: r.Uint64()}}
				if _, again, _, err := table.Check(e); again || err != nil {
					t.Fatalf("seed %d: the next batch %+v: %v, %v", seed, e, again, err)
				}
				table.Add(e)
				history = append(history, e)
				next = e.End()
			}
		}
	}
	if lost == 0 || repeats == 0 {
		t.Fatalf("%d batches were lost, %d sent again: too few", lost, repeats)
	}
}

// TestForgotten: who is forgotten is never taken for a new producer, and new ones are
// seldom taken for forgotten.
func TestForgotten(t *testing.T) {
	id := func(i int) (id ID) {
		binary.LittleEndian.PutUint32(id[3:], uint32(i))
		return id
	}
	table := new(Table)
	for i := range 100_000 {
		table.forget(id(i))
	}
	for i := range 100_000 {
		if _, _, _, err := table.Check(Entry{id(i), Batch{Number: 1, Count: 1}}); !errors.Is(err, ErrUnknown) {
			t.Fatalf("producer %d: %v, want ErrUnknown", i, err)
		}
	}
	refused := 0
	for i := range 100_000 {
		if _, _, _, err := table.Check(Entry{id(1_000_000 + i), Batch{Number: 1, Count: 1}}); err != nil {
			refused++
		}
	}
	if refused > 300 {
		t.Errorf("%d of 100,000 new producers are taken for forgotten ones", refused)
	}
}

// TestCutForgets: where all answers that are remembered are of lost records, the newest
// number can't be told: no number is taken, the first neither. A producer of whom nothing is
// left begins again.
func TestCutForgets(t *testing.T) {
	table := new(Table)
	for i := range uint64(WindowMax + 5) {
		table.Add(Entry{ID{1}, Batch{Number: i + 1, First: i, Count: 1}})
	}
	table.Add(Entry{ID{2}, Batch{Number: 1, First: WindowMax + 5, Count: 1}})
	table, err := Decode(table.Encode(ID{}, WindowMax+6), ID{})
	if err != nil {
		t.Fatal(err)
	}
	table.Cut(2, func(b Batch) bool { return b.End() > 2 })
	for _, number := range []uint64{1, 3} {
		if _, _, _, err := table.Check(Entry{ID{1}, Batch{Number: number, Count: 1}}); !errors.Is(err, ErrUnknown) {
			t.Errorf("number %d after a loss beyond the window: %v, want ErrUnknown", number, err)
		}
	}
	if _, again, _, err := table.Check(Entry{ID{2}, Batch{Number: 1, Count: 1}}); again || err != nil {
		t.Errorf("a producer whose only batch is lost: %v, %v", again, err)
	}
}

// TestSaveBelowWindow: a file of what was there up to a segment's end knows the newest
// number below it, and that one's answer, however many answers are remembered.
func TestSaveBelowWindow(t *testing.T) {
	saved, next := new(Table), uint64(0)
	for _, upto := range []uint64{100, 200, WindowMax + 300, 5 * WindowMax} {
		for ; next < upto; next++ {
			saved.Add(Entry{ID{1}, Batch{Number: next + 1, First: next, Count: 1}})
		}
		if !saved.Changed() {
			t.Fatalf("nothing is to be saved below %d", upto)
		}
		after, err := Decode(saved.Encode(ID{}, upto), ID{})
		if err != nil {
			t.Fatal(err)
		}
		if saved.Saved(); saved.Changed() {
			t.Errorf("up to %d: there is something to save after Saved", upto)
		}
		after.Cut(upto, func(b Batch) bool { return b.End() > upto })
		for number, want := range map[uint64]error{upto: nil, upto + 1: nil, upto + 2: ErrGap} {
			if _, again, newest, err := after.Check(Entry{ID{1},
				Batch{Number: number, Count: 1}}); newest != upto || again != (number == upto) ||
				!errors.Is(err, want) {
				t.Errorf("saved up to %d: number %d again: %v, newest %d, %v", upto, number, again, newest, err)
			}
		}
	}
}
