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
	"os"
	"path/filepath"
	"strings"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"

	"golang.org/x/sync/errgroup"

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
	Tail       int // records at the end that weren't sealed: they are now
}

// Restore makes the stream of that id, 32 hex digits, in the directory dest of what the bucket
// has: each file is the one that was uploaded, byte for byte. stream.json comes last, so that a
// restore that was interrupted is no stream, and is finished by calling it again. The stream
// isn't the bucket's owner: see Adopt. Errors: ErrNone, stream.ErrExists, ErrCorrupt.
//
// If the bucket has moved, stream.json gets its new location: see Options.Source.
func Restore(ctx context.Context, b bucket.Bucket, id, dest string, o Options) (RestoreReport, error) {
	r := &restore{store: newStore(b, id, o), fsys: disk.OS(), dest: dest, o: o}
	err := r.run(ctx)
	if err != nil {
		err = fmt.Errorf("ledger: restore %s: %w", dest, err)
	}
	return r.report, err
}

type restore struct {
	store  *store
	fsys   disk.FS
	dest   string
	o      Options
	root   *Root
	report RestoreReport
	rows   []byte            // the records after the root's
	end    uint64            // after all of them
	newer  map[string][]byte // small files that are newer than the root's
}

func (r *restore) run(ctx context.Context) (err error) {
	if r.root, err = r.store.newest(ctx, 0); err == nil {
		err = r.readTail(ctx) // now, as pieces go when later roots have their records
	}
	if err != nil {
		return err
	}
	lock, err := lockVacant(r.fsys, r.dest)
	if err != nil {
		return err
	}
	defer lock.Close()
	held, err := r.segments(ctx)
	if err == nil {
		err = r.files(ctx, held)
	}
	if err != nil {
		return err
	}
	return r.fsys.SyncDir(filepath.Dir(filepath.Clean(r.dest)))
}

// lockVacant creates and locks dest, which must hold neither a stream nor a set.
func lockVacant(fsys disk.FS, dest string) (io.Closer, error) {
	if err := os.MkdirAll(dest, 0o750); err != nil {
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
	v := &view{store: r.store, root: r.root}
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(downloadsTogether)
	kept := make(chan bool, downloadsTogether)
	counted := make(chan struct{})
	go func() {
		defer close(counted)
		for k := range kept {
			if k {
				r.report.Kept++
			}
		}
	}()
	for seq := r.root.first(); gctx.Err() == nil; {
		e, ok, verr := v.at(gctx, seq)
		if verr != nil || !ok {
			err = verr
			break
		}
		held = append(held, metafile.Drop{From: e.First, To: e.end()})
		g.Go(func() error {
			k, err := r.store.download(gctx, r.fsys, e, filepath.Join(r.dest, segment.Name(e.First)))
			kept <- k
			if r.o.OnProgress != nil {
				r.o.OnProgress(e.Size)
			}
			return err
		})
		r.report.Segments++
		r.report.Bytes += e.Size
		seq = e.end()
	}
	err = cmp.Or(errors.Join(g.Wait(), err), ctx.Err())
	close(kept)
	<-counted
	return held, err
}

// download writes a segment to path, unless it is there, and checks it against the root.
func (s *store) download(ctx context.Context, fsys disk.FS, e Entry, path string) (there bool, err error) {
	if sum, err := fileSum(path); err == nil && sum == e.SHA256 {
		return true, nil
	}
	return false, disk.Replace(fsys, path, func(f disk.File) error {
		sum := sha256.New()
		for off := int64(0); off < e.Size; {
			b, err := s.get(ctx, e.key(), off, min(readPiece, e.Size-off))
			if err != nil {
				return err
			}
			if len(b) == 0 {
				return s.corrupt(e.key(), fmt.Errorf("%d bytes, want %d", off, e.Size))
			}
			sum.Write(b)
			if _, err := f.WriteAt(b, off); err != nil {
				return err
			}
			off += int64(len(b))
		}
		if got := Sum(sum.Sum(nil)); got != e.SHA256 {
			return s.corrupt(e.key(), fmt.Errorf("SHA-256 is %v, want %v", got, e.SHA256))
		}
		return nil
	})
}

// files writes the newest records, and the small files, stream.json last.
func (r *restore) files(ctx context.Context, held []metafile.Drop) error {
	all := make(map[string][]byte)
	for _, f := range r.root.Files {
		b, err := r.store.whole(ctx, f.key(), sidecarMax)
		if err != nil {
			return err
		}
		if sha256.Sum256(b) != f.SHA256 {
			return r.store.corrupt(f.key(), errors.New("checksum mismatch"))
		}
		all[f.Name] = b
	}
	maps.Copy(all, r.newer)
	settings, drops := all[metafile.StreamFile], metafile.Drops{ID: r.root.Stream}
	if settings == nil {
		return r.store.corrupt(rootKey(r.root.Number), errors.New("no stream.json"))
	}
	settings, err := r.relocate(settings)
	if err != nil {
		return err
	}
	held, err = r.seal(settings, held)
	r.report.First, r.report.End = stream.Seq(r.end), stream.Seq(r.end)
	if len(held) > 0 {
		r.report.First = stream.Seq(held[0].From)
	}
	for name, b := range all {
		if err != nil {
			return err
		}
		switch path := filepath.Join(r.dest, filepath.FromSlash(name)); {
		case name == metafile.StreamFile:
		case name == metafile.DropsFile:
			drops, err = metafile.DecodeDrops(name, b)
		case name == metafile.ImportsFile:
			if cut, err := metafile.CutImports(b, r.end); err == nil { // corruption here must not stop a restore
				b = cut
			}
			err = disk.Replace(r.fsys, path, disk.Content(b))
		case strings.HasPrefix(name, metafile.Consumers+"/"):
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
	start, err := r.store.start(ctx, r.root)
	if err != nil {
		return err
	}
	b, err := gaps(drops, held, start, r.end).Encode()
	if err == nil {
		err = disk.Replace(r.fsys, filepath.Join(r.dest, metafile.DropsFile), disk.Content(b))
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
		c.Position = r.end
		if b, err = c.Encode(); err != nil {
			return err
		}
	}
	if err := r.fsys.Mkdir(filepath.Dir(path)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return disk.Replace(r.fsys, path, disk.Content(b))
}

// gaps returns what the restored stream doesn't have below end, with the reasons that old
// gives. What was dropped as it is in the bucket is there again, except below start: those
// records are in an earlier bucket.
func gaps(old metafile.Drops, held []metafile.Drop, start, end uint64) metafile.Drops {
	now := time.Now().UTC()
	out := metafile.Drops{ID: old.ID, Lineages: old.Lineages}
	at := uint64(0)
	for _, h := range append(held, metafile.Drop{From: end, To: end}) {
		gap := metafile.Drop{From: at, To: h.From, Reason: metafile.ReasonExpired, At: now}
		for _, d := range old.Ranges {
			if strings.HasPrefix(d.Reason, metafile.ReasonTiered) {
				d.To = min(d.To, start)
			}
			if from, to := max(d.From, gap.From), min(d.To, gap.To); from < to {
				out = out.Add(metafile.Drop{From: from, To: to, Reason: d.Reason, At: d.At})
			}
		}
		if gap.From < gap.To {
			out = out.Add(gap) // what has a reason already keeps it
		}
		at = max(at, h.To)
	}
	return out
}

func fileSum(path string) (Sum, error) {
	f, err := os.Open(path)
	if err != nil {
		return Sum{}, err
	}
	defer f.Close()
	h := sha256.New()
	_, err = f.WriteTo(h)
	return Sum(h.Sum(nil)), err
}
