package tier

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sort"
	"sync"

	"example.com/ledger/segment"
)

// partsMax bounds the parts that a view keeps decoded. It keeps the objects of all, which are much smaller,
// so that it fetches none twice.
const partsMax = 256

// A view is what one root says, with the parts that were needed so far.
type view struct {
	store *store
	root  *manifest

	mu      sync.Mutex
	parts   map[manifestPart]keptPart
	decoded []manifestPart // those with entries
	reading turn
}

type keptPart struct {
	packed  []byte
	entries []manifestEntry // may be nil
}

// at returns the entry that has record seq; without one the first after it. It is false
// where there is none from seq on.
func (v *view) at(ctx context.Context, seq uint64) (e manifestEntry, ok bool, err error) {
	parts := v.root.Parts
	if i := sort.Search(len(parts), func(i int) bool { return parts[i].End > seq }); i < len(parts) {
		es, err := v.part(ctx, parts[i])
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

func (v *view) part(ctx context.Context, p manifestPart) ([]manifestEntry, error) {
	k := v.kept(p)
	if k.entries != nil {
		return k.entries, nil
	}
	err := v.reading.take(ctx, v.store, func() (err error) {
		if k = v.kept(p); k.entries != nil {
			return nil
		}
		if k, err = v.store.loadPart(ctx, p, k.packed); err == nil {
			v.keep(p, k)
		}
		return err
	})
	return k.entries, err
}

func (v *view) kept(p manifestPart) keptPart {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.parts[p]
}

func (v *view) keep(p manifestPart, k keptPart) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.parts == nil {
		v.parts = make(map[manifestPart]keptPart)
	}
	v.parts[p] = k
	if k.entries == nil {
		return
	}
	if len(v.decoded) < partsMax {
		v.decoded = append(v.decoded, p)
		return
	}
	i := rand.N(partsMax) // replacing the oldest would make each full scan decode all parts
	v.parts[v.decoded[i]] = keptPart{packed: v.parts[v.decoded[i]].packed}
	v.decoded[i] = p
}

// take takes over the parts that an older view has, and that are parts still.
func (v *view) take(old *view) {
	for _, p := range v.root.Parts {
		if k := old.kept(p); k.packed != nil {
			v.keep(p, k)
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
