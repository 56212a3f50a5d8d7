package tier

// An expiry ends records, so the stream's kept.json must include them first, and the bucket must have that file:
//
//  1. The stream's writer stores the checkpoints.
//  2. The records that those have seen are sealed and uploaded, also in the other partitions and in a second stream.
//     A checkpoint is useless to a restored stream that lacks one of them.
//  3. A root lists the new kept.json. Until then each root keeps the earlier one, and no piece of the tail has any.
//  4. A root raises the floor, no higher than the checkpoints reach.
//
// A cluster keeps the same order through its log.

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/control"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// carryState prepares an expiry, and returns the end of the records that may expire, or nil if all may.
func (t *Tier) carryState(ctx context.Context, o ExpireOptions) (end *uint64, _ error) {
	if !t.mayKeepState() {
		return nil, nil
	}
	o.DryRun = true
	plan, err := t.expire(ctx, o, nil)
	if err != nil || plan.Segments == 0 {
		return new(uint64(plan.First)), err
	}
	err = t.withWriter(ctx, func(w *control.Stream) error { return w.Carry(plan.First) })
	if err != nil {
		return nil, t.failed("expire", err)
	}
	_, err = t.uploadSealed(ctx)
	return new(uint64(plan.First)), err
}

// mayKeepState is false if the writer would store no checkpoint.
func (t *Tier) mayKeepState() bool {
	if s := t.ownWriter(); s != nil {
		return stream.Internal(access.Key{}).KeptState(s).IsNeeded()
	}
	_, kept, err := t.readState()
	switch {
	case err != nil, len(kept.Checkpoints) > 0: // the writer reports the error
		return true
	case kept.IsOff:
		return false
	case t.o.Carrier == nil:
		return kept.AwaitsFirstDrop()
	}
	info, err := t.currentInfo()
	return err != nil || t.o.Carrier.Begins(info)
}

// readState returns the stream's kept.json. Without one, content is nil.
func (t *Tier) readState() (content []byte, kept statefile.File, err error) {
	path := filepath.Join(t.dir, metafile.StateFile)
	content, err = streamdir.Read(t.fsys, path, sidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, kept, nil
	}
	if err == nil {
		kept, err = statefile.Decode(path, content, t.id())
	}
	return content, kept, err
}

// ownWriter returns the stream if this process is known to write it, and otherwise nil.
func (t *Tier) ownWriter() *stream.Stream {
	if t.o.writer != nil {
		return t.o.writer.Load()
	}
	if w, ok := writers.Load(writerKey{t.info.ID, absolute(t.dir)}); ok {
		return w.(*Worker).writer.Load()
	}
	return nil
}

// withWriter calls f with this process's writer, another process's, or one that it opens for the call.
func (t *Tier) withWriter(ctx context.Context, f func(*control.Stream) error) error {
	if s := t.ownWriter(); s != nil {
		return f(control.Local(s.WithContext(ctx)))
	}
	w, err := control.Open(ctx, t.dir, stream.OpenOptions{FS: disk.Briefly(), Carrier: t.o.Carrier})
	if err != nil {
		return err
	}
	return errors.Join(f(w), w.Close())
}

// uploadState gives the bucket the stream's kept.json, if the newest root has another one.
func (t *Tier) uploadState(ctx context.Context, report *UploadReport) error {
	content, kept, err := t.readState()
	if errors.Is(err, ErrCorrupt) {
		t.store.warn.damaged(fmt.Errorf("the kept state is not uploaded: %w", err))
		return nil
	}
	root := t.seen()
	if err != nil || content == nil || root == nil {
		return err
	}
	if i := slices.IndexFunc(root.Files, isState); i >= 0 {
		covered, hasCheckpoints := kept.Covered()
		isOutdated := hasCheckpoints && covered < root.Floor // as from an old backup
		if isOutdated || root.Files[i].SHA256 == sha256.Sum256(content) {
			return nil
		}
	}
	for _, dir := range t.dirsBeside(kept) {
		if err := t.uploadSeenIn(ctx, dir, kept); err != nil {
			return fmt.Errorf("the kept state needs the records of %s in their bucket: %w", dir, err)
		}
	}
	if err := t.uploadBelow(ctx, kept.SeenOf(t.id()), report); err != nil {
		return err
	}
	return t.uploadWithState(ctx, content, report)
}

func isState(r objectRef) bool { return r.Name == metafile.StateFile }

// dirsBeside returns the directories of the stream's set, and those of the other streams of its checkpoints.
func (t *Tier) dirsBeside(kept statefile.File) (dirs []string) {
	own := absolute(t.dir)
	if isSet, _ := partition.Is(filepath.Dir(own)); isSet {
		own = filepath.Dir(own)
	}
	places := []string{own}
	for _, path := range kept.Partners {
		places = append(places, filepath.Join(filepath.Dir(own), filepath.FromSlash(path)))
	}
	for _, place := range places {
		members, err := partition.Dirs(place)
		if err != nil { // it is a plain stream
			members = []string{place}
		}
		dirs = append(dirs, members...)
	}
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == absolute(t.dir) })
}

// uploadSeenIn uploads the records of another directory that checkpoints have seen, if that has a bucket.
func (t *Tier) uploadSeenIn(ctx context.Context, dir string, kept statefile.File) error {
	info, err := stream.ReadInfo(dir)
	if errors.Is(err, stream.ErrNotFound) { // the next checkpoints end the common state
		return nil
	}
	seen := kept.SeenOf(metafile.FormatID(info.ID))
	if err != nil || info.Tier == "" || seen == 0 {
		return err
	}
	other, _, err := OpenStream(dir, Options{Patience: t.o.Patience, Logger: t.o.Logger})
	if err != nil {
		return err
	}
	if _, err := other.refresh(ctx); err != nil {
		return err
	}
	return other.uploadBelow(ctx, seen, new(UploadReport))
}

// uploadBelow brings the records below end to the bucket, and seals them for that.
func (t *Tier) uploadBelow(ctx context.Context, end uint64, report *UploadReport) error {
	if root := t.seen(); end == 0 || (root != nil && root.End >= end) {
		return nil
	}
	err := t.withWriter(ctx, func(w *control.Stream) error {
		if _, _, err := w.Seal(); err != nil {
			return err
		}
		return w.Sync()
	})
	if err != nil {
		return err
	}
	return t.uploadWithState(ctx, nil, report)
}
