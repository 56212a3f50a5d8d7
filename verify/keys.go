package verify

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/savedkeys"
)

// keysState is the result of scanning the saved keys: the unique keys of records that retention has dropped.
type keysState struct {
	file *savedkeys.File  // nil unless keys.json is intact
	bad  map[string]error // the error of each damaged or missing run, by file name
}

// readKeys checks the files of saved keys (runs) that keys.json lists. If a concurrent merge removes a run, the run
// looks missing in this scan. The next scan does not report it, because keys.json no longer lists it by then.
func (d *dirState) readKeys(ctx context.Context, fsys disk.FS) error {
	f, err := savedkeys.Decode(d.sidecars[metafile.KeysFile], metafile.FormatID(d.id))
	if err != nil || f.Unreadable {
		return nil // auditSidecars reports an unreadable keys.json
	}
	d.keys = keysState{file: f, bad: map[string]error{}}
	for _, run := range f.Runs() {
		err := savedkeys.Place{FS: fsys, Dir: d.dir}.Check(run)
		if ctx.Err() != nil || disk.Exhausted(err) || errors.Is(err, fs.ErrPermission) {
			return errors.Join(ctx.Err(), err)
		}
		if err != nil {
			d.keys.bad[run.Name()] = err
		}
	}
	return nil
}

func (a *audit) auditKeys() {
	for name, err := range a.keys.bad {
		kind := kindOfError(err, KindMetadata)
		if notExist(err) {
			kind = KindMissing
		}
		a.problem(Problem{File: name, Kind: kind, Offset: -1, Detail: detailOf(err)})
	}
	hasRuns := slices.ContainsFunc(a.entries, func(e disk.Entry) bool { return metafile.IsKeyRun(e.Name) })
	if hasRuns && a.sidecars[metafile.KeysFile] == nil && a.unread[metafile.KeysFile] == nil {
		a.problem(Problem{File: metafile.KeysFile, Kind: KindMissing, Offset: -1,
			Detail: "the file is missing, but the directory has runs of saved keys"})
	}
}

// repairKeys plans to restore damaged keys from the backup, and to mark the keys that it cannot restore as lost.
// Without that mark, duplicates of those keys would be accepted.
func (r *planner) repairKeys() error {
	unreadable := slices.ContainsFunc(r.report.Problems, func(p Problem) bool { return p.File == metafile.KeysFile })
	intact := !unreadable && len(r.keys.bad) == 0
	hasLoss := r.keys.file != nil && r.keys.file.Damaged // a writer or an earlier repair marked keys as lost
	if intact && !hasLoss {
		return nil
	}
	from, copied := savedkeys.Place{FS: r.do.fsys, Stream: r.id}, savedkeys.Lost(metafile.FormatID(r.id))
	if r.do.backup != nil {
		from.Dir = r.do.backup.dir
		if f, err := from.Read(); err != nil {
			return err
		} else if !f.IsZero() {
			copied = f
		}
	}
	f := r.keys.file
	undoesLoss := intact && r.hasAllKeys(from, copied)
	if intact && !undoesLoss {
		return nil
	}
	if unreadable || undoesLoss {
		f = copied
		r.restoreRuns(f, from, f.Runs())
		f.Damaged = f.Damaged || r.hasDropsBeyond(f)
	} else {
		r.replaceBadRuns(f, from, copied)
	}
	detail := "from " + from.Dir
	if f.Damaged {
		detail = without[metafile.KeysFile]
	}
	data, err := f.Encode()
	r.rebuildKeys(metafile.KeysFile, data, detail)
	return err
}

// hasAllKeys reports whether a backup has the unique keys of all dropped records. As a side effect, it adds the
// stream's deduplication windows to the second argument, which is the backup's keys.json.
func (r *planner) hasAllKeys(from savedkeys.Place, copied *savedkeys.File) bool {
	for _, rule := range r.keys.file.Rules {
		copied.Declare(rule.Window)
	}
	isBad := func(run savedkeys.Run) bool { return from.Check(run) != nil }
	return !copied.Damaged && !r.hasDropsBeyond(copied) && !slices.ContainsFunc(copied.Runs(), isBad)
}

// hasDropsBeyond reports whether retention has dropped records that f, an older keys.json, does not cover.
func (r *planner) hasDropsBeyond(f *savedkeys.File) bool {
	return slices.ContainsFunc(r.drops.Ranges, func(d metafile.Drop) bool {
		lacks := func(rule *savedkeys.Rule) bool { return !rule.Counted.Covers(d.From, d.To) }
		retained := metafile.KindOf(d.Reason).ByRetention()
		tiered := d.Tiered()
		return slices.ContainsFunc(f.Rules, lacks) && (retained || tiered)
	})
}

func (r *planner) replaceBadRuns(f *savedkeys.File, from savedkeys.Place, copied *savedkeys.File) {
	for _, rule := range f.Rules {
		for _, run := range slices.Clone(rule.Runs) {
			if r.keys.bad[run.Name()] == nil {
				continue
			}
			if same, ok := copied.Find(run.Name()); ok {
				r.restoreRuns(f, from, []savedkeys.Run{same})
			} else if others, ok := rule.Substitute(run, copied.Rule(rule.Fields)); ok {
				f.Damaged = f.Damaged || copied.Damaged
				r.restoreRuns(f, from, others)
			} else {
				f.Lose(run)
			}
			if !notExist(r.keys.bad[run.Name()]) {
				r.aside(run.Name(), 0, 0, "corrupt saved keys")
			}
		}
	}
}

// restoreRuns plans to copy the given key files from the backup, if the stream lacks them. A file that cannot be read
// is marked as lost in f.
func (r *planner) restoreRuns(f *savedkeys.File, from savedkeys.Place, runs []savedkeys.Run) {
	for _, run := range runs {
		if r.made[run.Name()] || (savedkeys.Place{FS: r.do.fsys, Dir: r.dir}).Has(run) {
			continue
		}
		var data bytes.Buffer
		if from.Send(run, &data) != nil {
			f.Lose(run)
		} else {
			r.rebuildKeys(run.Name(), data.Bytes(), "from "+from.Dir)
		}
	}
}

func (r *planner) rebuildKeys(name string, data []byte, detail string) {
	r.made[name] = true
	action := Action{Op: OpRebuild, File: name, Detail: detail}
	r.do.metadata = append(r.do.metadata, rewrite{at: -1, data: data, Action: action})
}
