package cluster

import (
	"context"
	"fmt"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Pinned identifies a stream by name and ID. If the stream is removed and its name is used again,
// operations fail with stream.ErrStreamChanged and leave the new stream untouched. For appends, see
// AppendOptions.Stream. A Pinned is safe for concurrent use.
type Pinned struct {
	n      *Node
	name   string
	id     [16]byte
	schema *schema.Schema // see WithSchema
}

// Pin returns the stream with that name and ID. The zero ID stands for whichever stream has the name
// when an operation starts.
func (n *Node) Pin(name string, id [16]byte) Pinned { return Pinned{n: n, name: name, id: id} }

// Consumer is Node.Consumer for this stream only, and for a program that has heard of the consumer before, through
// another node perhaps, when Moves was as given. Unless term is 0, its changes take effect in that term or not at all.
func (p Pinned) Consumer(name string, moves, term uint64) *Consumer {
	return &Consumer{n: p.n, stream: p.name, id: p.id, name: name, moves: moves, term: term}
}

// check compares the ID of the stream that has the name now.
func (p Pinned) check(id [16]byte) error { return checkID(p.name, p.id, id) }

// checkID returns stream.ErrStreamChanged if a stream has another ID than want, unless that is zero.
func checkID(name string, want, id [16]byte) error {
	if want != [16]byte{} && want != id {
		return fmt.Errorf("%w: %s has ID %x, expected %x", stream.ErrStreamChanged, name, id, want)
	}
	return nil
}

// checkShared is check for dictionary operations, which also accept the ID of the stream's set.
func (p Pinned) checkShared(id, set [16]byte) error {
	if p.id == set {
		return nil
	}
	return p.check(id)
}

// look calls f with the stream's replicated state, as far as this node has applied the log.
func (p Pinned) look(ctx context.Context, f func(*state.Stream) error) error {
	return p.n.look(ctx, func(s *state.State) error {
		st := s.Stream(p.name)
		if st == nil {
			return missing(p.name, s.Lookup(p.name) != nil)
		}
		if err := p.check(st.StreamID()); err != nil {
			return err
		}
		return f(st)
	})
}
