package cli

import (
	"context"
	"errors"
	"fmt"
	"math"

	"example.com/ledger/client"
	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A remote is a stream on a server, and what the server said of it.
type remote struct {
	*client.Stream
	figures client.Figures
	cluster string // its ID; "" on a standalone server
}

// withRemote calls f with the stream of a server that an argument names.
func (a *app) withRemote(ctx context.Context, dir string, f func(*remote) error) error {
	at, err := parseRemote(dir)
	if err != nil {
		return err
	}
	c, err := at.dial(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	var o client.StreamOptions
	if a.stale.set() {
		o.MaxStaleness = &a.stale.v
	}
	s, err := c.OpenWith(ctx, at.stream, o)
	if err != nil {
		return err
	}
	r := &remote{Stream: s, cluster: c.ClusterID()}
	if r.figures, err = s.Stats(ctx); err != nil {
		return err
	}
	if a.texts, err = r.dictionary(); err != nil {
		return err
	}
	return f(r)
}

// dictionary is what the numbers of the stream's fields stand for.
func (r *remote) dictionary() (*dictionary.Dictionary, error) {
	d := dictionary.New(r.ID())
	for field, list := range r.figures.Texts {
		entries := make([]dictionary.Entry, len(list))
		for i, t := range list {
			entries[i] = dictionary.Entry{Text: t.Text, PxScale: t.PxScale, QtyScale: t.QtyScale}
		}
		if err := d.SetEntries(field, entries); err != nil {
			return nil, err
		}
	}
	return d, nil
}

// info is what a stream's settings are, as far as the server tells.
func (r *remote) info() (stream.Info, error) {
	layout, err := segment.ParseLayout(r.figures.Layout)
	return stream.Info{
		ID: r.ID(), Schema: r.Schema(), Capacity: r.figures.Capacity,
		Durability: r.Durability(), Layout: layout,
		SyncEvery: r.figures.SyncEvery, Retention: r.figures.Retention,
		AppendTime: r.figures.AppendTime,
	}, err
}

// scan is a scan of the records that the server has, which narrow completes.
func (a *app) remoteScan(r *remote) *scan {
	s := r.figures.Stats
	return &scan{schema: r.Schema(), texts: a.texts, from: s.FirstSeq, to: s.NextSeq, gone: a.noteGone}
}

// withinTimes leaves out of a scan what is before and after its range of times. Records that
// came since the scan began are in it.
func (s *scan) withinTimes(ctx context.Context, r *remote) error {
	if !s.times || s.from >= s.to {
		return nil
	}
	from, to, err := r.Span(ctx, s.from, s.to, s.since, s.until)
	if from == to {
		from, to = s.to, s.to
	}
	s.from, s.to = from, to
	return err
}

// fetch calls f with the positions in g of the records for which a scan's condition
// holds, in order, as they come from the server.
func (s *scan) fetch(ctx context.Context, r *remote, follow bool,
	f func(g segment.Segment, at []uint32) error) error {
	records := r.Range(ctx, s.from, s.to)
	if follow {
		records = r.Tail(ctx, s.from)
	}
	for b, err := range records {
		var dropped *stream.DroppedError
		if errors.As(err, &dropped) {
			s.gone(dropped)
			continue
		}
		if err != nil {
			return err
		}
		g := segment.FromRows(r.Schema(), uint64(b.First), b.Rows)
		at, err := s.filter.Select(nil, g)
		if err == nil && len(at) > 0 {
			err = f(g, at)
		}
		if errors.Is(err, errStop) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (a *app) dumpRemote(ctx context.Context, dir string, f *dumpFlags) error {
	if f.reverse {
		return usagef("--reverse works on a directory only")
	}
	return a.withRemote(ctx, dir, func(r *remote) error {
		s := a.remoteScan(r)
		if err := f.rangeFlags.narrow(s, dir); err != nil {
			return err
		}
		if err := s.withinTimes(ctx, r); err != nil {
			return err
		}
		p, err := a.newPrinter(&f.recordFlags, r.Schema())
		if err != nil {
			return err
		}
		if s.from < s.to {
			if err := s.fetch(ctx, r, false, p.atMost(f.limit)); err != nil {
				return err
			}
		}
		return p.w.Close()
	})
}

// atMost returns a function that prints n records and then ends the scan; all for 0.
func (p *recordPrinter) atMost(n uint64) func(g segment.Segment, at []uint32) error {
	if n == 0 {
		return p.print
	}
	return func(g segment.Segment, at []uint32) error {
		at = at[:min(uint64(len(at)), n)]
		n -= uint64(len(at))
		if err := p.print(g, at); err != nil || n > 0 {
			return err
		}
		return errStop
	}
}

func (a *app) tailRemote(ctx context.Context, dir string, f *tailFlags) error {
	return a.withRemote(ctx, dir, func(r *remote) error {
		s := a.remoteScan(r)
		if err := f.narrow(s, dir); err != nil {
			return err
		}
		if err := s.withinTimes(ctx, r); err != nil {
			return err
		}
		p, err := a.newPrinter(&f.recordFlags, r.Schema())
		if err != nil {
			return err
		}
		if f.since == "" || f.given {
			if err := s.lastRemote(ctx, r, f.lines); err != nil {
				return err
			}
		}
		err = s.fetch(ctx, r, f.follow, func(g segment.Segment, at []uint32) error {
			err := p.print(g, at)
			if err == nil && f.follow {
				err = errors.Join(p.w.Flush(), a.out.Flush())
			}
			return err
		})
		if err != nil && (!f.follow || ctx.Err() == nil) { // Ctrl-C is how it ends
			return err
		}
		return p.w.Close()
	})
}

// lastRemote moves the scan's begin so that it has its last n records.
func (s *scan) lastRemote(ctx context.Context, r *remote, n uint64) error {
	if s.filter.All() || n == 0 {
		s.from = s.to - min(s.to-s.from, stream.Seq(n))
		return nil
	}
	back := *s
	back.gone = func(*stream.DroppedError) {}
	for back.to > s.from { // a window after the other, from the end
		back.from = back.to - min(back.to-s.from, 1<<16)
		var found []stream.Seq
		err := back.fetch(ctx, r, false, func(g segment.Segment, at []uint32) error {
			for _, k := range at {
				found = append(found, stream.Seq(g.SeqAt(int(k))))
			}
			return nil
		})
		if err != nil {
			return err
		}
		if uint64(len(found)) >= n {
			s.from = found[uint64(len(found))-n]
			return nil
		}
		n -= uint64(len(found))
		back.to = back.from
	}
	return nil
}

func (a *app) getRemote(ctx context.Context, dir string, seq uint64, f *recordFlags) error {
	return a.withRemote(ctx, dir, func(r *remote) error {
		p, err := a.newPrinter(f, r.Schema())
		if err != nil {
			return err
		}
		if seq == math.MaxUint64 || seq >= uint64(r.figures.Stats.NextSeq) {
			return &hintedError{fmt.Errorf("%w: record %d", stream.ErrNotFound, seq),
				"ledgerctl tail " + dir + " prints the last ones"}
		}
		for b, err := range r.Range(ctx, stream.Seq(seq), stream.Seq(seq+1)) {
			if err != nil {
				return err
			}
			if err := p.print(segment.FromRows(r.Schema(), uint64(b.First), b.Rows), []uint32{0}); err != nil {
				return err
			}
		}
		return p.w.Close()
	})
}

// A remoteSink is a stream on a server that records are appended to.
type remoteSink struct {
	*remote
	ctx context.Context
}

// Cursors returns how far the stream is, as far as the server could be asked.
func (s remoteSink) Cursors() stream.Cursors {
	now, err := s.Stream.Cursors(s.ctx)
	if err != nil {
		now.Appended = s.figures.Stats.NextSeq
	}
	return now
}

// Append appends a batch.
func (s remoteSink) Append(recs []byte) (first, end stream.Seq, err error) {
	return s.Stream.Append(s.ctx, recs)
}

// AppendAt appends a batch whose first record must get the number want.
func (s remoteSink) AppendAt(want stream.Seq, recs []byte) (first, end stream.Seq, err error) {
	return s.Stream.AppendAt(s.ctx, want, recs)
}

// Schema returns the stream's schema.
func (s remoteSink) Schema() *schema.Schema { return s.Stream.Schema() }

func (a *app) appendRemote(ctx context.Context, dir string, f *appendFlags) error {
	return a.withRemote(ctx, dir, func(r *remote) error {
		if f.batch > r.BatchMax() {
			if f.given {
				return usagef("--batch is at most %d for this stream", r.BatchMax())
			}
			f.batch = r.BatchMax()
		}
		if f.input.Raw || f.rawValues {
			return a.feed(ctx, remoteSink{r, ctx}, f, nil)
		}
		texts, err := a.newRemoteLearner(ctx, r, f.learn)
		if err != nil {
			return err
		}
		f.input.Texts = texts
		return a.feed(ctx, remoteSink{r, ctx}, f, texts)
	})
}
