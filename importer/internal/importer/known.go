package importer

import (
	"errors"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// known has the keys of the records that a stream has already. The same trade has the
// same time in every file: so only segments are read in whose range of times a row is.
type known struct {
	keys   *keys
	snap   *stream.Snapshot // nil if keys is complete
	parts  []stream.Part    // not read yet
	lo, hi int64            // times for which no part is left to read: lo to hi

	scanned bool // scanKeys has run, and has reported what it cannot read
}

func newKnown(k *keys, r *stream.Reader) (*known, error) {
	snap, err := r.Snapshot()
	if err != nil {
		return nil, err
	}
	w := &known{keys: k, snap: snap, lo: 1}
	for p, err := range snap.Outline(0, snap.End()) {
		var dropped *stream.DroppedError
		switch {
		case errors.As(err, &dropped):
		case err != nil:
			return nil, errors.Join(err, snap.Close())
		default:
			w.parts = append(w.parts, p)
		}
	}
	return w, nil
}

func (k *known) close() error {
	if k == nil || k.snap == nil {
		return nil
	}
	return k.snap.Close()
}

// has reports whether the stream has a record with the key of rec.
func (k *known) has(rec []byte) (bool, error) {
	if k == nil {
		return false, nil
	}
	if ts := schema.Time(rec); ts < k.lo || ts > k.hi {
		if err := k.load(ts); err != nil {
			return false, err
		}
	}
	return k.keys.has(rec), nil
}

// load reads the keys of all records that may have that time.
func (k *known) load(ts int64) error {
	k.lo, k.hi = math.MinInt64, math.MaxInt64
	left := k.parts[:0]
	for _, p := range k.parts {
		h, sealed := p.Header()
		if sealed && h.MinTime > ts {
			k.hi = min(k.hi, h.MinTime-1)
		} else if sealed && h.MaxTime < ts {
			k.lo = max(k.lo, h.MaxTime+1)
		} else {
			if err := k.read(p); err != nil && !errors.Is(err, stream.ErrDropped) {
				return err
			}
			continue
		}
		left = append(left, p)
	}
	k.parts = left
	return nil
}

func (k *known) read(p stream.Part) error {
	g, err := p.Acquire()
	if err != nil {
		return err
	}
	defer p.Release()
	return disk.Guard(func() error {
		var rec []byte
		for i := range g.Len() {
			if rec, err = g.Record(rec[:0], i); err != nil {
				return err
			}
			if _, err := k.keys.add(rec); err != nil {
				return err
			}
		}
		return nil
	})
}
