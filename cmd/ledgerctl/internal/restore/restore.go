// Package restore rebuilds a directory of streams from backups and buckets.
//
// NewPlan reads the sources, groups their copies by stream ID, and decides which stream gets each name. Plan.Run then
// restores each stream or partition from its newest copy, from a backup or a bucket. It adds the records
// and the state that only other copies have, verifies the result, and only then gives it its name.
package restore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

var engine = stream.Internal(access.Key{})

// Options say what to restore.
type Options struct {
	Backups []string
	Buckets []tier.Settings
	Dest    string
	// Streams has names or IDs. If it is not empty, only those are restored, even if they were removed.
	Streams []string
	// OnlyListed leaves the buckets alone that only the settings in a backup name.
	OnlyListed bool
	Thin       bool // see tier.Options

	Warn   func(text string) // required
	Logger *slog.Logger      // for the warnings of buckets

	// Tests replace these.
	fsys       disk.FS
	openBucket func(url string, o bucket.Options) (bucket.Bucket, error)
}

// An Action is what a restore does with a stream.
type Action string

// The actions.
const (
	Restore   Action = "restore"
	Done      Action = "done"      // by an earlier run
	Removed   Action = "removed"   // so it is left out
	Replaced  Action = "replaced"  // another stream has taken its name, and no removal is recorded
	Ambiguous Action = "ambiguous" // nothing records which of several streams or histories counts
	Missing   Action = "missing"   // no source has a copy that can be read
)

// Progress is told of each stream or set before it is restored. It returns the function that counts the bytes, which
// several goroutines call, and the one that ends the count.
type Progress func(name string, n, of int, bytes int64) (add func(bytes int64), end func())

// A Result is what Run has done.
type Result struct {
	Restored []string                      // the directories of the streams and sets, also from earlier runs
	Reports  map[string]tier.RestoreReport // by the directory of each stream or partition that came from a bucket
	Problems []error                       // each names something that is not restored
}

// Run carries out the plan. A stream that fails keeps no other from being restored. The error is not nil if a further
// run must finish the restore; until then the destination is marked as unfinished.
func (p *Plan) Run(ctx context.Context, progress Progress) (Result, error) {
	r := Result{Reports: map[string]tier.RestoreReport{}, Problems: p.Problems()}
	lock, err := p.dest.begin()
	if err != nil {
		return r, err
	}
	defer func() { _ = lock.Close() }() // nothing was written through it
	for _, it := range p.with(Done) {
		r.Restored = append(r.Restored, filepath.Join(p.o.Dest, it.name))
	}
	todo := p.with(Restore)
	var unfinished error
	for i, it := range todo {
		j := &job{fsys: p.o.fsys, plan: p, item: it, reports: map[string]tier.RestoreReport{}}
		add, end := progress(it.name, i+1, len(todo), it.bytes())
		j.progress = add
		err := j.run(ctx)
		end()
		if ctx.Err() != nil {
			return r, ctx.Err()
		}
		if err != nil {
			j.problems = append(j.problems, fmt.Errorf("%s is not restored: %w", it.name, err))
		} else {
			r.Restored = append(r.Restored, filepath.Join(p.o.Dest, it.name))
			maps.Copy(r.Reports, j.reports)
		}
		if err != nil && !errors.Is(err, disk.ErrCorrupt) { // such as an outage or a full disk
			unfinished = p.dest.unfinished()
		}
		r.Problems = append(r.Problems, j.problems...)
	}
	for _, dir := range r.Restored { // last, because the records need the space more
		if err := backup.ReserveFirstLog(p.o.fsys, dir); err != nil {
			p.warn("%s can be read, but its writer needs space for a write-ahead log: %v", dir, err)
		}
	}
	for _, it := range p.removed {
		if err := disk.Replace(p.o.fsys, backup.RemovalPath(p.o.Dest, it.id), disk.Content(nil)); err != nil {
			return r, err
		}
	}
	if unfinished != nil {
		return r, unfinished
	}
	return r, p.dest.end()
}

// A job restores one stream or set.
type job struct {
	fsys     disk.FS
	plan     *Plan
	item     *item
	progress func(bytes int64)
	reports  map[string]tier.RestoreReport
	problems []error
	withheld error // why a source has not given segments of the present part, which it still has
}

func (j *job) problem(format string, args ...any) {
	j.problems = append(j.problems, fmt.Errorf(format, args...))
}

// run builds each partition in a folder of its own, where a later run finds the files again. It moves them only at
// the end.
func (j *job) run(ctx context.Context) error {
	it := j.item
	dictionary, err := it.dictionary()
	if err != nil {
		return err
	}
	dirs, like := make([]string, len(it.parts)), ""
	for i, part := range it.parts {
		if len(part.copies) == 0 {
			continue
		}
		if dirs[i], err = j.restorePart(ctx, part, dictionary); err != nil {
			return err
		}
		if like == "" {
			like = dirs[i]
		}
	}
	for i := range dirs {
		if dirs[i] != "" {
			continue
		}
		if dirs[i], err = j.createEmpty(ctx, i, like); err != nil {
			return err
		}
	}
	built := dirs[0]
	if it.layout != nil {
		if built, err = j.assemble(dirs); err != nil {
			return err
		}
	}
	return j.plan.dest.place(it, built, len(j.problems)+len(it.problems) == 0)
}

// assemble makes a set of the partitions in dirs, and returns its directory.
func (j *job) assemble(dirs []string) (string, error) {
	set, err := j.plan.dest.emptyWork("set")
	if err != nil {
		return "", err
	}
	if err := j.fsys.Mkdir(set); err != nil {
		return "", err
	}
	for i, dir := range dirs {
		if err := j.fsys.Rename(dir, partition.Dir(set, i)); err != nil {
			return "", err
		}
	}
	layout, err := j.item.layout.Encode()
	if err != nil {
		return "", err
	}
	return set, writeFile(j.fsys, set, partition.SettingsFile, layout)
}

func writeFile(fsys disk.FS, dir, name string, content []byte) error {
	return disk.Replace(fsys, filepath.Join(dir, name), disk.Content(content))
}
