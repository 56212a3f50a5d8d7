package verify

import (
	"context"
	"errors"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// auditIndex recomputes the index from the local segments and compares it. The index is derived data, so a fault in it
// is reported as a note rather than a problem.
func (a *audit) auditIndex(ctx context.Context, fsys disk.FS) error {
	isIndex := func(e disk.Entry) bool { return e.Dir && e.Name == index.Folder }
	if !a.known || !slices.ContainsFunc(a.entries, isIndex) {
		return nil
	}
	schemas := map[uint64]*schema.Schema{}
	for _, f := range a.segments {
		schemas[f.first] = f.schema
	}
	place := index.Place{FS: fsys, Dir: a.dir, Stream: a.id}
	bad, err := place.Verify(ctx, func(s index.Segment) *segment.File {
		if schemas[s.First] == nil {
			return nil
		}
		name := filepath.Join(a.dir, segment.Name(s.First))
		f, _ := segment.OpenOn(fsys, name, schemas[s.First], s.Tag) // auditSegments reports errors
		return f
	})
	if err != nil {
		return err
	}
	if _, err := place.ReadSettings(); err != nil {
		bad[index.SettingsFile] = err
	}
	for _, name := range slices.Sorted(maps.Keys(bad)) {
		advice := "lookups scan instead until ledgerctl index replaces it"
		if errors.Is(bad[name], index.ErrWrong) {
			advice = "lookups may miss records until you run ledgerctl index --rebuild"
		}
		a.note(path.Join(index.Folder, name), "%v; %s", bad[name], advice)
	}
	return nil
}
