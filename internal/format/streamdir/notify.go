package streamdir

import (
	"path/filepath"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// NotifyReaders is for a tool that has replaced files while it held the writer's lock. An open reader watches only the
// cursors page, and would keep the old files until the next append. So the page is replaced by a copy.
func NotifyReaders(fsys disk.FS, dir string) error {
	if disk.KeepsOpenFiles(fsys) { // neither a reader's page nor a file that it has mapped can be replaced there
		return nil
	}
	path := filepath.Join(dir, metafile.CursorFile)
	page, _ := Read(fsys, path, SmallMax)
	if len(page) == 0 { // without a page, readers scan the directory each time
		return nil
	}
	return Replace(fsys, dir, metafile.CursorFile, disk.Content(page))
}
