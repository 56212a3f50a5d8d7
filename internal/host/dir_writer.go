package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/control"
	"example.com/ledger/internal/format/savedkeys"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A DirWriter is the Writer of a stream that this process has open for writing.
type DirWriter struct {
	Stream *stream.Stream
	Layout partition.Layout // of its set, if it is a partition
	Index  int
	Owners *Owners // needed for sessions; all writers of an open stream share it
}

// Append implements Writer.
func (w *DirWriter) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (a store.Appended, err error) {
	if err := w.admit(rows, &o); err != nil {
		return a, err
	}
	a.First, a.End, a.Repeated, err = streams.AppendFor(ctx, w.Stream, rows, &o, true)
	return a, err
}

// admit does what must precede the append of a batch.
func (w *DirWriter) admit(rows []byte, o *stream.AppendOptions) error {
	if w.Layout.Key != "" {
		if err := w.checkRouting(rows, *o); err != nil {
			return err
		}
	}
	if o.Number == 1 && w.Owners != nil { // it may evict a producer that was connected before a restart
		return w.Owners.load(w.Stream)
	}
	return nil
}

// checkRouting returns partition.ErrKey if a record belongs to another partition. A batch
// that its producer has sent before is not checked, so that a retry survives added partitions.
func (w *DirWriter) checkRouting(rows []byte, o stream.AppendOptions) error {
	var lookup error // hides whether the batch is stored, so the caller must not route it again
	if o.Number > 0 {
		switch p, err := w.Stream.Producer(o.Producer); {
		case err == nil && o.Number <= p.Newest:
			return nil
		case o.Number > 1:
			lookup = err
		}
	}
	route, key, err := w.router()
	if err != nil {
		return err
	}
	if want := w.strayTo(route, rows); want != w.Index {
		return cmp.Or(lookup, fmt.Errorf("%w: by its %s, a record belongs to partition %d, not %d; "+
			"if the set has grown, open it again", partition.ErrKey, key, want, w.Index))
	}
	return nil
}

// router returns the function that gives a record's partition, and the key's name in the writer's version.
func (w *DirWriter) router() (route func(record []byte) int, key string, err error) {
	layout, s := w.Layout, w.Stream.Schema()
	if _, ok := s.Index(layout.Key); !ok { // it was renamed
		layout.Key = layout.KeyIn(w.Stream.Info().History, s)
	}
	route, err = layout.Router(s, nil)
	return route, layout.Key, err
}

// strayTo returns the partition of the first record that belongs to another one, or else the writer's own.
func (w *DirWriter) strayTo(route func(record []byte) int, rows []byte) int {
	for width := w.Stream.Schema().Width(); len(rows) >= width; rows = rows[width:] {
		if want := route(rows); want != w.Index {
			return want
		}
	}
	return w.Index
}

// Acknowledge implements Writer.
func (w *DirWriter) Acknowledge(end stream.Seq) (durable stream.Seq, err error) {
	if w.Stream.Cursors().Published < end { // only a Commit stream holds records back, until they are durable
		// The engine ends this wait: its sync returns, or the stream is poisoned.
		err = w.Stream.WaitDurable(context.Background(), end)
	}
	return w.Stream.Cursors().Durable, err
}

// Sync implements Writer.
func (w *DirWriter) Sync() error { return w.Stream.Sync() }

// NewestBatch implements Writer.
func (w *DirWriter) NewestBatch(ctx context.Context, id stream.ProducerID) (stream.ProducerInfo, error) {
	p, err := w.Stream.Producer(id)
	if errors.Is(err, stream.ErrProducerUnknown) {
		return p, nil
	}
	if err == nil && w.Stream.Info().Durability == stream.Commit {
		err = w.Stream.WaitDurable(ctx, p.End)
	}
	return p, err
}

// Term implements Writer. The directory's lock keeps other writers out.
func (*DirWriter) Term() (uint64, error) { return 0, nil }

// Settle implements Writer.
func (w *DirWriter) Settle(context.Context) error {
	_, err := w.Acknowledge(w.Stream.Cursors().Appended)
	return err
}

// DeclareKeys implements Writer.
func (w *DirWriter) DeclareKeys(_ context.Context, window savedkeys.Window) error {
	return streams.DeclareKeys(w.Stream, window)
}

// View implements Writer.
func (w *DirWriter) View() WrittenView { return w.Stream }

// Maintain implements Writer.
func (w *DirWriter) Maintain(ctx context.Context, principal string, f func(Maintainer) error) error {
	return f(control.Local(For(ctx, w.Stream.As(principal))))
}
