package tier

import (
	"context"
	"errors"
	"sync"
	"time"

	"example.com/ledger/tier/bucket"
)

// probeFailureKept is how long a failed probe answers for all streams of its bucket.
const probeFailureKept = 5 * time.Second

// Buckets lets Workers with the same bucket share its client, and so its connections and credentials. The
// zero value is ready to use. It is for Ledger's own packages, and not part of the supported API.
type Buckets struct {
	all sync.Map // a *sharedBucket for each bucketKey
}

type bucketKey struct {
	url     string
	options bucket.Options
}

func (b *Buckets) get(s Settings) *sharedBucket {
	key := bucketKey{s.URL, s.Options}
	shared, _ := b.all.LoadOrStore(key, &sharedBucket{key: key, probing: make(chan struct{}, 1)})
	return shared.(*sharedBucket)
}

// A sharedBucket is probed before its first job, and again after a request has failed. During an outage
// one stream then waits for a timeout, and the others fail at once instead of holding up healthy buckets.
type sharedBucket struct {
	key     bucketKey
	probing chan struct{} // holds one value while a probe runs

	mu       sync.Mutex
	client   bucket.Bucket
	healthy  bool
	failure  error // of the last probe
	failedAt time.Time
}

func (b *sharedBucket) open() (bucket.Bucket, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.client == nil {
		client, err := bucket.Open(b.key.url, b.key.options)
		if err != nil {
			return nil, err
		}
		b.client = client
	}
	return b.client, nil
}

// probe returns nil if the bucket is fit for use. Its requests, if any, go through t.
func (b *sharedBucket) probe(ctx context.Context, t *Tier) error {
	select {
	case b.probing <- struct{}{}:
		defer func() { <-b.probing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	b.mu.Lock()
	known, err := b.healthy || time.Since(b.failedAt) < probeFailureKept, b.failure
	b.mu.Unlock()
	if known {
		return err
	}
	err = t.probe(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(err, ErrUnavailable) { // another stream may have started afresh there
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.healthy, b.failure = err == nil, err; err != nil {
		b.failedAt = time.Now()
	}
	return err
}

// probe is bucket.Probe, which writes, for a bucket that is recognized first.
func (t *Tier) probe(ctx context.Context) error {
	s := t.store
	_, err := t.refresh(ctx)
	if _, failed := errors.AsType[*bucket.Error](err); failed && !damage(err) || errors.Is(err, ErrUnavailable) {
		return err
	}
	if err == nil {
		t.warnIfBare()
	}
	return s.retry.do(ctx, func() error { return bucket.Probe(ctx, witnessed{s.b, s}) })
}

// note takes the result of a job.
func (b *sharedBucket) note(ctx context.Context, err error) {
	if failed, ok := errors.AsType[*bucket.Error](err); ok && bucket.Temporary(failed) && ctx.Err() == nil {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.healthy = false
	}
}
