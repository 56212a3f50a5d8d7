package tier

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"

	"golang.org/x/sync/errgroup"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// downloadsTogether bounds the segments that a restore writes at the same time.
const downloadsTogether = 8

// A RestoreReport is what a restore brought.
type RestoreReport struct {
	Segments   int   // of the stream
	Kept       int   // of these, there from a restore that was interrupted
	Bytes      int64 // fetched
	First, End stream.Seq
	Tail       int  // records at the end that weren't sealed: they are now
	Damaged    bool // Salvage passed over a loss
	// OpenBatch is how many of the last records follow the producers' last complete batch. They may
	// begin a batch, which a retry would append again in full.
	OpenBatch uint64
	// Tiered is how many segments a thin restore left in the bucket. First includes them, and Segments does not.
	Tiered int

	sources *[]sourceEnd // for CheckReplays; nil if there are none. A pointer keeps the report comparable.
}

// Restore makes the stream of that id, 32 hex digits, in the directory dest of what the bucket
// has: each file is the one that was uploaded, byte for byte. stream.json comes last, so that a
// restore that was interrupted is no stream, and is finished by calling it again. The stream
// isn't the bucket's owner: see Adopt. Errors: ErrNone, stream.ErrExists, ErrCorrupt.
//
// It reads the versions below delete markers, and fills holes in the root from unlisted segments, with
// a warning for each. If a record or the newest root is missing, it is ErrCorrupt: see Salvage.
//
// If the bucket has moved, stream.json gets its new location: see Options.Source. To leave old segments in
// the bucket, see Options.Thin.
func Restore(ctx context.Context, b bucket.Bucket, id, dest string, o Options) (RestoreReport, error) {
	return restoreStream(ctx, b, id, dest, o, false)
}

func restoreStream(ctx context.Context, b bucket.Bucket, id, dest string, o Options,
	salvage bool) (RestoreReport, error) {
	r := &restore{store: newStore(b, id, o), fsys: disk.OS(), dest: dest, o: o, salvage: salvage}
	report, err := r.whole(ctx, b)
	if err == nil {
		_ = backup.ReserveFirstLog(r.fsys, dest) // the stream can be read, and its writer tries again
	}
	return report, err
}

// RestoreOn is Restore on any disk. With partly it is Salvage, and also passes over the segments that the bucket
// refuses, which the caller takes from elsewhere. It is for Ledger's own packages, and not part of the supported API.
//
// Not public: the file system is not part of the API.
func RestoreOn(ctx context.Context, _ access.Key, fsys disk.FS, b bucket.Bucket, id, dest string, o Options,
	partly bool) (RestoreReport, error) {
	r := &restore{store: newStore(b, id, o), fsys: fsys, dest: dest, o: o, salvage: partly, partly: partly}
	return r.whole(ctx, b)
}

func (r *restore) whole(ctx context.Context, b bucket.Bucket) (RestoreReport, error) {
	if r.salvage && r.o.Thin {
		return RestoreReport{}, errThinSalvage
	}
	err := r.run(ctx)
	if err == nil && r.report.Tiered > 0 {
		err = r.describeLeft(ctx, b)
	}
	if err != nil {
		err = fmt.Errorf("ledger: restore %s: %w", r.dest, err)
	}
	return r.report, err
}

type restore struct {
	store   *store
	fsys    disk.FS
	dest    string
	o       Options
	salvage bool
	partly  bool // see RestoreOn
	survey  *survey
	root    *manifest
	stream  metafile.Stream // its stream.json, before relocate
	id      [16]byte
	tail    []tailRows        // the records after the root's
	end     uint64            // after all of them
	newer   map[string][]byte // small files that are newer than the root's
	extents []extent          // the tail's evidence, in order

	consumers []string       // as in the newest tailHead that follows the root
	left      metafile.Drops // the ranges that a thin restore leaves in the bucket

	mu     sync.Mutex // while segments are fetched
	report RestoreReport
}

func (r *restore) run(ctx context.Context) (err error) {
	if err := r.readNewest(ctx); err != nil {
		return err
	}
	lock, err := lockVacant(r.fsys, r.dest, 0)
	if err != nil {
		return err
	}
	defer lock.Close()
	all, err := r.smallFiles(ctx)
	if err != nil {
		return err
	}
	drops := metafile.Drops{ID: r.root.Stream}
	if b, ok := all[metafile.DropsFile]; ok {
		if drops, err = metafile.DecodeDrops(metafile.DropsFile, b); err != nil {
			return err
		}
	}
	if r.stream, err = metafile.DecodeStream(metafile.StreamFile, all[metafile.StreamFile]); err != nil {
		return err
	}
	if r.id, err = metafile.ParseID(r.stream.ID); err != nil {
		return err
	}
	if r.o.Thin {
		if err := r.leaveInBucket(ctx, all, drops); err != nil {
			return err
		}
	}
	filled, err := r.fillHoles(ctx, drops)
	if err != nil {
		return err
	}
	held, err := r.segments(ctx)
	if err != nil {
		return err
	}
	held = append(held, filled...)
	slices.SortFunc(held, func(a, b metafile.Drop) int { return cmp.Compare(a.From, b.From) })
	if err := r.restoreEvidence(ctx); err != nil {
		return err
	}
	if err := r.savedKeys(ctx, drops); err != nil {
		return err
	}
	if err := r.files(all, drops, held); err != nil {
		return err
	}
	r.report.OpenBatch = r.openBatch(all[metafile.ProducersFile])
	r.noteUncommitted()
	noteRestored(r.fsys, r.dest)
	return r.fsys.SyncDir(filepath.Dir(filepath.Clean(r.dest)))
}

// lockVacant creates and locks dest, which must hold neither a stream nor a set. An earlier attempt may have left
// so many partitions there.
func lockVacant(fsys disk.FS, dest string, partitions int) (io.Closer, error) {
	if err := backup.CheckSetNesting(fsys, dest, partitions); err != nil {
		return nil, err
	}
	if err := disk.MakeDirs(fsys, filepath.Clean(dest)); err != nil {
		return nil, err
	}
	lock, err := fsys.Lock(dest)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{metafile.StreamFile, metafile.PartitionsFile} {
		if _, err := fsys.Stat(filepath.Join(dest, name)); !errors.Is(err, fs.ErrNotExist) {
			return nil, errors.Join(fmt.Errorf("%w: %s", stream.ErrExists, dest), err, lock.Close())
		}
	}
	return lock, nil
}

// segments brings the segments, and returns the ranges that they have.
func (r *restore) segments(ctx context.Context) (held []metafile.Drop, err error) {
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(downloadsTogether)
	left := streamdir.Dropped(r.left)
	for _, e := range r.survey.entries {
		if left.Has(e.First) {
			continue
		}
		if gctx.Err() != nil {
			break
		}
		g.Go(func() error {
			kept, err := r.store.download(gctx, r.fsys, e, filepath.Join(r.dest, segment.Name(e.First)))
			if r.o.OnProgress != nil {
				r.o.OnProgress(e.objectSize())
			}
			if r.o.Thin && damage(err) {
				r.leaveUnreadable(e, err)
				return nil
			}
			if r.partly && errors.Is(err, bucket.ErrDenied) {
				return nil
			}
			if err != nil {
				return r.tolerate(err)
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			held = append(held, metafile.Drop{From: e.First, To: e.end()})
			r.report.Segments++
			r.report.Bytes += e.objectSize()
			if kept {
				r.report.Kept++
			}
			return nil
		})
	}
	err = g.Wait()
	return held, cmp.Or(err, ctx.Err())
}

// download writes a segment to path, unless it is there, and checks it against the root.
func (s *store) download(ctx context.Context, fsys disk.FS, e manifestEntry, path string) (there bool, err error) {
	if sum, err := fileSum(fsys, path); err == nil && sum == e.SHA256 {
		return true, nil
	}
	return false, disk.Replace(fsys, path, func(f disk.File) error {
		err := s.readEntry(ctx, e, func(b []byte, off int64) error {
			_, err := f.WriteAt(b, off)
			return err
		})
		return s.needed(e.key(), e.First, e.end(), err)
	})
}

// smallFiles returns the newest small files by name.
func (r *restore) smallFiles(ctx context.Context) (map[string][]byte, error) {
	all := make(map[string][]byte)
	for _, f := range r.root.Files {
		if isEvidenceFile(f.Name) || isKeyRun(f) {
			continue
		}
		if b, err := r.store.smallFile(ctx, f); err == nil {
			all[f.Name] = b
		} else if err := r.tolerate(err); err != nil {
			return nil, err
		}
	}
	r.dropOutdated(all)
	maps.Copy(all, r.newer)
	maps.DeleteFunc(all, func(name string, _ []byte) bool { return r.removed(name) })
	if all[metafile.StreamFile] == nil {
		return nil, r.store.corrupt(rootKey(r.root.Number), errors.New("no stream.json"))
	}
	return all, nil
}

// files writes the newest records, and the small files, stream.json last.
func (r *restore) files(all map[string][]byte, drops metafile.Drops, held []metafile.Drop) error {
	settings, err := r.relocate(all[metafile.StreamFile])
	if err != nil {
		return err
	}
	held, err = r.seal(held)
	r.report.First, r.report.End = stream.Seq(r.end), stream.Seq(r.end)
	if len(held) > 0 {
		r.report.First = stream.Seq(held[0].From)
	}
	if len(r.left.Ranges) > 0 {
		r.report.First = min(r.report.First, stream.Seq(r.left.Ranges[0].From))
	}
	for name, b := range all {
		if err != nil {
			return err
		}
		switch path := filepath.Join(r.dest, filepath.FromSlash(name)); {
		case name == metafile.StreamFile, name == metafile.DropsFile:
		case name == metafile.ImportsFile:
			if cut, err := metafile.CutImports(b, r.end); err == nil { // corruption here must not stop a restore
				b = cut
			}
			err = disk.Replace(r.fsys, path, disk.Content(b))
		case isConsumerFile(name):
			err = r.consumer(path, b)
		default:
			err = disk.Replace(r.fsys, path, disk.Content(b))
		}
	}
	if err == nil {
		err = r.clean(held)
	}
	if err != nil {
		return err
	}
	absent := gaps(drops, held, r.survey.start, r.root.Floor, r.end)
	others := absent.Ranges
	absent.Ranges = r.left.Ranges // first, because a range keeps its first reason
	for _, d := range others {
		absent = absent.Add(d)
	}
	absent.Kept = all[metafile.StateFile] != nil
	b, err := absent.Restored(r.end).Encode()
	if err == nil {
		err = disk.Replace(r.fsys, filepath.Join(r.dest, metafile.DropsFile), disk.Content(b))
	}
	if err == nil && (r.stream.Extended() || r.stream.Meanings != nil) { // for a repair before any writer opens it
		id, _ := metafile.ParseID(r.stream.ID) // it was decoded
		err = streamdir.WriteSchemas(r.fsys, r.dest, id, r.stream.Versions())
	}
	if err != nil {
		return err
	}
	return disk.Replace(r.fsys, filepath.Join(r.dest, metafile.StreamFile), disk.Content(settings))
}

// consumer writes a consumer's position, which may be ahead of the records that were uploaded.
func (r *restore) consumer(path string, b []byte) error {
	c, err := metafile.DecodeConsumer(path, b)
	if err != nil {
		return err
	}
	if c.Position > r.end {
		if b, err = c.UpTo(r.end).Encode(); err != nil {
			return err
		}
	}
	if err := r.fsys.Mkdir(filepath.Dir(path)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := disk.CheckSpelling(r.fsys, path); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrConsumerName, err)
	}
	return disk.Replace(r.fsys, path, disk.Content(b))
}

// gaps returns what the restored stream doesn't have below end, with the reasons that old
// gives. What was dropped as it is in the bucket is there again, except below start: those
// records are in an earlier bucket. Only records below floor have expired.
func gaps(old metafile.Drops, held []metafile.Drop, start, floor, end uint64) metafile.Drops {
	now := time.Now().UTC()
	out := metafile.Drops{ID: old.ID, Lineages: old.Lineages}
	at := uint64(0)
	for _, h := range append(held, metafile.Drop{From: end, To: end}) {
		gap := metafile.Drop{From: at, To: h.From, Reason: reasonMissing, At: now}
		for _, d := range old.Ranges {
			if d.Tiered() {
				d = d.Part(d.From, min(d.To, start))
			} else if inBucket(d) {
				d = d.Part(d.From, min(d.To, floor))
			}
			if from, to := max(d.From, gap.From), min(d.To, gap.To); from < to {
				out = out.Add(d.Part(from, to))
			}
		}
		if gap.From < gap.To { // what has a reason already keeps it
			expired := gap
			expired.To, expired.Reason = min(gap.To, floor), metafile.ReasonExpired
			out = out.Add(expired).Add(gap)
		}
		at = max(at, h.To)
	}
	return out
}

func fileSum(fsys disk.FS, path string) (Sum, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return Sum{}, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, io.NewSectionReader(f, 0, math.MaxInt64))
	return Sum(h.Sum(nil)), err
}
