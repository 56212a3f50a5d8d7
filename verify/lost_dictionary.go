package verify

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// findLostDictionary detects that stream.json lists dictionary fields but the dictionary file is missing. It calls Stat
// because the directory listing may be older than stream.json.
func (d *dirState) findLostDictionary(fsys disk.FS) {
	fields := d.stream.Strings.InUse()
	if len(fields) == 0 {
		return
	}
	if _, err := fsys.Stat(filepath.Join(d.dir, metafile.DictionaryFile)); notExist(err) {
		d.lostStrings = fields
	}
}

func (a *audit) auditLostDictionary() {
	if a.lostStrings != nil {
		a.problem(Problem{File: metafile.DictionaryFile, Kind: KindMissing, Offset: -1,
			Detail: "it had the strings of " + strings.Join(a.lostStrings, ", ")})
	}
}

// replaceLostDictionary plans a new dictionary file for a stream that has lost its dictionary. If no copy exists, new
// strings must not get the codes that old records use. So the new file gives each field a placeholder for code 1. The
// placeholder is a signal: before a string is added to that field, all records, including those in a bucket, are
// scanned to reserve their codes.
func (r *planner) replaceLostDictionary() error {
	const name = metafile.DictionaryFile
	if r.lostStrings == nil {
		return nil
	}
	r.recoverFromPartitions()
	if r.recovered[name].data != nil {
		return nil
	}
	t := dictfile.New(metafile.FormatID(r.id))
	for _, field := range r.lostStrings {
		t.List(field).Add(dictfile.Entry{Text: metafile.Placeholder(1, func(string) bool { return false })})
	}
	b, err := metafile.EncodeDictionary(t)
	if err != nil {
		return err
	}
	detail := "without the strings of " + strings.Join(r.lostStrings, ", ") +
		", whose codes stay reserved; to get them back, repair --from a backup before you append"
	if len(r.stream.Tier) > 0 {
		detail += ", or from a copy that tier restore makes"
	}
	r.made[name] = true
	r.do.metadata = append(r.do.metadata,
		rewrite{at: -1, data: b, Op: OpRebuild, File: name, Detail: detail})
	return nil
}

// salvageDictionary keeps the strings that remain in a truncated dictionary, because they may be newer than any copy.
func (r *planner) salvageDictionary() {
	const name = metafile.DictionaryFile
	if err := metafile.CheckSidecar(name, r.dirState.sidecars[name], ""); !errors.Is(err, dictfile.ErrCut) {
		return
	}
	r.recoverFromPartitions()
	t, err := dictfile.Salvage(r.dirState.sidecars[name])
	if err != nil {
		return // the dictionary is quarantined like any other corrupt file
	}
	if b, err := metafile.EncodeDictionary(t); err == nil && r.intact(b) && r.recoverSidecar(name, b) {
		salvaged := r.recovered[name]
		salvaged.Detail = "without its lost strings, whose codes stay reserved; " +
			"to get them back, repair --from a newer backup before you append"
		r.recovered[name] = salvaged
	}
}

// recoverFromPartitions takes strings from the other partitions of the stream's set, which all have the same codes.
func (r *planner) recoverFromPartitions() {
	parent := filepath.Join(r.dir, "..")
	var set struct{ Partitions int }
	b, err := streamdir.Read(r.do.fsys, filepath.Join(parent, metafile.PartitionsFile), streamdir.SmallMax)
	if err != nil || metafile.DecodeSidecarUpTo(math.MaxInt, "", b, &set) != nil {
		return
	}
	for i := range set.Partitions {
		dir := filepath.Join(parent, fmt.Sprintf("%03d", i))
		other, err := openBackup(r.do.fsys, dir)
		if err != nil {
			continue // skip the partition; its own repair reports the error
		}
		path := filepath.Join(dir, metafile.DictionaryFile)
		b, err := streamdir.Read(r.do.fsys, path, metafile.SidecarMax)
		if err != nil || metafile.CheckSidecar(path, b, other.stream.ID) != nil {
			continue
		}
		if b, err := metafile.CopyDictionary(path, b, metafile.FormatID(r.id)); err == nil {
			r.recoverSidecar(path, b)
		}
	}
}
