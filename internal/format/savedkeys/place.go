package savedkeys

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"github.com/klauspost/crc32"
)

// A Place is a stream's directory. Only the holder of its lock may write. A run is on disk before keys.json lists it,
// and is removed only when a keys.json without it is on disk.
type Place struct {
	FS     disk.FS
	Dir    string
	Stream [16]byte
}

func (p Place) path(name string) string { return filepath.Join(p.Dir, name) }

func corrupt(path string, offset int64) error {
	return &disk.CorruptError{Path: path, Offset: offset, Detail: "the saved keys do not match their checksum"}
}

// Read is Decode for the place's file, which may be missing.
func (p Place) Read() (*File, error) {
	b, err := streamdir.Read(p.FS, p.path(metafile.KeysFile), metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return New(metafile.FormatID(p.Stream)), nil
	}
	if err != nil {
		return nil, err
	}
	return Decode(b, metafile.FormatID(p.Stream))
}

// ReadOwn is Read for the holder of the lock, to whom runs without a keys.json prove that the file was lost.
func (p Place) ReadOwn() (*File, error) {
	f, err := p.Read()
	if err != nil || !f.IsZero() {
		return f, err
	}
	entries, err := p.FS.ReadDir(p.Dir)
	f.Damaged = slices.ContainsFunc(entries, func(e disk.Entry) bool { return metafile.IsKeyRun(e.Name) })
	return f, err
}

// Visit calls use with the place's file, beside a writer. If use has missed a run that was replaced meanwhile, it is
// called again.
func (p Place) Visit(use func(*File) error) error {
	f, err := p.Read()
	for err == nil {
		listed := f.Runs()
		failure := use(f)
		if !errors.Is(failure, fs.ErrNotExist) {
			return failure
		}
		if f, err = p.Read(); err == nil && f.ListsAll(listed) {
			return failure
		}
	}
	return err
}

// Write replaces keys.json, unless f is zero. Its errors are those of disk.Replace.
func (p Place) Write(f *File) error {
	if f.IsZero() {
		return nil
	}
	for _, run := range f.Runs() {
		if run.image == nil {
			continue
		}
		if err := p.Fetch(run, p.Send); err != nil {
			return err
		}
	}
	b, err := f.Encode()
	if err != nil {
		return err
	}
	return streamdir.Replace(p.FS, p.Dir, metafile.KeysFile, disk.Content(b))
}

// Save writes keys as a run, and sorts them for that.
func (p Place) Save(keys []Key) (Run, error) {
	if len(keys) == 0 {
		return Run{}, nil
	}
	return p.writeRun(len(keys), sorted(keys))
}

// writeRun writes in steps, without pacing, because a drop or Close waits for it, and the sealer for the drop.
func (p Place) writeRun(atMost int, keys iter.Seq2[Key, error]) (run Run, _ error) {
	temporary := p.path(metafile.KeyRunName(rand.Uint64()) + disk.TempSuffix) // the name is known only at the end
	err := disk.Make(p.FS, temporary, true, disk.Awaited(func(f disk.File) (err error) {
		run, err = encodeRun(io.NewOffsetWriter(f, 0), atMost, keys)
		return err
	}))
	if err != nil {
		return run, err
	}
	if run.Count == 0 || p.Has(run) { // a repeated drop has the same run, which a lookup may have open
		err = p.FS.Remove(temporary)
	} else {
		err = p.FS.Rename(temporary, p.path(run.Name()))
	}
	if err != nil {
		return run, err
	}
	return run, p.FS.SyncDir(p.Dir)
}

// Sweep removes the runs that f does not list. f must be the place's file, and no new run may be waiting for it.
func (p Place) Sweep(f *File) error {
	entries, err := p.FS.ReadDir(p.Dir)
	entries = slices.DeleteFunc(entries, func(e disk.Entry) bool {
		if !e.Regular || !metafile.IsKeyRun(e.Name) {
			return true
		}
		_, listed := f.Find(e.Name)
		return listed
	})
	if err != nil || len(entries) == 0 {
		return err
	}
	if err := p.FS.SyncDir(p.Dir); err != nil { // the writer of f may have failed before its own sync
		return err
	}
	for _, e := range entries {
		if err := p.FS.Remove(p.path(e.Name)); err != nil && !errors.Is(err, disk.ErrInUse) {
			return err
		}
	}
	return nil
}

// Commit is Write and Sweep, for a copy that has got its runs.
func (p Place) Commit(f *File) error {
	if err := p.Write(f); err != nil || f.IsZero() {
		return err
	}
	return p.Sweep(f)
}

// openFile opens a run. If that is missing, the error is both fs.ErrNotExist and disk.ErrCorrupt.
func (p Place) openFile(run Run) (disk.File, error) {
	f, err := p.FS.Open(p.path(run.Name()))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &disk.CorruptError{Path: p.path(run.Name()), Offset: -1, Detail: "listed, but missing", Err: err}
	}
	return f, err
}

// With calls use with the bytes of a run, which are not checked.
func (p Place) With(run Run, use func(*io.SectionReader) error) error {
	if run.image != nil {
		return use(io.NewSectionReader(bytes.NewReader(run.image), 0, run.Size()))
	}
	f, err := p.openFile(run)
	if err != nil {
		return err
	}
	defer f.Close()
	if size, err := f.Size(); err != nil {
		return err
	} else if size != run.Size() {
		return corrupt(p.path(run.Name()), min(size, run.Size()))
	}
	return use(io.NewSectionReader(f, 0, run.Size()))
}

// A Source writes the file of a run.
type Source func(Run, io.Writer) error

// checked calls a source, and returns disk.ErrCorrupt if that has written other bytes than the run's.
func (p Place) checked(run Run, w io.Writer, from Source) error {
	sum := crc32.New(castagnoli)
	err := from(run, io.MultiWriter(w, sum))
	if err == nil && sum.Sum32() != run.Checksum {
		return corrupt(p.path(run.Name()), -1)
	}
	return err
}

// Send is the Source of the place's runs. The error is disk.ErrCorrupt if it has not written the right bytes.
func (p Place) Send(run Run, w io.Writer) error {
	return p.With(run, func(content *io.SectionReader) error {
		return p.checked(run, w, func(_ Run, w io.Writer) error {
			_, err := io.Copy(w, content)
			return err
		})
	})
}

// Check reads all of a run. The error is disk.ErrCorrupt if it is damaged or missing.
func (p Place) Check(run Run) error { return p.Send(run, io.Discard) }

// Has reports whether the run's file is there and intact.
func (p Place) Has(run Run) bool {
	run.image = nil
	return p.Check(run) == nil
}

// Fetch stores a run, unless the place has it intact. Wrong bytes are disk.ErrCorrupt, and replace nothing.
func (p Place) Fetch(run Run, from Source) error {
	if p.Has(run) {
		return nil
	}
	return streamdir.Replace(p.FS, p.Dir, run.Name(), disk.Awaited(func(f disk.File) error {
		return p.checked(run, io.NewOffsetWriter(f, 0), from)
	}))
}

// FetchAll is Fetch for the runs of f. It takes the corrupt ones out of f as lost, and returns their errors as damage.
func (p Place) FetchAll(f *File, from Source) (damage, _ error) {
	for _, run := range f.Runs() {
		if err := p.Fetch(run, from); errors.Is(err, disk.ErrCorrupt) {
			damage = errors.Join(damage, err)
			f.Lose(run)
		} else if err != nil {
			return nil, err
		}
	}
	return damage, nil
}
