package sim

import (
	"math"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"example.com/ledger/internal/testkit/longtest"
)

// A question is an append of a batch, perhaps at a record's number only, or a read of how many
// records there are.
type question struct {
	stream   uint32
	read     bool
	size, at uint64
	must     bool
}

// An answer is what a client heard.
type answer struct {
	first   uint64 // of the batch; of a read: the number of records
	refused bool   // the next record's number was first, and not that asked for
	unknown bool   // it heard nothing until the end
}

// record keeps a batch with its answer. It took effect between its first try and now.
func (w *world) record(c *client, a answer) {
	w.calls = append(w.calls, porcupine.Operation{ClientId: int(c.id), Call: c.began, Return: w.now, Output: a,
		Input: question{stream: c.stream, size: c.size, at: c.at, must: c.must}})
	c.began = -1
}

func (w *world) recordRead(c *call, records uint64) {
	w.calls = append(w.calls, porcupine.Operation{ClientId: int(c.client.id), Call: c.begun, Return: w.now,
		Input: question{stream: c.client.stream, read: true}, Output: answer{first: records}})
}

// streams is what one machine without faults would answer. The state is the next record's number.
var streams = porcupine.NondeterministicModel{
	Partition: func(calls []porcupine.Operation) [][]porcupine.Operation {
		parts := make([][]porcupine.Operation, 2)
		for _, c := range calls {
			i := c.Input.(question).stream - 1
			parts[i] = append(parts[i], c)
		}
		return parts
	},
	Init: func() []any { return []any{uint64(0)} },
	Step: func(state, input, output any) []any {
		next, q, a := state.(uint64), input.(question), output.(answer)
		does := !q.must || q.at == next
		switch {
		case a.unknown && does:
			return []any{next, next + q.size}
		case a.unknown:
			return []any{next}
		case a.first != next, !q.read && a.refused == does:
			return nil
		case q.read || a.refused:
			return []any{next}
		}
		return []any{next + q.size}
	},
}

// TestLinearizable: what clients hear, of appends anywhere, of appends at a number and of reads,
// is what one machine could have answered in some order that agrees with the clock.
func TestLinearizable(t *testing.T) {
	longtest.Sequential(t)
	calls, refused := 0, 0
	for seed := *first; seed < *first+uint64(max(12, *runs/10)); seed++ {
		w := newWorld(t, seed, noBug)
		if _, story := w.history(t); story != "" {
			t.Fatal(story)
		}
		for _, c := range w.clients { // a batch that is still under way may be there, or come
			if c.began >= 0 {
				began := c.began
				w.record(c, answer{unknown: true})
				w.calls[len(w.calls)-1].Call, w.calls[len(w.calls)-1].Return = began, math.MaxInt64
			}
		}
		for _, c := range w.calls {
			calls++
			if c.Output.(answer).refused {
				refused++
			}
		}
		if got := porcupine.CheckOperationsTimeout(streams.ToModel(), w.calls, time.Minute); got != porcupine.Ok {
			t.Errorf("seed %d: %d calls: %s", seed, len(w.calls), got)
		}
	}
	if calls < 500 || refused == 0 {
		t.Errorf("only %d calls, %d of them refused", calls, refused)
	}
	t.Logf("%d calls, %d of them refused", calls, refused)
}
