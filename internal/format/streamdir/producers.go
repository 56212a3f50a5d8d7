package streamdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"syscall"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
)

// Producers says where a stream keeps the numbers of its producers' batches: in their file, and in its journals.
type Producers struct {
	FS       disk.FS
	Dir      string
	ID       [16]byte
	Width    int  // of stored records
	Capacity int  // of a segment
	Numbered bool // the stream has had the file
}

// Read reads what a stream remembers of producers. Besides a disk.ErrCorrupt the table
// is of use: damage concerns only those who number their batches, and no producer is known
// then. A file that is gone is damage, too, where the stream had one: a copy that was made by
// hand may lack it. Any other error, too many open files say, is none of the file's, which may
// be good.
func (p Producers) Read() (*producer.Table, error) {
	path := filepath.Join(p.Dir, metafile.ProducersFile)
	b, err := Read(p.FS, path, producer.SizeMax)
	missing := errors.Is(err, fs.ErrNotExist)
	if missing && !p.Numbered {
		return new(producer.Table), nil
	}
	if err == nil {
		var t *producer.Table
		if t, err = producer.Decode(b, p.ID); err == nil {
			return t, nil
		}
	}
	mayBeIntact := b == nil && !missing && !unreadable(p.FS, path, err)
	if mayBeIntact || errors.Is(err, disk.ErrVersion) {
		return nil, fmt.Errorf("%s: %w", metafile.ProducersFile, err)
	}
	err = disk.Damage(&disk.CorruptError{Path: path, Offset: -1, Detail: "producers are forgotten", Err: err})
	t := new(producer.Table)
	t.ForgetAll()
	return t, err
}

// unreadable reports whether an error of reading a file is about what is there.
func unreadable(fsys disk.FS, path string, err error) bool {
	e, serr := fsys.Stat(path)
	return errors.Is(err, disk.ErrCorrupt) || errno.Is(err, syscall.EIO) || serr == nil && !e.Regular
}

// UpTo returns the file of producers for a copy of the stream that ends at
// end, alongside a live writer; nil if there are none. The journals are read first:
// what they have lost meanwhile is in the file then.
func (p Producers) UpTo(end uint64) ([]byte, error) {
	var scans []*journal.Scan
	for n := range journal.Ring {
		path := filepath.Join(p.Dir, journal.Name(n))
		b, err := Read(p.FS, path, JournalMax())
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		h, ok, err := journal.DecodeHeaders(b)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		if !ok || h.ID != p.ID || int(h.Width) != p.Width {
			continue
		}
		scan, err := journal.Read(n, b, h, p.Capacity)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		scans = append(scans, scan)
	}
	t, err := p.Read()
	if t == nil {
		return nil, err
	}
	above := func(b producer.Batch) bool { return b.End() > end }
	t.Cut(end, above)
	t.Replay(Extensions(scans), above)
	if t.Empty() && !p.Numbered {
		return nil, nil
	}
	return t.Encode(p.ID, end), nil
}

// Extensions are the entries in front of the journals' batches, and the tables with
// which an older release began each journal.
func Extensions(scans []*journal.Scan) (all []producer.Entry) {
	for _, s := range scans {
		for _, x := range s.Exts {
			for b := x.Data; len(b) >= producer.EntrySize; b = b[producer.EntrySize:] {
				all = append(all, producer.DecodeEntry(b))
			}
		}
	}
	return all
}
