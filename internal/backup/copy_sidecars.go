package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// readSidecar returns the content of a sidecar (an auxiliary file of the stream), or nil if it does not exist.
//
// The order matters for two sidecars. A backup reads the import progress before taking its snapshot, and writes the
// progress last, so that the progress is never ahead of the records. It reads the dictionary after taking the snapshot,
// and writes the dictionary first, so that every record's strings are present.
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

// readBeforeSnapshot reads the sidecars that must not be ahead of the records. It sets b.earlierState.
func (b *backup) readBeforeSnapshot() (imports []byte, err error) {
	if b.earlierState, err = readSidecar(b.fsys, b.dir, metafile.StateFile); err != nil {
		return nil, err
	}
	return readSidecar(b.fsys, b.dir, metafile.ImportsFile)
}

// sidecar writes a sidecar file to the backup, unless content is nil or unchanged. A corrupt sidecar is not copied, and
// does not stop the backup: it is reported as an error at the end.
func (b *backup) sidecar(name string, content []byte) error {
	if content != nil {
		err := metafile.CheckSidecar(filepath.Join(b.dir, name), content, b.info.ID)
		if errors.Is(err, metafile.ErrForeign) {
			err = &disk.CorruptError{Path: filepath.Join(b.dir, name), Offset: -1, Field: "stream", Err: err}
		}
		if errors.Is(err, disk.ErrCorrupt) {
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

// producers backs up the producers' batch numbers, by which a resent batch is recognized. Call it before copying the
// records, in case the backup crashes in between. Numbers without their records are ignored, but records without their
// numbers could be appended twice.
func (b *backup) producers(end uint64) error {
	var content []byte
	var err error
	if b.o.Replica != nil {
		content = b.o.Replica.Producers
	} else if !b.keepsProducers(end) {
		content, err = b.producerFiles().UpTo(end)
	}
	if err != nil || content == nil {
		return err
	}
	return streamdir.Replace(b.fsys, b.dest, metafile.ProducersFile, disk.Content(content))
}

func (b *backup) producerFiles() streamdir.Producers {
	return streamdir.Producers{FS: b.fsys, Dir: b.dir, ID: b.id, Width: b.info.Schema.Width(),
		Capacity: b.info.Capacity, Numbered: b.info.Numbered}
}

// keepsProducers reports whether the backup keeps its old copy of the producers file (the deduplication state). That
// happens only if the source's file is corrupt.
func (b *backup) keepsProducers(end uint64) bool {
	if _, err := b.producerFiles().Read(); errors.Is(err, disk.ErrCorrupt) {
		b.damaged = append(b.damaged, fmt.Errorf("%s is not in the copy: %w", metafile.ProducersFile, err))
		// Keep the old file only if the backup gets no new records. The file would lack the numbers of new batches, so
		// those batches could be appended twice.
		for _, f := range b.have {
			if f.Header().End() == end {
				return true
			}
		}
	}
	return false
}

// bucket copies the marker file that says that the stream's bucket is not empty. The marker lets a restored copy notice
// that the bucket's network share is not mounted, instead of starting a new archive in the empty mount point.
func (b *backup) bucket() error {
	if len(b.info.Tier) == 0 || b.o.SelfContained {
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
	if err := disk.MakeDirs(b.fsys, filepath.Join(b.dest, metafile.Tier)); err != nil {
		return err
	}
	return disk.Replace(b.fsys, filepath.Join(b.dest, name), disk.Content(note))
}

// lastFiles stores the files that must not be ahead of the copy's records, which reach end.
func (b *backup) lastFiles(imports []byte, positions []metafile.Consumer, end uint64) error {
	if err := streamdir.WriteSchemas(b.fsys, b.dest, b.id, b.info.Versions()); err != nil {
		return err
	}
	if err := b.sidecar(metafile.ImportsFile, imports); err != nil {
		return err
	}
	if err := b.consumers(positions, end); err != nil {
		return err
	}
	return errors.Join(b.damaged...)
}
