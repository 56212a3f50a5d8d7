package host

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/codes"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// VerifyDir is verify.StreamOn, and also compares the records of a sound stream with its dictionary, because an older
// copy of that file is valid by itself. Other codes without a string get only a note: raw rows may hold any code. It
// compares the stream's cache with the records too.
func (carrier Carrier) VerifyDir(ctx context.Context, dir string,
	progress func(done, total int64)) (*verify.Report, error) {
	r, err := verify.StreamProgress(ctx, dir, progress)
	if err != nil || !r.OK {
		return r, err
	}
	found, err := unnamedCodes(ctx, dir)
	note := func(format string, args ...any) {
		r.Notes = append(r.Notes, verify.Note{File: metafile.DictionaryFile, Detail: fmt.Sprintf(format, args...)})
	}
	if err != nil {
		note("was not compared with the records: %v", err)
	}
	for _, field := range slices.Sorted(maps.Keys(found)) {
		unnamed := found[field]
		lack := fmt.Sprintf("has no string for %d of the codes in %s, from %d on", len(unnamed.Codes), field,
			unnamed.Codes[0])
		if !unnamed.IsRolledBack {
			note("%s, which is right if they were stored as numbers; otherwise ledgerctl repair --from a newer "+
				"backup restores the strings that were not learned again", lack)
			continue
		}
		r.OK = false
		r.Problems = append(r.Problems, verify.Problem{File: metafile.DictionaryFile, Kind: verify.KindMetadata,
			Offset: -1, Detail: lack + ", so it is an older copy; ledgerctl repair --from a newer backup restores " +
				"the strings, and ledgerctl repair --apply without a backup gives them up"})
	}
	return r, carrier.verifyCache(ctx, dir, r)
}

func unnamedCodes(ctx context.Context, dir string) (map[string]codes.Lack, error) {
	listed, _ := streamdir.ReadStrings(disk.OS(), dir) // the caller has verified the file
	if len(listed.InUse()) == 0 {
		return nil, nil
	}
	return codes.Unnamed(ctx, dir, listed.InUse(), func(info stream.Info) (codes.Strings, error) {
		return dictionary.Load(dir, info.ID)
	})
}

// RolledBackFields returns the fields of the sound stream in dir for which the dictionary is older than the records.
func RolledBackFields(ctx context.Context, dir string) ([]string, error) {
	found, err := unnamedCodes(ctx, dir)
	maps.DeleteFunc(found, func(_ string, l codes.Lack) bool { return !l.IsRolledBack })
	return slices.Sorted(maps.Keys(found)), err
}

// GiveUpStrings reserves the codes that records hold directly after the end of the dictionary, so that the stream in
// dir is valid again. A repair from a backup can still give them their strings. The stream must have no writer.
func GiveUpStrings(ctx context.Context, dir string) error {
	lock, err := disk.LockStream(disk.OS(), dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return err
	}
	d, err := dictionary.Load(dir, info.ID)
	if err != nil {
		return err
	}
	found, err := unnamedCodes(ctx, dir)
	if err != nil {
		return err
	}
	table := dictionary.Internal(access.Key{}).Table(d)
	for field, lack := range found {
		if !lack.IsRolledBack {
			continue
		}
		if _, err := d.HoldsCodes(field); err != nil { // which first takes the strings that other partitions have
			return err
		}
		list := table.List(d.OriginalName(field))
		isTaken := func(text string) bool { return list.Find(text) != 0 }
		for _, code := range lack.Codes {
			if code == uint64(list.Len())+1 {
				list.Add(dictfile.Entry{Text: metafile.Placeholder(code, isTaken)})
			}
		}
	}
	return dictstore.Save(disk.OS(), dir, table)
}
