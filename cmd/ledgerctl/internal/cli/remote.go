package cli

import (
	"context"

	"example.com/ledger/client"
	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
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

// withSnapshot calls f with what a stream holds now. It takes no lock.
func (a *app) withSnapshot(dir string, f func(*stream.Snapshot) error) error {
	return a.withReader(dir, func(r *stream.Reader) error {
		snap, err := r.Snapshot()
		if err != nil {
			return err
		}
		defer snap.Close()
		return f(snap)
	})
}

func (a *app) withReader(dir string, f func(*stream.Reader) error) error {
	bucket := tier.NewRemote(a.ctx, dir, tier.Options{})
	defer bucket.Close()
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{Remote: bucket})
	if err != nil {
		return err
	}
	defer r.Close()
	// A verb reads each segment once. What it has read needs no memory any more; but what
	// comes from a bucket is asked for ahead.
	maps := 2
	if r.Info().Tier != "" {
		maps = 64
	}
	defer segment.LimitMaps(segment.LimitMaps(maps))
	return f(r)
}
