package stream

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// writeMeta replaces stream.json. Its errors are those of disk.Replace.
func writeMeta(fsys disk.FS, i Info) error {
	b, err := i.meta().Encode()
	if err != nil {
		return err
	}
	return streamdir.Replace(fsys, i.Dir, metafile.StreamFile, disk.Content(b))
}

// makeCursors puts an empty cursors page in place. It is a hint between
// processes: it is never synced, and recovery does without.
func makeCursors(fsys disk.FS, dir string) error {
	return disk.Make(fsys, filepath.Join(dir, metafile.CursorFile), false,
		disk.Content(make([]byte, metafile.CursorSize)))
}

// openCursors maps the cursors page, made again if it is not valid, or if a copy by hard
// links has it, too. moves reports whether stores into it may need room on disk.
func openCursors(fsys disk.FS, dir string) (m disk.Mapping, moves bool, err error) {
	path := filepath.Join(dir, metafile.CursorFile)
	if _, err := streamdir.Vacate(fsys, dir, metafile.CursorFile, streamdir.Regular); err != nil {
		return nil, false, err
	}
	f, err := fsys.OpenRW(path)
	if err == nil {
		n, serr := f.Size()
		shared := disk.Shared(fsys, path)
		if shared { // whoever puts the copy back must hear that numbers went on without it
			_, _ = f.WriteAt([]byte(metafile.OriginOfCopy), metafile.OriginAt)
			_ = f.DataSync() // the page is a hint all the same
		}
		if serr != nil || n != metafile.CursorSize || shared {
			_ = f.Close()
			err = fs.ErrNotExist
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		// A page that a reader keeps from being removed is emptied in place.
		if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, disk.ErrInUse) {
			return nil, false, err
		}
		if err := makeCursors(fsys, dir); err != nil {
			return nil, false, err
		}
		f, err = fsys.OpenRW(path)
	}
	if err != nil {
		return nil, false, err
	}
	moves = !disk.InPlace(f)
	m, err = f.Map(metafile.CursorSize, true)
	if cerr := f.Close(); err == nil && cerr != nil {
		_ = m.Unmap()
		return nil, false, cerr
	}
	return m, moves, err
}

// checkEach is streamdir.CheckWhole for several files. Every command on an Os stream waits for that, so large files
// are checked at the same time.
func checkEach(files []*segment.File) map[*segment.File]error {
	const largeBytes, atOnce = 1 << 20, 4
	workers := 1
	if len(files) > 0 && files[0].Size() >= largeBytes {
		workers = min(atOnce, runtime.GOMAXPROCS(0))
	}
	var mu sync.Mutex
	failures := make(map[*segment.File]error)
	_ = parallel.Each(context.Background(), workers, len(files), func(_ parallel.Worker, i int) error {
		err := disk.Guard(func() error { return streamdir.CheckWhole(files[i]) })
		mu.Lock()
		defer mu.Unlock()
		failures[files[i]] = err
		return nil
	})
	return failures
}

func orNow(now func() time.Time) func() time.Time {
	if now == nil {
		return time.Now
	}
	return now
}

// replaceSettings is writeMeta for an existing stream: see streamdir.ReplaceSettings.
func replaceSettings(fsys disk.FS, i Info) error {
	return streamdir.ReplaceSettings(fsys, i.Dir, i.meta())
}
