package host

import (
	"context"
	"errors"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// newestSnapshot returns a snapshot in the version that can show every record, and the place of p's key in it.
func newestSnapshot(ctx context.Context, w Writer, p *Guarded) (*stream.Snapshot, unique.Key, error) {
	var v View = w.View()
	for {
		snap, err := For(ctx, v).Snapshot()
		if err != nil {
			return nil, unique.Key{}, err
		}
		history := snap.Versions()
		newest := history.Newest().Stored
		if snap.Schema().Equal(newest) {
			key, err := unique.NewKey(history, snap.Schema(), p.Rule.Fields)
			if err != nil {
				return nil, key, errors.Join(err, snap.Close())
			}
			return snap, key, nil
		}
		_ = snap.Close() // fails only the second time
		if v, err = InVersion(v, newest); err != nil {
			return nil, unique.Key{}, err
		}
	}
}

// read adds the keys of some records to the table. Of more than it can hold, it takes the last.
func (g *guard) read(ctx context.Context, w Writer, p *Guarded, from, to stream.Seq) error {
	snap, key, err := newestSnapshot(ctx, w, p)
	if err != nil {
		return err
	}
	defer snap.Close()
	local, before := streams.SavedKeys(snap).AfterBucket(p.savedFields(), p.Rule.ExpiredBy(key.Now()))
	if stream.Seq(local) > from {
		g.table.Bypass(before)
		from = min(stream.Seq(local), to)
	}
	for part, err := range snap.Outline(from, to) {
		if errors.Is(err, stream.ErrDropped) && !errors.Is(err, stream.ErrTiered) {
			gone, err := p.goneUntil(snap, from)
			if err != nil {
				return err
			}
			g.table.Miss(gone)
			continue
		}
		if err != nil {
			return err
		}
		if h, sealed := part.Header(); sealed && to-part.End >= unique.GenerationKeys {
			g.table.Skip(h.MaxTime)
			continue
		}
		if err := g.readPart(ctx, w, snap, key, part); err != nil {
			return err
		}
	}
	return nil
}

// goneUntil returns the latest ts of the keys from a record on that are lost, or were dropped without being saved.
func (p *Guarded) goneUntil(snap *stream.Snapshot, from stream.Seq) (int64, error) {
	gaps, err := streams.SavedKeys(snap).Missing(p.savedFields(), uint64(from))
	return gaps.Latest(), err
}

func (g *guard) readPart(ctx context.Context, w Writer, snap *stream.Snapshot, key unique.Key, part stream.Part) error {
	if g.table.Crowded() {
		if err := g.settle(ctx, w); err != nil {
			return err
		}
		g.table.Rotate()
	}
	var rows []byte
	for batch, err := range snap.Range(part.First, part.End) {
		if err == nil {
			rows, err = batch.Rows(rows[:0])
		}
		if err == nil {
			err = g.table.Add(key, rows)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// guardedRecords is the unique.Stored of a guard, for one chain. It has the records that the producer does not know.
type guardedRecords struct {
	p       *Guarded
	w       Writer
	holding bool // earlier batches of the chain are admitted, and cannot be appended meanwhile
}

var errHolding = errors.New("the batch must wait for the earlier ones")

func (r *guardedRecords) Settle(ctx context.Context) error {
	if r.holding {
		return errHolding
	}
	return r.p.guard.settle(ctx, r.w)
}

func (r *guardedRecords) Find(ctx context.Context, after int64, ids string,
	visit func(unique.Key, []byte)) (missing uint64, err error) {
	source, key, from, err := r.source(ctx, after)
	if err != nil {
		return 0, err
	}
	request := store.ScanRequest{From: &from, Since: &after, Where: key.ID().Name + " in " + ids}
	return unique.Each(store.Scan(ctx, source, request, nil), func(rows []byte) error {
		visit(key, rows)
		return nil
	})
}

func (r *guardedRecords) Has(ctx context.Context, after, latest int64) (bool, error) {
	source, _, from, err := r.source(ctx, after)
	if err != nil {
		return false, err
	}
	request := store.ScanRequest{From: &from, Since: &after, Until: new(max(after, latest) + 1), Limit: 1}
	return unique.Any(store.Scan(ctx, source, request, nil))
}

// source returns the stream in its newest version, and the result of first.
func (r *guardedRecords) source(ctx context.Context, after int64) (viewSource, unique.Key, stream.Seq, error) {
	r.p.guard.refreshed = false
	snap, key, err := newestSnapshot(ctx, r.w, r.p)
	if err != nil {
		return viewSource{}, key, 0, err
	}
	defer snap.Close()
	view, err := InVersion(r.w.View(), key.Schema)
	return viewSource{view}, key, r.first(snap, after), err
}

// first returns where a search for the records after a time begins.
func (r *guardedRecords) first(snap *stream.Snapshot, after int64) stream.Seq {
	local, _ := streams.SavedKeys(snap).AfterBucket(r.p.savedFields(), after)
	return max(stream.Seq(local), r.p.guard.first)
}

func (r *guardedRecords) GoneUntil(ctx context.Context, after int64) (int64, error) {
	snap, err := For[View](ctx, r.w.View()).Snapshot()
	if err != nil {
		return 0, err
	}
	defer snap.Close()
	return r.p.goneUntil(snap, r.first(snap, after))
}

// A viewSource is a report.Source for a scan that neither follows nor compares strings.
type viewSource struct{ view View }

func (s viewSource) View(ctx context.Context) (*report.View, error) {
	snap, err := For(ctx, s.view).Snapshot()
	if err != nil {
		return nil, err
	}
	return &report.View{Snapshots: partition.Snapshot{snap}}, nil
}

func (viewSource) Dictionary(context.Context) (*dictionary.Dictionary, error) {
	return dictionary.New([16]byte{}), nil
}

func (viewSource) Wait(context.Context, int, stream.Seq) error { return errors.ErrUnsupported }
