package report

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	seqs "example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// Before a drop, each kept query runs from its newest checkpoint up to a new cut: see kept_cut.go. The query sees all
// stored records:
//
//	due for the drop | cut  retained                        end
//	fill A, fill B   |      late fill, bust of A, fill C    |
//
// So the checkpoint has the late fill and the bust. Only what arrives after the drop can concern a dropped record.

// Kept returns the operations on the kept state that no query has.
//
// Not public: the engine alone may store a state, and a user keeps a query with the argument keep.
func (internalAPI) Kept() keptAPI { return keptAPI{} }

type keptAPI struct{}

// A carrying advances the checkpoints of one partition.
type carrying struct {
	own  Source
	cut  keptCut
	open func(ctx context.Context, path string) (Source, error)
	next statefile.File

	shared sharedOrders
}

// Carry returns the state of one partition of a source, with checkpoints that include the records that are due. open
// returns the stream at a path of statefile.File.Partners.
func (keptAPI) Carry(ctx context.Context, own Source, partition [16]byte, due seqs.Ranges,
	open func(context.Context, string) (Source, error)) (statefile.File, error) {
	c := &carrying{own: own, open: open}
	k, err := openKept(ctx, own)
	defer k.close()
	if err != nil {
		return c.next, err
	}
	index := slices.IndexFunc(k.states[0], func(f statefile.File) bool { return f.Stream == metafile.FormatID(partition) })
	if index < 0 {
		return c.next, stream.ErrStreamChanged
	}
	if c.cut, err = cutAfter(ctx, k.views[0].Snapshots[index], due); err != nil {
		return c.next, err
	}
	kept := k.states[0][index]
	c.next = statefile.File{Version: kept.Version, Stream: kept.Stream, IsOff: kept.IsOff, Partners: map[string]string{}}
	files := k.states[0]
	if kept.IsOff {
		files = files[index:][:1]
	}
	var wanted statefile.File
	for _, f := range files {
		maps.Copy(c.next.Partners, f.Partners)
		for _, checkpoint := range f.Checkpoints {
			wanted.Put(checkpoint)
		}
	}
	for _, checkpoint := range wanted.Checkpoints {
		if !checkpoint.IsAdopted && k.hasAdopted(checkpoint.Query) { // it lacks that opening, so no query takes it
			continue
		}
		if err := c.advance(ctx, checkpoint); err != nil {
			return c.next, fmt.Errorf("%s: %w", checkpoint.Query, err)
		}
	}
	return c.next, c.beginDefaults(ctx, k)
}

// beginDefaults adds the queries that no user has to ask for.
func (c *carrying) beginDefaults(ctx context.Context, k *keptStreams) error {
	defaults, err := k.defaults(ctx, c.own)
	if err != nil {
		return err
	}
	for _, d := range defaults {
		err := c.advance(ctx, k.wanted(d.Name, d.Args))
		isRefused := d.isOptional && errors.As(err, new(*ArgumentError))
		lacksEarlierBucket := errors.Is(err, stream.ErrTiered) // whose records count as dropped
		if err != nil && !isRefused && !lacksEarlierBucket {
			return fmt.Errorf("%s: %w", d.Name, err)
		}
	}
	return nil
}

// openKept returns views of some sources, which the caller closes even after an error.
func openKept(ctx context.Context, sources ...Source) (*keptStreams, error) {
	k := &keptStreams{asksBucket: true}
	for _, source := range sources {
		v, err := source.View(ctx)
		if err == nil {
			err = k.add(ctx, source, v)
		}
		if err != nil {
			return k, err
		}
	}
	return k, nil
}

func (k *keptStreams) close() {
	k.closeStates()
	for _, v := range k.views {
		v.Close()
	}
}

// sourcesOf opens the streams of a checkpoint.
func (c *carrying) sourcesOf(ctx context.Context, wanted statefile.Checkpoint) (sources []Source, _ error) {
	for _, s := range wanted.Streams {
		source, err := c.own, error(nil)
		if path, isPartner := c.next.Partners[s.ID]; isPartner {
			if source, err = c.open(ctx, path); err != nil {
				return nil, err
			}
		}
		sources = append(sources, source)
	}
	return sources, nil
}

// advance adds the next checkpoint of a query to c.next, unless its other stream has given the query up, or is gone.
func (c *carrying) advance(ctx context.Context, wanted statefile.Checkpoint) error {
	sources, err := c.sourcesOf(ctx, wanted)
	if errors.Is(err, stream.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	k, err := openKept(ctx, sources...)
	defer k.close()
	if err != nil {
		return err
	}
	for i, v := range k.views {
		isReplaced := metafile.FormatID(v.ID) != wanted.Streams[i].ID
		isErased := func(f statefile.File) bool {
			return f.IsOff && !slices.ContainsFunc(f.Checkpoints, wanted.IsOfSameQuery)
		}
		if sources[i] == c.own && isReplaced {
			return stream.ErrStreamChanged
		}
		if sources[i] != c.own && (isReplaced || slices.ContainsFunc(k.states[i], isErased)) {
			return nil
		}
	}
	k.shared = &c.shared
	first := k.wanted(wanted.Query, nil)
	first.Args = wanted.Args
	next, _, err := k.newest(first)
	if err != nil {
		return err
	}
	if next.Includes(c.cut.partition, c.cut.due...) {
		next, err = next.InMemory() // its file is about to be closed
	} else {
		next, err = k.saveAt(ctx, sources, next, c.cut, nil)
	}
	if err == nil && !next.Includes(c.cut.partition, c.cut.due...) {
		err = errors.New("the checkpoint lacks some of the records that are due")
	}
	if err == nil {
		c.next.Put(next)
	}
	return err
}
