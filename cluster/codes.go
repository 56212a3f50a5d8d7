package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/builtin"
	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
)

// learnUnused proposes new dictionary values so that none gets a code that records hold, as they do
// in a field that had numbers first, or in a stream that lost its dictionary before the cluster adopted it.
// The leader puts placeholders into the command, so nodes of every release apply it alike.
func (n *Node) learnUnused(ctx context.Context, name string, x state.NewTexts,
	propose func(state.NewTexts) ([]uint64, error)) ([]uint64, error) {
	var next uint64
	err := n.Pin(name, [16]byte{}).withDictionary(ctx, func(d *dictionary.Dictionary, _ [16]byte) {
		next = uint64(d.Len(x.Field)) + 1
	})
	if err != nil {
		return nil, err
	}
	held, err := n.heldCodes(ctx, name, x.Field, next)
	if err != nil {
		return nil, err
	}
	if len(held.Held) == 0 {
		return propose(x)
	}
	// Placeholders are positional: no other command may extend the dictionary in between.
	// The empty command waits for earlier ones whose outcome was unknown.
	n.reserving.Lock()
	defer n.reserving.Unlock()
	if _, err := propose(state.NewTexts{Field: x.Field}); err != nil {
		return nil, err
	}
	padded, places, err := n.withPlaceholders(ctx, name, x)
	if err != nil {
		return nil, err
	}
	all, err := propose(state.NewTexts{Field: x.Field, Texts: padded, Details: x.Details})
	if err != nil {
		return nil, err
	}
	numbers := make([]uint64, len(places))
	for i, at := range places {
		numbers[i] = all[at]
	}
	return numbers, nil
}

// withPlaceholders returns the texts of x with a placeholder for each code to skip, and the
// position of each text among them.
func (n *Node) withPlaceholders(ctx context.Context, name string, x state.NewTexts) ([]string, []int, error) {
	d, err := n.Dictionary(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	taken := map[string]bool{}
	for _, text := range d.Texts()[x.Field] {
		taken[text] = true
	}
	var (
		held   codes.Set
		padded []string
		places []int
	)
	for _, text := range x.Texts {
		for !taken[text] {
			next, entry := uint64(len(taken))+1, text
			if !held.Covers(next) {
				if held, err = n.heldCodes(ctx, name, x.Field, next); err != nil {
					return nil, nil, err
				}
			}
			if held.Held[next] {
				entry = metafile.Placeholder(next, func(text string) bool { return taken[text] })
				padded = append(padded, entry)
			}
			taken[entry] = true
		}
		places, padded = append(places, len(padded)), append(padded, text)
	}
	return padded, places, nil
}

// heldCodes searches a stream, or every partition of its set, for codes that records hold.
func (n *Node) heldCodes(ctx context.Context, name, field string, from uint64) (held codes.Set, err error) {
	name, _, _ = partition.SplitName(name)
	first := true
	err = n.each(ctx, name, func(_ *engine, l *listed) error {
		more, err := n.heldIn(ctx, l.name, field, from)
		if first {
			held, first = more, false
		} else if err == nil {
			held.Merge(more)
		}
		return err
	})
	return held, err
}

func (n *Node) heldIn(ctx context.Context, name, field string, from uint64) (codes.Set, error) {
	_, st, err := n.open(ctx, name)
	if err != nil {
		return codes.Set{}, err
	}
	if st, err = st.WithSchema(st.Info().Versions().Newest().Stored); err != nil { // retired fields hold codes, too
		return codes.Set{}, err
	}
	snap, err := st.Snapshot()
	if err != nil {
		return codes.Set{}, err
	}
	held, err := codes.InSnapshot(st.Info(), snap, field, from)
	if err = errors.Join(err, snap.Close()); err != nil {
		return held, fmt.Errorf("%w: field %s of %s: %w", dictionary.ErrUnverified, field, name, err)
	}
	return held, nil
}

// builtInNames returns the entries that must precede the first strings of a field: see package builtin.
func (p Pinned) builtInNames(ctx context.Context, field string, entries []dictionary.Entry) ([]dictionary.Entry, error) {
	var empty *dictionary.Dictionary // has only what is known of this field
	err := p.withDictionary(ctx, func(d *dictionary.Dictionary, id [16]byte) {
		if d.Len(field) > 0 {
			return
		}
		empty = dictionary.New(id)
		if d.Has(field) {
			empty.Declare(field)
		}
	})
	hasStrings := err == nil && empty == nil
	if hasStrings || len(entries) == 0 {
		return nil, nil
	}
	_, l, err := p.n.lookup(ctx, p.name)
	if err != nil {
		return nil, err
	}
	if empty == nil { // the leader has applied the stream's creation only now
		empty = dictionary.New(p.id)
	}
	return builtin.Before(l.versions, empty, field, entries, func() (bool, error) {
		held, err := p.n.heldCodes(ctx, p.name, field, 1)
		return held.Any(), err
	})
}

// Any node may come to lead while a bucket is down, and must then know which codes the records there hold.
// So each keeps its own summary of them.

// summarize adds records that are about to leave this node's disk to the stream's summary. A failure is no reason
// to keep them, least of all on a full disk: completeSummaries makes up for it.
func (e *engine) summarize(st *state.Stream, d state.Dropped) {
	if d.Tier == 0 {
		return
	}
	leaving := []retention.Dropped{{First: d.From, End: d.To}}
	if err := codes.Summarize(e.ctx, e.store.Dir(st.Name), leaving, nil); err != nil {
		e.n.o.Logger.Warn(codes.Unsummarized, "stream", st.Name, "err", err)
	}
}

const (
	// summariesEvery is how often a node completes its summaries, in election timeouts.
	summariesEvery = 4
	// summaryPatience keeps one bucket from delaying the summaries of the others.
	summaryPatience = 10 * time.Second
)

// completeSummaries adds what left the disk without a summary, or before this node had the stream, from the lists
// in the buckets. A complete summary costs no request.
func (e *engine) completeSummaries(failed map[[16]byte]time.Time) {
	if e.n.o.Tier == nil {
		return
	}
	tiered := e.catalog.where(func(l *listed) bool {
		return l.tier.Settings != "" && l.tier.Uploaded > 0 && time.Since(failed[l.id]) > time.Minute
	})
	for _, l := range tiered {
		st := e.store.Stream(l.number)
		if st == nil {
			continue
		}
		ctx, cancel := context.WithTimeout(e.ctx, summaryPatience)
		err := codes.Complete(ctx, st, e.n.tiers.readOptions(st).Remote)
		cancel()
		if err != nil && e.ctx.Err() == nil {
			failed[l.id] = time.Now()
			e.n.o.Logger.Warn(codes.Unsummarized, "stream", l.name, "err", err)
		}
	}
}
