package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"time"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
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
	warn     *warnings
}

// do calls f until it succeeds or fails for good, or patience is at its end.
func (r retrier) do(ctx context.Context, f func() error) error {
	defer wait.Begin(ctx)()
	began := time.Now()
	window := r.unit
	if window == 0 {
		window = backoffMin
	}
	for {
		err := f()
		if !bucket.Temporary(err) || errors.Is(err, ErrUnavailable) || ctx.Err() != nil {
			return err
		}
		var pause time.Duration
		pause, window = backoff(window, backoffMax)
		if spent := time.Since(began) + pause; spent > r.patience || disk.Exhausted(err) && spent > descriptorPatience {
			return err
		}
		r.warn.retrying(err)
		if wait.Sleep(ctx, pause) != nil {
			return errors.Join(ctx.Err(), err)
		}
	}
}

// A store is a stream's objects in a bucket.
type store struct {
	b      bucket.Bucket
	prefix string // the stream's id and a slash
	retry  retrier
	warn   *warnings

	versions *recovering   // b, or nil if the bucket cannot have versions
	pruneAt  *atomic.Int64 // Unix time before which old hints are not deleted

	known *atomic.Pointer[string] // see witness
}

// newStore returns the objects of the stream of that id.
func newStore(b bucket.Bucket, id string, o Options) *store {
	patience := o.Patience
	if patience == 0 {
		patience = patienceDefault
	}
	if o.requests != nil {
		b = timing(b, o.requests)
	}
	s := &store{b: b, prefix: id + "/", warn: newWarnings(o.Logger), pruneAt: new(atomic.Int64)}
	s.known = new(atomic.Pointer[string])
	s.retry = retrier{max(0, patience), o.retryUnit, s.warn}
	if v, ok := b.(bucket.Versioned); ok {
		s.versions = &recovering{Versioned: v, prefix: s.prefix, warn: s.warn}
		s.b = s.versions
	}
	return s
}

// top returns the store of the keys beside the streams.
func (s *store) top() *store {
	top := *s
	top.prefix = ""
	return &top
}

// within returns the store with at most that patience.
func (s *store) within(patience time.Duration) *store {
	hasty := *s
	hasty.retry.patience = min(s.retry.patience, patience)
	return &hasty
}

// read sends a request for an object.
func (s *store) read(ctx context.Context, key string, request func() error) error {
	err := s.retry.do(ctx, request)
	if errors.Is(err, bucket.ErrNotFound) {
		return s.recheck(ctx, key, err, request)
	}
	return err
}

func (s *store) get(ctx context.Context, key string, off, n int64) (b []byte, err error) {
	err = s.read(ctx, key, func() error {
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
	err = s.read(ctx, key, func() error {
		o, err = s.b.Head(ctx, s.prefix+key)
		return err
	})
	return o, err
}

// findKey lists the keys that begin with prefix, and returns the first that matches, or "".
func (s *store) findKey(ctx context.Context, prefix string, match func(key string) bool) (found string, err error) {
	err = s.retry.do(ctx, func() error {
		for o, err := range s.b.List(ctx, s.prefix+prefix) {
			if err != nil {
				return err
			}
			if key := strings.TrimPrefix(o.Key, s.prefix); match(key) {
				found = key
				break
			}
		}
		return nil
	})
	return found, err
}

// hash reads an object of that size, and returns its checksum.
func (s *store) hash(ctx context.Context, key string, size int64) (Sum, error) {
	h := sha256.New()
	for off := int64(0); off < size; off += readPiece {
		b, err := s.get(ctx, key, off, readPiece)
		if err != nil {
			return Sum{}, err
		}
		h.Write(b)
	}
	return Sum(h.Sum(nil)), nil
}

// sumOf returns the checksum of the object that o describes. It reads one that has none stored, as after a copy
// from another bucket.
func (s *store) sumOf(ctx context.Context, key string, o bucket.Object) (Sum, error) {
	if o.SHA256 != (Sum{}) {
		return o.SHA256, nil
	}
	return s.hash(ctx, key, o.Size)
}

// matches reports whether the object that o describes has that size and checksum.
func (s *store) matches(ctx context.Context, key string, o bucket.Object, size int64, want Sum) (bool, error) {
	if o.Size != size {
		return false, nil
	}
	sum, err := s.sumOf(ctx, key, o)
	return err == nil && sum == want, err
}

// errTaken: the key has an object with another content.
var errTaken = errors.New("the key has another object")

// put stores an object that isn't there, or finds it there. A lost answer, or another
// uploader's success, is no error: what counts is what is there. It is errTaken where
// that is something else.
func (s *store) put(ctx context.Context, key string, body bucket.Content, sum Sum) error {
	return s.retry.do(ctx, func() error { return s.putOnce(ctx, key, body, sum) })
}

func (s *store) putOnce(ctx context.Context, key string, body bucket.Content, sum Sum) error {
	err := s.write(ctx, s.prefix+key, body, bucket.PutOptions{SHA256: sum})
	if err == nil || errors.Is(err, ErrUnavailable) || ctx.Err() != nil {
		return err
	}
	refused := !bucket.Temporary(err) && !errors.Is(err, bucket.ErrExists)
	if refused {
		s = s.within(0)
	} else if bucket.Temporary(err) && s.retry.patience > 0 {
		s.warn.retrying(err) // before the next request, which may take as long
	}
	o, herr := s.head(ctx, key)
	switch {
	case errors.Is(herr, bucket.ErrNotFound) && errors.Is(err, bucket.ErrExists):
		return errors.New("the key exists, but its object cannot be read") // it was deleted, or the server lags
	case errors.Is(herr, bucket.ErrNotFound), herr != nil && refused:
		return err
	case herr != nil:
		return errors.Join(err, herr)
	}
	same, err := s.matches(ctx, key, o, body.Size(), sum)
	if err == nil && !same {
		return fmt.Errorf("%w: %w", errTaken, bucket.ErrExists)
	}
	return err
}

// replace stores an object, whether the key has one or not.
func (s *store) replace(ctx context.Context, key string, body bucket.Content, sum Sum) error {
	return s.retry.do(ctx, func() error {
		return s.write(ctx, s.prefix+key, body, bucket.PutOptions{SHA256: sum, Overwrite: true})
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

// needed turns the absence of an object that a root lists into damage.
func (s *store) needed(key string, from, to uint64, err error) error {
	if !errors.Is(err, bucket.ErrNotFound) {
		return err
	}
	return &disk.CorruptError{Path: s.name(key), Offset: -1, From: from, To: to,
		Detail: "listed, but missing", Err: err}
}

// name is how an object is called in messages.
func (s *store) name(key string) string { return s.b.String() + "/" + s.prefix + key }

// descriptorPatience bounds the retries of a request for which the process has no descriptor or memory. Other
// requests free theirs soon. If they don't, the cause is here, and waiting for the bucket would only hide it.
const descriptorPatience = 2 * time.Second

// fetchesTogether returns how many ranges a cache fetches at once. Each takes a socket or a file.
func fetchesTogether() int { return min(requestsTogether, descriptors.Fetches()) }
