package verify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// pending marks sealed files that a repair has written and not yet named. No
// writer removes them, and the next repair takes them into account.
const pending = ".repair"

// apply carries the plan out. The order makes a crash at any point harmless:
//
//  1. stream.json, which says what everything else is.
//  2. All new sealed files, on disk under pending names.
//  3. Copies of what they replace, in quarantine; then their own names, oldest
//     first. At every instant a record is in its old file or in a new one.
//  4. Copies, in quarantine, of all else that has to go.
//  5. drops.json. Until it is there the lost numbers are missing, and no writer
//     goes on above them. From then on a writer would unlink the damaged files
//     whose range it names: that is why their copies come first.
//  6. The names of what was copied go.
//  7. Consumers, each by itself.
//
// Each step is on disk before the next one begins. ctx is asked between them.
func (p *plan) apply(ctx context.Context) error {
	steps := []func() error{p.writeSmallFiles, p.writeImages, p.nameImages, p.writeHeaders,
		p.copyAway, p.writeDrops, p.removeAway, p.consumersAway}
	for _, step := range steps {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (p *plan) path(name string) string { return filepath.Join(p.dir, name) }

func (p *plan) writeMetadata() error {
	for _, x := range p.metadata {
		if !x.link {
			if _, err := p.copyOrMove(x.File); err != nil {
				return err
			}
		}
		if err := p.replace(x.File, x.data); err != nil {
			return err
		}
	}
	return nil
}

func (p *plan) writeImages() error {
	for _, x := range p.images {
		if x.encode == nil {
			continue // an interrupted repair did
		}
		b, err := x.encode()
		if err != nil {
			return fmt.Errorf("%s: %w", x.File, err)
		}
		if err := p.copyAside(x.File + pending); err != nil {
			return err
		}
		if err := disk.Make(p.fsys, p.path(x.File+pending), true, disk.Content(b)); err != nil {
			return err
		}
	}
	if len(p.images) == 0 {
		return nil
	}
	return p.fsys.SyncDir(p.dir)
}

// nameImages writes each image once more, to its own name. One may be made of
// what another replaces, so all stay under their pending names until all names
// are on disk: a rename that is not may leave a file under neither.
func (p *plan) nameImages() error {
	for _, x := range p.images {
		if _, err := p.copyOrMove(x.File); err != nil {
			return err
		}
	}
	for _, x := range p.images {
		image, err := p.fsys.Open(p.path(x.File + pending))
		if err != nil {
			return err
		}
		err = disk.Replace(p.fsys, p.path(x.File), func(to disk.File) error { return copyFile(to, image) })
		if err = errors.Join(err, image.Close()); err != nil {
			return err
		}
	}
	for _, x := range p.images {
		if err := p.fsys.Remove(p.path(x.File + pending)); err != nil {
			return err
		}
	}
	if len(p.images) == 0 {
		return nil
	}
	return p.fsys.SyncDir(p.dir)
}

func (p *plan) writeHeaders() error {
	for _, x := range p.headers {
		f, err := p.fsys.OpenRW(p.path(x.File))
		if err != nil {
			return err
		}
		_, err = f.WriteAt(x.data, x.at)
		if err == nil {
			err = f.Sync()
		}
		if cerr := f.Close(); err == nil {
			err = cerr
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// copyAway copies what has to go to quarantine. What can't be copied, because the
// disk can't read it or has no room, moves there at once.
func (p *plan) copyAway() error {
	moved := false
	for i, x := range p.away {
		if x.copy {
			if err := p.copyAside(x.File); err != nil {
				return err
			}
			continue
		}
		done, err := p.copyOrMove(x.File)
		if err != nil {
			return err
		}
		p.away[i].done, moved = done, moved || done
	}
	if !moved {
		return nil
	}
	return p.fsys.SyncDir(p.dir)
}

// copyOrMove puts a copy of a file into quarantine, or the file itself where it
// can't be copied: moved says so. Its folder is not synced.
func (p *plan) copyOrMove(name string) (moved bool, err error) {
	cerr := p.copyAside(name)
	if cerr == nil {
		return false, nil
	}
	if _, err := streamdir.SetAside(p.fsys, p.dir, name); err != nil {
		if err.Error() == cerr.Error() {
			return false, err
		}
		return false, errors.Join(cerr, err)
	}
	return true, p.fsys.SyncDir(p.path(metafile.Quarantine))
}

func (p *plan) removeAway() error {
	for _, x := range p.away {
		if x.done || x.copy {
			continue
		}
		if err := p.fsys.Remove(p.path(x.File)); err != nil {
			return err
		}
	}
	if len(p.away) == 0 {
		return nil
	}
	return p.fsys.SyncDir(p.dir)
}

func (p *plan) writeDrops() error {
	if p.drops == nil {
		return nil
	}
	if p.drops.Detail != "" { // the old one can't be read
		if _, err := p.copyOrMove(p.drops.File); err != nil {
			return err
		}
	}
	return p.replace(p.drops.File, p.drops.data)
}

// replace gives a file its content in one step, on disk when it returns.
func (p *plan) replace(name string, b []byte) error {
	return disk.Replace(p.fsys, p.path(name), disk.Content(b))
}

// copyAside puts a copy of a file, if there is one, into quarantine, on disk, unless an
// earlier repair did. A link is not followed.
func (p *plan) copyAside(name string) error {
	e, err := p.fsys.Stat(p.path(name))
	if notExist(err) {
		return nil
	}
	if err == nil && !e.Regular {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		return err
	}
	from, err := p.fsys.Open(p.path(name))
	if err != nil {
		return err
	}
	defer from.Close()
	folder, err := streamdir.Quarantine(p.fsys, p.dir)
	if err != nil {
		return err
	}
	path, there, err := p.placeOf(folder, filepath.Base(name), from)
	switch {
	case err != nil:
		return err
	case there:
		err = p.sync(path) // it may not be on disk yet
	default:
		err = disk.Make(p.fsys, path, true, func(to disk.File) error { return copyFile(to, from) })
	}
	if err != nil {
		return err
	}
	return p.fsys.SyncDir(folder)
}

// placeOf returns the path in quarantine for a file of that name: there reports whether it
// has the file's content already; otherwise it is free.
func (p *plan) placeOf(folder, name string, from disk.File) (path string, there bool, err error) {
	path = filepath.Join(folder, name)
	for i := 1; ; i++ {
		if _, err := p.fsys.Stat(path); notExist(err) {
			return path, false, nil
		} else if err != nil {
			return "", false, err
		}
		if old, err := p.fsys.Open(path); err == nil { // what can't be read has the name all the same
			there = sameContent(old, from)
			_ = old.Close()
		}
		if there {
			return path, true, nil
		}
		path = filepath.Join(folder, fmt.Sprintf("%s.%d", name, i))
	}
}

// pieceSize is how much of a file is in memory while it is copied or compared, in bytes.
const pieceSize = 256 << 10

// pieces calls f with each piece of a file, in order, until it returns an error.
func pieces(from disk.File, f func(b []byte, off int64) error) error {
	size, err := from.Size()
	if err != nil {
		return err
	}
	src := &source{ctx: context.Background(), r: from, size: size}
	b := make([]byte, min(size, pieceSize))
	for off := int64(0); off < size; off += pieceSize {
		b = b[:min(pieceSize, size-off)]
		if err := src.read(b, off); err != nil {
			return err
		}
		if err := f(b, off); err != nil {
			return err
		}
	}
	return nil
}

func copyFile(to, from disk.File) error {
	return pieces(from, func(b []byte, off int64) error {
		_, err := to.WriteAt(b, off)
		return err
	})
}

// sameContent reports whether two files can be read and have the same bytes.
func sameContent(a, b disk.File) bool {
	size, err := a.Size()
	if other, berr := b.Size(); err != nil || berr != nil || size != other {
		return false
	}
	buf := make([]byte, min(size, pieceSize))
	return pieces(a, func(x []byte, off int64) error {
		n, err := b.ReadAt(buf[:len(x)], off)
		if n < len(x) {
			return errors.Join(errShrunk, err)
		}
		if !bytes.Equal(x, buf[:len(x)]) {
			return errDiffers
		}
		return nil
	}) == nil
}

var errDiffers = errors.New("the files differ")

func (p *plan) sync(path string) error {
	f, err := p.fsys.OpenRW(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
