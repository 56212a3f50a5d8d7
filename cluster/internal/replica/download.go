package replica

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
)

const (
	downloadsMax = 8 // files in progress, so that one's sync overlaps with the transfer of others
	copyBytes    = 256 << 10
)

var copyBuffers = sync.Pool{New: func() any { return new([copyBytes]byte) }}

// downloadAll fetches sealed files into dir. They get their names in order, so that an interruption
// leaves no hole.
func (f *fetcher) downloadAll(ctx context.Context, dir string, files []ManifestFile) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var running []chan error
	for done, started := 0, 0; done < started || err == nil && done < len(files); done++ {
		for ; err == nil && started < min(len(files), done+downloadsMax); started++ {
			result, x := make(chan error, 1), files[started]
			running = append(running, result)
			go func() { result <- f.download(ctx, filepath.Join(dir, x.Name)+disk.TempSuffix, x) }()
		}
		path := filepath.Join(dir, files[done].Name)
		if failure := <-running[done]; err == nil {
			err = failure
		}
		if err == nil {
			err = f.fsys.Rename(path+disk.TempSuffix, path)
		}
		if err != nil {
			cancel()
			_ = f.fsys.Remove(path + disk.TempSuffix) // opening the stream removes it otherwise
		}
	}
	return err
}

// download fetches a sealed file to path, syncs it and checks it.
func (f *fetcher) download(ctx context.Context, path string, x ManifestFile) error {
	err := disk.Make(f.fsys, path, true, func(to disk.File) error {
		w := &fileWriter{f: to, limit: x.Size}
		if err := f.from.File(ctx, f.want.Name, x.Name, w); err != nil {
			return err
		}
		if w.at != x.Size {
			return fmt.Errorf("%s has %d bytes, and %d arrived", x.Name, x.Size, w.at)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := f.check(ctx, path, x); err != nil {
		return fmt.Errorf("as it arrived: %w", err)
	}
	return nil
}
