// Package savedkeys has the hashes of the unique keys that retention has dropped. keys.json lists the windows that
// producers have declared, and the immutable runs with the keys inside them. See docs/spec/format.md.
package savedkeys

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
)

// Never is before all times.
const Never = math.MinInt64

// A Window is what a producer declares.
type Window struct {
	Fields string `json:"fields"`        // their original names, with a comma between two
	Span   int64  `json:"window,string"` // in the stream's unit
}

// Covers reports whether declaring other would add nothing.
func (w Window) Covers(other Window) bool { return w.Fields == other.Fields && w.Span >= other.Span }

// Before returns the ts that is one window before another.
func (w Window) Before(ts int64) int64 { return max(ts, Never+w.Span) - w.Span }

// Expired returns the latest ts whose keys may go. Two windows are kept, so that a record may be late by one.
func (w Window) Expired(now int64) int64 { return w.Before(w.Before(now)) }

// A Key is what remains of a record.
type Key struct {
	Hash uint64
	Time int64
	Seq  uint64
}

// Gaps has the latest ts of the keys that a stream lacks, or Never.
type Gaps struct {
	Gone    int64 `json:"gone,string"`    // of those that were lost, which refuses batches
	Unsaved int64 `json:"unsaved,string"` // of those that were dropped when nobody had asked for them: a warning
}

// Add returns the gaps of both.
func (g Gaps) Add(other Gaps) Gaps {
	return Gaps{max(g.Gone, other.Gone), max(g.Unsaved, other.Unsaved)}
}

// Latest returns the later of the two.
func (g Gaps) Latest() int64 { return max(g.Gone, g.Unsaved) }

// A Rule has the keys of the longest window that was declared for some fields.
type Rule struct {
	Window
	Counted journal.Ranges `json:"counted"` // dropped records, each of which is in Runs or in Gaps
	Gaps    Gaps           `json:"gaps"`
	Runs    []Run          `json:"runs,omitempty"`
}

// A File is the content of keys.json.
type File struct {
	Version   int     `json:"version"`
	Stream    string  `json:"stream"`
	Damaged   bool    `json:"damaged,omitzero"` // corruption has taken keys, so unsaved ones count as lost
	Inherited Gaps    `json:"inherited"`        // from the sources of a migration
	Rules     []*Rule `json:"rules"`

	Unreadable bool `json:"-"` // the file that it replaces is still there
}

// New returns the file of a stream for which nothing is declared.
func New(stream string) *File {
	return &File{Version: 1, Stream: stream, Inherited: Gaps{Never, Never}}
}

// IsZero reports whether the file says no more than its absence does.
func (f *File) IsZero() bool {
	return len(f.Rules) == 0 && !f.Damaged && f.Inherited == Gaps{Never, Never}
}

// Rule returns that of some fields, or nil.
func (f *File) Rule(fields string) *Rule {
	for _, r := range f.Rules {
		if r.Fields == fields {
			return r
		}
	}
	return nil
}

// Declare returns the rule of a window, which it adds or lengthens if necessary.
func (f *File) Declare(w Window) *Rule {
	r := f.Rule(w.Fields)
	if r == nil {
		r = &Rule{Window: w, Gaps: Gaps{Never, Never}}
		f.Rules = append(f.Rules, r)
	}
	if !r.Covers(w) { // nobody had asked for the keys that the shorter window has let go
		r.Window, r.Gaps = w, Gaps{Never, r.Gaps.Latest()}
	}
	return r
}

// Add lists a run, unless it is empty. A drop that is repeated after a crash adds the same run again.
func (r *Rule) Add(run Run) {
	if run.Count > 0 {
		r.Remove(run)
		r.Runs = append(r.Runs, run)
	}
}

func (r *Run) in(runs []Run) bool {
	return slices.ContainsFunc(runs, func(other Run) bool { return other.ID == r.ID })
}

// Remove takes runs off the list.
func (r *Rule) Remove(runs ...Run) {
	r.Runs = slices.DeleteFunc(r.Runs, func(run Run) bool { return run.in(runs) })
}

// Expire lets the runs go whose ts are all up to expired.
func (r *Rule) Expire(expired int64) { r.letGo(func(run Run) bool { return run.Latest <= expired }) }

func (r *Rule) letGo(chosen func(Run) bool) {
	for _, run := range r.Runs {
		if chosen(run) {
			r.Gaps.Gone = max(r.Gaps.Gone, run.Latest)
		}
	}
	r.Runs = slices.DeleteFunc(r.Runs, chosen)
}

// Substitute replaces a run by those that another copy of the rule, which may be nil, has for its records.
func (r *Rule) Substitute(run Run, copied *Rule) (added []Run, ok bool) {
	if copied == nil || run.Renumbered || !copied.Counted.Covers(run.First, run.End) {
		return nil, false
	}
	r.Remove(run)
	r.Gaps = r.Gaps.Add(copied.Gaps)
	for _, other := range copied.Runs {
		if other.First < run.End && run.First < other.End {
			r.Add(other)
			added = append(added, other)
		}
	}
	return added, true
}

// CountUnsaved notes dropped records, of which those that are not counted yet were dropped without the rule.
func (r *Rule) CountUnsaved(from, to uint64, latest int64) {
	if !r.Counted.Covers(from, to) {
		r.Gaps.Unsaved = max(r.Gaps.Unsaved, latest)
		r.Counted = r.Counted.Add(from, to)
	}
}

// Runs returns those of all rules.
func (f *File) Runs() (all []Run) {
	for _, r := range f.Rules {
		all = append(all, r.Runs...)
	}
	return all
}

// ListsAll reports whether the file has each of some runs.
func (f *File) ListsAll(runs []Run) bool {
	listed := f.Runs()
	return !slices.ContainsFunc(runs, func(run Run) bool { return !run.in(listed) })
}

// Find returns the run with a file's name.
func (f *File) Find(name string) (Run, bool) {
	for _, run := range f.Runs() {
		if run.Name() == name {
			return run, true
		}
	}
	return Run{}, false
}

// Lose gives up a corrupt run.
func (f *File) Lose(run Run) {
	f.Damaged = true
	for _, r := range f.Rules {
		r.letGo(func(listed Run) bool { return listed.ID == run.ID })
	}
}

// HasLostKeysOf reports whether f must not replace an older copy, because corruption may have taken keys that the copy
// has and that are still inside their window.
func (f *File) HasLostKeysOf(old *File) bool {
	if !f.Damaged || old.Damaged {
		return f.Unreadable && !old.Unreadable
	}
	now, listed := int64(Never), f.Runs()
	for _, run := range listed {
		now = max(now, run.Latest)
	}
	return slices.ContainsFunc(old.Rules, func(r *Rule) bool {
		isNeeded := func(run Run) bool { return run.Latest > r.Before(now) && !run.in(listed) }
		return slices.ContainsFunc(r.Runs, isNeeded)
	})
}

// Cut removes the records from end on, for a copy of the stream that ends there.
func (f *File) Cut(end uint64) {
	for _, r := range f.Rules {
		for i := range r.Runs {
			run := &r.Runs[i]
			run.End = min(run.End, end)
			if run.Renumbered {
				run.End = max(run.End, 1)
			}
		}
		r.Runs = slices.DeleteFunc(r.Runs, func(run Run) bool { return run.First >= run.End })
		r.Counted = journal.Ranges(r.Counted.Gaps(0, end)).Gaps(0, end)
	}
}

// Hash returns that of a record's key, which does not depend on the widths of its fields. present is false if the last
// field is empty or 0.
func Hash(s *schema.Schema, fields []schema.Member, record []byte) (hash uint64, present bool) {
	text := make([]byte, 0, 160)
	for i := range fields {
		var value []byte
		if f := &fields[i]; f.Kind.IsID() {
			value = f.Bytes(record)
		} else {
			value = binary.LittleEndian.AppendUint64(make([]byte, 0, 8), uint64(s.Int(record, f.Index)))
		}
		value = bytes.TrimRight(value, "\x00")
		text = append(append(text, byte(len(value))), value...)
		present = len(value) > 0
	}
	sum := sha256.Sum256(text)
	return binary.LittleEndian.Uint64(sum[:]), present
}
