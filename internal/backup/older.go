package backup

// This file keeps the copies that a backup would otherwise overwrite.

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// historyMark follows the ID in the name of a folder that keepAsOlder has made.
const historyMark = ".history"

// Keep moves a copy whose name another stream has taken below Older, and returns its new directory.
func Keep(fsys disk.FS, backup string, old Entry) (string, error) {
	folder := vacantFolder(fsys, backup, old.ID, old.Name)
	if err := errors.Join(makeDir(fsys, filepath.Dir(folder)), makeDir(fsys, folder)); err != nil {
		return "", err
	}
	kept := filepath.Join(folder, old.Name)
	if err := fsys.Rename(filepath.Join(backup, old.Name), kept); err != nil {
		return "", err
	}
	return kept, errors.Join(fsys.SyncDir(folder), fsys.SyncDir(backup))
}

// keepAsOlder copies the backup of a stream in dir below the Older beside it, and returns the new directory. That of a
// partition lies beside its set, as a plain stream with a name such as fills.003.
func keepAsOlder(fsys disk.FS, dir, id string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	backup, name := filepath.Dir(dir), filepath.Base(dir)
	if has(fsys, filepath.Join(backup, metafile.PartitionsFile)) {
		backup, name = filepath.Dir(backup), filepath.Base(backup)+"."+name
	}
	older := filepath.Join(backup, Older)
	work := filepath.Join(older, "."+id) // a restore passes over it, and the next run replaces it
	if err := errors.Join(makeDir(fsys, older), disk.RemoveAll(fsys, work), makeDir(fsys, work)); err != nil {
		return "", err
	}
	isSegment := func(file string) bool {
		_, ok := segment.ParseName(file)
		return ok
	}
	if err := disk.CopyAll(fsys, dir, filepath.Join(work, name), isSegment); err != nil {
		return "", err
	}
	if err := fsys.SyncDir(work); err != nil {
		return "", err
	}
	folder := vacantFolder(fsys, backup, id+historyMark, "")
	if err := fsys.Rename(work, folder); err != nil {
		return "", err
	}
	return filepath.Join(folder, name), fsys.SyncDir(older)
}

// IsHistory reports whether keepAsOlder has made a folder of Older.
func IsHistory(folder string) bool { return strings.Contains(filepath.Base(folder), historyMark) }

// OlderNote tells the user why a backup has kept a copy in a directory.
func OlderNote(kept string) string {
	if IsHistory(filepath.Dir(kept)) {
		return fmt.Sprintf("the backup had records that the stream does not have, as after a restore or a power loss; "+
			"both histories are kept: %s; ledgerctl restore %s NEWDIR restores the second", Histories(kept),
			filepath.Dir(kept))
	}
	return fmt.Sprintf("%s is a new stream; the copy of the earlier one is kept in %s", filepath.Base(kept), kept)
}

// Histories describes the copy of a stream in a backup, and then the one in kept, which is below Older.
func Histories(kept string) string {
	backup, name := filepath.Join(kept, "..", "..", ".."), filepath.Base(kept)
	current := filepath.Join(backup, name)
	if index := filepath.Ext(name); index != "" && !has(disk.OS(), current) { // a partition
		current = filepath.Join(backup, strings.TrimSuffix(name, index), index[1:])
	}
	return describe(current) + ", and " + describe(kept)
}

// describe gives the number of records of a copy, and their last time.
func describe(dir string) string {
	records, last := measure(dir)
	switch records {
	case 0:
		return dir + " has no records"
	case 1:
		return fmt.Sprintf("%s has 1 record, of %s", dir, last.Format(time.RFC3339))
	}
	return fmt.Sprintf("%s has %d records up to %s", dir, records, last.Format(time.RFC3339))
}

// measure reads the headers of a copy's files, or of its partitions' files. It passes over those that are unreadable.
func measure(dir string) (records uint64, last time.Time) {
	fsys := disk.OS()
	add := func(count uint64, at time.Time) {
		records += count
		if at.After(last) {
			last = at
		}
	}
	settings, err := ReadSettings(fsys, dir)
	entries, _ := fsys.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name)
		if err != nil { // a set
			add(measure(path))
			continue
		}
		count, ts := recordsIn(fsys, path)
		perSecond := settings.Versions().Newest().Stored.Unit().PerSecond()
		if count > 0 {
			add(count, time.Unix(ts/perSecond, 0).UTC())
		}
	}
	return records, last
}

// recordsIn returns the number of records and their largest ts, if a file is a segment or a base file.
func recordsIn(fsys disk.FS, path string) (count uint64, maxTime int64) {
	if _, isSegment := segment.ParseName(filepath.Base(path)); isSegment {
		h, _ := segmentHeader(fsys, path)
		return h.Count, h.MaxTime
	}
	if !basefile.IsName(filepath.Base(path)) {
		return 0, 0
	}
	head, _, _ := streamdir.ReadHead(fsys, path, basefile.HeaderSize)
	h, _ := basefile.DecodeHeader(head)
	return h.Count, h.MaxTime
}

// vacantFolder returns the first folder of Older among base, base.2, base.3 and so on in which name is free.
func vacantFolder(fsys disk.FS, backup, base, name string) string {
	folder := filepath.Join(backup, Older, base)
	for n := 2; has(fsys, filepath.Join(folder, name)); n++ {
		folder = filepath.Join(backup, Older, fmt.Sprintf("%s.%d", base, n))
	}
	return folder
}

func makeDir(fsys disk.FS, dir string) error {
	if err := fsys.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fsys.SyncDir(filepath.Dir(dir))
}

func has(fsys disk.FS, path string) bool {
	_, err := fsys.Stat(path)
	return err == nil
}

// Fork returns the sequence number from which two copies of a stream with these lineages may have different records:
// the lowest at which one of them has begun a lineage since the last that both know. Without one it is the largest.
func Fork(own, others []metafile.Lineage) uint64 {
	return earliestStart(slices.Concat(sinceCommon(own, others)))
}

// sinceCommon returns the lineages that each of two copies has begun since the last one that both know.
func sinceCommon(own, others []metafile.Lineage) (_, _ []metafile.Lineage) {
	common := -1
	for i, l := range own {
		if k := slices.IndexFunc(others, func(x metafile.Lineage) bool { return x.ID == l.ID }); k >= 0 {
			common, others = i, others[k+1:]
		}
	}
	return own[common+1:], others
}

// earliestStart returns the lowest sequence number at which one of the lineages begins, or else the largest number.
func earliestStart(lineages []metafile.Lineage) uint64 {
	fork := uint64(math.MaxUint64)
	for _, l := range lineages {
		fork = min(fork, l.From)
	}
	return fork
}
