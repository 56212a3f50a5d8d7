package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/tier/bucket"
)

// Waits between two tries of a request: each is a random part of one that doubles.
const (
	backoffMin = 100 * time.Millisecond
	backoffMax = 30 * time.Second
)

// backoff returns a random pause within window, at most limit, and the window for the next failure.
func backoff(window, limit time.Duration) (pause, next time.Duration) {
	window = min(window, limit)
	return rand.N(window) + 1, 2 * window
}

// A retrier tries requests again that may succeed then.
type retrier struct {
	patience time.Duration // how long, in all: 0 is one try
	unit     time.Duration // the first wait; 0 means backoffMin
}

// do calls f until it succeeds or fails for good, or patience is at its end.
func (r retrier) do(ctx context.Context, f func() error) error {
	began := time.Now()
	wait := r.unit
	if wait == 0 {
		wait = backoffMin
	}
	for {
		err := f()
		if !bucket.Temporary(err) || ctx.Err() != nil {
			return err
		}
		var pause time.Duration
		pause, wait = backoff(wait, backoffMax)
		if time.Since(began)+pause > r.patience {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(pause):
		}
	}
}

// A store is a stream's objects in a bucket.
type store struct {
	b      bucket.Bucket
	prefix string // the stream's id and a slash
	retry  retrier
}

// newStore returns the objects of the stream of that id.
func newStore(b bucket.Bucket, id string, o Options) *store {
	patience := o.Patience
	if patience == 0 {
		patience = patienceDefault
	}
	if o.requests != nil {
		b = timed{b, o.requests}
	}
	return &store{b: b, prefix: id + "/", retry: retrier{max(0, patience), o.retryUnit}}
}

func (s *store) get(ctx context.Context, key string, off, n int64) (b []byte, err error) {
	err = s.retry.do(ctx, func() error {
		b, err = s.b.Get(ctx, s.prefix+key, off, n)
		return err
	})
	return b, err
}

// whole returns a small object, of at most limit bytes.
func (s *store) whole(ctx context.Context, key string, limit int64) ([]byte, error) {
	b, err := s.get(ctx, key, 0, limit+1)
	if err == nil && int64(len(b)) > limit {
		err = s.corrupt(key, fmt.Errorf("more than %d bytes", limit))
	}
	return b, err
}

func (s *store) head(ctx context.Context, key string) (o bucket.Object, err error) {
	err = s.retry.do(ctx, func() error {
		o, err = s.b.Head(ctx, s.prefix+key)
		return err
	})
	return o, err
}

// errTaken: the key has an object with another content.
var errTaken = errors.New("the key has another object")

// put stores an object that isn't there, or finds it there. A lost answer, or another
// uploader's success, is no error: what counts is what is there. It is errTaken where
// that is something else.
func (s *store) put(ctx context.Context, key string, body bucket.Content, sum Sum) error {
	return s.retry.do(ctx, func() error {
		err := s.b.Put(ctx, s.prefix+key, body, bucket.PutOptions{SHA256: sum})
		if err == nil || ctx.Err() != nil {
			return err
		}
		o, herr := s.head(ctx, key)
		switch {
		case errors.Is(herr, bucket.ErrNotFound) && errors.Is(err, bucket.ErrExists):
			return errors.New("the key has an object that isn't there") // it was deleted, or the server lags
		case errors.Is(herr, bucket.ErrNotFound):
			return err
		case herr != nil:
			return errors.Join(err, herr)
		case o.Size != body.Size() || o.SHA256 != sum:
			return fmt.Errorf("%w: %w", errTaken, bucket.ErrExists)
		}
		return nil
	})
}

// putBytes is put of a small content.
func (s *store) putBytes(ctx context.Context, key string, b []byte) error {
	return s.put(ctx, key, bytes.NewReader(b), sha256.Sum256(b))
}

// corrupt is the error of an object that isn't what it was.
func (s *store) corrupt(key string, err error) error {
	return &disk.CorruptError{Path: s.name(key), Offset: -1, Err: err}
}

// name is how an object is called in messages.
func (s *store) name(key string) string { return s.b.String() + "/" + s.prefix + key }
