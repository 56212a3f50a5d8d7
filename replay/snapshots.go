package replay

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"

	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// snapshotName matches a snapshot, which is named after its next input, and what a crash leaves of one.
var snapshotName = regexp.MustCompile(`^(\d{20})\.snapshot(` + regexp.QuoteMeta(disk.TempSuffix) + `)?$`)

// snapshots is the locked directory of one state's snapshots.
type snapshots struct {
	fsys  disk.FS
	dir   string
	lock  io.Closer
	found []stream.Seq // at the start, oldest first
}

func openSnapshots(fsys disk.FS, dir string) (*snapshots, error) {
	dir = filepath.Clean(dir)
	if err := makeDir(fsys, dir); err != nil {
		return nil, err
	}
	lock, err := fsys.Lock(dir)
	if err != nil {
		return nil, err
	}
	d := &snapshots{fsys: fsys, dir: dir, lock: lock}
	entries, err := disk.List(fsys, dir)
	if err != nil {
		d.close()
		return nil, err
	}
	for _, e := range entries {
		if m := snapshotName.FindStringSubmatch(e.Name); m != nil && m[2] == "" {
			seq, _ := strconv.ParseUint(m[1], 10, 64) // read refuses a file under a wrong name
			d.found = append(d.found, stream.Seq(seq))
		}
	}
	return d, nil
}

// makeDir makes a directory and its parents durably: retention may soon rely on the snapshots in it.
func makeDir(fsys disk.FS, dir string) error {
	parent := filepath.Dir(dir)
	err := fsys.Mkdir(dir)
	if errors.Is(err, fs.ErrNotExist) && parent != dir {
		if err = makeDir(fsys, parent); err == nil {
			err = fsys.Mkdir(dir)
		}
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return fsys.SyncDir(parent)
}

func (d *snapshots) close() { _ = d.lock.Close() } // the lock is released even after an error

func (d *snapshots) path(seq stream.Seq) string {
	return filepath.Join(d.dir, fmt.Sprintf("%020d.snapshot", seq))
}

func (d *snapshots) read(seq stream.Seq) (snapshot, error) {
	entry, err := d.fsys.Stat(d.path(seq))
	if err != nil {
		return snapshot{}, err
	}
	b := make([]byte, entry.Size)
	n, _, err := disk.ReadHead(d.fsys, d.path(seq), b)
	if err != nil {
		return snapshot{}, err
	}
	s, err := decodeSnapshot(b[:n])
	if err == nil && s.input.Seq != seq {
		err = fmt.Errorf("%w: it was made before record %d, which is not its name", errCorrupt, s.input.Seq)
	}
	return s, err
}

// write stores a snapshot durably, and then removes all others but the previous one.
func (d *snapshots) write(s snapshot, previous stream.Seq) error {
	newest := d.path(s.input.Seq)
	if err := disk.Replace(d.fsys, newest, disk.Content(s.encode())); err != nil {
		return err
	}
	entries, err := disk.List(d.fsys, d.dir)
	for _, e := range entries {
		path := filepath.Join(d.dir, e.Name)
		if snapshotName.MatchString(e.Name) && path != newest && path != d.path(previous) {
			err = errors.Join(err, d.fsys.Remove(path))
		}
	}
	return err
}
