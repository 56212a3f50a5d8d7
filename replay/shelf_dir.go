package replay

import (
	"cmp"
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

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// snapshotName matches a snapshot, which is named after its next input, and what a crash leaves of one. A further
// snapshot at the same input also has its place in the order of writing, in orderDigits digits. A shorter number there
// is a version, from a writer that recorded no order.
var snapshotName = lazyregexp.New(`^(\d{20})(?:-(\d+))?\.snapshot(` + regexp.QuoteMeta(disk.TempSuffix) + `)?$`)

const orderDigits = 20

// A dirShelf has a file for each snapshot.
type dirShelf struct {
	fsys disk.FS
	dir  string
}

// lock creates the directory, and makes it exclusive.
func (d dirShelf) lock() (io.Closer, error) {
	if err := disk.MakeDirs(d.fsys, d.dir); err != nil {
		return nil, err
	}
	// Retention may soon rely on the snapshots, and the creator of the directory may not have synced its name.
	if err := d.fsys.SyncDir(filepath.Dir(d.dir)); err != nil {
		return nil, err
	}
	return d.fsys.Lock(d.dir)
}

// list orders by the input first: a run writes no snapshot before it has come as far as those that it can use.
func (d dirShelf) list(context.Context, bool) (found []*entry, _ error) {
	files, err := disk.List(d.fsys, d.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range files {
		m := snapshotName.FindStringSubmatch(f.Name)
		if m == nil || m[3] != "" {
			continue
		}
		next, _ := strconv.ParseUint(m[1], 10, 64) // load refuses a file under a wrong name
		e := &entry{shelf: d, id: f.Name, name: filepath.Join(d.dir, f.Name), next: stream.Seq(next)}
		if len(m[2]) == orderDigits {
			e.commit.Order, _ = strconv.ParseUint(m[2], 10, 64) // one that is too large comes last
		}
		e.commit.Version, err = d.readVersion(e.name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, io.EOF) { // load reports those
			return nil, err
		}
		e.unreadable = err != nil
		found = append(found, e)
	}
	slices.SortFunc(found, func(a, b *entry) int {
		// Without an order, the name that has a version was probably written because the plain one was taken.
		return cmp.Or(cmp.Compare(a.next, b.next), cmp.Compare(a.commit.Order, b.commit.Order),
			cmp.Compare(len(a.id), len(b.id)), cmp.Compare(a.version(), b.version()))
	})
	return found, d.doubtVersions(found)
}

// doubtVersions checks each snapshot whose version is below that of the one before. It would abandon that one, which a
// corrupt header must not do.
func (d dirShelf) doubtVersions(list []*entry) error {
	highest := uint32(0)
	for _, e := range list {
		if e.version() < highest {
			b, err := streamdir.Read(d.fsys, e.name, math.MaxInt)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			_, err = decodeSnapshot(b)
			e.unreadable = errors.Is(err, errCorrupt)
		}
		highest = max(highest, e.version())
	}
	return nil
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

func (d dirShelf) write(ctx context.Context, s snapshot, keep []*entry) (*entry, error) {
	e := &entry{shelf: d, id: fmt.Sprintf("%020d.snapshot", s.input.Seq), next: s.input.Seq}
	e.commit.Version = uint64(s.version)
	others, err := d.list(ctx, true)
	if err != nil {
		return nil, err
	}
	for _, other := range others {
		if other.next == e.next && !d.isCorrupt(ctx, other) {
			e.commit.Order = other.commit.Order + 1
			e.id = fmt.Sprintf("%020d-%0*d.snapshot", e.next, orderDigits, e.commit.Order)
		}
	}
	e.name = filepath.Join(d.dir, e.id)
	if err := disk.Replace(d.fsys, e.name, disk.Content(s.encode())); err != nil {
		return nil, err
	}
	files, err := disk.List(d.fsys, d.dir)
	for _, f := range files {
		kept := f.Name == e.id || slices.ContainsFunc(keep, func(k *entry) bool { return k.id == f.Name })
		if snapshotName.MatchString(f.Name) && !kept {
			err = errors.Join(err, d.fsys.Remove(filepath.Join(d.dir, f.Name)))
		}
	}
	return e, err
}

func (dirShelf) isCorrupt(ctx context.Context, e *entry) bool {
	_, err := e.load(ctx)
	return errors.Is(err, errCorrupt)
}

func (d dirShelf) discard(_ context.Context, e *entry) error {
	if err := d.fsys.Remove(e.name); err != nil {
		return err
	}
	return d.fsys.SyncDir(d.dir)
}
