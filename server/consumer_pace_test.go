package server

import (
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A record arrives each millisecond, and a commit takes five. Only the reader that commits each step is paced.
func TestOnlyASlowConsumerIsPaced(t *testing.T) {
	const records = 300
	for _, commitEvery := range []int{1, 10, records + 1} {
		synctest.Test(t, func(t *testing.T) {
			o, id, began := &opened{}, [16]byte{1}, time.Now()
			c := &conn{handles: map[uint32]*opened{1: o}}
			at := func(seq stream.Seq) store.Cursor {
				return store.Cursor{{Next: stream.Position{Stream: id, Seq: seq}, End: seq}}
			}
			scan := func(yield func(store.Records, error) bool) {
				for next := stream.Seq(0); next < records; {
					time.Sleep(time.Millisecond)
					next = stream.Seq(time.Since(began) / time.Millisecond)
					yield(store.Records{Cursor: at(next)}, nil)
				}
			}
			o.pace.noteCommit(id, 0)
			sent := make(chan stream.Seq, records)
			go func() {
				defer close(sent)
				for step := range c.paced(t.Context(), at(0), scan) {
					sent <- step.Cursor[0].End
				}
			}()
			steps := 0
			for next := range sent {
				if steps++; steps%commitEvery == 0 {
					time.Sleep(5 * time.Millisecond)
					o.pace.noteCommit(id, next)
				}
			}
			lag := time.Since(began) - records*time.Millisecond
			if paced := steps < records; paced != (commitEvery == 1) || lag > 20*time.Millisecond {
				t.Errorf("with a commit for %d steps: %d steps, and a lag of %v", commitEvery, steps, lag)
			}
		})
	}
}
