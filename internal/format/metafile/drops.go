package metafile

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
)

// A Drop is a range of sequence numbers [From, To) that is gone, and why.
type Drop struct {
	From   uint64    `json:"from,string"`
	To     uint64    `json:"to,string"`
	Reason string    `json:"reason"`
	At     time.Time `json:"at"` // when it was given up
	// MaxTime is the latest ts of the records, or 0 if it is not known.
	MaxTime int64 `json:"max_ts,string,omitzero"`
	// KeysLost is set if the unique keys of the records could not be saved.
	KeysLost bool `json:"keys_lost,omitzero"`
}

// Part returns some of the range, for a copy of the stream. The latest ts is that of the range's end, so an earlier
// part has none.
func (d Drop) Part(from, to uint64) Drop {
	if to != d.To {
		d.MaxTime = 0
	}
	d.From, d.To = from, to
	return d
}

// Why a range is gone. A text may follow in retention's own words.
const (
	ReasonRetention = "retention"
	ReasonLoss      = "loss"
	ReasonRepair    = "repair"
	ReasonTiered    = "tiered" // it is in a bucket
	ReasonExpired   = ReasonRetention + ": expired in the bucket"
	ReasonBefore    = "before the stream's first record"
)

// A DropKind is the reason of a gap as a value. Decide by the kind, because a reason may have further words.
type DropKind int

// The kinds of gaps.
const (
	DropUnknown   DropKind = iota
	DropBefore             // the stream begins above these numbers
	DropRetained           // by a rule of retention
	DropExpired            // in the bucket
	DropTiered             // the records are in a bucket
	DropCompacted          // later records have replaced them
	DropUnsynced           // a power loss took them before they were durable
	DropDamaged            // a repair or a copy has given them up
)

// ByRetention reports whether a rule of retention has deleted the records, on the disk or in the bucket.
func (k DropKind) ByRetention() bool { return k == DropRetained || k == DropExpired }

// KindOf returns the kind of a reason, as drops.json, a server or a read of several streams gives it.
func KindOf(reason string) DropKind {
	reason, _, _ = strings.Cut(reason, ", ") // the place may follow, as in "loss, in stream 1"
	switch {
	case reason == ReasonBefore:
		return DropBefore
	case strings.HasPrefix(reason, ReasonExpired):
		return DropExpired
	case strings.HasPrefix(reason, ReasonRetention):
		return DropRetained
	case strings.HasPrefix(reason, ReasonTiered):
		return DropTiered
	case reason == ReasonCompacted:
		return DropCompacted
	case reason == ReasonLoss:
		return DropUnsynced
	case strings.HasPrefix(reason, ReasonLoss), strings.HasPrefix(reason, ReasonRepair):
		return DropDamaged
	}
	return DropUnknown
}

// InJoinedStream follows the reason of a gap in the stream that a query joins.
const InJoinedStream = ", in the joined stream"

// InStream returns what follows the reason of a gap in one of several streams or partitions that are read together.
func InStream(index int) string { return fmt.Sprintf(", in stream %d", index) }

// IsIn reports whether a reason ends with a place, such as one from InStream.
func IsIn(reason, place string) bool { return strings.HasSuffix(reason, place) }

// Drops is the content of drops.json: sorted, merged where a range continues
// another for the same reason.
type Drops struct {
	Version int    `json:"version"`
	ID      string `json:"id"`
	Ranges  []Drop `json:"ranges"`

	// Lineages are those after the first one, oldest first.
	Lineages []Lineage `json:"lineages,omitempty"`

	// Base names the base file of a compacted stream. It is nil before the first pass.
	Base *Base `json:"base,omitempty"`

	// Kept is set once the directory has had a StateFile. Without that file, the stream is corrupt.
	Kept bool `json:"kept,omitzero"`

	// Source is set only in a backup. It keeps writers out, so a prune and a repair leave it there.
	Source *Source `json:"source,omitempty"`

	// Keys is the content of KeysFile. Only a bucket's copy from release 7 has it.
	Keys []byte `json:"keys,omitempty"`
}

// A Source describes a stream at the moment of its last backup.
type Source struct {
	First   uint64 `json:"first,string"` // the stream had dropped the records below
	End     uint64 `json:"end,string"`
	Session uint64 `json:"session,string,omitzero"` // the writer of the last record, if that is known
	Tiered  []Drop `json:"tiered,omitempty"`        // the ranges that the stream had moved to its bucket

	// Owned is false if the backup was written by a release in which backups had no owner.
	Owned bool `json:"owned,omitempty"`
	// Origin is set if the owner is a copy that no writer had opened. Its first writer begins a Lineage with that Origin.
	Origin uint64 `json:"origin,string,omitzero"`
}

// Add returns the drops with one more range. Numbers that were given up before
// keep their first reason.
func (d Drops) Add(n Drop) Drops {
	out := Drops{Version: version, ID: d.ID, Ranges: slices.Clone(d.Ranges), Lineages: d.Lineages, Base: d.Base,
		Source: d.Source, Kept: d.Kept}
	for _, old := range d.Ranges {
		if n.From >= n.To {
			break
		}
		if old.To <= n.From || old.From >= n.To {
			continue
		}
		if n.From < old.From {
			out.Ranges = append(out.Ranges, Drop{n.From, old.From, n.Reason, n.At, n.MaxTime, n.KeysLost})
		}
		n.From = max(n.From, old.To)
	}
	if n.From < n.To {
		out.Ranges = append(out.Ranges, n)
	}
	slices.SortFunc(out.Ranges, func(a, b Drop) int { return cmp.Compare(a.From, b.From) })
	merged := out.Ranges[:0]
	for _, r := range out.Ranges {
		if k := len(merged) - 1; k >= 0 && merged[k].To == r.From && merged[k].Reason == r.Reason &&
			merged[k].KeysLost == r.KeysLost {
			merged[k].To = r.To
			// Records without a known time are taken to be no later than those after them.
			if r.MaxTime == 0 || merged[k].MaxTime == 0 || r.MaxTime > merged[k].MaxTime {
				merged[k].MaxTime = r.MaxTime
			}
			if r.At.After(merged[k].At) {
				merged[k].At = r.At
			}
			continue
		}
		merged = append(merged, r)
	}
	out.Ranges = merged
	return out
}

// Without returns the drops without what damage took of [from, to): a file has these
// records again. What retention took stays.
func (d Drops) Without(from, to uint64) Drops {
	out := Drops{Version: version, ID: d.ID, Lineages: d.Lineages, Base: d.Base, Source: d.Source, Kept: d.Kept}
	for _, r := range d.Ranges {
		if !r.ByDamage() || r.To <= from || to <= r.From {
			out.Ranges = append(out.Ranges, r)
			continue
		}
		if r.From < from {
			out.Ranges = append(out.Ranges, Drop{r.From, from, r.Reason, r.At, r.MaxTime, r.KeysLost})
		}
		if to < r.To {
			out.Ranges = append(out.Ranges, Drop{to, r.To, r.Reason, r.At, r.MaxTime, r.KeysLost})
		}
	}
	return out
}

// Tiered reports whether the range was dropped from the disk because it is in the bucket.
func (d Drop) Tiered() bool { return strings.HasPrefix(d.Reason, ReasonTiered) }

// Rule returns retention's own words for why it has dropped the range, if it has and gave any.
func (d Drop) Rule() (rule string, ok bool) { return strings.CutPrefix(d.Reason, ReasonRetention+": ") }

// ByDamage reports whether the records were lost, and not dropped on purpose: they are
// taken back when a valid file has them again.
func (d Drop) ByDamage() bool {
	return strings.HasPrefix(d.Reason, ReasonLoss) || strings.HasPrefix(d.Reason, ReasonRepair)
}

// Encode returns the bytes of drops.json.
func (d Drops) Encode() ([]byte, error) {
	d.Version = version
	if d.Ranges == nil {
		d.Ranges = []Drop{}
	}
	return seal(d)
}

// DecodeDrops reads drops.json. path is for errors only.
func DecodeDrops(path string, b []byte) (Drops, error) {
	var d Drops
	if err := open(path, b, &d); err != nil {
		return Drops{}, err
	}
	if d.Ranges == nil { // a valid file of another kind
		return Drops{}, &disk.CorruptError{Path: path, Offset: -1, Field: "ranges", Detail: "missing"}
	}
	for i, r := range d.Ranges {
		if r.From >= r.To || i > 0 && r.From < d.Ranges[i-1].To {
			return Drops{}, &disk.CorruptError{Path: path, Offset: -1,
				Detail: fmt.Sprintf("range %d is out of order", i)}
		}
		if strings.HasSuffix(r.Reason, " (keys lost)") { // the form of release 7
			d.Ranges[i].KeysLost = true
		}
	}
	if !d.baseMatches() {
		return Drops{}, &disk.CorruptError{Path: path, Offset: -1, Field: "base", Detail: "not the compacted range"}
	}
	return d, nil
}

// ParseID reads a stream's id as stream.json writes it: 32 hex digits.
func ParseID(s string) (id [16]byte, err error) {
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != len(id) {
		return id, fmt.Errorf("ledger: %q is no stream id of 32 hex digits", s)
	}
	return [16]byte(b), nil
}

// FormatID is the inverse of ParseID.
func FormatID(id [16]byte) string { return hex.EncodeToString(id[:]) }
