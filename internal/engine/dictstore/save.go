package dictstore

import (
	"errors"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// RewritesMax is how often one writer saves a small dictionary as JSON, which people can read. A writer that keeps
// adding strings gets the indexed form, in which each costs one sync.
const RewritesMax = 3

// Save writes a table's changes, or else all of it.
func Save(fsys disk.FS, dir string, t *dictfile.Table) error {
	inUse, last := len(metafile.StringsOf(t)), t.Saved
	indexed := t.Indexed() || last.Times >= RewritesMax || metafile.DictionarySize(t) > metafile.DictionaryJSONMax
	t.Saved = dictfile.Saves{}
	done, err := amend(fsys, dir, t.Append)
	switch {
	case err != nil:
	case done && last.Dir == dir && last.Fields == inUse:
	case done:
		err = finishAmending(fsys, dir, t)
	case indexed:
		err = replaceIndexed(fsys, dir, t)
	default:
		err = replace(fsys, dir, t)
	}
	if err == nil {
		t.Saved = dictfile.Saves{Dir: dir, Fields: inUse, Times: last.Times + 1}
	}
	return err
}

// amend calls f with the file in dir, if that is a regular file that may be written, and no copy shares it.
func amend(fsys disk.FS, dir string, f func(disk.File) (bool, error)) (done bool, err error) {
	path := filepath.Join(dir, metafile.DictionaryFile)
	if e, err := fsys.Stat(path); err != nil || !e.Regular || disk.Shared(fsys, path) {
		return false, nil
	}
	file, err := fsys.OpenRW(path)
	if err != nil {
		return false, nil // replacing it may work
	}
	done, err = f(file)
	return done, errors.Join(err, file.Close())
}

// finishAmending does what the process that renamed the file may have left undone.
func finishAmending(fsys disk.FS, dir string, t *dictfile.Table) error {
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	return noteInUse(fsys, dir, t)
}

func replaceIndexed(fsys disk.FS, dir string, t *dictfile.Table) error {
	commit, b, err := t.Whole()
	if err == nil {
		err = streamdir.Replace(fsys, dir, metafile.DictionaryFile, disk.Content(b))
	}
	if err != nil {
		return err
	}
	commit.Done()
	return noteInUse(fsys, dir, t)
}

func replace(fsys disk.FS, dir string, t *dictfile.Table) error {
	b, err := metafile.EncodeDictionary(t)
	if err != nil {
		return err
	}
	if err := streamdir.Replace(fsys, dir, metafile.DictionaryFile, disk.Content(b)); err != nil {
		return err
	}
	return noteInUse(fsys, dir, t)
}

// Mirror brings the file of another stream up to from. If that file lacks only these codes of a field, which
// are in ascending order, nothing else is written.
func Mirror(fsys disk.FS, from *dictfile.Table, field string, codes []uint64, dir string, id [16]byte) error {
	done, err := amend(fsys, dir, func(file disk.File) (bool, error) {
		size, err := file.Size()
		if err != nil {
			return false, err
		}
		t, err := dictfile.Open(metafile.DictionaryFile, file, size, nil)
		if err != nil || t.Stream != metafile.FormatID(id) {
			return false, nil
		}
		for _, code := range codes {
			switch l, e := t.List(field), from.Fields[field].Entry(code); {
			case code == uint64(l.Len())+1:
				l.Add(e)
			case code <= uint64(l.Len()) && l.Entry(code).Text == e.Text:
				l.Set(code, e)
			default:
				return false, nil
			}
		}
		if from.Err() != nil || t.Err() != nil || metafile.DictionarySize(t) != metafile.DictionarySize(from) {
			return false, nil
		}
		if len(codes) == 0 && !t.Torn() {
			return true, nil
		}
		return t.Append(file)
	})
	if err != nil {
		return err
	}
	other := *from
	other.Stream = metafile.FormatID(id)
	switch {
	case done:
		return finishAmending(fsys, dir, &other)
	case from.Indexed():
		return replaceIndexed(fsys, dir, other.Clone())
	}
	return replace(fsys, dir, &other)
}

// noteInUse lists the fields of a table that was saved in dir.
func noteInUse(fsys disk.FS, dir string, t *dictfile.Table) error {
	return streamdir.AddStrings(fsys, dir, t.Stream, metafile.StringsOf(t))
}

// InferStrings lists the fields of a dictionary that an earlier release has saved. The caller has the writer's lock.
// After a failure the stream works as it did, and the next writer tries again.
func InferStrings(dir string) {
	listed, err := streamdir.ReadStrings(disk.OS(), dir)
	if err != nil || len(listed.InUse()) > 0 {
		return
	}
	t, file, err := Open(dir, nil, nil)
	if err == nil && t != nil {
		_ = noteInUse(disk.OS(), dir, t)
	}
	if file != nil {
		_ = file.Close()
	}
}
