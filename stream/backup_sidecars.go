package stream

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
)

// readSidecar returns a sidecar's content, nil if there is none. What imports
// have done must not be ahead of the copy's records, so it is read before the
// snapshot and written last; the texts must be those of all records, so they are
// read after it and written first.
func readSidecar(fsys disk.FS, dir, name string) ([]byte, error) {
	path := filepath.Join(dir, name)
	e, err := fsys.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !e.Regular {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return streamdir.Read(fsys, path, metafile.SidecarMax)
}

// sidecar replaces a sidecar of the copy, if the stream has it and it is new. A
// damaged one doesn't replace a good one, nor does it keep the records from being
// copied: it is an error at the end.
func (b *backup) sidecar(name string, content []byte) error {
	if content != nil {
		err := metafile.CheckSidecar(filepath.Join(b.dir, name), content, metafile.FormatID(b.info.ID))
		if errors.Is(err, metafile.ErrForeign) {
			err = &CorruptError{Path: filepath.Join(b.dir, name), Offset: -1, Field: "stream", Err: err}
		}
		if errors.Is(err, ErrCorrupt) {
			b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", name, err))
			return nil
		}
	}
	old, err := readSidecar(b.fsys, b.dest, name)
	if content == nil || err != nil || bytes.Equal(old, content) {
		return err
	}
	if name == metafile.DictionaryFile {
		if content, err = b.keepValues(content, old); err != nil {
			return err
		}
	}
	return streamdir.Replace(b.fsys, b.dest, name, disk.Content(content))
}

// producers brings what the stream remembers of producers, as of the copy's end. It is
// written before the records: what is ahead of them is not believed, and without it a
// batch that is sent again would be appended again.
func (b *backup) producers(end uint64) error {
	var content []byte
	var err error
	if b.replica != nil {
		content = b.replica.producers
	} else if !b.keepsProducers(end) {
		content, err = producersUpTo(b.fsys, b.info, end)
	}
	if err != nil || content == nil {
		return err
	}
	return streamdir.Replace(b.fsys, b.dest, metafile.ProducersFile, disk.Content(content))
}

// keepsProducers notes a corrupt file of producers, and reports whether the copy's own is then still right. With
// newer records it is not: it would let their batches be appended twice.
func (b *backup) keepsProducers(end uint64) bool {
	if _, err := readProducers(b.fsys, b.info); errors.Is(err, ErrCorrupt) {
		b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", metafile.ProducersFile, err))
		for _, f := range b.have {
			if f.Header().End() == end {
				return true
			}
		}
	}
	return false
}

// bucket copies the note that the stream's bucket has objects. Without it, a copy that takes over while the
// bucket's share is not mounted would start an archive in the mount point.
func (b *backup) bucket() error {
	if b.info.Tier == "" || b.o.SelfContained {
		return nil
	}
	name := filepath.Join(metafile.Tier, metafile.BucketFile)
	note, err := streamdir.Read(b.fsys, filepath.Join(b.dir, name), streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := makeDirs(b.fsys, filepath.Join(b.dest, metafile.Tier)); err != nil {
		return err
	}
	return disk.Replace(b.fsys, filepath.Join(b.dest, name), disk.Content(note))
}
