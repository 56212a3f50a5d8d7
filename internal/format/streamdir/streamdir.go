// Package streamdir has what the engine and the offline checks share about a stream's
// directory: which names are the stream's own, how large its files may be, how they are
// read, and what happens to files that are set aside.
//
// What files contain is decoded by packages segment, journal and metafile, and a second
// time by package verify, so that the two can disagree.
package streamdir

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Durabilities are the names of a stream's durabilities, by their numbers in journals
// and in the engine's API.
var Durabilities = [...]string{"commit", "sealed", "os", "replicated"}

// Limits. All files of a stream are within them, and no larger file is read.
const (
	// CapacityMax is the largest number of records that a segment may have.
	CapacityMax = 1 << 24
	// SmallMax bounds stream.json, drops.json, the cursors page and a consumer's
	// file, in bytes.
	SmallMax = 64 << 20
)

// CheckCapacity returns an error unless a segment may have so many records of that width. Records with IDs can
// be wider than schema.WidthMax. A segment then has fewer, so that the sizes of journals and frames keep their bounds.
func CheckCapacity(capacity, width int) error {
	if capacity < 1 || capacity > CapacityMax {
		return fmt.Errorf("capacity %d must be from 1 to %d records", capacity, CapacityMax)
	}
	if most := int64(CapacityMax) * schema.WidthMax / int64(max(width, schema.WidthMax)); int64(capacity) > most {
		return fmt.Errorf("capacity %d must be at most %d for records of %d bytes", capacity, most, width)
	}
	return nil
}

// JournalMax is the size of the largest journal, in bytes.
func JournalMax() int64 { return journal.Size(CapacityMax, schema.WidthMax) }

// Owns reports whether a stream gives the name to one of its files, or to one that is
// being written to replace it.
func Owns(name string) bool { return KindOf(name) != "" || OwnsTemp(name) }

// OwnsTemp reports whether the name is that of a file that is being written to replace
// one of a stream. Without a writer it was left by an interrupted replacement.
func OwnsTemp(name string) bool {
	base, ok := strings.CutSuffix(name, disk.TempSuffix)
	return ok && KindOf(base) != ""
}

// Dropped returns the numbers that drops.json names as gone.
func Dropped(d metafile.Drops) journal.Ranges {
	return ranges(d, func(metafile.Drop) bool { return true })
}

// Lost returns the numbers that drops.json names as taken by damage.
func Lost(d metafile.Drops) journal.Ranges { return ranges(d, metafile.Drop.ByDamage) }

func ranges(d metafile.Drops, pick func(metafile.Drop) bool) journal.Ranges {
	rs := make([]journal.Range, 0, len(d.Ranges))
	for _, r := range d.Ranges {
		if pick(r) {
			rs = append(rs, journal.Range{From: r.From, To: r.To})
		}
	}
	return journal.Union(rs)
}

// The kinds of file whose names have a number. Any other kind is the name of its file or folder.
const (
	KindSegment = "segment"
	KindJournal = "journal"
	KindBase    = "base"
	KindKeyRun  = "run of keys"
)

var fixedNames = append([]string{metafile.StreamFile, metafile.Removed, metafile.DropsFile, metafile.CursorFile,
	metafile.Reserve, metafile.ProducersFile, metafile.MigrationFile, metafile.SchemasFile}, metafile.Sidecars...)

// Kinds lists all that a stream keeps in its directory. TestEveryKindOfFile holds each to the same rules.
func Kinds() []string {
	return slices.Concat([]string{KindSegment, KindJournal, KindBase, KindKeyRun}, fixedNames, metafile.StreamFolders)
}

// KindOf returns the kind of a finished file at the top of a stream's directory, or "" if it is not the stream's.
func KindOf(name string) string {
	if _, ok := segment.ParseName(name); ok {
		return KindSegment
	}
	if _, ok := journal.ParseName(name); ok {
		return KindJournal
	}
	if basefile.IsName(name) {
		return KindBase
	}
	if metafile.IsKeyRun(name) {
		return KindKeyRun
	}
	if slices.Contains(fixedNames, name) {
		return name
	}
	return ""
}

// WriteSchemas replaces the second copy of the history in dir, unless it is up to date or the stream needs none.
func WriteSchemas(fsys disk.FS, dir string, id [16]byte, h *schema.History) error {
	if !metafile.NeedsSchemasFile(h) {
		return nil
	}
	b, err := metafile.Schemas{ID: metafile.FormatID(id), Schemas: h}.Encode()
	old, _ := Read(fsys, filepath.Join(dir, metafile.SchemasFile), SmallMax)
	if err != nil || bytes.Equal(old, b) {
		return err
	}
	return Replace(fsys, dir, metafile.SchemasFile, disk.Content(b))
}
