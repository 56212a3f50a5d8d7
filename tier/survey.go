package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/tier/bucket"
)

// A survey is a stream's newest root beside a listing of all its objects.
type survey struct {
	store   *store
	root    *manifest         // the newest one that is there; nil if there is none
	lost    *lostRoot         // nil unless a newer root existed
	objects map[string]listed // by key below the stream's prefix
	blind   error             // why delete markers could not be listed, or nil

	entries  []manifestEntry // of the root and its readable parts, in order
	broken   []Problem       // the parts that cannot be read
	unlisted []stray         // segments that are not among entries, in order
	start    uint64          // see store.start
}

// A stray is a segment's object that the newest root does not list.
type stray struct {
	key        string
	first, end uint64
}

// parseStray returns the records that a segment's key names.
func parseStray(key string) (stray, bool) {
	var first, count, crc uint64
	_, err := fmt.Sscanf(key, "segments/%d-%d-%x.seg", &first, &count, &crc)
	return stray{key, first, first + count}, err == nil && first+count > first
}

// survey reads the newest root with its parts, and lists the stream's objects. known is as for newest.
func (s *store) survey(ctx context.Context, known uint64) (*survey, error) {
	v := &survey{store: s}
	// The root comes first, so that the listing includes all that it names.
	if err := v.readRoot(ctx, known); err != nil {
		return nil, err
	}
	if err := s.retry.do(ctx, func() error { return v.list(ctx) }); err != nil {
		return nil, err
	}
	for key := range v.objects {
		known = max(known, rootNumber(key))
	}
	if known > v.number() { // beyond a gap, or committed meanwhile
		if err := v.readRoot(ctx, known); err != nil {
			return nil, err
		}
	}
	if err := v.readEntries(ctx); err != nil {
		return nil, err
	}
	used := make(map[string]bool, len(v.entries))
	for _, e := range v.entries {
		used[e.key()] = true
	}
	for _, key := range v.keys("segments/") {
		if x, ok := parseStray(key); ok && !used[key] {
			v.unlisted = append(v.unlisted, x)
		}
	}
	return v, nil
}

func (v *survey) readRoot(ctx context.Context, known uint64) (err error) {
	v.root, err = v.store.newest(ctx, known)
	if v.lost, _ = errors.AsType[*lostRoot](err); v.lost != nil {
		v.root, err = v.lost.last, nil
	}
	if errors.Is(err, ErrNone) {
		return nil
	}
	return err
}

// number returns the highest root number that is known to have been used.
func (v *survey) number() uint64 {
	switch {
	case v.lost != nil:
		return v.lost.number
	case v.root != nil:
		return v.root.Number
	}
	return 0
}

func (v *survey) list(ctx context.Context) error {
	s := v.store
	v.objects = make(map[string]listed)
	add := func(l listed) bool {
		v.objects[strings.TrimPrefix(l.Key, s.prefix)] = l
		return true
	}
	if s.versions != nil {
		if v.blind = s.versions.keys(ctx, s.prefix, add); !unlistable(v.blind) {
			return v.blind
		}
	}
	for o, err := range s.b.List(ctx, s.prefix) {
		if err != nil {
			return err
		}
		add(listed{Object: o})
	}
	return nil
}

func (v *survey) readEntries(ctx context.Context) (err error) {
	if v.root == nil {
		return nil
	}
	for _, p := range v.root.Parts {
		es, err := v.store.part(ctx, p)
		if damage(err) {
			v.broken = append(v.broken, Problem{p.key(), p.First, p.End, err})
		} else if err != nil {
			return err
		}
		v.entries = append(v.entries, es...)
	}
	v.entries = append(v.entries, v.root.Entries...)
	v.start, err = v.store.start(ctx, v.root)
	return err
}

// damage reports whether an error is about an object, and not about reaching the bucket.
func damage(err error) bool {
	return errors.Is(err, ErrCorrupt) || errors.Is(err, bucket.ErrNotFound) || errors.Is(err, bucket.ErrArchived)
}

// has reports whether the listing has content for a key, hidden or not.
func (v *survey) has(key string) bool {
	l, ok := v.objects[key]
	return ok && !l.empty
}

// keys returns the keys with content that begin with prefix, in order.
func (v *survey) keys(prefix string) []string {
	keys := slices.DeleteFunc(slices.Collect(maps.Keys(v.objects)), func(key string) bool {
		return !strings.HasPrefix(key, prefix) || !v.has(key)
	})
	slices.Sort(keys)
	return keys
}

// held returns the records of the readable entries.
func (v *survey) held() journal.Ranges {
	ranges := make([]journal.Range, len(v.entries))
	for i, e := range v.entries {
		ranges[i] = journal.Range{From: e.First, To: e.end()}
	}
	return journal.Union(ranges)
}

// strayRecords returns the records of the unlisted segments.
func (v *survey) strayRecords() journal.Ranges {
	ranges := make([]journal.Range, len(v.unlisted))
	for i, x := range v.unlisted {
		ranges[i] = journal.Range{From: x.first, To: x.end}
	}
	return journal.Union(ranges)
}

// inBucket reports whether a dropped range went to a bucket. Release a7945b9 restored holes as expired.
func inBucket(d metafile.Drop) bool {
	return d.Tiered() || metafile.KindOf(d.Reason) == metafile.DropExpired
}

// holes returns the unexpired records that belong in the bucket and that no readable entry has.
// drops is the stream's drops.json, which explains the gaps that were never uploaded.
func (v *survey) holes(drops metafile.Drops) journal.Ranges {
	explained, end := v.held(), v.root.End
	var holes []journal.Range
	for _, d := range drops.Ranges {
		if !inBucket(d) {
			explained = explained.Add(d.From, d.To)
		} else {
			end = max(end, d.To)
		}
	}
	// Records before the first root are in an earlier bucket, unless their segments are here: then
	// all roots were lost, and an upload began again.
	for _, x := range v.unlisted {
		if x.end <= v.start && v.start == v.root.Floor {
			holes = append(holes, explained.Gaps(x.first, x.end)...)
		}
	}
	if v.root.Floor < end {
		holes = append(holes, explained.Gaps(v.root.Floor, end)...)
	}
	return journal.Union(holes)
}

// strayAt returns the unlisted segment that starts at seq. It is false if there is none, or several:
// those of two histories cannot be told apart.
func (v *survey) strayAt(seq uint64) (stray, bool) {
	i, ok := slices.BinarySearchFunc(v.unlisted, seq,
		func(x stray, seq uint64) int { return cmp.Compare(x.first, seq) })
	if !ok {
		return stray{}, false
	}
	for k := i + 1; k < len(v.unlisted) && v.unlisted[k].first == seq; k++ {
		if !sameSegment(v.unlisted[i].key, v.unlisted[k].key) {
			return stray{}, false
		}
	}
	return v.unlisted[i], true
}

// straysIn returns the unlisted segments that can fill a hole, in order and without overlap.
func (v *survey) straysIn(hole journal.Range) (found []stray) {
	for _, x := range v.unlisted {
		if _, ok := v.strayAt(x.first); ok && x.first >= hole.From && x.end <= hole.To {
			found, hole.From = append(found, x), x.end
		}
	}
	return found
}

// rootsMissing returns an error if the newest roots are lost, or appear to be. Without the hint, the
// objects of a later root are its only trace.
func (v *survey) rootsMissing() error {
	if v.lost != nil {
		return v.lost
	}
	if v.has(hintKey) {
		return nil
	}
	_, segments := v.strayAt(v.root.End)
	if !segments && len(v.keys(fmt.Sprintf("files/%020d-", v.root.Number+1))) == 0 {
		return nil
	}
	return v.store.corrupt(rootKey(v.root.Number+1),
		errors.New("it appears to be missing: its objects are there, and the hint is missing too"))
}

// tailGap returns the pieces that continue the root, and the records missing between them and a later piece.
func (v *survey) tailGap(ctx context.Context, from uint64) (chain []piece, gap journal.Range, err error) {
	if chain, err = v.store.pieces(ctx, v.root.Epoch, from); err != nil {
		return nil, gap, err
	}
	if len(chain) > 0 {
		from = chain[len(chain)-1].end
	}
	for _, key := range v.keys(tailPrefix) {
		p, ok := parsePiece(key)
		if !ok || p.epoch != v.root.Epoch || p.first <= from {
			continue
		}
		// A root that was committed meanwhile may have the records in between.
		newest, err := v.store.newest(ctx, v.root.Number)
		if err != nil && v.lost == nil {
			return nil, gap, err
		}
		if err != nil || newest.End < p.first {
			gap = journal.Range{From: from, To: p.first}
		}
		break
	}
	return chain, gap, nil
}
