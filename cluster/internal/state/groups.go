package state

import (
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
)

// ErrNotWhole means that a group was not appended, because some batch of it is a duplicate or would be refused. The
// leader then proposes the batches one by one, so that the rules for a batch stand in one place.
var ErrNotWhole = errors.New("state: the group cannot be appended as a whole")

// appendGroup appends all batches of a group, which have so many records in the version sent, or none.
func (s *Stream) appendGroup(c command.Command, sent *schema.Schema, records uint64, level uint32) Outcome {
	entries := make([]producer.Entry, c.Group.Len())
	next := s.Next
	for i := range entries {
		count, sum := c.Group.Batch(i)
		if count == 0 {
			return Outcome{Err: fmt.Errorf("%w: batch %d of a group is empty", ErrBatch, i)}
		}
		entries[i].ID = c.Producer
		entries[i].Batch = producer.Batch{Number: c.Number + uint64(i), First: next, Count: uint64(count), Sum: sum}
		next += uint64(count)
	}
	if next-s.Next != records {
		return Outcome{Err: fmt.Errorf("%w: a group lists %d records of %d", ErrBatch, next-s.Next, records)}
	}
	if c.Number <= 1 || c.HasAt { // a first batch may evict another producer
		return Outcome{Err: ErrNotWhole}
	}
	if _, again, _, err := s.checkProducer(c, entries[0]); again || err != nil {
		return Outcome{Err: ErrNotWhole}
	}
	if s.checkRouting(c, sent) != nil {
		return Outcome{Err: ErrNotWhole}
	}
	if level >= LevelWindows && producer.Widens(len(entries), s.Capacity) {
		s.Wide = s.producers.Widen(c.Producer)
	}
	s.producers.AddAll(entries)
	s.Next = next
	o := Outcome{First: entries[0].First, End: next, Remembered: s.producers.LastingWindow()}
	if slices.Contains(s.Wide, producer.ID(c.Producer)) {
		o.Remembered = producer.WideWindow
	}
	return o
}
