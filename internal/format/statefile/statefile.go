// Package statefile reads and writes kept.json, which has the checkpoints that let positions, open orders and the book
// outlive retention. docs/spec/format.md is normative.
//
// A checkpoint may cover several partitions, and two streams. Each directory stores a checkpoint that includes its own
// dropped records, so a directory has one writer, and its backup is whole by itself.
package statefile

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"example.com/ledger/internal/format/journal"
)

// A File is the state of one plain stream or one partition. A file without checkpoints that is not off says that the
// first drop must begin some.
type File struct {
	Version int // 0 if the stream has no file
	Stream  string
	// IsOff means that the state was erased, and that retention begins no checkpoint by itself.
	IsOff bool
	// Partners has the paths of the other streams of the checkpoints, by ID. They begin at the directory that contains
	// the stream or its set.
	Partners    map[string]string
	Checkpoints []Checkpoint

	open io.Closer // nil unless the file is from Open
}

// A Checkpoint has all that one query needs of the records that it includes.
type Checkpoint struct {
	Query string            `json:"query"`
	Args  map[string]string `json:"args,omitempty"` // those that decide the state; fields have their first names
	// Streams has the query's own stream or set, and then that of its fills.
	Streams []Stream `json:"streams"`
	// Until is later than each included record, except those with stray times.
	Until int64 `json:"until,string"`
	// IsAdopted means that the checkpoint began with a user's opening, which no record can replace.
	IsAdopted bool `json:"adopted,omitempty"`
	// Sections has the query's state, by name. It is empty while the query can begin with the first record.
	Sections map[string]Section `json:"-"`
}

// A Stream is a plain stream or a set.
type Stream struct {
	ID    string `json:"id"`
	Parts []Part `json:"parts"`
	// Statuses has the plain words that the records below Part.Seen had in a char field, which no dictionary lists.
	Statuses []string `json:"statuses,omitempty"`
}

// A Part says which records of one partition a checkpoint includes. Those may be dropped.
type Part struct {
	ID      string `json:"id"`
	Lineage uint64 `json:"lineage,string"`
	Cut     uint64 `json:"cut"`  // the records below are included
	Seen    uint64 `json:"seen"` // the records below may have changed the checkpoint, as a bust after the cut does
	// Later has further included records, such as old history that was stored after newer.
	Later []Range `json:"later,omitempty"`
	// Lost has the included records that were lost before the checkpoint could read them.
	Lost []Range `json:"lost,omitempty"`
}

// A Range has the sequence numbers from From up to, but without, To.
type Range struct {
	From uint64 `json:"from"`
	To   uint64 `json:"to"`
}

// Included returns all records that the part includes.
func (p Part) Included() journal.Ranges {
	all := []journal.Range{{To: p.Cut}}
	for _, r := range p.Later {
		all = append(all, journal.Range(r))
	}
	return journal.Union(all)
}

// Include sets the records that the part includes.
func (p *Part) Include(all journal.Ranges) {
	p.Cut, p.Later = all.Skip(0), nil
	for _, r := range all {
		if r.From > 0 {
			p.Later = append(p.Later, Range(r))
		}
	}
}

// HasOpening reports whether the checkpoint has a state, and does not only name a query.
func (c Checkpoint) HasOpening() bool { return len(c.Sections) > 0 }

// IsOfSameQuery reports whether one checkpoint can take the place of the other.
func (c Checkpoint) IsOfSameQuery(other Checkpoint) bool {
	hasSameID := func(a, b Stream) bool { return a.ID == b.ID }
	return c.Query == other.Query && maps.Equal(c.Args, other.Args) &&
		slices.EqualFunc(c.Streams, other.Streams, hasSameID)
}

// Includes reports whether the checkpoint includes some records of the partition with an ID.
func (c Checkpoint) Includes(id string, records ...journal.Range) bool {
	included := c.PartOf(id).Included()
	return !slices.ContainsFunc(records, func(r journal.Range) bool { return !included.Covers(r.From, r.To) })
}

// StatusesOf returns Stream.Statuses for the partition with an ID.
func (c Checkpoint) StatusesOf(id string) []string {
	for _, s := range c.Streams {
		if slices.ContainsFunc(s.Parts, func(p Part) bool { return p.ID == id }) {
			return s.Statuses
		}
	}
	return nil
}

// PartOf returns the part with an ID. It is empty for a partition that is newer than the checkpoint.
func (c Checkpoint) PartOf(id string) Part {
	for _, s := range c.Streams {
		for _, p := range s.Parts {
			if p.ID == id {
				return p
			}
		}
	}
	return Part{}
}

// Put adds a checkpoint, in place of one of the same query.
func (f *File) Put(c Checkpoint) {
	f.Checkpoints = append(slices.DeleteFunc(f.Checkpoints, c.IsOfSameQuery), c)
}

// Add takes the checkpoints of another file, unless they lack some of the dropped records. With a bucket, all records
// that f includes may have expired.
func (f *File) Add(added File, dropped []journal.Range, hasBucket bool) (ok bool) {
	if covered, _ := f.Covered(); hasBucket {
		dropped = append(slices.Clip(dropped), journal.Range{To: covered})
	}
	if !added.Includes(dropped...) {
		return false
	}
	for _, c := range added.Checkpoints {
		f.Put(c)
	}
	if f.Partners == nil {
		f.Partners = map[string]string{}
	}
	maps.Copy(f.Partners, added.Partners)
	return true
}

// Includes reports whether every checkpoint includes some records of the file's stream.
func (f File) Includes(records ...journal.Range) bool {
	return !slices.ContainsFunc(f.Checkpoints, func(c Checkpoint) bool { return !c.Includes(f.Stream, records...) })
}

// AwaitsFirstDrop reports whether the file only says that the first drop must begin the checkpoints.
func (f File) AwaitsFirstDrop() bool { return f.Version != 0 && !f.IsOff && len(f.Checkpoints) == 0 }

// Covered returns the number below which every checkpoint includes the stream's records. ok is false without any.
func (f File) Covered() (end uint64, ok bool) {
	for i, c := range f.Checkpoints {
		if cut := c.PartOf(f.Stream).Cut; i == 0 || cut < end {
			end = cut
		}
	}
	return end, len(f.Checkpoints) > 0
}

// SeenOf returns the number below which any checkpoint has seen the records of the partition with an ID.
func (f File) SeenOf(id string) (end uint64) {
	for _, c := range f.Checkpoints {
		end = max(end, c.PartOf(id).Seen)
	}
	return end
}

// LatestBelow returns a time that no record of the file's stream below end exceeds, or 0 if it has none.
func (f File) LatestBelow(end uint64) (latest int64) {
	for _, c := range f.Checkpoints {
		if c.PartOf(f.Stream).Cut >= end && (latest == 0 || c.Until-1 < latest) {
			latest = c.Until - 1
		}
	}
	return latest
}

// NotCarried returns the error of a drop or an expiry whose checkpoints have failed.
func NotCarried(cause error) error {
	return fmt.Errorf("no record is dropped, because the positions and orders cannot be carried forward: %w; "+
		"ledgerctl alter DIR --no-state gives them up", cause)
}

// Remedy tells how to do without the checkpoints, where they stand in the way.
const Remedy = "stop the appends, write ledgerctl positions DIR --lots to a file, " +
	"run ledgerctl alter DIR --no-state, make the change, and run ledgerctl positions DIR --opening FILE --keep, " +
	"which after a migration asks for a time; that keeps the open lots, but loses the realised profit, the totals, " +
	"and the open orders of the dropped records"
