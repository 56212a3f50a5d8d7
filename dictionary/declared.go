package dictionary

import (
	"maps"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// stream.json lists the fields that hold strings, because the dictionary cannot tell before a field's first string,
// or after it is lost.

// noteInUse lists the fields of a table that was saved in dir.
func noteInUse(fsys disk.FS, dir string, t *dictfile.Table) error {
	return streamdir.AddStrings(fsys, dir, t.Stream, metafile.StringsOf(t))
}

// InferStrings lists the fields of a dictionary that an earlier release has saved. The caller has the writer's lock.
// After a failure the stream works as it did, and the next writer tries again.
func (internalAPI) InferStrings(dir string) {
	listed, err := streamdir.ReadStrings(disk.OS(), dir)
	if err != nil || len(listed.InUse()) > 0 {
		return
	}
	t, file, err := openTable(dir, nil)
	if err == nil && t != nil {
		_ = noteInUse(disk.OS(), dir, t)
	}
	if file != nil {
		_ = file.file.Close()
	}
}

// Declared returns the original names of the string fields that have no entries, sorted.
func (internalAPI) Declared(d *Dictionary) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.declared)), func(field string) bool { return d.Len(field) > 0 })
}

// Declare makes Has report a field. It stores nothing.
func (internalAPI) Declare(d *Dictionary, field string) {
	d.declared = d.declared.With(metafile.Strings{d.OriginalName(field): metafile.StringsDeclared})
}
