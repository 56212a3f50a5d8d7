// Package savedkeys has keys.json: the windows that producers have declared for their unique keys, and the hashes of
// the keys that retention has dropped inside them. See docs/spec/format.md.
package savedkeys

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/schema"
)

// Never is before all times.
const Never = math.MinInt64

// keysMax bounds the keys of a file. Its rules have equal shares.
const keysMax = 4 << 20

// A Window is what a producer declares.
type Window struct {
	Fields string `json:"fields"`        // their original names, with a comma between two
	Span   int64  `json:"window,string"` // in the stream's unit
}

// Covers reports whether declaring other would add nothing.
func (w Window) Covers(other Window) bool { return w.Fields == other.Fields && w.Span >= other.Span }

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

// A Rule has the keys of the longest window that was declared for some fields.
type Rule struct {
	Window
	Counted    journal.Ranges `json:"counted"` // dropped records, each of which is in Keys or in Gaps
	Gaps       Gaps           `json:"gaps"`
	UnsavedEnd uint64         `json:"unsaved_end,string"` // of the records that were dropped without this rule
	Count      int            `json:"count"`              // of Keys, when it was encoded
	Keys       []Key          `json:"-"`                  // by hash
}

// A File is the content of keys.json.
type File struct {
	Version   int     `json:"version"`
	Stream    string  `json:"stream"`
	Damaged   bool    `json:"damaged,omitzero"` // it replaces an unreadable file, so unsaved keys count as lost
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
		r.Window, r.Gaps = w, Gaps{Never, max(r.Gaps.Gone, r.Gaps.Unsaved)}
	}
	return r
}

// Add gives a rule more keys, and lets those go whose ts is up to expired, and the oldest beyond its share.
func (f *File) Add(r *Rule, keys []Key, expired int64) {
	all := merge(r.Keys, keys)
	if excess := len(all) - keysMax/len(f.Rules); excess > 0 {
		times := make([]int64, len(all))
		for i, k := range all {
			times[i] = k.Time
		}
		slices.Sort(times)
		expired = max(expired, times[excess-1])
	}
	r.Keys = all[:0]
	for _, k := range all {
		if k.Time > expired {
			r.Keys = append(r.Keys, k)
		} else {
			r.Gaps.Gone = max(r.Gaps.Gone, k.Time)
		}
	}
}

func compare(a, b Key) int { return cmp.Or(cmp.Compare(a.Hash, b.Hash), cmp.Compare(b.Time, a.Time)) }

// merge returns all keys in order. A drop that is repeated after a crash adds none.
func merge(sorted, more []Key) []Key {
	slices.SortFunc(more, compare)
	all := make([]Key, 0, len(sorted)+len(more))
	for _, k := range more {
		before, _ := slices.BinarySearchFunc(sorted, k, compare)
		all = append(append(all, sorted[:before]...), k)
		sorted = sorted[before:]
	}
	return slices.Compact(append(all, sorted...))
}

// Cut removes the records from end on, for a copy of the stream that ends there. Record 0 stays, because it
// stands for all that a migration has renumbered.
func (f *File) Cut(end uint64) {
	for _, r := range f.Rules {
		r.Keys = slices.DeleteFunc(r.Keys, func(k Key) bool { return k.Seq >= max(1, end) })
		r.Counted = journal.Ranges(r.Counted.Gaps(0, end)).Gaps(0, end)
	}
}

// LastUse returns the latest ts of a hash, or Never.
func (r *Rule) LastUse(hash uint64) int64 {
	i, found := slices.BinarySearchFunc(r.Keys, hash, func(k Key, hash uint64) int { return cmp.Compare(k.Hash, hash) })
	if !found {
		return Never
	}
	return r.Keys[i].Time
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
