// Package command has the bytes of a replicated log's entries: what each asks the streams of
// all nodes to do. It opens nothing, and what it decodes may come from anywhere.
//
// The meaning of an entry never changes: a node that applies it after an upgrade must do what
// the others did before theirs. A new meaning is a new kind.
package command

import (
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"example.com/ledger/internal/format/producer"
)

// An entry, little-endian:
//
//	0  8  clock: Unix nanoseconds at the leader that proposed it
//	8     commands, each:
//	      0  1   kind
//	      1  1   flags: 1 a producer's number, 2 the first record's number, 4 packed, 8 a session,
//	             16 the producer is new, 32 the audit log has the intent, 64 a group
//	      2  1   of an append: the schema version of its records, minus 1
//	      3  1   of an append: 1 if its records have that version's retired fields
//	      4  4   stream, by its number in the log's state
//	      8  4   length of the body, bytes
//	     12      with flag 1: producer 16, number 8, sum of the records 8
//	             with flag 2: number that the first record must get 8
//	             with flag 8: the producer's instance 16, node 8, token 8
//	             with flag 64: batches 4, and for each its records 4 and their sum 8
//	             body
const (
	// EntryHead is the length of what comes before an entry's first command.
	EntryHead = 8
	headSize  = 12

	flagNumbered = 1
	flagAt       = 2
	flagPacked   = 4 // since format level 3
	flagSession  = 8 // since format level 5, as is the next
	flagNew      = 16
	flagAudited  = 32 // since format level 8
	flagGroup    = 64 // since format level 12
)

// A Kind is what a command does. Kinds are on disk: never renumber one.
type Kind uint8

const (
	// Append has records for a body, whose sequence numbers don't count.
	Append Kind = 1
	// Create makes a stream: its body is the JSON of a state.Definition.
	Create Kind = 2
	// Seal ends the stream's active segment.
	Seal Kind = 3
	// Member changes where a member is reached: its body is the JSON of a state.Member.
	Member Kind = 4
	// Policy sets a stream's standing retention: its body is the JSON of a retention.Policy.
	Policy Kind = 5
	// Drop drops sealed segments: its body is the JSON of a state.Dropped.
	Drop Kind = 6
	// Remove removes a stream for good.
	Remove Kind = 7
	// Sums has the checksums of a node's sealed files: its body is the JSON of a state.Report.
	Sums Kind = 8
	// Consumer changes a named consumer: its body is the JSON of a state.ConsumerChange.
	Consumer Kind = 9
	// Mark does nothing: when it is applied, so is all that was in the log before.
	Mark Kind = 10
	// Alter changes a stream's settings: its body is the JSON of a state.Alteration.
	Alter Kind = 11
	// Level raises the format level: its body is the new one, in JSON.
	Level Kind = 12
	// Learn gives texts numbers: its body is the JSON of a state.NewTexts.
	Learn Kind = 13
	// CreateSet creates a partition set: its body is the JSON of a state.NewSet.
	CreateSet Kind = 14
	// GrowSet adds partitions to the stream's set: its body is the JSON of a state.Growth.
	GrowSet Kind = 15
	// RemoveSet removes the stream's set with all its members.
	RemoveSet Kind = 16
	// Intern is Learn that also applies the Details of its body.
	Intern Kind = 17
	// Claim makes a session the owner of a producer: its body is the JSON of a state.Claim.
	Claim Kind = 18
	// Release ends sessions of producers: its body is the JSON of a state.Release.
	Release Kind = 19
	// SetTier sets the bucket of a stream, or of its whole set: its body is the JSON of a state.NewTier.
	SetTier Kind = 20
	// Uploaded says how far the bucket is: its body is the JSON of a state.Progress.
	Uploaded Kind = 21
	// Expire allows old records to be deleted from the bucket: its body is the JSON of a state.Progress.
	Expire Kind = 22
	// AlterSchema changes the schema of a stream, or of its whole set: its body is the JSON of a state.NewSchema.
	AlterSchema Kind = 23
	// Compact starts a compaction pass on every node: its body is the JSON of a state.Pass.
	Compact Kind = 24
	// Compacted has the checksum of the base file that a node built: its body is the JSON of a state.Built.
	Compacted Kind = 25
	// Evidence appends to a stream's tamper evidence: its body is an encoded state.Frame.
	Evidence Kind = 26
	// Keys sets a member's public keys for tamper evidence: its body is the JSON of a state.NodeKeys.
	Keys Kind = 27
	// Declare makes drops save unique keys: its body is the JSON of a savedkeys.Window.
	Declare Kind = 28
	// Carry has a piece of the stream's next kept.json: its body is the JSON of a state.KeptPiece.
	Carry Kind = 29

	kindMax = Carry
)

// ErrMalformed: bytes that are no entry. No leader writes them.
var ErrMalformed = errors.New("command: malformed entry")

// A Command is one operation.
type Command struct {
	Kind     Kind
	Stream   uint32   // 0 for Create and Member
	Producer [16]byte // with Number
	Number   uint64   // the producer's number of the batch; 0 for none
	Sum      uint64   // of the records, with Number
	At       uint64   // the number that the first record must get, if HasAt
	HasAt    bool
	Packed   bool   // the body is records as packed.Rows has them
	Body     []byte // valid as long as the entry's bytes; not to be changed

	Session producer.Session // that sends a numbered batch; its Node is 0 for none
	New     bool             // the producer has never sent a batch
	Version Version          // of an append's records
	Audited bool             // the stream's audit log has the intent to do this
	Group   Group            // nil unless the append has several numbered batches; Sum is then 0
}

// A Group lists a producer's batches from a command's Number on, whose records are all in its body.
type Group []byte

const groupBatchSize = 12

// Add returns the group with one more batch.
func (g Group) Add(records uint32, sum uint64) Group {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(g, records), sum)
}

// NewGroup returns an empty group with room for so many batches.
func NewGroup(batches int) Group { return make(Group, 0, batches*groupBatchSize) }

// Len returns the number of batches.
func (g Group) Len() int { return len(g) / groupBatchSize }

// Batch returns what Add was given.
func (g Group) Batch(i int) (records uint32, sum uint64) {
	b := g[i*groupBatchSize:][:groupBatchSize]
	return binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint64(b[4:])
}

// A Version names the schema of an append's records. The zero value is the first one; any other needs format
// level 7.
type Version struct {
	Index  uint8 // the version's number, minus 1
	Stored bool  // with the retired fields
}

// Size is the length of the command in an entry.
func (c Command) Size() int {
	n := headSize + len(c.Body)
	if c.Number != 0 {
		n += 32
	}
	if c.HasAt {
		n += 8
	}
	if c.Session.Node != 0 {
		n += 32
	}
	if len(c.Group) > 0 {
		n += 4 + len(c.Group)
	}
	return n
}

// Append appends the command to b. Its body may have up to 4 GiB - 1.
func (c Command) Append(b []byte) []byte {
	var flags byte
	if c.Number != 0 {
		flags |= flagNumbered
	}
	if c.HasAt {
		flags |= flagAt
	}
	if c.Packed {
		flags |= flagPacked
	}
	if c.Session.Node != 0 {
		flags |= flagSession
	}
	if c.New {
		flags |= flagNew
	}
	if c.Audited {
		flags |= flagAudited
	}
	if len(c.Group) > 0 {
		flags |= flagGroup
	}
	var stored byte
	if c.Version.Stored {
		stored = 1
	}
	b = append(b, byte(c.Kind), flags, c.Version.Index, stored)
	b = binary.LittleEndian.AppendUint32(b, c.Stream)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(c.Body)))
	if c.Number != 0 {
		b = append(b, c.Producer[:]...)
		b = binary.LittleEndian.AppendUint64(b, c.Number)
		b = binary.LittleEndian.AppendUint64(b, c.Sum)
	}
	if c.HasAt {
		b = binary.LittleEndian.AppendUint64(b, c.At)
	}
	if c.Session.Node != 0 {
		b = append(b, c.Session.Instance[:]...)
		b = binary.LittleEndian.AppendUint64(b, c.Session.Node)
		b = binary.LittleEndian.AppendUint64(b, c.Session.Token)
	}
	if len(c.Group) > 0 {
		b = binary.LittleEndian.AppendUint32(b, uint32(c.Group.Len()))
		b = append(b, c.Group...)
	}
	return append(b, c.Body...)
}

// Begin writes an entry's head to the first EntryHead bytes of b.
func Begin(b []byte, clock int64) { binary.LittleEndian.PutUint64(b, uint64(clock)) }

// Clock returns the clock of an entry. The error is ErrMalformed.
func Clock(entry []byte) (int64, error) {
	if len(entry) < EntryHead {
		return 0, fmt.Errorf("%w: %d bytes", ErrMalformed, len(entry))
	}
	return int64(binary.LittleEndian.Uint64(entry)), nil
}

// All yields the commands of an entry in order. An error, ErrMalformed, is the last pair.
func All(entry []byte) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		if len(entry) < EntryHead {
			yield(Command{}, fmt.Errorf("%w: %d bytes", ErrMalformed, len(entry)))
			return
		}
		for at := EntryHead; at < len(entry); {
			c, n, err := decode(entry[at:])
			if err != nil {
				yield(Command{}, fmt.Errorf("%w: byte %d: %w", ErrMalformed, at, err))
				return
			}
			if !yield(c, nil) {
				return
			}
			at += n
		}
	}
}

var errShort = errors.New("cut short")

// decode reads the command that b begins with, and returns its length.
func decode(b []byte) (c Command, n int, err error) {
	if len(b) < headSize {
		return c, 0, errShort
	}
	c = Command{Kind: Kind(b[0]), Stream: binary.LittleEndian.Uint32(b[4:])}
	flags, size := b[1], uint64(binary.LittleEndian.Uint32(b[8:]))
	switch {
	case c.Kind == 0 || c.Kind > kindMax:
		return c, 0, fmt.Errorf("kind %d", c.Kind)
	case flags&^(flagNumbered|flagAt|flagPacked|flagSession|flagNew|flagAudited|flagGroup) != 0 || b[3] > 1:
		return c, 0, errors.New("unknown flags")
	case c.Kind != Append && b[2]|b[3] != 0:
		return c, 0, errors.New("only an append has a schema version")
	}
	c.Version = Version{Index: b[2], Stored: b[3] == 1}
	c.Packed, c.New, c.Audited = flags&flagPacked != 0, flags&flagNew != 0, flags&flagAudited != 0
	n = headSize
	if flags&flagNumbered != 0 {
		if len(b) < n+32 {
			return c, 0, errShort
		}
		c.Producer = [16]byte(b[n:])
		c.Number = binary.LittleEndian.Uint64(b[n+16:])
		c.Sum = binary.LittleEndian.Uint64(b[n+24:])
		if n += 32; c.Number == 0 {
			return c, 0, errors.New("a producer's number is 0")
		}
	}
	if flags&flagAt != 0 {
		if len(b) < n+8 {
			return c, 0, errShort
		}
		c.HasAt, c.At = true, binary.LittleEndian.Uint64(b[n:])
		n += 8
	}
	if flags&flagSession != 0 {
		if len(b) < n+32 {
			return c, 0, errShort
		}
		c.Session = producer.Session{Instance: producer.Instance(b[n:]),
			Node: binary.LittleEndian.Uint64(b[n+16:]), Token: binary.LittleEndian.Uint64(b[n+24:])}
		if n += 32; c.Session.Node == 0 {
			return c, 0, errors.New("a session's node is 0")
		}
	}
	if flags&flagGroup != 0 {
		if c.Group, err = decodeGroup(b[n:]); err != nil {
			return c, 0, err
		}
		n += 4 + len(c.Group)
	}
	if size > uint64(len(b)-n) {
		return c, 0, errShort
	}
	c.Body = b[n : n+int(size) : n+int(size)]
	return c, n + int(size), nil
}

func decodeGroup(b []byte) (Group, error) {
	if len(b) < 4 {
		return nil, errShort
	}
	size := uint64(binary.LittleEndian.Uint32(b)) * groupBatchSize
	if size == 0 {
		return nil, errors.New("a group has no batches")
	}
	if size > uint64(len(b)-4) {
		return nil, errShort
	}
	return Group(b[4:][:size:size]), nil
}
