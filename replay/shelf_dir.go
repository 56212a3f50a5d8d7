package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// snapshotName matches a snapshot, which is named after its next input, and what a crash leaves of one. The name
// also has the version if another version has a snapshot at the same input.
var snapshotName = regexp.MustCompile(`^(\d{20})(?:-\d+)?\.snapshot(` + regexp.QuoteMeta(disk.TempSuffix) + `)?$`)

// A dirShelf has a file for each snapshot.
type dirShelf struct {
	fsys disk.FS
	dir  string
}

// lock creates the directory, and makes it exclusive.
func (d dirShelf) lock() (io.Closer, error) {
	if err := stream.Internal(access.Key{}).MakeDirs(d.fsys, d.dir); err != nil {
		return nil, err
	}
	// Retention may soon rely on the snapshots, and the creator of the directory may not have synced its name.
	if err := d.fsys.SyncDir(filepath.Dir(d.dir)); err != nil {
		return nil, err
	}
	return d.fsys.Lock(d.dir)
}

func (d dirShelf) list(context.Context, bool) (found []*entry, _ error) {
	files, err := disk.List(d.fsys, d.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range files {
		m := snapshotName.FindStringSubmatch(f.Name)
		if m == nil || m[2] != "" {
			continue
		}
		next, _ := strconv.ParseUint(m[1], 10, 64) // load refuses a file under a wrong name
		e := &entry{shelf: d, name: filepath.Join(d.dir, f.Name), next: stream.Seq(next)}
		e.commit.Version, err = d.readVersion(e.name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, io.EOF) { // load reports those
			return nil, err
		}
		found = append(found, e)
	}
	return found, nil
}

func (d dirShelf) readVersion(path string) (uint64, error) {
	f, err := d.fsys.Open(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // it was only read
	var version [4]byte
	_, err = f.ReadAt(version[:], offVersion)
	return uint64(le.Uint32(version[:])), err
}

func (d dirShelf) read(_ context.Context, e *entry) ([]byte, error) {
	return streamdir.Read(d.fsys, e.name, math.MaxInt)
}

func (d dirShelf) write(_ context.Context, s snapshot, keep []*entry) (*entry, error) {
	kept := func(path string) bool {
		return slices.ContainsFunc(keep, func(e *entry) bool { return e.name == path })
	}
	newest := filepath.Join(d.dir, fmt.Sprintf("%020d.snapshot", s.input.Seq))
	if kept(newest) {
		newest = filepath.Join(d.dir, fmt.Sprintf("%020d-%d.snapshot", s.input.Seq, s.version))
	}
	if err := disk.Replace(d.fsys, newest, disk.Content(s.encode())); err != nil {
		return nil, err
	}
	files, err := disk.List(d.fsys, d.dir)
	for _, f := range files {
		path := filepath.Join(d.dir, f.Name)
		if snapshotName.MatchString(f.Name) && path != newest && !kept(path) {
			err = errors.Join(err, d.fsys.Remove(path))
		}
	}
	return &entry{shelf: d, name: newest, next: s.input.Seq, commit: snapshotlog.Commit{Version: uint64(s.version)}}, err
}
