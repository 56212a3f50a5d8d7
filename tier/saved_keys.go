package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
)

// A storedRoot has the saved keys in members of their own. An older release ignores those, but would refuse the runs
// among the files.
type storedRoot struct {
	manifest
	Keys    []byte      `json:"keys,omitempty"`
	KeyRuns []objectRef `json:"key_runs,omitempty"`
	// Removals says that the writer records the stream's removal. Releases that do not also omit this member.
	Removals bool `json:"removals,omitzero"`
}

func (r *manifest) stored() storedRoot {
	s := storedRoot{manifest: *r, Keys: r.keys, Removals: true}
	s.Files = slices.DeleteFunc(slices.Clone(r.Files), isKeyRun)
	s.KeyRuns = slices.DeleteFunc(slices.Clone(r.Files), func(f objectRef) bool { return !isKeyRun(f) })
	return s
}

func isKeyRun(r objectRef) bool { return metafile.IsKeyRun(r.Name) }

func (r *manifest) keyRun(run savedkeys.Run) (objectRef, bool) {
	for _, f := range r.Files {
		if f.Name == run.Name() {
			return f, true
		}
	}
	return objectRef{}, false
}

// newKeyBytes returns the size of the runs that were stored for this root.
func (r *manifest) newKeyBytes() (n int64) {
	for _, f := range r.Files {
		if isKeyRun(f) && f.Root == r.Number {
			n += f.Size
		}
	}
	return n
}

// storeKeys gives a root the stream's keys.json, and the runs with keys of records that the bucket lacks. An expiry
// changes which those are, so every root needs this. If the keys are damaged, the root keeps those that it has.
func (t *Tier) storeKeys(ctx context.Context, next *manifest) error {
	place := savedkeys.Place{FS: t.fsys, Dir: t.dir, Stream: t.info.ID}
	err := place.Visit(func(f *savedkeys.File) error {
		old, err := savedkeys.Decode(next.keys, next.Stream)
		if err != nil || f.IsZero() || f.HasLostKeysOf(old) {
			return err
		}
		drops, err := t.readDrops()
		if err != nil {
			return err
		}
		files := slices.DeleteFunc(slices.Clone(next.Files), isKeyRun)
		for _, run := range f.Runs() {
			ref, stored := next.keyRun(run)
			if !stored && next.hasRecordsOf(run, drops) {
				continue
			}
			if !stored {
				if ref, err = t.storeRun(ctx, place, run, next.Number); err != nil {
					return err
				}
			}
			files = append(files, ref)
		}
		before := next.Files
		next.Files = files
		next.supersede(before)
		next.keys, err = f.Encode()
		return err
	})
	if errors.Is(err, ErrCorrupt) {
		t.store.warn.damaged(fmt.Errorf("the saved keys are not uploaded: %w", err))
		return nil
	}
	return err
}

func (r *manifest) hasRecordsOf(run savedkeys.Run, drops metafile.Drops) bool {
	isHole := func(d metafile.Drop) bool { return !inBucket(d) && d.From < run.End && run.First < d.To }
	return !run.Renumbered && run.First >= r.Floor && !slices.ContainsFunc(drops.Ranges, isHole)
}

func (t *Tier) storeRun(ctx context.Context, place savedkeys.Place, run savedkeys.Run, root uint64) (objectRef, error) {
	sum := sha256.New()
	if err := place.Send(run, sum); err != nil {
		return objectRef{}, err
	}
	ref := objectRef{Name: run.Name(), Root: root, Size: run.Size(), SHA256: Sum(sum.Sum(nil))}
	return ref, place.With(run, func(object *io.SectionReader) error {
		return t.store.put(ctx, ref.key(), &throttled{object, t, ctx}, ref.SHA256)
	})
}

// windowStart returns the ts after which the restored stream needs its records on disk, to save their keys again.
func (r *restore) windowStart() int64 {
	start := int64(math.MaxInt64)
	f, err := savedkeys.Decode(r.root.keys, r.stream.ID)
	if err != nil || len(r.survey.entries) == 0 { // savedKeys reports the error
		return start
	}
	newest := r.survey.entries[len(r.survey.entries)-1]
	for _, rule := range f.Rules {
		start = min(start, rule.Before(newest.header().MaxTime))
	}
	return start
}

// savedKeys restores the root's keys, or those that release 7 has put into drops.json.
func (r *restore) savedKeys(ctx context.Context, drops metafile.Drops) error {
	encoded := r.root.keys
	if encoded == nil {
		encoded = drops.Keys
	}
	if encoded == nil {
		return nil
	}
	f, err := savedkeys.Decode(encoded, r.stream.ID)
	if err != nil {
		return err
	}
	f.Cut(r.end)
	place := savedkeys.Place{FS: r.fsys, Dir: r.dest, Stream: r.id}
	if f.IsOld() {
		return place.Commit(f)
	}
	for _, rule := range f.Rules {
		for _, run := range slices.Clone(rule.Runs) {
			if _, stored := r.root.keyRun(run); !stored {
				rule.Remove(run)
				rule.Counted = journal.Ranges(rule.Counted.Gaps(0, r.end)).Add(run.First, run.End).Gaps(0, r.end)
			}
		}
	}
	damage, err := place.FetchAll(f, func(run savedkeys.Run, w io.Writer) error {
		ref, _ := r.root.keyRun(run)
		_, err := r.store.readFile(ctx, content{key: ref.key(), size: ref.Size}, func(b []byte, _ int64) error {
			_, err := w.Write(b)
			return err
		})
		return r.store.needed(ref.key(), 0, 0, err)
	})
	if err := errors.Join(err, r.tolerate(damage)); err != nil {
		return err
	}
	return place.Commit(f)
}
