package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"golang.org/x/sync/errgroup"
)

// Bounds of an upload.
const (
	uploadsTogether = 4
	commitBytes     = 1 << 30 // segments of so many bytes get a root of their own
)

// An UploadReport is what an upload did.
type UploadReport struct {
	Segments int   // stored, or found there
	Bytes    int64 // of these, and of the saved keys that were stored
	Roots    int
	End      stream.Seq // the bucket has the records below

	Reinstated stream.Range // records that had expired, and that the stream's KeepDays keeps now
}

// Upload stores the sealed segments whose records are durable and that the bucket doesn't have
// yet. What was stored counts, also after an error: the next call goes on from there. Where a
// local segment is damaged it ends before it. Errors: ErrFenced, ErrForked, ErrCorrupt,
// ErrUnavailable and *bucket.Error.
//
// It then brings back the records that KeepDays has expired and now keeps, as far as the bucket or this disk still has
// them. With tamper evidence that is stream.ErrNoSigner, unless Options.Evidence has a key.
func (t *Tier) Upload(ctx context.Context) (UploadReport, error) {
	report, err := t.uploadSealed(ctx)
	if root := t.seen(); err == nil && root != nil && root.Lapsed > 0 {
		report.Reinstated, err = t.reinstateFrom(ctx, 0)
	}
	return report, err
}

// uploadSealed is Upload of the new segments and the kept state only.
func (t *Tier) uploadSealed(ctx context.Context) (UploadReport, error) {
	var report UploadReport
	err := t.uploadWithState(ctx, nil, &report)
	if err == nil {
		err = t.uploadState(ctx, &report)
	}
	return report, t.failed("upload", err)
}

// uploadWithState stores the new segments and the small files. If state is nil, the bucket keeps its kept.json.
func (t *Tier) uploadWithState(ctx context.Context, state []byte, report *UploadReport) error {
	return t.withTurn(ctx, func() error {
		err := t.withSourceAfterTail(ctx, func(s *source) error {
			if state != nil {
				s.files.content[metafile.StateFile] = state
			}
			return t.upload(ctx, s, report)
		})
		if root := t.seen(); err == nil && root != nil {
			t.noteUploaded(root)
		}
		return err
	})
}

func (t *Tier) upload(ctx context.Context, s *source, report *UploadReport) (err error) {
	base := t.seen()
	if base == nil || !t.owns(t.state, base) { // another process may have adopted the bucket for this directory
		if base, err = t.refresh(ctx); err != nil {
			return err
		}
	}
	for more := true; more && err == nil; base = t.seen() {
		more, err = t.step(ctx, base, s, report)
		if errors.Is(err, errOutrun) {
			t.compared, more = false, true
			_, err = t.refresh(ctx)
		}
	}
	if err == nil {
		t.settleOwnDays(ctx)
	}
	if err == nil && report.Roots == 0 || errors.Is(err, ErrFenced) {
		t.updateCatalogue(ctx)
	}
	return err
}

// step stores some segments and the root that lists them. It reports whether there may be more.
func (t *Tier) step(ctx context.Context, base *manifest, s *source, report *UploadReport) (more bool, err error) {
	snap, files := s.snap, s.files
	if err := t.claim(base); err != nil {
		return false, err
	}
	if err := t.checkOrder(base, s); err != nil {
		return false, err
	}
	if err := t.checkAge(ctx, base, s); err != nil {
		return false, err
	}
	if base == nil {
		t.warnIfBare()
		base = &manifest{Stream: t.id(), Floor: uint64(snap.First()), End: uint64(snap.First())}
		base.Start = new(base.Floor)
		if err := t.recordPredecessors(ctx); err != nil {
			return false, err
		}
	}
	undeclared := t.mayBeCopy() && !base.Unadopted
	foreign := base.Number != t.written && (base.Unadopted || undeclared)
	if foreign { // another directory with this state may have added its own records
		t.compared = false
	}
	if err := t.compare(ctx, base, snap); err != nil {
		return false, err
	}
	if err := t.keepDictionary(ctx, base, files, s.shipped); err != nil {
		return false, err
	}
	if err := t.keepRecordedDays(ctx, base, files); err != nil {
		return false, err
	}
	signed, err := t.evidenceNews(base, files)
	if err != nil {
		return false, err
	}
	report.End = stream.Seq(base.End)
	todo, local := t.waiting(ctx, s, base.End)
	unchanged := base.Number > 0 && !signed && !undeclared && !s.news(base)
	if len(todo) == 0 && (local != nil || unchanged) {
		return false, local
	}
	if err := t.stillThere(ctx); err != nil {
		return false, err
	}
	stored, uerr := t.storeSegments(ctx, todo)
	if len(stored) == 0 && uerr != nil {
		return false, uerr
	}
	next, err := t.next(ctx, base, stored, files)
	if err == nil && len(stored) > 0 {
		next.Sources = t.sourcesOf(ctx, s)
	}
	if err == nil {
		next.Index, next.Shipped = s.index(), max(base.Shipped, s.shipped)
		err = t.commit(ctx, next)
	}
	if err != nil {
		return false, err
	}
	report.Roots++
	report.Bytes += next.newKeyBytes()
	report.End = stream.Seq(next.End)
	for _, e := range stored {
		report.Segments++
		report.Bytes += e.objectSize()
	}
	return uerr == nil && len(todo) > 0, uerr
}

// A localSegment is a sealed file to be stored.
type localSegment struct {
	path string
	h    segment.Header
}

// waiting returns the sealed segments from end on whose records are durable, as many as one
// root takes. It ends at a damaged one, or where the bucket would get a hole, and returns that error.
func (t *Tier) waiting(ctx context.Context, s *source, end uint64) (todo []localSegment, err error) {
	var bytes int64
	for p, err := range s.snap.Parts(stream.Seq(end), s.snap.End()) {
		if d, ok := errors.AsType[*stream.DroppedError](err); ok && errors.Is(err, stream.ErrTiered) {
			return todo, fmt.Errorf("%w: records [%d, %d) were moved to a bucket, but %s does not list them, and "+
				"nothing is uploaded after a hole; run ledgerctl tier heal --bucket, or set a bucket that has them; %s",
				ErrCorrupt, max(uint64(d.From), end), d.To, t.store.b, belowMountAdvice)
		}
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err != nil {
			return todo, fmt.Errorf("nothing from here on is stored: %w", err)
		}
		h, sealed := p.Header()
		if !sealed || len(todo) == t.o.entriesMax || bytes > commitBytes || !s.ready(ctx, h) {
			break
		}
		todo = append(todo, localSegment{segmentPath(t.dir, h.First), h})
		bytes += h.Size(storedAt(s.snap.Versions(), h.First))
	}
	return todo, nil
}

// storeSegments stores segments, several at once. It returns the entries of those before the
// first that failed, and its error.
func (t *Tier) storeSegments(ctx context.Context, todo []localSegment) ([]manifestEntry, error) {
	entries, errs := make([]manifestEntry, len(todo)), make([]error, len(todo))
	var failed atomic.Int64 // the first segment that did
	failed.Store(int64(len(todo)))
	var g errgroup.Group
	g.SetLimit(uploadsTogether)
	for i, l := range todo {
		g.Go(func() error {
			if int64(i) > failed.Load() { // those before still count
				errs[i] = errSkipped
				return nil
			}
			if entries[i], errs[i] = t.storeSegment(ctx, l); errs[i] != nil {
				for n := failed.Load(); int64(i) < n && !failed.CompareAndSwap(n, int64(i)); n = failed.Load() {
				}
			}
			return nil
		})
	}
	_ = g.Wait()
	for i, err := range errs {
		if err != nil {
			return entries[:i], err
		}
	}
	return entries, nil
}

// errSkipped is of segments after one that failed.
var errSkipped = errors.New("not tried")

// next makes the root after base, with more segments, and stores what it refers to.
func (t *Tier) next(ctx context.Context, base *manifest, more []manifestEntry, files *smallFiles) (*manifest, error) {
	next := base.clone()
	if base.Epoch != t.state.Epoch { // a repair replaces a lost adoption
		next.Shipped = 0
	}
	next.Owner, next.Epoch = t.state.Owner, t.state.Epoch
	next.Number, next.Name = base.Number+1, t.name()
	next.Unadopted = t.mayBeCopy() || (base.Unadopted && len(more) == 0)
	next.Set = cmp.Or(files.set, base.Set)
	next.noteSchema(files)
	for _, e := range more {
		if e.First < next.End || e.First < next.Floor {
			return nil, fmt.Errorf("%w: from %d", ErrForked, e.First)
		}
		next.Entries = append(next.Entries, e)
		next.End = e.end()
	}
	if t.compressing || slices.ContainsFunc(next.Entries, func(e manifestEntry) bool { return e.Compressed != nil }) {
		next.compressed = true
	}
	if err := t.moveToParts(ctx, next); err != nil {
		return nil, err
	}
	return next, files.store(ctx, t, next)
}

// commit stores a root. Before, it is on disk that its records may be in the bucket.
func (t *Tier) commit(ctx context.Context, next *manifest) error {
	if err := t.stillThere(ctx); err != nil {
		return err
	}
	if err := t.storeKeys(ctx, next); err != nil {
		return err
	}
	if err := t.noteEnd(next.End); err != nil {
		return err
	}
	t.raiseOwnDays()
	if err := t.store.commit(ctx, next); err != nil {
		return err
	}
	t.see(next)
	t.written = next.Number
	t.noteUploaded(next)
	t.updateCatalogue(ctx)
	return nil
}

// compare returns ErrForked if the stream and the bucket have different records under the same
// numbers. The files that are there are compared once.
func (t *Tier) compare(ctx context.Context, base *manifest, snap *stream.Snapshot) error {
	shipped := max(t.state.End, base.End)
	if uint64(snap.End()) < shipped {
		return fmt.Errorf("%w: records up to %d were stored, but the stream ends at %d: it has lost them, or is an older copy",
			t.shorter(base), shipped, snap.End())
	}
	if t.compared {
		return nil
	}
	v := &view{store: t.store, root: base}
	catalogued := t.cataloguedIn(base)
	for p, err := range snap.Parts(snap.First(), min(snap.End(), stream.Seq(base.End))) {
		if err != nil {
			continue // dropped; a damaged one isn't compared, and not dropped either
		}
		h, sealed := p.Header()
		if sealed && catalogued(h) {
			continue
		}
		if _, err := t.fsys.Stat(segmentPath(t.dir, uint64(p.First))); !sealed && err == nil {
			continue // a journal has what is damaged in this file: the next writer seals it again
		}
		if !sealed {
			return fmt.Errorf("%w: records from %d aren't sealed here", t.shorter(base), p.First)
		}
		if err := t.compareLocal(ctx, v, h); err != nil {
			return err
		}
	}
	if base.Number > 0 {
		if _, err := t.tailOf(ctx, base, snap); err != nil {
			return err
		}
	}
	t.compared = true
	return nil
}

// segmentPath is where a stream keeps a segment.
func segmentPath(dir string, first uint64) string { return filepath.Join(dir, segment.Name(first)) }
