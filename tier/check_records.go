package tier

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

const repairAdvice = "ledgerctl tier heal --bucket repairs it"

// belowMountAdvice is for records that a bucket should have and does not.
const belowMountAdvice = "if they were uploaded while the bucket's share was not mounted, they lie beneath the " +
	"mount point: copy the stream's folder segments from there into the bucket, and run ledgerctl tier heal --bucket"

var (
	errTailGap = disk.Sentinel("a piece of the tail is missing, and later pieces cannot be used", ErrCorrupt)
	errHole    = disk.Sentinel("they were stored in a bucket and have not expired, but the manifest does not list them",
		ErrCorrupt)
)

// stored is what the stream's directory says went to the bucket.
type stored struct {
	drops metafile.Drops
	end   uint64 // State.End, which may be that of an earlier bucket
	here  uint64 // no more than end: what is known to have gone to the bucket of the settings
}

// readDrops reads the stream's drops.json, which may be missing.
func (t *Tier) readDrops() (metafile.Drops, error) {
	path := filepath.Join(t.dir, metafile.DropsFile)
	b, err := streamdir.Read(t.fsys, path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return metafile.Drops{}, nil
	}
	if err != nil {
		return metafile.Drops{}, err
	}
	return metafile.DecodeDrops(path, b)
}

func (t *Tier) readStored() (s stored, err error) {
	if s.drops, err = t.readDrops(); err != nil {
		return s, err
	}
	state, err := readState(t.fsys, t.dir, t.id())
	s.end, s.here = state.End, min(state.End, uploadedAtMost(t.info))
	return s, err
}

// tiered returns the records that were dropped locally because a bucket had them.
func (s stored) tiered() (ranges journal.Ranges) {
	for _, d := range s.drops.Ranges {
		if d.Tiered() {
			ranges = ranges.Add(d.From, d.To)
		}
	}
	return ranges
}

// noRoot reports a bucket without any root. It is ErrNone if nothing shows that there was one.
func (c *check) noRoot(ctx context.Context, t *Tier, local stored) error {
	if _, err := t.refresh(ctx); errors.Is(err, ErrUnavailable) {
		for _, r := range local.tiered() {
			c.problem(Problem{rootPrefix, r.From, r.To, err})
		}
		if len(c.report.Problems) > 0 {
			return nil
		}
		return err
	}
	if c.lost != nil {
		c.problem(Problem{Key: rootKey(c.lost.number), Err: c.lost})
	} else if err := c.store.rootless(ctx); damage(err) {
		if !t.firstUploadRuns(ctx) {
			c.problem(Problem{Key: rootPrefix, Err: err})
		}
	} else if err != nil {
		return err
	}
	for _, r := range local.tiered() {
		c.problem(Problem{rootPrefix, r.From, r.To, c.store.corrupt(rootPrefix, errors.New(
			"they were dropped locally as stored in a bucket, but this bucket has no manifest"))})
	}
	switch {
	case len(c.report.Problems) > 0:
		return nil
	case local.end > 0:
		return fmt.Errorf("%w, although tier/%s says that the records below %d were stored",
			ErrNone, stateFile, local.end)
	}
	return ErrNone
}

// records compares the root with what the stream's directory says was stored.
func (c *check) records(local stored) {
	key, strays := rootKey(c.root.Number), c.strayRecords()
	lost := c.rootsMissing()
	if lost != nil {
		c.problem(Problem{Key: rootKey(max(c.number(), c.root.Number+1)),
			Err: fmt.Errorf("%w; %s", lost, repairAdvice)})
	}
	var reported journal.Ranges
	for _, p := range c.broken {
		reported = reported.Add(p.From, p.To)
	}
	holes := c.holes(local.drops)
	for _, hole := range holes {
		for _, h := range reported.Gaps(hole.From, hole.To) {
			err := errHole
			if strays.Covers(h.From, h.To) {
				err = fmt.Errorf("%w; their segments are still in the bucket, and %s", err, repairAdvice)
			} else if strings.HasPrefix(c.store.b.String(), "file:") {
				err = fmt.Errorf("%w; %s", err, belowMountAdvice)
			}
			c.problem(Problem{key, h.From, h.To, err})
		}
	}
	for _, r := range local.tiered() {
		for _, g := range holes.Gaps(min(r.From, c.start), min(r.To, c.start)) {
			c.warning(Problem{key, g.From, g.To,
				errors.New("they were stored in an earlier bucket, and are not in this one; unless the bucket " +
					"was changed, check that its share is mounted")})
		}
	}
	for _, g := range holes.Gaps(c.root.End, max(local.end, c.root.End)) {
		p := Problem{key, g.From, g.To,
			fmt.Errorf("%w: tier/%s says that they were stored, but the manifest ends before them",
				ErrCorrupt, stateFile)}
		// An upload stores the segments, then the state, then the root.
		switch intact := lost == nil && c.has(hintKey) && len(holes) == 0; {
		case intact && strays.Covers(g.From, g.To):
			p.Err = errors.New("their upload is not committed yet; the next upload finishes it")
			c.warning(p)
		case intact && local.here <= c.root.End:
			p.Err = errors.New("they are on this disk, and not uploaded to this bucket yet")
			c.warning(p)
		default:
			c.problem(p)
		}
	}
}

// unneeded finds the objects that the newest root does not use, and that no upload will. A segment is an
// orphan only if its records have expired, or are also in a listed segment or on the local disk.
func (c *check) unneeded(ctx context.Context, t *Tier) error {
	if len(c.report.Problems) > 0 { // any object may be needed for the repair
		return nil
	}
	used, err := c.usedKeys(ctx)
	if err != nil {
		return err
	}
	safe := c.held()
	if c.root.Start != nil || c.has(rootKey(1)) {
		safe = safe.Add(c.start, c.root.Floor)
	}
	var only []stray
	for _, x := range c.unlisted {
		if used[x.key] || safe.Covers(x.first, x.end) {
			continue
		}
		if _, ok := t.localCopy(x.first, x.key); !ok {
			used[x.key], only = true, append(only, x)
		}
	}
	if err := c.onlyCopies(ctx, only); err != nil || !c.o.Orphans {
		return err
	}
	for _, key := range c.keys("") {
		if !used[key] && !c.root.pending(key) && !strings.HasPrefix(key, rootPrefix) && !forEngines(key) &&
			!strings.HasPrefix(key, tailPrefix) && !strings.HasPrefix(key, partsPrefix) { // which are looked after elsewhere
			c.report.Orphans = append(c.report.Orphans, c.objects[key].Object)
		}
	}
	return nil
}

// onlyCopies warns of unlisted segments that are not on this disk, unless they were committed meanwhile.
func (c *check) onlyCopies(ctx context.Context, only []stray) error {
	if len(only) == 0 {
		return nil
	}
	end, err := c.endNow(ctx)
	if err != nil {
		return err
	}
	for _, x := range only {
		if x.first < c.root.End || x.end > end {
			c.warning(Problem{x.key, x.first, x.end,
				errors.New("no manifest lists it, but it may be their only copy; keep it")})
		}
	}
	return nil
}

// usedKeys returns the keys that the root lists, or that an expiry will delete.
func (c *check) usedKeys(ctx context.Context) (map[string]bool, error) {
	used := map[string]bool{hintKey: true, erasedKey: true}
	for _, f := range c.root.Files {
		used[f.key()] = true
	}
	for _, b := range c.root.Tables {
		used[b.Key()] = true
	}
	for _, p := range c.root.Parts {
		used[p.key()] = true
	}
	for _, e := range c.entries {
		used[e.key()] = true
	}
	for _, d := range c.root.Dying {
		used[d.Key] = true
		es, err := c.store.dyingEntries(ctx, d)
		if err != nil && !errors.Is(err, ErrCorrupt) && !errors.Is(err, bucket.ErrArchived) {
			return nil, err
		}
		for _, e := range es {
			used[e.key()] = true
		}
	}
	return used, nil
}

// localCopy returns the sealed segment on this disk that starts at first. Unless key is "", it must be
// the segment of that key.
func (t *Tier) localCopy(first uint64, key string) (localSegment, bool) {
	path := segmentPath(t.dir, first)
	f, err := t.openLocal(first)
	if err != nil {
		return localSegment{}, false
	}
	defer f.Evict()
	h := f.Header()
	return localSegment{path: path, h: h},
		key == "" || sameSegment(key, manifestEntry{First: h.First, Count: h.Count, Header: h.Append(nil)}.key())
}

// pending reports whether the next root may list a key. The upload of such an object is running, or was
// interrupted and will use the object when it is run again, so it is no orphan.
func (r *manifest) pending(key string) bool {
	parts, tables := r.Floor, r.Floor
	if n := len(r.Parts); n > 0 {
		parts = r.Parts[n-1].End
	}
	if n := len(r.Tables); n > 0 {
		tables = r.Tables[n-1].End
	}
	for format, next := range map[string]uint64{
		"segments/%20d-": r.End, "parts/%20d-": parts, "files/%20d-": r.Number + 1,
		TableFolder(r.TableSchema) + "/%20d-": tables,
	} {
		var n uint64
		if _, err := fmt.Sscanf(key, format, &n); err == nil {
			return n >= next
		}
	}
	return false
}

// endNow returns the end of the newest root, which may have been committed since the survey.
func (v *survey) endNow(ctx context.Context) (uint64, error) {
	if v.lost != nil {
		return v.root.End, nil
	}
	newest, err := v.store.newest(ctx, v.root.Number)
	if err != nil {
		return 0, err
	}
	return newest.End, nil
}

// firstUploadRuns reports whether a stream that had no root a moment ago is getting its first one.
func (t *Tier) firstUploadRuns(ctx context.Context) bool {
	turn, err := t.fsys.Lock(filepath.Join(t.dir, metafile.Tier))
	if err == nil {
		_ = turn.Close() // nothing was written through it
	} else if errors.Is(err, stream.ErrLocked) {
		return true
	}
	_, err = t.store.newest(ctx, 0)
	return err == nil
}
