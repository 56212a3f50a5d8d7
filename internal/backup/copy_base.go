package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// base copies the stream's base file (the output of compaction) unless the backup has it already, and stops tracking
// the segments that the file replaces. A corrupt base file fails the backup before the destination changes.
func (b *backup) base(snap *snapshot) error {
	if snap.Base == nil {
		return nil
	}
	image, err := snap.BaseImage()
	if err != nil {
		return err
	}
	if image.Horizon >= snap.End {
		return fmt.Errorf("%w: compaction passed the end of the copy; run the backup again", streamdir.ErrCompacted)
	}
	for first := range b.have {
		if first < image.Horizon {
			delete(b.have, first)
		}
	}
	for first := range b.rotten {
		if first < image.Horizon {
			delete(b.rotten, first)
		}
	}
	path := filepath.Join(b.dest, image.Name())
	_, found := b.fsys.Stat(path)
	if found == nil && !b.o.Quick {
		found = verifyBase(b.fsys, path, image.Header)
	}
	if found == nil {
		b.report.Kept++
		return nil
	}
	err = streamdir.Replace(b.fsys, b.dest, image.Name(), disk.Awaited(func(f disk.File) error {
		if err := errors.Join(image.Verify(), b.ctx.Err()); err != nil {
			return err
		}
		if err := image.CopyTo(f); err != nil {
			return err
		}
		return verifyBase(b.fsys, path+disk.TempSuffix, image.Header)
	}))
	if err != nil {
		return err
	}
	b.report.Copied++
	b.report.Bytes += image.Size()
	if !errors.Is(found, fs.ErrNotExist) {
		b.noteReplaced(found)
	}
	return nil
}

// verifyBase returns an error unless the base file (compaction's output) at path is intact and has the given header.
func verifyBase(fsys disk.FS, path string, want basefile.Header) error {
	h, err := basefile.Verify(fsys, path)
	if err == nil && h != want {
		return &disk.CorruptError{Path: path, Offset: -1, From: want.From, To: want.Horizon,
			Detail: "another base file"}
	}
	return err
}

// removeCompacted deletes the backup's segments and old base file, once compaction has merged them into a new base
// file. The backup's drops.json must already name the new file.
func (b *backup) removeCompacted(snap *snapshot) error {
	if snap.Base == nil {
		return nil
	}
	b.report.FirstSeq = snap.Base.From
	current := basefile.Name(snap.Base.Horizon, snap.Base.Checksum)
	_, err := streamdir.RemoveFiles(b.fsys, b.dest, func(name string) bool {
		first, isSegment := segment.ParseName(name)
		isMerged := isSegment && first < snap.Base.Horizon
		isOldBase := basefile.IsName(name) && name != current
		return isMerged || isOldBase
	})
	if err != nil {
		return err
	}
	return b.fsys.SyncDir(b.dest)
}
