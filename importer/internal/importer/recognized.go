package importer

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/host"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Whoever imports a folder every night gives mostly files that the stream has. The summary counts their rows too, but
// imports.json has only their number. So the check takes the records of such a file from the stream, which is much
// faster than parsing. Whenever that might give another result, it parses the file: see source.Reader.Sample.

// Recognized has, by name, what the checksums of some inputs show before any is parsed. nil shows nothing.
type Recognized map[string]recognizedFile

type recognizedFile struct {
	source.Digest
	earlier *position // the complete import of this content; nil if there is none
}

// Recognize reads the files that a plain stream in a directory may have. It leaves all errors to the import.
func Recognize(ctx context.Context, db *store.Store, name string, paths []string) Recognized {
	listed := completeTables(db, name)
	if len(listed.Imports) == 0 {
		return nil
	}
	names := map[string]bool{}
	for _, old := range listed.Imports {
		names[filepath.Base(old.Name)] = true
	}
	found := Recognized{}
	for _, path := range paths {
		files, err := source.OpenAll(ctx, []string{path}, nil, nil)
		if err == nil && len(files) == 1 && !files[0].Once {
			f := files[0]
			// Decompressing a new file twice would cost more than a renamed one saves.
			isCompressed := slices.Contains([]string{".gz", ".zst", ".xz", ".zip"}, filepath.Ext(path))
			if !isCompressed || names[filepath.Base(f.Name)] {
				found.add(ctx, f, listed)
			}
		}
		for _, f := range files {
			f.Close()
		}
	}
	return found
}

// Stored returns the names of the files that the stream has completely.
func (r Recognized) Stored() (names []string) {
	for name, file := range r {
		if file.earlier != nil {
			names = append(names, name)
		}
	}
	return names
}

func (r Recognized) add(ctx context.Context, f *source.File, listed *positions) {
	if d, err := f.Digest(ctx); err == nil {
		r[f.Name] = recognizedFile{d, listed.find(d.Sum)}
	}
}

// completeTables returns the complete imports of CSV into a plain stream in a directory.
func completeTables(db *store.Store, name string) *positions {
	dir, isPlain := host.Locate(db, name)
	if !isPlain {
		return &positions{}
	}
	info, err := stream.ReadInfo(dir)
	if err != nil {
		return &positions{}
	}
	listed, err := loadPositions(dir, info.ID)
	if err != nil {
		return &positions{}
	}
	isCSV := map[string]bool{}
	for _, p := range source.Presets() {
		isCSV[p.Name] = p.IsCSV()
	}
	listed.Imports = slices.DeleteFunc(listed.Imports, func(old position) bool {
		name, _, _ := strings.Cut(old.Mapping, " ")
		return !isCSV[name] || old.Done != old.Records || wasCut(&old) || old.Next < old.Records
	})
	return listed
}

// ReadsAsBefore reports whether the options give each stored file the mapping of its earlier import. It reads no rows.
func ReadsAsBefore(ctx context.Context, db *store.Store, name string, o Options) bool {
	o.DryRun, o.Note, o.Progress, o.Rejects, o.onlyMappings = true, nil, nil, nil, true
	_, err := run(ctx, db, name, o)
	return err == nil
}

func (im *importer) compareMappings(inputs []input) error {
	for i := range inputs {
		earlier := im.o.Recognized[inputs[i].Name].earlier
		if earlier == nil {
			continue
		}
		r, err := im.open(&inputs[i])
		if err != nil {
			return err
		}
		r.Close()
		if r.Fingerprint != earlier.Mapping {
			return errOtherWay
		}
	}
	return nil
}

// mayUseStored reports whether the options and the stream let stored records stand for rows.
func (im *importer) mayUseStored() bool {
	o := &im.o
	return im.dest != nil && !o.DryRun && !o.Again && !o.Dedupe && !im.appendTime && im.versions.History == nil
}

// checkStored is check for as many of an input's records as the stream can supply, which it counts in in.records.
func (im *importer) checkStored(ctx context.Context, in *input) (isComplete bool, _ error) {
	file := im.o.Recognized[in.Name]
	if file.earlier == nil || !im.mayUseStored() {
		return false, nil
	}
	r, err := im.open(in)
	if err != nil {
		return false, err
	}
	defer r.Close()
	if r.Fingerprint != file.earlier.Mapping {
		return false, nil
	}
	r.Rejects = nil // the parsing writes them
	sample, ok := r.Sample(file.Digest, file.earlier.Records)
	if !ok || !im.usesDateAndZone(r.Finish()) {
		return false, nil
	}
	if err := im.admitStored(ctx, r, file.earlier, sample); err != nil || in.records < file.earlier.Records {
		return false, err
	}
	im.finish(r)
	in.sum = file.Sum
	return true, nil
}

// usesDateAndZone reports whether useless accepts a file with these first rows, whatever the others are.
func (im *importer) usesDateAndZone(s source.Summary) bool {
	hasZone := im.o.Zone != nil && im.o.Zone != time.UTC
	return (im.o.Date == "" || s.UsedDate) && (!hasZone || s.UsedZone)
}

// admitStored takes the records of an earlier import into the report, up to the first one that needs its row.
func (im *importer) admitStored(ctx context.Context, r *inputReader, earlier *position, sample []byte) error {
	first := stream.Seq(earlier.Next - earlier.Records)
	if im.local == nil || !im.beginsWith(im.local, first, sample) {
		return nil
	}
	for batch, err := range im.local.Range(first, stream.Seq(earlier.Next)) {
		if err == nil {
			im.rows, err = batch.Rows(im.rows[:0])
		}
		if err != nil {
			break
		}
		for rec := range slices.Chunk(im.rows, im.width) {
			isNext := schema.Seq(rec) == uint64(first)+r.in.records // compaction leaves holes
			if !isNext || !r.Accepts(rec) {
				return nil
			}
			if _, err := im.admit(ctx, r, rec); err != nil { // only --dedupe leaves a record out
				return err
			}
			r.in.records++
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// beginsWith reports whether the stream has these records from first on. It does not if another program has appended
// between an interrupted import and its continuation.
func (im *importer) beginsWith(snap *stream.Snapshot, first stream.Seq, records []byte) bool {
	var stored []byte
	for rec := range slices.Chunk(records, im.width) {
		var err error
		stored, err = snap.Get(stored[:0], first)
		if err != nil || !bytes.Equal(stored[8:], rec[8:]) {
			return false
		}
		first++
	}
	return true
}

// openLocal takes the snapshot that admitStored needs. r reads no bucket, because a download is slower than parsing.
func (im *importer) openLocal(r *stream.Reader) {
	if im.mayUseStored() && len(im.o.Recognized.Stored()) > 0 {
		im.local, _ = r.Snapshot() // without one, the files are parsed
	}
}

// closeLocal ends the use of that snapshot.
func (im *importer) closeLocal() error {
	if im.local == nil {
		return nil
	}
	snap := im.local
	im.local = nil
	return snap.Close()
}
