package streamdir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// NotifyReaders is for a tool that has replaced files while it held the writer's lock. An open reader watches only the
// cursors page, and would keep the old files until the next append. So this counts a change there, as a writer does.
// It writes in place, because another file would look like the page of a copy.
// The files are whole even if this fails, so callers pass the error on as a note.
func NotifyReaders(fsys disk.FS, dir string) error {
	if err := countChange(fsys, filepath.Join(dir, metafile.CursorFile)); err != nil {
		return fmt.Errorf("readers that are open could not be told of the new files, so restart them: %w", err)
	}
	return nil
}

func countChange(fsys disk.FS, path string) error {
	page, err := Read(fsys, path, SmallMax)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	_, valid, _ := metafile.DecodeCursors(page)
	if !valid || len(page) < metafile.CursorSize { // readers then scan the directory each time
		return nil
	}
	f, err := fsys.OpenRW(path)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(binary.LittleEndian.AppendUint64(nil, metafile.Changes(page)+1), metafile.ChangesAt)
	return errors.Join(err, f.Close())
}
