package backup

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// A Listing is a store at the moment of a backup.
type Listing struct {
	Root    string // the store's directory
	At      time.Time
	Cluster string
	Streams []Entry
	Removed map[string]time.Time // by ID; the time is zero if it is unknown
	Stale   bool                 // it may be older than the backup that it updates
	// Failed has, by name, the errors of copying. It is nil until the streams have been copied.
	Failed map[string]error

	kept    []Entry  // the copies of removed streams, if the store is itself a backup
	refused bool     // some streams are not listed, because their names belong to others
	last    Contents // as Claim has found them

	notOwned map[string]error // by name, as CheckOwner has found them
}

// List returns the named streams of a directory, and its removals. It leaves out what it cannot read, which copying
// reports. A stream that is there voids the record of its removal.
//
// The directory may itself be a backup. Its removals and its time then hold, until a writer opens a stream.
func List(root string, names []string) (Listing, error) {
	fsys := disk.OS()
	source, err := ReadContents(root)
	l := Listing{Root: root, At: time.Now(), Removed: map[string]time.Time{}}
	maps.Copy(l.Removed, source.Removed)
	for _, r := range Removals(root) {
		l.Removed[r.ID] = r.At
	}
	isBackup := !source.At.IsZero()
	for _, name := range names {
		dir := filepath.Join(root, name)
		e, err := Identify(fsys, dir)
		if err != nil {
			continue
		}
		opened := Opened(fsys, dir)
		isBackup = isBackup && !opened
		if _, removed := source.Removed[e.ID]; removed && !opened {
			l.kept = append(l.kept, e)
			continue
		}
		l.Streams = append(l.Streams, e)
		delete(l.Removed, e.ID)
		_ = Unremove(fsys, root, e.ID) // a backup must work on read-only media
	}
	if isBackup {
		l.At, l.Stale = source.At, true
	}
	return l, err
}

// Claim compares the names of the listing with those in a backup, and changes nothing there. It returns the copies
// that must make way, and by name an error for each stream that is refused. Those leave the listing.
//
// Another stream gets a name only on record: the earlier one was removed, renamed, or migrated to it. Ages prove
// nothing. A test system and a program that has started on an empty mount point have younger streams too.
func (l *Listing) Claim(backup string) (replaced []Entry, refused map[string]error) {
	fsys := disk.OS()
	last, _ := ReadContents(backup) // Record reports the error
	refused = map[string]error{}
	maps.Copy(refused, l.notOwned)
	for _, now := range slices.Concat(l.Streams, l.kept) {
		dir := filepath.Join(backup, now.Name)
		old, err := Identify(fsys, dir)
		if err != nil || old.First == now.First || old.ID == now.ID { // copying reports any error
			continue
		}
		_, removed := l.Removed[old.ID]
		_, removedEarlier := last.Removed[old.ID]
		renamed := slices.ContainsFunc(l.Streams, func(e Entry) bool { return e.ID == old.ID })
		switch {
		case refused[now.Name] != nil:
		case Opened(fsys, dir):
			refused[now.Name] = fmt.Errorf("%s is another stream, and in use", dir)
		case removed, removedEarlier, renamed, isMigration(filepath.Join(l.Root, now.Name), old.First):
			replaced = append(replaced, old)
		default:
			refused[now.Name] = Refuse(fmt.Sprintf("%s is another stream, and no removal of it is recorded; "+
				"if the store has lost it, restore it; if it was removed, create the empty file %s",
				dir, RemovalPath(l.Root, old.ID)))
		}
	}
	l.Streams = slices.DeleteFunc(l.Streams, func(e Entry) bool { return refused[e.Name] != nil })
	l.refused, l.last = len(refused) > 0, last
	return replaced, refused
}

// isMigration reports whether the stream in dir, or its partition 0, descends from the stream with that ID.
func isMigration(dir, origin string) bool {
	if has(disk.OS(), filepath.Join(dir, metafile.PartitionsFile)) {
		dir = filepath.Join(dir, firstPartition)
	}
	m, _ := ReadSettings(disk.OS(), dir) // what cannot be read proves nothing
	drops, _ := ReadDrops(disk.OS(), dir)
	_, migrated := MigratedAt(m, drops, origin)
	return migrated
}

// Record writes the listing to a backup's ContentsFile. It keeps earlier removals, which a restored store no longer
// knows. If the backup is another store's, the ContentsFile only gets the refusals.
func (l *Listing) Record(backup string) error {
	old, err := ReadContents(backup)
	if err != nil && !errors.Is(err, disk.ErrCorrupt) {
		return err
	}
	if l.isForeign() {
		if err != nil || l.Failed == nil {
			return nil
		}
		l.last.Version, l.last.Refused = 1, l.refusals(old)
		return l.last.write(backup)
	}
	c := Contents{Version: 1, At: l.At.UTC(), Cluster: l.Cluster, Streams: map[string]string{}, Removed: old.Removed}
	c.Ends, c.Refused = map[string]uint64{}, l.refusals(old)
	if c.Removed == nil {
		c.Removed = map[string]time.Time{}
	}
	for id, at := range l.Removed {
		known, isKnown := c.Removed[id]
		if at.IsZero() && !isKnown {
			at = c.At
		}
		if at.After(known) {
			c.Removed[id] = at
		}
	}
	for _, e := range l.Streams {
		c.Streams[e.Name] = e.ID
		c.noteEnds(backup, e.Name)
		if !l.Stale || !c.Removed[e.ID].After(c.At) { // a node that is behind cannot undo a removal
			delete(c.Removed, e.ID)
		}
	}
	return c.write(backup)
}

// isForeign reports whether the backup belongs to another store: it has other streams under all the names, or
// another directory owns one of its copies.
func (l *Listing) isForeign() bool {
	for _, err := range l.Failed {
		if errors.Is(err, ErrNotOwner) {
			return true
		}
	}
	return len(l.notOwned) > 0 || (l.refused && len(l.Streams) == 0)
}

// refusals returns Contents.Refused. Corruption is no refusal: the rest of such a stream is copied.
func (l *Listing) refusals(old Contents) map[string]string {
	if l.Failed == nil {
		return old.Refused
	}
	reasons := map[string]string{}
	for name, err := range l.Failed {
		if err != nil && !errors.Is(err, disk.ErrCorrupt) {
			reasons[name] = err.Error()
		}
	}
	return reasons
}

func (c Contents) write(backup string) error {
	b, err := metafile.EncodeSidecar(c)
	if err != nil {
		return err
	}
	return disk.Replace(disk.OS(), filepath.Join(backup, ContentsFile), disk.Content(b))
}

// noteEnds adds the end of the stream at a path in the backup, or those of its partitions.
func (c Contents) noteEnds(backup, name string) {
	dir := filepath.Join(backup, name)
	entries, _ := os.ReadDir(dir) // copying has reported the error
	last := ""
	for _, e := range entries {
		if _, isSegment := segment.ParseName(e.Name()); isSegment {
			last = e.Name()
		} else if _, err := strconv.Atoi(e.Name()); err == nil && e.IsDir() {
			c.noteEnds(backup, name+"/"+e.Name())
		}
	}
	if end, err := SegmentEnd(disk.OS(), filepath.Join(dir, last)); last != "" && err == nil {
		c.Ends[name] = end
	}
}
