package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/friend"
	"example.com/ledger/stream"
)

var decodeTexts = friend.Take[func(path string, b []byte,
	id [16]byte) (*dictionary.Dictionary, error)]("dictionary.Decode")

// Dictionary returns what numbers in a stream's records stand for, by what this node has applied of
// the log: a copy, which doesn't grow with the stream's. Errors: stream.ErrNotFound, ctx's.
func (n *Node) Dictionary(ctx context.Context, name string) (*dictionary.Dictionary, error) {
	return n.Pin(name, [16]byte{}).dictionary(ctx)
}

func (p Pinned) dictionary(ctx context.Context) (*dictionary.Dictionary, error) {
	var content []byte
	var id [16]byte
	err := p.look(ctx, func(st *state.Stream) error {
		content, id = st.Dictionary(), st.StreamID()
		return nil
	})
	if err != nil {
		return nil, err
	}
	return decodeTexts(dictionary.File, content, id)
}

// Learn returns the numbers of texts in a field of a stream, and gives the next ones to those that
// have none: all of them or, with an error, none. The numbers are in the log then, for good and on all
// nodes, and a record may hold them. Where all texts have numbers any node answers. See package
// dictionary, whose file each node keeps next to the stream.
//
// Errors: ErrNotLeader, ErrBusy, ErrUnknown, after which it may be called again; stream.ErrNotFound;
// dictionary.ErrClosed; ErrLevel in a cluster of an older release; stream.ErrOption for what can't be a text of
// the field, and for a dictionary of more than 16 MiB.
func (n *Node) Learn(ctx context.Context, name, field string, texts ...string) (numbers []uint64, err error) {
	return n.Pin(name, [16]byte{}).Learn(ctx, field, texts...)
}

// Learn is Node.Learn for this stream only.
func (p Pinned) Learn(ctx context.Context, field string, texts ...string) (numbers []uint64, err error) {
	n, name := p.n, p.name
	d, err := p.dictionary(ctx)
	if err != nil && !errors.Is(err, stream.ErrNotFound) { // a leader may have yet to apply its creation
		return nil, err
	}
	x := state.NewTexts{Field: field, Texts: make([]string, len(texts))}
	numbers = make([]uint64, len(texts))
	known := d != nil
	for i, text := range texts {
		if !utf8.ValidString(text) { // JSON would merge different strings into one
			return nil, fmt.Errorf("%w: %s: %.80q is not valid UTF-8", stream.ErrOption, field, text)
		}
		ok := false
		if d != nil {
			numbers[i], ok = d.Number(field, text)
		}
		if x.Texts[i], _ = dictionary.Composed(text); ok {
			x.Texts[i] = d.Entry(field, numbers[i]).Text // as it is kept
		}
		known = known && ok
	}
	if known {
		return numbers, nil
	}
	e, l, err := n.find(ctx, name)
	if err == nil {
		err = errors.Join(p.check(l.id), n.room())
	}
	if err == nil && n.level.Load() < state.LevelTexts {
		err = fmt.Errorf("%w: new texts need level %d: "+
			"ledgerctl cluster upgrade raises it when all nodes run this release",
			ErrLevel, state.LevelTexts)
	}
	if err != nil {
		return nil, err
	}
	return n.learnUnused(ctx, name, x, func(x state.NewTexts) ([]uint64, error) {
		return n.proposeTexts(ctx, e, l, name, x)
	})
}

// proposeTexts puts one Learn command through the log.
func (n *Node) proposeTexts(ctx context.Context, e *engine, l *listed, name string,
	x state.NewTexts) (numbers []uint64, err error) {
	c := command.Command{Kind: command.Learn, Stream: l.number}
	if c.Body, err = json.Marshal(x); err != nil {
		return nil, err
	}
	o, err := n.execute(ctx, e, name, c)
	if errors.Is(err, state.ErrTexts) {
		err = fmt.Errorf("%w: %w", stream.ErrOption, err)
	}
	return o.Numbers, err
}
