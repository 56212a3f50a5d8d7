package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/tier/bucket"
	"golang.org/x/sync/errgroup"
)

// VerifyOptions are what Verify looks at beyond the presence of all objects.
type VerifyOptions struct {
	Deep    bool // read them all and compare checksums
	Orphans bool // list what no root needs
	Quick   bool // trust the listing for objects of the right size: no checksums, and few requests
}

// A VerifyReport is what Verify found.
type VerifyReport struct {
	Root     uint64
	Segments int
	Bytes    int64
	Problems []Problem // they affect records or the newest state
	Warnings []Problem // they affect neither
	// Orphans can be deleted without losing a record. None are listed while there are Problems.
	Orphans []bucket.Object
}

// A Problem is an object that isn't there as a root lists it.
type Problem struct {
	Key      string
	From, To uint64 // records that are affected; equal where none are
	Err      error
}

// Error names the object and the records.
func (p Problem) Error() string {
	if p.From == p.To {
		return fmt.Sprintf("%s: %v", p.Key, p.Err)
	}
	return fmt.Sprintf("%s: records [%d, %d): %v", p.Key, p.From, p.To, p.Err)
}

// Unwrap returns Err.
func (p Problem) Unwrap() error { return p.Err }

// Verify looks for everything that the newest root lists, and compares sizes and checksums as the
// bucket returns them. It also finds delete markers, lost roots, and records that this copy of the
// stream stored and the root lacks. Problems are in the report; the error is of what ended the search.
func (t *Tier) Verify(ctx context.Context, o VerifyOptions) (VerifyReport, error) {
	c := &check{o: o, progress: t.o.OnProgress}
	err := t.verify(ctx, c)
	return c.report, t.failed("verify", err)
}

func (t *Tier) verify(ctx context.Context, c *check) error {
	local, err := t.readStored() // before the root, which may only be newer
	if err != nil {
		return err
	}
	if c.survey, err = t.survey(ctx); err != nil {
		return err
	}
	if c.root == nil {
		return c.noRoot(ctx, t, local)
	}
	if err := t.checkStart(c.root); err != nil {
		return err
	}
	if err := cmp.Or(c.listedObjects(ctx), c.tail(ctx), c.bookkeeping(ctx)); err != nil {
		return err
	}
	c.records(local)
	if err := c.unneeded(ctx, t); err != nil {
		return err
	}
	slices.SortStableFunc(c.report.Problems, func(a, b Problem) int { return strings.Compare(a.Key, b.Key) })
	return nil
}

// survey is store.survey from the newest root that was seen.
func (t *Tier) survey(ctx context.Context) (*survey, error) {
	known := uint64(0)
	if base := t.seen(); base != nil {
		known = base.Number
	}
	v, err := t.store.survey(ctx, known)
	if err == nil && v.root != nil && v.lost == nil && t.checkStart(v.root) == nil {
		t.see(v.root)
	}
	return v, err
}

type check struct {
	*survey
	o        VerifyOptions
	progress func(int64) // may be nil

	mu     sync.Mutex
	report VerifyReport
}

func (c *check) problem(p Problem) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.report.Problems = append(c.report.Problems, p)
}

func (c *check) warning(p Problem) { c.report.Warnings = append(c.report.Warnings, p) }

// A wanted object is one that must be there.
type wanted struct {
	key      string
	size     int64
	sum      Sum
	from, to uint64
}

// listedObjects checks the root and what it lists.
func (c *check) listedObjects(ctx context.Context) error {
	c.report.Root = c.root.Number
	c.marker(rootKey(c.root.Number), 0, 0, c.problem)
	c.report.Problems = append(c.report.Problems, c.broken...)
	for _, p := range c.root.Parts {
		c.marker(p.key(), p.First, p.End, c.problem)
	}
	var all []wanted
	for _, f := range c.root.Files {
		all = append(all, wanted{f.key(), f.Size, f.SHA256, 0, 0})
	}
	for _, b := range c.root.Tables {
		all = append(all, wanted{b.Key(), b.Size, b.SHA256, 0, 0})
	}
	for _, e := range c.entries {
		all = append(all, e.wanted())
		c.report.Segments++
		c.report.Bytes += e.objectSize()
	}
	return c.all(ctx, all)
}

// tail checks the pieces that continue the root.
func (c *check) tail(ctx context.Context) error {
	chain, gap, err := c.tailGap(ctx, c.root.End)
	if err != nil {
		return err
	}
	if gap.From < gap.To {
		c.problem(Problem{tailPrefix, gap.From, gap.To, errTailGap})
	}
	var all []wanted
	for _, p := range chain {
		if c.has(p.key) { // or it is newer than the listing
			all = append(all, wanted{p.key, c.objects[p.key].Size, p.sum, p.first, p.end})
		}
	}
	before := len(c.report.Problems)
	if err := c.all(ctx, all); err != nil || len(c.report.Problems) == before {
		return err
	}
	end, err := c.endNow(ctx) // an upload deletes the pieces that its root replaces
	left := slices.DeleteFunc(c.report.Problems[before:], func(p Problem) bool { return p.To <= end })
	c.report.Problems = c.report.Problems[:before+len(left)]
	return err
}

// marker reports a key if it is hidden, and can be recovered.
func (c *check) marker(key string, from, to uint64, report func(Problem)) {
	if l := c.objects[key]; len(l.markers) > 0 && !l.empty {
		report(Problem{key, from, to, c.store.hiddenError(l)})
	}
}

func (c *check) all(ctx context.Context, all []wanted) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(requestsTogether)
	for _, w := range all {
		g.Go(func() error {
			err := c.object(ctx, w)
			if c.progress != nil {
				c.progress(w.size)
			}
			if damage(err) {
				c.problem(Problem{w.key, w.from, w.to, err})
				return nil
			}
			if err == nil {
				c.marker(w.key, w.from, w.to, c.problem)
			}
			return err
		})
	}
	return g.Wait()
}

// object checks one object.
func (c *check) object(ctx context.Context, w wanted) error {
	s := c.store
	if l := c.objects[w.key]; c.o.Quick && !c.o.Deep && c.has(w.key) && l.Size == w.size && l.Archive == "" {
		return nil
	}
	o, err := s.locate(ctx, w.key)
	unknown := o.SHA256 == Sum{} // as after a copy from another bucket
	switch {
	case err != nil:
		return err
	case o.Size != w.size || !unknown && o.SHA256 != w.sum:
		return s.corrupt(w.key,
			fmt.Errorf("%d bytes with SHA-256 %x, want %d with %v", o.Size, o.SHA256, w.size, w.sum))
	case o.Archive != "":
		return fmt.Errorf("%w, %.40q: it cannot be read until it is restored with aws s3api restore-object",
			bucket.ErrArchived, o.Archive)
	case !c.o.Deep && !unknown:
		return nil
	}
	got, err := s.hash(ctx, w.key, w.size)
	if err != nil {
		return err
	}
	if got != w.sum {
		return s.corrupt(w.key, fmt.Errorf("its bytes have SHA-256 %v, want %v", got, w.sum))
	}
	return nil
}

// bookkeeping checks the objects that no record depends on: the hint, the catalog entry and older roots.
func (c *check) bookkeeping(ctx context.Context) error {
	if c.marker(hintKey, 0, 0, c.warning); !c.has(hintKey) {
		c.warning(Problem{Key: hintKey, Err: fmt.Errorf("%w; the next upload stores it again", bucket.ErrNotFound)})
	}
	entry, err := c.catalogEntry(ctx)
	if err != nil {
		return err
	}
	if c.blind != nil && entry.Version != "" {
		c.warning(Problem{Key: c.store.name(""), Err: fmt.Errorf(
			"hidden objects cannot be recovered without s3:ListBucketVersions: %w", c.blind)})
	}
	// An expiry deletes the oldest roots, but none in an archive that is younger than rootsKept.
	next := uint64(0)
	roots := c.keys(rootPrefix) // c.root may be newer than the listing
	if len(roots) > 0 && c.objects[roots[len(roots)-1]].Modified.Sub(entry.Modified) < rootsKept {
		next = 1
	}
	for _, key := range roots {
		n := rootNumber(key)
		if n == 0 || n > c.root.Number {
			continue
		}
		if next > 0 && n > next {
			c.warning(Problem{Key: rootKey(next), Err: fmt.Errorf(
				"%w: older manifests %d to %d are missing; no record depends on them", bucket.ErrNotFound, next, n-1)})
		}
		if next = n + 1; n < c.root.Number {
			c.marker(key, 0, 0, c.warning)
		}
	}
	return nil
}

// catalogEntry checks and returns the stream's entry in the catalog.
func (c *check) catalogEntry(ctx context.Context) (bucket.Object, error) {
	key, catalog := catalogPrefix+c.root.Stream, c.store.top()
	o, err := catalog.head(ctx, key)
	if !errors.Is(err, bucket.ErrNotFound) {
		return o, err
	}
	if c.store.versions != nil && errors.Is(err, bucket.ErrHidden) {
		if l, below := c.store.versions.below(ctx, key, err); below == nil {
			c.warning(Problem{Key: key, Err: c.store.hiddenError(l)})
			return l.Object, nil
		}
	}
	c.warning(Problem{Key: key, Err: fmt.Errorf("%w; %s", err, repairAdvice)})
	return o, nil
}
