package backup

// This file decides which directory may update a backup. A restored stream, a drill and a copy by cp all have the ID
// of the original. But each begins a lineage that has a cause, and a backup has the lineages of its owner.
//
// A copy by cp begins its lineage only when a writer opens it. If it adopts the backup before that, the backup notes
// the origin of its cursors page instead, and the later lineage has the same origin.

import (
	"cmp"
	"errors"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// ErrNotOwner matches the refusal of a directory that has to adopt the backup first.
var ErrNotOwner = errors.New("the backup belongs to another directory")

// refuseUntilAdopted returns the error of a backup that only an adoption permits.
func refuseUntilAdopted(reason string, kinds ...error) error {
	remedy := "back up a drill or a test system to another destination; if this directory is the one in service, run " +
		"ledgerctl backup or cluster backup once with --adopt, or set Adopt in Go"
	return Refuse(reason+"; "+remedy, append(kinds, ErrNotOwner)...)
}

// NotOwner returns the error of a directory that does not own the backup in dest.
func NotOwner(dest string, kinds ...error) error {
	return refuseUntilAdopted("the backup "+dest+" belongs to another directory or cluster: one of the two was "+
		"restored or copied", kinds...)
}

// ownsCopy reports whether a stream with the lineages own is the one from which a copy was last updated. unopened is
// the stream's unopenedOrigin. A copy of an earlier release also continues from a directory that has moved, as it may
// have for the upgrade.
func ownsCopy(own []metafile.Lineage, unopened uint64, copied metafile.Drops) bool {
	source := cmp.Or(copied.Source, &metafile.Source{})
	isAdopted := func(l metafile.Lineage) bool { return source.Origin != 0 && l.Origin == source.Origin }
	if source.Origin != 0 && source.Origin != unopened && !slices.ContainsFunc(own, isAdopted) {
		return false
	}
	onlyOwn, onlyOfCopy := sinceCommon(own, copied.Lineages)
	isOtherDirectory := slices.ContainsFunc(onlyOwn, func(l metafile.Lineage) bool {
		isOtherCopy := l.Cause != "" && source.Owned && !isAdopted(l)
		return l.Cause == metafile.CauseRestore || isOtherCopy
	})
	return len(onlyOfCopy) == 0 && !isOtherDirectory
}

// CheckOwner refuses a store that owns none of its copies in a backup, and changes nothing there. If the store owns
// some, as after the restore of one stream, Claim refuses the others.
func (l *Listing) CheckOwner(backup string, kinds ...error) error {
	last, _ := ReadContents(backup) // Record reports the error
	names := map[string]string{}
	for name, id := range last.Streams {
		names[id] = name
	}
	l.notOwned = map[string]error{}
	ownsSome := false
	for _, e := range l.Streams {
		listedAs := names[e.ID]
		if last.Streams[e.Name] == e.ID { // the store may have a stream and its copy
			listedAs = e.Name
		}
		copied := l.copyOf(e, backup, listedAs)
		if copied == "" {
			continue
		}
		unopened := unopenedOrigin(disk.OS(), firstPartOf(filepath.Join(l.Root, e.Name))) // before a writer ends that
		own, errOwn := dropsOf(filepath.Join(l.Root, e.Name))
		ofCopy, errCopy := dropsOf(copied)
		switch {
		case errOwn != nil || errCopy != nil: // copying compares the records
		case ownsCopy(own.Lineages, unopened, ofCopy):
			ownsSome = true
		default:
			l.notOwned[e.Name] = NotOwner(copied)
		}
	}
	isOther := len(l.notOwned) > 0 || removedElsewhere(l.Root, backup, names)
	if isOther && !ownsSome {
		return NotOwner(backup, kinds...)
	}
	return nil
}

// copyOf returns the directory of the copy that a backup of e would update or supersede, or "". listedAs is the name
// that e had at the last backup, or "".
func (l *Listing) copyOf(e Entry, backup, listedAs string) string {
	if listedAs != "" {
		return filepath.Join(backup, listedAs)
	}
	dir := filepath.Join(backup, e.Name)
	old, err := Identify(disk.OS(), dir)
	if err == nil && (old.First == e.First || isMigration(filepath.Join(l.Root, e.Name), old.First)) {
		return dir
	}
	return ""
}

// removedElsewhere reports whether root has removed its own restored copy of a stream that the backup lists. names has
// the backup's streams by ID.
func removedElsewhere(root, backup string, names map[string]string) bool {
	return slices.ContainsFunc(Removals(root), func(r Removal) bool {
		if r.copied.ID == 0 || names[r.ID] == "" {
			return false
		}
		ofCopy, err := dropsOf(filepath.Join(backup, names[r.ID]))
		isKnown := slices.ContainsFunc(ofCopy.Lineages, func(l metafile.Lineage) bool { return l.ID == r.copied.ID })
		return err == nil && !isKnown && !ownsCopy(append(ofCopy.Lineages, r.copied), 0, ofCopy)
	})
}

// lastCopied returns the lineage with which the stream or set in dir was last restored or copied, or the zero value.
func lastCopied(dir string) (last metafile.Lineage) {
	drops, _ := dropsOf(dir) // a corrupt stream must remain removable
	for _, l := range drops.Lineages {
		if l.Cause != "" {
			last = l
		}
	}
	if origin := unopenedOrigin(disk.OS(), firstPartOf(dir)); origin != 0 { // as its first writer would have begun
		return metafile.Lineage{ID: rand.Uint64() | 1, Cause: metafile.CauseCopy, Origin: origin}
	}
	return last
}

// unopenedOrigin returns the origin of the cursors page if the stream in dir was copied after its last writer had
// opened it, and otherwise 0.
func unopenedOrigin(fsys disk.FS, dir string) uint64 {
	path := filepath.Join(dir, metafile.CursorFile)
	page, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if _, isValid, _ := metafile.DecodeCursors(page); err != nil || !isValid || len(page) < metafile.CursorSize {
		return 0
	}
	origin, written := disk.Origin(fsys, path), metafile.DecodeSession(page).Origin
	if written == 0 || origin == written {
		return 0
	}
	return origin
}

// firstPartOf returns dir, or the directory of its partition 0.
func firstPartOf(dir string) string {
	if first := filepath.Join(dir, firstPartition); has(disk.OS(), first) {
		return first
	}
	return dir
}

// dropsOf returns the drops of the stream in dir, or of its partition 0.
func dropsOf(dir string) (metafile.Drops, error) {
	dir = firstPartOf(dir)
	drops, err := ReadDrops(disk.OS(), dir)
	if errors.Is(err, fs.ErrNotExist) && IsStream(dir) { // a stream that has lost and dropped nothing
		return drops, nil
	}
	return drops, err
}
