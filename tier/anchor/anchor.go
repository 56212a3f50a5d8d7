// Package anchor keeps the checkpoints of package evidence in an S3 bucket with Object Lock.
//
// A lock protects versions, not keys: anyone who may write can put a newer version or a delete marker on top
// of a checkpoint. So only the oldest version of each key counts.
package anchor

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"math"
	"strings"

	"example.com/ledger/evidence"
	"example.com/ledger/tier/bucket"
)

// ErrUnlocked means that the bucket does not protect new objects.
var ErrUnlocked = errors.New("an anchor needs an S3 bucket with Object Lock and a default retention")

// store is what an anchor needs of an S3 bucket.
type store interface {
	bucket.Versioned
	LocksByDefault(ctx context.Context) (bool, error)
	VersionsAfter(ctx context.Context, prefix, after string) iter.Seq2[bucket.Version, error]
}

// A Bucket is an evidence.Anchor. Every call fails with ErrUnlocked unless the bucket locks new objects.
// It needs s3:PutObject, s3:GetObjectVersion, s3:ListBucketVersions and s3:GetBucketObjectLockConfiguration.
type Bucket struct {
	s    store
	page int // versions that Latest reads before it tries to skip ahead
}

var _ evidence.Anchor = (*Bucket)(nil)

// Open returns the anchor at s3://BUCKET/PREFIX. It sends no request. Errors: bucket.ErrSettings, ErrUnlocked.
func Open(url string, o bucket.Options) (*Bucket, error) {
	b, err := bucket.Open(url, o)
	if err != nil {
		return nil, err
	}
	s, ok := b.(store)
	if !ok {
		return nil, fmt.Errorf("%s: %w", b, ErrUnlocked)
	}
	return &Bucket{s: s, page: 500}, nil
}

// String returns the URL.
func (a *Bucket) String() string { return a.s.String() }

func (a *Bucket) checkLock(ctx context.Context) error {
	locks, err := a.s.LocksByDefault(ctx)
	if err == nil && !locks {
		err = fmt.Errorf("%s: %w", a.s, ErrUnlocked)
	}
	return err
}

// Put implements evidence.Anchor.
func (a *Bucket) Put(ctx context.Context, c evidence.Checkpoint) error {
	if err := a.checkLock(ctx); err != nil {
		return err
	}
	key, text := evidence.AnchorName(c), []byte(c.String())
	err := a.s.Put(ctx, key, bytes.NewReader(text), bucket.PutOptions{SHA256: sha256.Sum256(text)})
	if err != nil && !errors.Is(err, bucket.ErrExists) {
		return err
	}
	stored, err := a.original(ctx, key) // a conditional write also succeeds on top of a delete marker
	if err != nil {
		return err
	}
	return evidence.CheckAnchored(c, stored)
}

// original returns the oldest version of a key.
func (a *Bucket) original(ctx context.Context, key string) ([]byte, error) {
	var oldest *bucket.Version
	for v, err := range a.s.Versions(ctx, key) { // newest first
		if err != nil {
			return nil, err
		}
		if v.Key == key && !v.Marker {
			oldest = &v
		}
	}
	if oldest == nil {
		return nil, fmt.Errorf("%s/%s: %w", a.s, key, bucket.ErrNotFound)
	}
	return a.s.GetVersion(ctx, key, oldest.Version, 0, evidence.InputMax)
}

// Latest implements evidence.Anchor. Its requests grow with the logarithm of the number of checkpoints.
func (a *Bucket) Latest(ctx context.Context, stream [16]byte) (evidence.Checkpoint, error) {
	if err := a.checkLock(ctx); err != nil {
		return evidence.Checkpoint{}, err
	}
	s := &search{Bucket: a, newest: evidence.Checkpoint{Stream: stream}}
	if err := s.run(ctx); err != nil || s.newest.Generation == 0 {
		return evidence.Checkpoint{}, err
	}
	key := evidence.AnchorName(s.newest)
	text, err := a.original(ctx, key)
	if err != nil {
		return evidence.Checkpoint{}, err
	}
	c, err := evidence.ParseCheckpoint(text)
	if err == nil && evidence.AnchorName(c) != key {
		err = fmt.Errorf("%w: it holds another checkpoint than its name says", evidence.ErrTampered)
	}
	if err != nil {
		return evidence.Checkpoint{}, fmt.Errorf("%s/%s: %w", a.s, key, err)
	}
	return c, nil
}

// A search finds the last name of a stream's checkpoints. S3 lists only in ascending order, so it skips ahead
// in doubling steps, and bisects once it has passed the end.
type search struct {
	*Bucket
	newest evidence.Checkpoint // only what its name says
}

func (s *search) run(ctx context.Context) error {
	beyond := int64(math.MaxInt64) // no checkpoint of newest's generation has this size
	for skip := int64(0); ; {
		from := s.newest
		if skip > 0 {
			from.Size, from.AuditSize = from.Size+skip, 0
		}
		generation := s.newest.Generation
		found, more, err := s.readPage(ctx, from)
		switch {
		case err != nil || !more && (found || skip == 0):
			return err
		case !found:
			beyond = from.Size
		case s.newest.Generation != generation:
			beyond = math.MaxInt64
		}
		skip = min(s.newest.Size, (beyond-s.newest.Size)/2)
	}
}

// readPage moves newest over the names after that of from, and reports whether there were any and may be more.
func (s *search) readPage(ctx context.Context, from evidence.Checkpoint) (found, more bool, err error) {
	prefix, after, n := fmt.Sprintf("%x/", from.Stream), evidence.AnchorName(from), 0
	for v, err := range s.s.VersionsAfter(ctx, prefix, after) {
		if err != nil {
			return false, false, err
		}
		c := evidence.Checkpoint{Stream: from.Stream}
		_, err := fmt.Sscanf(strings.TrimPrefix(v.Key, prefix), "%4d-%19d-%19d", &c.Generation, &c.Size, &c.AuditSize)
		if err != nil || v.Marker || v.Key <= after || evidence.AnchorName(c) != v.Key || c.Size < 0 {
			continue
		}
		if s.newest, n = c, n+1; n == s.page {
			return true, true, nil
		}
	}
	return n > 0, false, nil
}
