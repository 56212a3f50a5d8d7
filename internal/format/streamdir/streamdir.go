// Package streamdir has what the engine and the offline checks share about a stream's
// directory: which names are the stream's own, how large its files may be, how they are
// read, and what happens to files that are set aside.
//
// What files contain is decoded by packages segment, journal and metafile, and a second
// time by package verify, so that the two can disagree.
package streamdir

import (
	"fmt"
	"io/fs"
	"strings"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/schema"
)

// ErrNotFound: there is no stream, or no such record yet. It is fs.ErrNotExist, too.
var ErrNotFound = disk.Sentinel("ledger: not found", fs.ErrNotExist)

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
