package host

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// VerifyDir is verify.StreamOn, and also compares the records of a sound stream with its dictionary. An older
// copy of that file is valid by itself. The result is only a note, because raw rows may hold any code.
func VerifyDir(ctx context.Context, dir string, progress func(done, total int64)) (*verify.Report, error) {
	r, err := verify.StreamProgress(ctx, dir, progress)
	if err != nil || !r.OK {
		return r, err
	}
	listed, _ := streamdir.ReadStrings(disk.OS(), dir) // it was just verified
	if len(listed.InUse()) == 0 {
		return r, nil
	}
	found, err := codes.Unnamed(ctx, dir, listed.InUse(), func(info stream.Info) (codes.Strings, error) {
		return dictionary.Load(dir, info.ID)
	})
	note := func(format string, args ...any) {
		r.Notes = append(r.Notes, verify.Note{File: metafile.DictionaryFile, Detail: fmt.Sprintf(format, args...)})
	}
	if err != nil {
		note("was not compared with the records: %v", err)
	}
	for _, field := range slices.Sorted(maps.Keys(found)) {
		note("has no string for %d of the codes in %s, from %d on, which is right if they were stored as numbers; "+
			"if it is an older copy, ledgerctl repair --from a newer backup restores the strings that were not "+
			"learned again", len(found[field]), field, found[field][0])
	}
	return r, nil
}
