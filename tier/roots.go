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
func (s *store) root(ctx context.Context, n uint64) (*manifest, error) {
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

const rootPrefix = "root/"

// rootNumber returns the number in a root's key, or 0 for another key.
func rootNumber(key string) uint64 {
	n, err := strconv.ParseUint(strings.TrimSuffix(strings.TrimPrefix(key, rootPrefix), ".json"), 10, 64)
	if err != nil || key != rootKey(n) {
		return 0
	}
	return n
}

// A lostRoot is the error of a root that existed, cannot be read, and has no successor. It is ErrCorrupt.
type lostRoot struct {
	error
	number uint64
	last   *manifest // the newest root that is left, or nil
}

func (e *lostRoot) Unwrap() error { return e.error }

// lose returns the error of a lost root. why is that of the request for it.
func (s *store) lose(number uint64, last *manifest, why error) error {
	detail := "the newest manifest is missing, and so are all others"
	if last != nil {
		detail = fmt.Sprintf("the newest manifest is missing; the last one left is manifest %d, which ends at "+
			"record %d",
			last.Number, last.End)
	}
	if errors.Is(why, bucket.ErrHidden) {
		detail += ": " + why.Error()
	}
	return &lostRoot{s.corrupt(rootKey(number), errors.New(detail)), number, last}
}

// newest returns the newest root. known is one that was there, or 0. It is ErrNone where the bucket
// never had one, and a *lostRoot where known, the hint or a delete marker shows that the newest is gone.
func (s *store) newest(ctx context.Context, known uint64) (*manifest, error) {
	hint, err := s.readHint(ctx)
	if err != nil {
		return nil, err
	}
	var r *manifest
	if known = max(known, hint); known > 0 {
		r, err = s.root(ctx, known)
	}
	if known == 0 || errors.Is(err, bucket.ErrNotFound) {
		r, err = s.newestListed(ctx, known, err)
	}
	// Roots have no gap: beyond one that is there the first that isn't is the end. As a rule
	// that is the next number.
	for step := uint64(1); err == nil && step > 0; {
		var next *manifest
		switch next, err = s.root(ctx, r.Number+step); {
		case err == nil:
			r, step = next, 2*step
		case errors.Is(err, bucket.ErrHidden):
			return s.newestListed(ctx, r.Number+step, err)
		case errors.Is(err, bucket.ErrNotFound):
			step, err = step/2, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return r, nil
}

// newestListed returns the last root of a listing. Root gone, unless 0, existed, and reading it failed with why.
func (s *store) newestListed(ctx context.Context, gone uint64, why error) (*manifest, error) {
	var last uint64
	_, err := s.findKey(ctx, rootPrefix, func(key string) bool {
		last = max(last, rootNumber(key))
		return false
	})
	var r *manifest
	if err == nil && last > 0 {
		r, err = s.root(ctx, last)
	}
	if err == nil && last == 0 && gone == 0 { // a listing may omit hidden roots
		if r, why = s.root(ctx, 1); errors.Is(why, bucket.ErrHidden) {
			gone = 1
		} else if !errors.Is(why, bucket.ErrNotFound) {
			return r, why
		}
	}
	switch {
	case err != nil:
		return nil, err
	case last < gone:
		return nil, s.lose(gone, r, why)
	case r == nil:
		return nil, s.none()
	}
	return r, nil
}

// none is ErrNone with the stream's place.
func (s *store) none() error {
	return fmt.Errorf("%w: %s/%s", ErrNone, s.b, strings.TrimSuffix(s.prefix, "/"))
}

// rootOrNone is root, but nil if there is none.
func (s *store) rootOrNone(ctx context.Context, n uint64) (*manifest, error) {
	r, err := s.root(ctx, n)
	if errors.Is(err, bucket.ErrNotFound) {
		return nil, nil
	}
	return r, err
}

// errOutrun: another root has taken the number. What it says has to be read first.
var errOutrun = errors.New("tier: a concurrent upload committed first")

// commit stores r, which is the next root: with it everything that it names is in the
// bucket. It is errOutrun if there is another one of this number.
func (s *store) commit(ctx context.Context, r *manifest) error {
	b, err := r.encode()
	if err != nil {
		return err
	}
	if len(b) > rootMax {
		return fmt.Errorf("tier: a manifest of %d bytes", len(b))
	}
	if r.Number == 1 {
		if err := s.nothingBelow(ctx, r.Floor); err != nil {
			return err
		}
		if err := s.register(ctx, r.Stream); err != nil {
			return err
		}
	}
	err = s.retry.do(ctx, func() error {
		if err := s.within(0).unused(ctx, r.Number); err != nil {
			return err
		}
		return s.putOnce(ctx, rootKey(r.Number), bytes.NewReader(b), sha256.Sum256(b))
	})
	if errors.Is(err, errTaken) {
		return errOutrun
	}
	if err != nil {
		return err
	}
	// The root counts without the hint, but its loss could then go unnoticed.
	if err := s.within(hintPatience).writeHint(ctx, r.Number); err != nil && ctx.Err() == nil {
		s.warn.damaged(fmt.Errorf("manifest %d is committed, but the hint is behind: %w", r.Number, err))
	}
	return nil
}

// nothingBelow is ErrCorrupt if the bucket has a segment below the floor of its first root. Then all
// earlier roots were lost, and that root would omit their records.
func (s *store) nothingBelow(ctx context.Context, floor uint64) error {
	if floor == 0 {
		return nil
	}
	lowest := floor
	_, err := s.findKey(ctx, "segments/", func(key string) bool {
		x, ok := parseStray(key)
		if ok {
			lowest = x.first
		}
		return ok
	})
	if err != nil || lowest >= floor {
		return err
	}
	return s.corrupt(rootPrefix, fmt.Errorf("there is no manifest for the segments with records [%d, %d), and "+
		"nothing is uploaded after a hole; %s", lowest, floor, repairAdvice))
}

// unused is errTaken if root n was committed and has been deleted or hidden since. The condition
// of a PUT sees neither.
func (s *store) unused(ctx context.Context, n uint64) error {
	hint, err := s.readHint(ctx)
	if err != nil {
		return err
	}
	taken := hint >= n
	if !taken && s.versions != nil {
		_, err = s.head(ctx, rootKey(n))
		taken = errors.Is(err, bucket.ErrHidden)
	}
	switch {
	case taken:
		return fmt.Errorf("%w: %w", errTaken, bucket.ErrExists)
	case errors.Is(err, bucket.ErrNotFound):
		return nil
	}
	return err
}

// part returns the entries of a part.
func (s *store) part(ctx context.Context, p manifestPart) ([]manifestEntry, error) {
	k, err := s.loadPart(ctx, p, nil)
	return k.entries, err
}

// loadPart decodes the object of a part, which it fetches if packed is nil.
func (s *store) loadPart(ctx context.Context, p manifestPart, packed []byte) (_ keptPart, err error) {
	if packed == nil {
		if packed, err = s.whole(ctx, p.key(), rootMax); err != nil {
			return keptPart{}, s.needed(p.key(), p.First, p.End, err)
		}
	}
	es, err := decodePart(p, packed)
	if err != nil {
		return keptPart{}, s.corrupt(p.key(), err)
	}
	return keptPart{packed, es}, nil
}

// start returns the first sequence number that the bucket ever held, or 0 if that is unknown.
func (s *store) start(ctx context.Context, r *manifest) (uint64, error) {
	if r.Start != nil {
		return *r.Start, nil
	}
	first, err := s.rootOrNone(ctx, 1)
	if first == nil {
		if damage(err) { // an old root must not prevent a restore
			err = nil
		}
		return 0, err
	}
	return first.Floor, nil
}
