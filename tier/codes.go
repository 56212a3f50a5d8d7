package tier

import (
	"context"
	"errors"
	"io"
	"time"

	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// searchPatience limits the retries of a search, because appends wait for it.
const searchPatience = 5 * time.Second

// summarize only logs a failure: the summary is a cache, and retention must work on a full disk.
func (t *Tier) summarize(ctx context.Context, leaving []retention.Dropped) {
	if !t.hasRoom() {
		return
	}
	r := t.NewReader(ctx, nil) // only the manifest is read, so it needs no cache
	err := codes.Summarize(ctx, t.dir, leaving, r)
	if err = errors.Join(err, r.Close()); err != nil && ctx.Err() == nil {
		t.o.Logger.Warn(codes.Unsummarized, "stream", t.name(), "err", err)
	}
}

// summarizeAll summarizes the records that are only in the bucket, and reads those for which the root has no bounds.
func (t *Tier) summarizeAll(ctx context.Context) error {
	cache, err := OpenCache("", 0)
	if err == nil {
		r := t.NewReader(ctx, cache)
		err = errors.Join(codes.SummarizeBucket(ctx, t.dir, r), r.Close(), cache.Close())
	}
	if err != nil && ctx.Err() == nil {
		t.store.warn.warn(codes.Unsummarized, err)
	}
	return ctx.Err()
}

// A dictionary must see the records that are only in the bucket before it assigns a code.
func init() {
	codes.OpenBucket = func(dir string) (stream.Remote, io.Closer) {
		r := NewRemote(context.Background(), dir, Options{Patience: searchPatience})
		return r, r
	}
}
