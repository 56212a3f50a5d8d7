package state

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/stream"
)

// A stream's kept.json is among its Sidecars. The leader computes the file, and logs it in pieces, because it may be
// larger than an entry. No node decodes it, so nodes of different releases cannot disagree about it.

// Why a command about the kept state did nothing.
var (
	ErrKeptChanged = disk.Sentinel("state: the kept state has changed meanwhile; retry", stream.ErrBusy)
	ErrNotCarried  = disk.Sentinel("state: the kept state does not include the records yet; retry", stream.ErrBusy)
)

// Carried is what the log says about a stream's kept.json.
type Carried struct {
	Revision uint64 `json:"revision,omitempty"` // counts the files that the log has stored
	Reach    Reach  `json:"reach,omitzero"`
	Incoming []byte `json:"incoming,omitempty"` // the first pieces of the next file
}

// A Reach says which records the checkpoints of a kept.json depend on. It is never changed in place.
type Reach struct {
	HasCheckpoints bool              `json:"has_checkpoints,omitempty"`
	Covered        uint64            `json:"covered,omitempty"` // the stream's records below may end
	Later          []statefile.Range `json:"later,omitempty"`   // further records that may end; from LevelTables on
	Seen           map[string]uint64 `json:"seen,omitempty"`    // see statefile.Part; by the ID of any stream
}

// ReachOf returns the Reach of a file.
func ReachOf(f statefile.File) Reach {
	r := Reach{Seen: map[string]uint64{}}
	r.Covered, r.HasCheckpoints = f.Covered()
	for _, c := range f.Checkpoints {
		for _, later := range c.PartOf(f.Stream).Later {
			if f.Includes(journal.Range(later)) && !slices.Contains(r.Later, later) {
				r.Later = append(r.Later, later)
			}
		}
		for _, s := range c.Streams {
			for _, p := range s.Parts {
				r.Seen[p.ID] = max(r.Seen[p.ID], p.Seen)
			}
		}
	}
	return r
}

// allows reports whether the records [from, to) may be dropped or expire.
func (r Reach) allows(from, to uint64) bool {
	hasThem := func(later statefile.Range) bool { return later.From <= from && to <= later.To }
	return !r.HasCheckpoints || to <= r.Covered || slices.ContainsFunc(r.Later, hasThem)
}

// A KeptPiece is the body of command.Carry.
type KeptPiece struct {
	Revision uint64 `json:"revision,omitempty"` // of the file that the new one follows from
	Offset   int    `json:"offset,omitempty"`
	Data     []byte `json:"data"`

	// Only the last piece has these.
	Reach *Reach `json:"reach,omitempty"`
	Sum   uint32 `json:"sum,omitempty"` // the IEEE CRC of the whole file
	// IsAdvance means that the file only includes more records. So the earlier one gives no wrong row.
	IsAdvance bool `json:"advance,omitempty"`
}

// carry applies command.Carry. The files follow only the last piece.
func (s *Stream) carry(body []byte) Outcome {
	var p KeptPiece
	if err := json.Unmarshal(body, &p); err != nil {
		return Outcome{Err: fmt.Errorf("%w: %w", command.ErrMalformed, err)}
	}
	c := &s.Carried
	if p.Revision != c.Revision || (p.Offset != 0 && p.Offset != len(c.Incoming)) {
		return Outcome{Err: ErrKeptChanged}
	}
	c.Incoming = append(c.Incoming[:p.Offset], p.Data...)
	if p.Reach == nil {
		return Outcome{Again: true}
	}
	content := c.Incoming
	c.Incoming = nil
	if crc32.ChecksumIEEE(content) != p.Sum { // two leaders have sent pieces
		return Outcome{Err: ErrKeptChanged}
	}
	*c = Carried{Revision: c.Revision + 1, Reach: *p.Reach}
	// It comes first, because nodes move the dictionary to the end at different times.
	others := slices.DeleteFunc(slices.Clone(s.Sidecars), isKept)
	s.Sidecars = slices.Insert(others, 0, Sidecar{metafile.StateFile, content})
	return Outcome{IsAdvance: p.IsAdvance}
}

func isKept(x Sidecar) bool { return x.Name == metafile.StateFile }

// KeptFile returns the stream's kept.json, or nil. It is not to be changed.
func (s *Stream) KeptFile() []byte {
	if i := slices.IndexFunc(s.Sidecars, isKept); i >= 0 {
		return s.Sidecars[i].Content
	}
	return nil
}

// Deleted returns the records that the log has dropped without a bucket.
func (s *Stream) Deleted() (ranges []journal.Range) {
	for _, d := range s.Dropped {
		if d.Tier == 0 {
			ranges = append(ranges, journal.Range{From: d.From, To: d.To})
		}
	}
	return ranges
}

// NotUploadedFor returns the streams whose buckets lack records that the checkpoints of st have seen. Until there are
// none, a restore from the buckets could not use those checkpoints.
func (s *State) NotUploadedFor(st *Stream) (behind []*Stream) {
	if !st.Carried.Reach.HasCheckpoints {
		return nil
	}
	for _, other := range s.streams {
		seen := st.Carried.Reach.Seen[other.ID]
		if !other.Removed && other.Tier.Settings != "" && other.Tier.Uploaded < seen && seen <= other.Next {
			behind = append(behind, other)
		}
	}
	return behind
}
