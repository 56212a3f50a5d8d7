package tier

// This file tells a copy of a stream's directory from the directory itself. A copy that cp has made has the owner's
// state, and would upload its own records into the original's archive.
//
// The owner's place is marked with its path and the origin of that mark, which a rename keeps and a copy does not:
//
//   - It is a copy if the marked path, or the one to which the directory was last renamed, has another directory with
//     the same stream and bucket: the original.
//   - Otherwise, with the marked origin, it is the directory itself, perhaps moved or mounted elsewhere.
//   - Anything else may be a move to another disk, a restored volume, or a copy on another machine. To refuse could
//     stop the only owner's uploads, so it continues, with a warning. It records no removal: see also take_back.go.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// original returns the directory of which this one is proven to be a copy, or "". doubtful is true if the directory
// may be a copy.
func (t *Tier) original() (dir string, doubtful bool) {
	mark, err := streamdir.Read(t.fsys, t.locationPath(), streamdir.SmallMax)
	if err != nil || t.replicated() {
		return "", false
	}
	origin, lastPlace := t.readOrigin()
	for _, place := range []string{string(mark), lastPlace} {
		_, path, _ := strings.Cut(strings.TrimSuffix(place, "\n"), " ")
		if path == "" || place == t.location() || isSameDirectory(path, t.dir) || !t.sharesBucket(path) {
			continue
		}
		if id := disk.FileID(t.fsys, path); id != 0 && id == disk.FileID(t.fsys, t.dir) {
			same, err := t.isMountedAt(path)
			if err != nil {
				return "", true
			}
			if same {
				continue
			}
		}
		return path, false
	}
	if origin == "" {
		return "", string(mark) != t.location()
	}
	return "", origin != t.origin()
}

// isMountedAt reports whether a new file of this directory appears in another one. A second mount of a share and a
// snapshot of the volume both have the inode number and another device, so nothing else tells them apart.
func (t *Tier) isMountedAt(other string) (bool, error) {
	name := filepath.Join(metafile.Tier, newOwner()+disk.TempSuffix)
	if err := disk.Make(t.fsys, filepath.Join(t.dir, name), false, disk.Content(nil)); err != nil {
		return false, err
	}
	_, missing := t.fsys.Stat(filepath.Join(other, name))
	return missing == nil, t.fsys.Remove(filepath.Join(t.dir, name))
}

func isSameDirectory(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}

func (t *Tier) originPath() string { return filepath.Join(t.dir, metafile.Tier, metafile.TierOrigin) }

// origin identifies the mark. Where the system has no identity of files, as on Windows, the machine and the path stand
// in for it, and a renamed directory needs an adoption.
func (t *Tier) origin() string {
	if origin := disk.Origin(t.fsys, t.locationPath()); origin != 0 {
		return fmt.Sprintf("%x", origin)
	}
	machine, _ := os.Hostname() // the path remains
	sum := sha256.Sum256([]byte(machine + "\n" + t.location()))
	return fmt.Sprintf("%x", sum[:8])
}

// readOrigin returns the marked origin, and the last location at which the directory had it. They are "" if unknown.
func (t *Tier) readOrigin() (origin, place string) {
	text, _ := streamdir.Read(t.fsys, t.originPath(), streamdir.SmallMax)
	origin, place, _ = strings.Cut(string(text), "\n")
	if origin == "0" { // an earlier release could not identify the mark
		return "", place
	}
	return origin, place
}

// followMove records the new place of a directory that was renamed, so that its later copies find it. The mark itself
// stays: see keep.go.
func (t *Tier) followMove() {
	origin, place := t.readOrigin()
	if origin != t.origin() || place == t.location() {
		return
	}
	if original, doubtful := t.original(); original == "" && !doubtful && t.hasRoom() {
		_ = t.markOrigin() // a later call tries again
	}
}

// markOrigin follows each new mark. A crash in between leaves a warning, which an adoption ends.
func (t *Tier) markOrigin() error {
	return disk.Replace(t.fsys, t.originPath(), disk.Content([]byte(t.origin()+"\n"+t.location())))
}

// sharesBucket reports whether dir has this stream, with the same bucket.
func (t *Tier) sharesBucket(dir string) bool {
	other, err := readStreamFile(dir)
	own, ownErr := readStreamFile(t.dir)
	if errors.Join(err, ownErr) != nil || other.ID != own.ID {
		return false
	}
	return settingsIn(string(other.Tier)).SameBucket(settingsIn(string(own.Tier)))
}

// doubted has the directories that this process has warned of.
var doubted sync.Map

// checkOriginal returns ErrFenced for a proven copy.
func (t *Tier) checkOriginal() error {
	original, doubtful := t.original()
	if original != "" {
		return fmt.Errorf("%w: %s is a copy of %s, so it only reads the bucket; if the copy is the one that continues, "+
			"run ledgerctl tier adopt", ErrFenced, t.dir, original)
	}
	if !doubtful {
		return nil
	}
	if _, given := doubted.LoadOrStore(t.location(), true); !given {
		t.store.warn.warn("the directory may be a copy", fmt.Errorf("%s is not where it became the bucket's owner, "+
			"and continues to upload; stop it if it is a test system, and otherwise run ledgerctl tier adopt", t.dir))
	}
	return nil
}
