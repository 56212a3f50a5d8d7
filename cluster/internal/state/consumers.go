package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/format/metafile"
)

// ErrBelow: a consumer commits forward only.
var ErrBelow = errors.New("state: the consumer is already past that position")

// ErrGone: somebody has removed the consumer since the program heard of it.
var ErrGone = errors.New("state: the consumer was removed")

// ErrMoved: somebody has set the consumer's position since then.
var ErrMoved = errors.New("state: the consumer's position was changed by another client")

// ErrHeld: records that a consumer holds aren't dropped.
var ErrHeld = errors.New("state: a consumer holds these records")

// A Consumer is a named reader's position in a stream.
type Consumer struct {
	Name     string `json:"name"`
	Position uint64 `json:"position"`          // the next number that it reads
	Lineage  uint64 `json:"lineage,omitempty"` // that the position is of
	Hold     uint64 `json:"hold,omitempty"`    // retention keeps what is unread, at most so many records
	Moves    uint64 `json:"moves,omitempty"`   // how often the position was set, not committed
	At       int64  `json:"at"`                // of the last change, Unix nanoseconds

	// Horizon is that of stream.Position. It needs no format level: no outcome and no record depends on it,
	// so a node that ignores it stays in step with the others.
	Horizon uint64 `json:"horizon,omitempty"`
}

// What a ConsumerChange does. They are in the log.
const (
	ConsumerCommit = "commit" // forward to Value
	ConsumerReset  = "reset"  // to Value
	ConsumerHold   = "hold"   // Value records at most
	ConsumerRemove = "remove"
)

// A ConsumerChange is the body of command.Consumer.
type ConsumerChange struct {
	Name    string `json:"name"`
	Do      string `json:"do"`
	Value   uint64 `json:"value,omitempty"`
	Lineage uint64 `json:"lineage,omitempty"` // of the stream, at the leader
	Horizon uint64 `json:"horizon,omitempty"` // of a commit

	// Moves is what the consumer had when the program last heard of it; nil if it hasn't, or
	// wants a change whatever became of the consumer.
	Moves *uint64 `json:"moves,omitempty"`
}

// FindConsumer returns a consumer, and whether it is there; one that isn't is at 0.
func (s *Stream) FindConsumer(name string) (c Consumer, found bool) {
	if i, ok := s.findConsumer(name); ok {
		return s.Consumers[i], true
	}
	return Consumer{Name: name}, false
}

func (s *Stream) findConsumer(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Consumers, name,
		func(c Consumer, name string) int { return strings.Compare(c.Name, name) })
}

// Kept returns the number from which on no record may be dropped: a consumer holds it or, with unread,
// has yet to read it.
func (s *Stream) Kept(unread bool) (from uint64) {
	from = s.Next
	for _, c := range s.Consumers {
		if unread {
			from = min(from, c.Position)
		}
		if c.Hold > 0 {
			from = min(from, max(c.Position, s.Next-min(s.Next, c.Hold)))
		}
	}
	return from
}

// refuse returns why a program that has heard of a consumer doesn't change it.
func (x ConsumerChange) refuse(c Consumer, found bool) error {
	switch {
	case x.Moves == nil || x.Do == ConsumerReset:
		return nil
	case !found:
		return fmt.Errorf("%w: %s", ErrGone, x.Name)
	case x.Do == ConsumerCommit && c.Moves > *x.Moves:
		return fmt.Errorf("%w: consumer %s is at %d now", ErrMoved, x.Name, c.Position)
	}
	return nil
}

// consume changes a consumer. The outcome's First is where it is then, and Moves how often its
// position was set.
func (s *Stream) consume(clock int64, body []byte) Outcome {
	var x ConsumerChange
	err := json.Unmarshal(body, &x)
	if err == nil {
		err = metafile.CheckName(x.Name)
	}
	if err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	i, ok := s.findConsumer(x.Name)
	s.Consumers = slices.Clone(s.Consumers) // others may hold the old ones
	if x.Do == ConsumerRemove {
		if ok {
			s.Consumers = slices.Delete(s.Consumers, i, i+1)
		}
		return Outcome{}
	}
	c, _ := s.FindConsumer(x.Name)
	if err := x.refuse(c, ok); err != nil {
		return Outcome{First: c.Position, Err: err}
	}
	switch x.Do {
	case ConsumerCommit:
		if c.Lineage == x.Lineage && x.Value < c.Position {
			return Outcome{First: c.Position, Err: fmt.Errorf("%w: consumer %s is at %d", ErrBelow, c.Name, c.Position)}
		}
		c.Position, c.Lineage = x.Value, x.Lineage
		c.Horizon = metafile.LowerHorizon(c.Horizon, x.Horizon)
	case ConsumerReset:
		c.Position, c.Lineage, c.Moves = x.Value, x.Lineage, c.Moves+1
		c.Horizon = 0
	case ConsumerHold:
		c.Hold = x.Value
	default:
		return Outcome{Err: fmt.Errorf("%w: consumer's change %q", command.ErrMalformed, x.Do)}
	}
	if c.At = clock; !ok {
		s.Consumers = slices.Insert(s.Consumers, i, c)
	}
	s.Consumers[i] = c
	return Outcome{First: c.Position, Moves: c.Moves}
}
