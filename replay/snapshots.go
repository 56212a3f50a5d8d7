package replay

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"regexp"
	"strconv"

	"example.com/ledger/internal/access"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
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
	if err := stream.Internal(access.Key{}).MakeDirs(fsys, dir); err != nil {
		return nil, err
	}
	// Retention may soon rely on the snapshots, and the creator of the directory may not have synced its name.
	if err := fsys.SyncDir(filepath.Dir(dir)); err != nil {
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

func (d *snapshots) close() { _ = d.lock.Close() } // the lock is released even after an error

func (d *snapshots) path(seq stream.Seq) string {
	return filepath.Join(d.dir, fmt.Sprintf("%020d.snapshot", seq))
}

func (d *snapshots) read(seq stream.Seq) (snapshot, error) {
	b, err := streamdir.Read(d.fsys, d.path(seq), math.MaxInt)
	if err != nil {
		return snapshot{}, err
	}
	s, err := decodeSnapshot(b)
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
