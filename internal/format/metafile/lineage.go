package metafile

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// A Lineage is a history of a stream's numbers. After a power loss or a restore the
// numbers from From on may be given to other records than before: from there on they
// are of another lineage. The first one has no entry, and the id 0.
type Lineage struct {
	ID   uint64    `json:"id,string"` // random, never 0
	From uint64    `json:"from,string"`
	At   time.Time `json:"at"`

	// Cause says why the lineage began in another directory than the one before. It is "" in the same directory.
	Cause string `json:"cause,omitempty"`
	// Origin comes with CauseCopy. It is the disk.Origin of the cursors page that the writer has found.
	Origin uint64 `json:"origin,string,omitzero"`
}

// The values of Lineage.Cause.
const (
	CauseRestore = "restore"
	CauseCopy    = "copy" // a writer has opened a copy of the stream's files
)

// Restored returns the drops of a stream that a restore has built up to end.
func (d Drops) Restored(end uint64) Drops {
	return d.Begin(Lineage{ID: rand.Uint64() | 1, From: end, At: time.Now().UTC(), Cause: CauseRestore})
}

// LineagesMax bounds how many are remembered.
const LineagesMax = 256

// Begin returns the drops with one more lineage. Of the oldest beyond the bound only
// the number is kept, so that a reader of what came before still hears of it.
// The lineages with the IDs in held are spared, as long as another one can go.
func (d Drops) Begin(l Lineage, held ...uint64) Drops {
	d.Lineages = append(slices.Clone(d.Lineages), l)
	d.Source = nil
	isFree := func(old Lineage) bool { return !slices.Contains(held, old.ID) }
	for len(d.Lineages) > LineagesMax {
		i := max(0, slices.IndexFunc(d.Lineages[:LineagesMax], isFree))
		d.Lineages[i+1].From = min(d.Lineages[i+1].From, d.Lineages[i].From)
		d.Lineages = slices.Delete(d.Lineages, i, i+1)
	}
	return d
}

// MigrationLineages returns the two lineages that a migration of the stream origin begins at the end of the copy.
// No record belongs to the first. So a position in it is valid exactly as far as the copy has the records of origin,
// and is unknown to every stream that does not descend from origin. Lineages go with each backup, bucket and further
// migration, so the proof does too.
func MigrationLineages(origin [16]byte) (copied, continued uint64) {
	return binary.LittleEndian.Uint64(origin[:8]) | 1, binary.LittleEndian.Uint64(origin[8:]) | 1
}

// Current returns the id of the newest of these lineages.
func Current(ls []Lineage) uint64 {
	if len(ls) == 0 {
		return 0
	}
	return ls[len(ls)-1].ID
}

// Rewound reports whether a reader that came to the number next in the lineage id has
// read numbers that were given again since, and from which one on. Of a lineage that
// isn't among these nothing is known: then it is 0.
func Rewound(ls []Lineage, id, next uint64) (to uint64, ok bool) {
	at := 0
	if id != 0 {
		at = slices.IndexFunc(ls, func(l Lineage) bool { return l.ID == id }) + 1
		if at == 0 {
			return 0, next > 0
		}
	}
	to = next
	for _, l := range ls[at:] {
		to = min(to, l.From)
	}
	return to, to < next
}

// A consumer that has committed lost records continues at the first of them, so a program that takes only its sequence
// number skips nothing. Its position still has to fail the check of the lineage, whichever client carries it to the
// scan. So it names a marked lineage. That is even, unlike every ID but 0: it has the upper half of the ID, and below
// it twice the number of lost records.
const (
	markIDBits  = 0xffffffff << 32
	markLostMax = 1<<31 - 1
)

// Mark returns the lineage for the position of a reader of the lineage id that has also read so many lost records.
func Mark(id, lost uint64) uint64 {
	if lost == 0 {
		return id
	}
	return id&markIDBits | min(lost, markLostMax)<<1
}

// Marked reports whether a position's lineage says that its reader has read lost records.
func Marked(lineage uint64) bool { return lineage&1 == 0 && lineage&^markIDBits != 0 }

// Unmark reverses Mark. An ID that is not among the lineages stays unknown.
func Unmark(ls []Lineage, lineage uint64) (id, lost uint64) {
	if !Marked(lineage) {
		return lineage, 0
	}
	id, lost = lineage&markIDBits, lineage&^markIDBits>>1
	if i := slices.IndexFunc(ls, func(l Lineage) bool { return l.ID&markIDBits == id }); i >= 0 {
		id = ls[i].ID
	}
	return id, lost
}

// A Session is what the cursors page has of the writer's session outside the checksum.
type Session struct {
	Boot    [16]byte // of the system's run; zero where it isn't known
	Origin  uint64   // names the page as it was made, which a copy wasn't: disk.Origin; 0 where it isn't known
	Lineage uint64   // the stream's newest
}

// SessionAt is where a Session is in the cursors page: boot, origin, lineage.
const SessionAt = 80

// OriginAt is where a Session's Origin is in the cursors page, and OriginOfCopy what stands
// there when the page was left to a copy by hard links.
const (
	OriginAt     = SessionAt + 16
	OriginOfCopy = "\xff\xff\xff\xff\xff\xff\xff\xff"
)

// Put writes the session into the page b.
func (s Session) Put(b []byte) {
	copy(b[SessionAt:], s.Boot[:])
	binary.LittleEndian.PutUint64(b[OriginAt:], s.Origin)
	binary.LittleEndian.PutUint64(b[SessionAt+24:], s.Lineage)
}

// DecodeSession reads the session of the page b, which has all its bytes.
func DecodeSession(b []byte) Session {
	return Session{
		Boot:    [16]byte(b[SessionAt:]),
		Origin:  binary.LittleEndian.Uint64(b[OriginAt:]),
		Lineage: binary.LittleEndian.Uint64(b[SessionAt+24:]),
	}
}

// RewindRemedy returns the end of the message that tells a consumer of a rewind.
func RewindRemedy(location, consumer string, to uint64) string {
	return fmt.Sprintf("; if the program stops at this error, run: ledgerctl consumers %s --name %s --position %d",
		location, consumer, to)
}
