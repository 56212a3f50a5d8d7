package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Dictionary returns what numbers in a stream's records stand for, by what this node has applied of
// the log: a copy, which doesn't grow with the stream's. Errors: stream.ErrNotFound, ctx's.
func (n *Node) Dictionary(ctx context.Context, name string) (own *dictionary.Dictionary, err error) {
	err = n.Pin(name, [16]byte{}).withDictionary(ctx, func(d *dictionary.Dictionary, id [16]byte) {
		own = d.Clone()
		own.SetStream(id)
	})
	return own, err
}

// withDictionary calls f, between two entries of the log, with the state's own dictionary and the stream's ID.
func (p Pinned) withDictionary(ctx context.Context, f func(*dictionary.Dictionary, [16]byte)) error {
	return p.n.look(ctx, func(s *state.State) error {
		st := s.Lookup(p.name)
		if st == nil {
			return missing(p.name, false)
		}
		if err := p.checkShared(st.StreamID(), setID(st)); err != nil {
			return err
		}
		d, err := st.Dictionary()
		if err == nil {
			f(d.WithVersions(st.Schemas), st.StreamID())
		}
		return err
	})
}

// Learn returns the numbers of texts in a field of a stream, and gives the next ones to those that
// have none: all of them or, with an error, none. The numbers are in the log then, for good and on all
// nodes, and a record may hold them. Where all texts have numbers any node answers. See package
// dictionary, whose file each node keeps next to the stream. The partitions of a set share one dictionary.
//
// Errors: ErrNotLeader, ErrBusy, ErrUnknown, after which it may be called again; stream.ErrNotFound;
// dictionary.ErrClosed; ErrLevel at a low format level; stream.ErrOption for what can't be a text of
// the field, and for a dictionary of more than 16 MiB.
func (p Pinned) Learn(ctx context.Context, field string, texts ...string) (numbers []uint64, err error) {
	entries := make([]dictionary.Entry, len(texts))
	for i, text := range texts {
		entries[i].Text = text
	}
	return p.Intern(ctx, field, entries)
}

// Intern is Learn that also widens the PxScale and QtyScale of each entry and sets its Tick, on all
// nodes. A tick that differs from the stored one fails with stream.ErrOption and changes nothing.
// Below format level 4, scales are ignored and a new tick fails with ErrLevel.
// Without entries, it declares that the field holds strings, which fails with ErrLevel below level 10.
func (p Pinned) Intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	first, err := p.builtInNames(ctx, field, entries)
	if err != nil {
		return nil, err
	}
	numbers, err := p.intern(ctx, field, append(first, entries...))
	if err != nil {
		return nil, err
	}
	return numbers[len(first):], nil
}

func (p Pinned) intern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	n, name := p.n, p.name
	var x state.NewTexts
	var numbers []uint64
	var invalid error
	err := p.withDictionary(ctx, func(d *dictionary.Dictionary, _ [16]byte) {
		x, numbers, invalid = compareEntries(d, field, entries)
	})
	found := err == nil
	if errors.Is(err, stream.ErrNotFound) { // a leader may have yet to apply its creation
		x, numbers, err = compareEntries(dictionary.New(p.id), field, entries)
	}
	if err != nil {
		return nil, err
	}
	if invalid != nil {
		return nil, invalid
	}
	known := found && !slices.Contains(numbers, 0)
	if known && len(x.Details) == 0 && !x.Declare {
		return numbers, nil
	}
	e, l, err := n.lookup(ctx, name)
	if err == nil {
		err = errors.Join(p.checkShared(l.id, l.set), n.room())
	}
	if err == nil {
		x.Details, err = n.usableDetails(ctx, l.versions, x.Details)
	}
	if err != nil {
		return nil, err
	}
	if known && len(x.Details) == 0 && !x.Declare {
		return numbers, nil
	}
	if err := n.requireLevel(ctx, state.LevelTexts, "new texts"); err != nil {
		return nil, err
	}
	if x.Declare {
		if err := n.requireLevel(ctx, state.LevelCompressed, "declared string fields"); err != nil {
			return nil, err
		}
	}
	if known { // no new code, so stored records need no search
		return n.proposeTexts(ctx, e, l, name, x)
	}
	return n.learnUnused(ctx, name, x, func(x state.NewTexts) ([]uint64, error) {
		return n.proposeTexts(ctx, e, l, name, x)
	})
}

// compareEntries returns the command that brings entries into d, and their codes in d: 0 for a new string.
func compareEntries(d *dictionary.Dictionary, field string,
	entries []dictionary.Entry) (state.NewTexts, []uint64, error) {
	x := state.NewTexts{Field: field, Texts: make([]string, len(entries))}
	// A declaration is repeated, because an earlier release may have logged one that only some nodes applied.
	x.Declare = len(entries) == 0 && d.Len(field) == 0
	numbers := make([]uint64, len(entries))
	for i, e := range entries {
		if !utf8.ValidString(e.Text) { // JSON would merge different strings into one
			return x, nil, fmt.Errorf("%w: %s: %.80q is not valid UTF-8", stream.ErrOption, field, e.Text)
		}
		var old dictionary.Entry
		if number, ok := d.Number(field, e.Text); ok {
			numbers[i], old = number, d.Entry(field, number)
		} else {
			old.Text, _ = dictionary.Composed(e.Text)
		}
		x.Texts[i], e.Text = old.Text, old.Text
		if e.Tick == old.Tick {
			e.Tick = ""
		}
		if e.PxScale > old.PxScale || e.QtyScale > old.QtyScale || e.Tick != "" {
			x.Details = append(x.Details, e)
		}
	}
	return x, numbers, nil
}

// usableDetails validates new ticks, and returns the details that the cluster's level can store.
func (n *Node) usableDetails(ctx context.Context, h *schema.History,
	details []dictionary.Entry) ([]dictionary.Entry, error) {
	if len(details) == 0 {
		return nil, nil
	}
	ticks := false
	s := h.Newest().Stored
	px, priced := h.Index(s, dictionary.PriceField)
	for _, e := range details {
		if ticks = ticks || e.Tick != ""; e.Tick == "" || !priced {
			continue
		}
		if tick, err := s.Field(px).ParseValue(e.Tick); err != nil || tick <= 0 {
			return nil, fmt.Errorf("%w: tick %.80q of %s is not a positive price", stream.ErrOption, e.Tick, e.Text)
		}
	}
	err := n.requireLevel(ctx, state.LevelSets, "ticks")
	if errors.Is(err, ErrLevel) && !ticks {
		return nil, nil
	}
	return details, err
}

// proposeTexts puts one Learn or Intern command through the log.
func (n *Node) proposeTexts(ctx context.Context, e *engine, l *listed, name string,
	x state.NewTexts) (numbers []uint64, err error) {
	c := command.Command{Kind: command.Learn, Stream: l.number}
	if len(x.Details) > 0 {
		c.Kind = command.Intern
	}
	o, err := e.executeJSON(ctx, name, c, x)
	if errors.Is(err, state.ErrTexts) {
		err = dictstore.Refusal(err)
	}
	return o.Numbers, err
}
