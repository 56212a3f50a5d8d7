package tier

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"example.com/ledger/segment"
)

// partsMax bounds the parts that a view keeps, to some 64 MiB.
const partsMax = 256

// A view is what one root says, with the parts that were needed so far.
type view struct {
	store *store
	root  *Root

	mu      sync.Mutex
	parts   map[int][]Entry
	reading turn
}

// at returns the entry that has record seq; without one the first after it. It is false
// where there is none from seq on.
func (v *view) at(ctx context.Context, seq uint64) (e Entry, ok bool, err error) {
	for i, p := range v.root.Parts {
		if p.End <= seq {
			continue
		}
		es, err := v.part(ctx, i)
		if err != nil {
			return e, false, err
		}
		return es[find(es, seq)], true, nil
	}
	if i := find(v.root.Entries, seq); i < len(v.root.Entries) {
		return v.root.Entries[i], true, nil
	}
	return e, false, nil
}

func (v *view) part(ctx context.Context, i int) (es []Entry, err error) {
	if es = v.kept(i); es != nil {
		return es, nil
	}
	err = v.reading.take(ctx, v.store, func() (err error) {
		if es = v.kept(i); es != nil {
			return nil
		}
		if es, err = v.store.part(ctx, v.root.Parts[i]); err == nil {
			v.keep(i, es)
		}
		return err
	})
	return es, err
}

func (v *view) kept(i int) []Entry {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.parts[i]
}

func (v *view) keep(i int, es []Entry) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.parts == nil {
		v.parts = make(map[int][]Entry)
	}
	for old := range v.parts { // any will do
		if len(v.parts) < partsMax {
			break
		}
		delete(v.parts, old)
	}
	v.parts[i] = es
}

// take takes over the parts that an older view has, and that are parts still.
func (v *view) take(old *view) {
	old.mu.Lock()
	defer old.mu.Unlock()
	v.parts = make(map[int][]Entry)
	for i, es := range old.parts {
		if k := slices.Index(v.root.Parts, old.root.Parts[i]); k >= 0 {
			v.parts[k] = es
		}
	}
}

// compare returns an error unless the bucket has the very records of a local segment, or none
// of their numbers.
func (v *view) compare(ctx context.Context, h segment.Header) error {
	e, ok, err := v.at(ctx, h.First)
	if err != nil || !ok || e.First >= h.End() {
		return err
	}
	if e.First != h.First || e.Count != h.Count || e.crc() != h.CRC || e.header().Tag != h.Tag {
		return fmt.Errorf("%w: segment [%d, %d) here, [%d, %d) there", ErrForked, h.First, h.End(), e.First, e.end())
	}
	return nil
}
