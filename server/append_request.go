package server

import (
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

// A request is an Append or an AppendGroup that waits for its turn. Both become batches of the writer, and differ
// again only in the form of their answer.
type request struct {
	id      uint64
	body    *buffer                // of the frame: freed when the records are with the engine
	m       protocol.AppendRecords // of an AppendGroup, with all its records and its first number
	counts  []uint32               // of an AppendGroup's batches; nil for an Append
	came    time.Time
	arrival *sync.WaitGroup // counts it until it has an outcome
	err     error           // it is refused in its turn, so that answers are in order

	from, to int // its batches, among those that are processed together
}

func isAppend(h protocol.Header) bool {
	return h.Type == protocol.TypeAppend || h.Type == protocol.TypeAppendGroup
}

func (r *request) decode(h protocol.Header) error {
	if h.Type == protocol.TypeAppend {
		return protocol.Decode(h, r.body.bytes, &r.m)
	}
	var g protocol.AppendGroup
	if err := protocol.Decode(h, r.body.bytes, &g); err != nil {
		return err
	}
	r.m = protocol.AppendRecords{Handle: g.Handle, Number: g.Number, Want: protocol.AnySeq, Chain: g.Chain, Rows: g.Rows}
	r.counts = g.Counts
	for _, count := range g.Counts {
		r.m.Count += count
	}
	return nil
}

func (r *request) batchCount() int { return max(1, len(r.counts)) }

// addBatches appends the request's batches, none of which waits for the disk.
func (r *request) addBatches(batches []host.Batch, id stream.ProducerID) []host.Batch {
	b := host.Batch{Rows: r.m.Rows, Count: r.m.Count, Options: stream.AppendOptions{Number: r.m.Number, Async: true}}
	if r.m.Number > 0 {
		b.Options.Producer = id
	}
	if r.m.Want != protocol.AnySeq {
		b.Options.At = (*stream.Seq)(&r.m.Want)
	}
	r.from, r.to = len(batches), len(batches)+r.batchCount()
	if r.counts == nil {
		return append(batches, b)
	}
	rows, width := r.m.Rows, len(r.m.Rows)/int(r.m.Count) // the writer compares that with the stream's
	batches = slices.Grow(batches, len(r.counts))[:r.to]
	for i, count := range r.counts {
		size := int(count) * width
		next := &batches[r.from+i]
		*next = b // changing b itself would stall each copy
		next.Rows, next.Count = rows[:size:size], count
		next.Options.Number += uint64(i)
		rows = rows[size:]
	}
	return batches
}

// answer returns the response for the outcomes of the request's batches.
func (r *request) answer(batches []host.Batch, durable stream.Seq, remembered int) protocol.Message {
	if r.counts != nil {
		return &protocol.AppendedGroup{Durable: uint64(durable), Remembered: uint32(remembered),
			Outcomes: outcomesOf(batches)}
	}
	b := &batches[0]
	if b.Err != nil {
		return protocol.NewError(b.Err)
	}
	return &protocol.Appended{First: uint64(b.Appended.First), Durable: uint64(durable), Count: b.Count,
		Repeated: b.Appended.Repeated}
}

// outcomesOf returns one outcome for each stretch of batches that fared alike.
func outcomesOf(batches []host.Batch) (outcomes []protocol.Outcome) {
	for i := range batches {
		b := &batches[i]
		next := protocol.Outcome{Batches: 1, First: uint64(b.Appended.First), Repeated: b.Appended.Repeated}
		if b.Err != nil {
			next = protocol.Outcome{Batches: 1, Error: protocol.NewError(b.Err)}
		}
		if i > 0 && continues(&outcomes[len(outcomes)-1], uint64(batches[i-1].Appended.End), &next) {
			outcomes[len(outcomes)-1].Batches++
			continue
		}
		outcomes = append(outcomes, next)
	}
	return outcomes
}

// continues reports whether an outcome, whose records reach to end, can cover the next one too.
func continues(last *protocol.Outcome, end uint64, next *protocol.Outcome) bool {
	if last.Error != nil && next.Error != nil {
		return *last.Error == *next.Error
	}
	return last.Error == nil && next.Error == nil && next.First == end && next.Repeated == last.Repeated
}
