package producer

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
)

// SavedOwners is the JSON form of Owners. The file that contains it has the version and the checksum.
// Integers are little-endian.
type SavedOwners struct {
	Sessions []byte `json:"sessions,omitempty"` // by producer: producer 16, instance 16, node 8, token 8
	Former   []byte `json:"former,omitempty"`   // oldest first: producer 16, instance 16
	Fenced   []byte `json:"fenced,omitempty"`   // the same
}

const (
	runSize     = 32
	sessionSize = runSize + 16
)

// Save returns the table's stored form.
func (o *Owners) Save() (s SavedOwners) {
	for _, id := range slices.SortedFunc(maps.Keys(o.sessions), compareIDs) {
		x := o.sessions[id]
		s.Sessions = appendRuns(s.Sessions, run{id, x.Instance})
		s.Sessions = binary.LittleEndian.AppendUint64(s.Sessions, x.Node)
		s.Sessions = binary.LittleEndian.AppendUint64(s.Sessions, x.Token)
	}
	s.Former, s.Fenced = appendRuns(nil, o.former...), appendRuns(nil, o.fenced...)
	return s
}

// FencedCount returns the number of fenced instances.
func (s SavedOwners) FencedCount() int { return len(s.Fenced) / runSize }

// Load is the inverse of Save.
func (s SavedOwners) Load() (*Owners, error) {
	if len(s.Sessions)%sessionSize != 0 || len(s.Former)%runSize != 0 || len(s.Fenced)%runSize != 0 {
		return nil, fmt.Errorf("truncated lists of owners: %d, %d and %d bytes",
			len(s.Sessions), len(s.Former), len(s.Fenced))
	}
	o := &Owners{sessions: make(map[ID]Session), former: decodeRuns(s.Former), fenced: decodeRuns(s.Fenced)}
	for b := range slices.Chunk(s.Sessions, sessionSize) {
		o.sessions[ID(b)] = Session{Instance(b[16:]), binary.LittleEndian.Uint64(b[32:]),
			binary.LittleEndian.Uint64(b[40:])}
	}
	return o, nil
}

func appendRuns(b []byte, runs ...run) []byte {
	for _, r := range runs {
		b = append(append(b, r.id[:]...), r.instance[:]...)
	}
	return b
}

func decodeRuns(b []byte) (runs []run) {
	for r := range slices.Chunk(b, runSize) {
		runs = append(runs, run{ID(r), Instance(r[16:])})
	}
	return runs
}
