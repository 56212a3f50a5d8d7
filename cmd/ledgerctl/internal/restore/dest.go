package restore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// recordFile lists the streams that restores have put in a directory. Only those are ever replaced.
const recordFile = ".restored.json"

// A destination is the directory that a restore writes.
type destination struct {
	fsys   disk.FS
	dir    string
	record struct {
		Version int               `json:"version"`
		Streams map[string]placed `json:"streams"` // by name
	}
}

type placed struct {
	ID      string `json:"id"`
	Sources string `json:"sources,omitempty"` // see item.sum; "" if something was not restored
}

// readDestination changes nothing. The directory need not exist.
func readDestination(fsys disk.FS, dir string) (*destination, error) {
	d := &destination{fsys: fsys, dir: dir}
	d.record.Version, d.record.Streams = 1, map[string]placed{}
	for _, name := range []string{metafile.NodeDir, metafile.StreamFile, metafile.PartitionsFile} {
		if _, err := fsys.Stat(filepath.Join(dir, name)); err == nil {
			return nil, fmt.Errorf("%w: %s is a cluster's node or a stream", stream.ErrExists, dir)
		}
	}
	if disk.Served(dir) {
		return nil, fmt.Errorf("%w: a server is running in %s", stream.ErrExists, dir)
	}
	path := filepath.Join(dir, recordFile)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return d, nil
	}
	if err != nil {
		return nil, err
	}
	return d, metafile.DecodeSidecar(path, b, &d.record)
}

// check reports whether an earlier run has restored the item from the same copies. It refuses any other stream of
// that name, unless an earlier run has put it there and no writer has opened it since.
func (d *destination) check(it *item) (done bool, _ error) {
	dir := filepath.Join(d.dir, it.name)
	entries, err := d.fsys.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(entries) == 0) {
		return false, nil
	}
	found, err := backup.Identify(d.fsys, dir)
	earlier := d.record.Streams[it.name]
	switch {
	case err != nil || found.ID != it.id || earlier.ID != it.id:
		return false, fmt.Errorf("%w: %s is in the way", stream.ErrExists, dir)
	case backup.Opened(d.fsys, dir):
		return false, fmt.Errorf("%w: %s has been in use since it was restored", stream.ErrExists, dir)
	}
	return earlier.Sources == it.sum(), nil
}

// begin locks the directory, and marks it as unfinished.
func (d *destination) begin() (io.Closer, error) {
	if err := backup.CheckOutside(d.dir); err != nil {
		return nil, err
	}
	if err := disk.MakeDirs(d.fsys, filepath.Join(d.dir, backup.Restoring)); err != nil {
		return nil, err
	}
	return d.fsys.Lock(d.dir)
}

func (d *destination) unfinished() error {
	return fmt.Errorf("the restore to %s is unfinished: run ledgerctl restore again, or remove %s to do without the "+
		"remaining streams", d.dir, filepath.Join(d.dir, backup.Restoring))
}

func (d *destination) end() error {
	if err := disk.RemoveAll(d.fsys, filepath.Join(d.dir, backup.Restoring)); err != nil {
		return err
	}
	return d.fsys.SyncDir(d.dir)
}

// work returns the path at which something is built, the same in every run.
func (d *destination) work(what string) string {
	sum := sha256.Sum256([]byte(what))
	return filepath.Join(d.dir, backup.Restoring, fmt.Sprintf("%x", sum[:16]))
}

// emptyWork is work without the remains of an earlier run.
func (d *destination) emptyWork(what string) (string, error) {
	return d.work(what), disk.RemoveAll(d.fsys, d.work(what))
}

// place gives a stream or set its name. The record is written while that name is free, so that it never describes an
// earlier copy.
func (d *destination) place(it *item, built string, whole bool) error {
	if _, err := d.check(it); err != nil { // a writer may have started since the plan was made
		return err
	}
	dir := filepath.Join(d.dir, it.name)
	old, err := d.emptyWork("old")
	if err != nil {
		return err
	}
	if err := d.fsys.Rename(dir, old); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := d.fsys.SyncDir(d.dir); err != nil {
		return err
	}
	entry := placed{ID: it.id}
	if whole {
		entry.Sources = it.sum()
	}
	d.record.Streams[it.name] = entry
	b, err := metafile.EncodeSidecar(d.record)
	if err != nil {
		return err
	}
	if err := backup.Unremove(d.fsys, d.dir, it.id); err != nil {
		return err
	}
	if err := writeFile(d.fsys, d.dir, recordFile, b); err != nil {
		return err
	}
	if err := d.fsys.Rename(built, dir); err != nil {
		return err
	}
	return d.fsys.SyncDir(d.dir)
}
