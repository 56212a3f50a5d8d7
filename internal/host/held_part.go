package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// A log is one partition or a plain stream.
type log struct {
	store.Extension
	d      *driver
	index  int
	info   stream.Info // when it was opened
	bucket *tier.Remote
	writer atomic.Pointer[stream.Stream]

	appending, reading versionCache

	numbering sync.Mutex // makes Appended.Repeated exact

	mu     sync.Mutex
	reader *stream.Reader // nil until needed
}

// view returns the writer if it is open, and otherwise a reader.
func (l *log) view() (View, error) {
	if w := l.writer.Load(); w != nil {
		return w, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.d.life.Err() != nil || l.reader != nil {
		return l.reader, context.Cause(l.d.life)
	}
	r, err := stream.OpenReaderWith(l.info.Dir, stream.ReadOptions{Remote: l.bucket})
	if err != nil {
		return nil, err
	}
	if r.Info().ID != l.info.ID {
		return nil, errors.Join(fmt.Errorf("%w: %s", stream.ErrStreamChanged, l.info.Dir), r.Close())
	}
	l.reader = r
	return r, nil
}

func (l *log) snapshot(ctx context.Context, version *schema.Schema) (*stream.Snapshot, error) {
	v, err := l.view()
	if err == nil {
		v, err = l.reading.get(v, version)
	}
	if err != nil {
		return nil, err
	}
	return For(ctx, v).Snapshot()
}

// current returns the stored settings, and fails if the directory now holds another stream.
func (l *log) current() (stream.Info, error) {
	info, err := stream.ReadInfo(l.info.Dir)
	if err == nil && info.ID != l.info.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, l.info.Dir)
	}
	return info, cmp.Or(context.Cause(l.d.life), err)
}

// latest is current with a fallback to the settings at Open. The next operation reports the error.
func (l *log) latest() stream.Info {
	if w := l.writer.Load(); w != nil {
		return w.Info()
	}
	if info, err := l.current(); err == nil {
		return info
	}
	return l.info
}

func (l *log) close() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reader != nil {
		err = l.reader.Close()
	}
	return errors.Join(err, l.bucket.Close())
}

// ID implements store.Log.
func (l *log) ID() [16]byte { return l.info.ID }

// Source implements store.Log.
func (l versionedLog) Source() report.Source { return source{l.d, l.log, l.of} }

// Append implements store.Log.
func (l versionedLog) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (a store.Appended, err error) {
	err = l.d.withWriter(func() error {
		view, err := l.appending.get(l.writer.Load(), l.of.schema)
		if err != nil {
			return err
		}
		w := view.(*stream.Stream)
		if err := CheckRouting(l.d.Layout(), l.index, w, rows, o); err != nil {
			return err
		}
		if o.Number == 0 {
			a.First, a.End, err = w.AppendWith(rows, o)
			return err
		}
		wait := !o.Async && w.Info().Durability == stream.Commit
		o.Async = true
		l.numbering.Lock()
		before := w.Cursors().Appended
		a.First, a.End, err = w.AppendWith(rows, o)
		l.numbering.Unlock()
		if a.Repeated = a.First < before; err == nil && wait {
			err = w.WaitDurable(context.WithoutCancel(ctx), a.End)
		}
		return err
	})
	return a, err
}

// CheckRouting returns partition.ErrKey if a record belongs to another partition than w. A batch
// that its producer has sent before is not checked, so that a retry survives added partitions.
func CheckRouting(layout partition.Layout, index int, w *stream.Stream, rows []byte, o stream.AppendOptions) error {
	if layout.Key == "" {
		return nil
	}
	var lookup error // hides whether the batch is stored, so the caller must not route it again
	if o.Number > 0 {
		switch p, err := w.Producer(o.Producer); {
		case err == nil && o.Number <= p.Newest:
			return nil
		case o.Number > 1:
			lookup = err
		}
	}
	if _, ok := w.Schema().Index(layout.Key); !ok { // it was renamed
		layout.Key = store.KeyIn(layout, w.Info().History, w.Schema())
	}
	route, err := layout.Router(w.Schema(), nil)
	for width := w.Schema().Width(); err == nil && len(rows) >= width; rows = rows[width:] {
		if want := route(rows); want != index {
			err = cmp.Or(lookup, fmt.Errorf("%w: by its %s, a record belongs to partition %d, not %d",
				partition.ErrKey, layout.Key, want, index))
		}
	}
	return err
}

// BatchMax implements store.Log.
func (l *log) BatchMax() int {
	if w := l.writer.Load(); w != nil {
		return 2 * w.Info().Capacity
	}
	info, _ := l.current() // Append reports the error
	return 2 * cmp.Or(info.Capacity, l.info.Capacity)
}

// Sync implements store.Log.
func (l *log) Sync(context.Context) error {
	return l.d.withWriter(func() error { return l.writer.Load().Sync() })
}

// Producer implements store.Log.
func (l *log) Producer(ctx context.Context, id stream.ProducerID) (newest uint64, err error) {
	err = l.d.withWriter(func() (err error) {
		newest, err = NewestBatch(ctx, l.writer.Load(), id)
		return err
	})
	return newest, err
}

// NewestBatch is store.Stream.Producer for a writer.
func NewestBatch(ctx context.Context, w *stream.Stream, id stream.ProducerID) (uint64, error) {
	p, err := w.Producer(id)
	if errors.Is(err, stream.ErrProducerUnknown) {
		return 0, nil
	}
	if err == nil && w.Info().Durability == stream.Commit {
		err = w.WaitDurable(ctx, p.End)
	}
	return p.Newest, err
}
