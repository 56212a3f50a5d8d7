package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"example.com/ledger/tier/bucket"
)

// root returns root n.
func (s *store) root(ctx context.Context, n uint64) (*Root, error) {
	b, err := s.whole(ctx, rootKey(n), rootMax)
	if err != nil {
		return nil, err
	}
	r, err := decodeRoot(b)
	if errors.Is(err, ErrVersion) {
		return nil, err
	}
	if err == nil && (r.Number != n || r.Stream+"/" != s.prefix) {
		err = fmt.Errorf("root %d of %s", r.Number, r.Stream)
	}
	if err != nil {
		return nil, s.corrupt(rootKey(n), err)
	}
	return r, nil
}

// newest returns the newest root. known is one that was there, or 0. It is ErrNone where
// the bucket has none.
func (s *store) newest(ctx context.Context, known uint64) (*Root, error) {
	if b, err := s.get(ctx, hintKey, 0, 32); err == nil {
		n, _ := strconv.ParseUint(string(b), 10, 64) // of a hint that can't be read it is 0
		known = max(known, n)
	} else if !errors.Is(err, bucket.ErrNotFound) {
		return nil, err
	}
	r, err := s.rootOrNone(ctx, max(known, 1))
	if r == nil && err == nil { // there is none at all, or old ones were deleted
		if known, err = s.lastListed(ctx); err == nil {
			r, err = s.root(ctx, known)
		}
	}
	// Roots have no gap: beyond one that is there the first that isn't is the end. As a rule
	// that is the next number.
	for step := uint64(1); err == nil && step > 0; {
		var next *Root
		if next, err = s.rootOrNone(ctx, r.Number+step); next != nil {
			r, step = next, 2*step
		} else {
			step /= 2
		}
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// rootOrNone is root, but nil if there is none.
func (s *store) rootOrNone(ctx context.Context, n uint64) (*Root, error) {
	r, err := s.root(ctx, n)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// lastListed returns the number of the last root that a listing has.
func (s *store) lastListed(ctx context.Context) (last uint64, err error) {
	err = s.retry.do(ctx, func() error {
		last = 0
		for o, err := range s.b.List(ctx, s.prefix+"root/") {
			if err != nil {
				return err
			}
			name := strings.TrimSuffix(strings.TrimPrefix(o.Key, s.prefix+"root/"), ".json")
			if n, err := strconv.ParseUint(name, 10, 64); err == nil {
				last = max(last, n)
			}
		}
		return nil
	})
	if err == nil && last == 0 {
		err = fmt.Errorf("%w: %s/%s", ErrNone, s.b, strings.TrimSuffix(s.prefix, "/"))
	}
	return last, err
}

// errOutrun: another root has taken the number. What it says has to be read first.
var errOutrun = errors.New("tier: another upload was faster")

// commit stores r, which is the next root: with it everything that it names is in the
// bucket. It is errOutrun if there is another one of this number.
func (s *store) commit(ctx context.Context, r *Root) error {
	b, err := r.encode()
	if err != nil {
		return err
	}
	if len(b) > rootMax {
		return fmt.Errorf("tier: a root of %d bytes", len(b))
	}
	if r.Number == 1 {
		catalog := store{b: s.b, retry: s.retry}
		if err := catalog.putBytes(ctx, catalogPrefix+r.Stream, []byte(r.Stream)); err != nil {
			return err
		}
	}
	err = s.putBytes(ctx, rootKey(r.Number), b)
	if errors.Is(err, errTaken) {
		return errOutrun
	}
	if err != nil {
		return err
	}
	hint := []byte(strconv.FormatUint(r.Number, 10))
	// Without it, or with an old one, the newest root takes more requests to be found.
	_ = s.b.Put(ctx, s.prefix+hintKey, bytes.NewReader(hint),
		bucket.PutOptions{SHA256: sha256.Sum256(hint), Overwrite: true})
	return nil
}

// part returns the entries of a part.
func (s *store) part(ctx context.Context, p Part) ([]Entry, error) {
	packed, err := s.whole(ctx, p.key(), rootMax)
	if err != nil {
		return nil, err
	}
	es, err := decodePart(p, packed)
	if err != nil {
		return nil, s.corrupt(p.key(), err)
	}
	return es, nil
}

// start returns the first sequence number that the bucket ever held, or 0 if that is unknown.
func (s *store) start(ctx context.Context, r *Root) (uint64, error) {
	if r.Start != nil {
		return *r.Start, nil
	}
	first, err := s.rootOrNone(ctx, 1)
	if first == nil {
		if errors.Is(err, ErrCorrupt) { // an old root must not prevent a restore
			err = nil
		}
		return 0, err
	}
	return first.Floor, nil
}
