package tier

import (
	"context"
	"io"
	"time"

	"example.com/ledger/internal/codes"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// searchPatience limits the retries of a search, because appends wait for it.
const searchPatience = 5 * time.Second

// summarize ignores errors: the summary is a cache, and retention must work on a full disk.
func (t *Tier) summarize(ctx context.Context, leaving []retention.Dropped) {
	r := t.NewReader(ctx, nil) // only the manifest is read, so it needs no cache
	_ = codes.Summarize(t.dir, leaving, r)
	_ = r.Close()
}

// A dictionary must see the records that are only in the bucket before it assigns a code.
func init() {
	codes.OpenBucket = func(dir string) (stream.Remote, io.Closer) {
		r := NewRemote(context.Background(), dir, Options{Patience: searchPatience})
		return r, r
	}
}
