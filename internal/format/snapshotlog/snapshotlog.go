// Package snapshotlog encodes replay snapshots as the records of a stream. docs/spec/format.md is normative.
//
// A snapshot is a run of chunks with the bytes of its file, and then a commit record that describes them. Chunks
// without a commit record are what an interrupted write has left, and nothing reads them.
package snapshotlog

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"sync"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/schema"
)

// KindField holds the kind of a record.
const KindField = "snapshot_record"

// The kinds of record. They are stored, so none is ever reused.
const (
	KindChunk   = 1
	KindCommit  = 2
	KindDiscard = 3 // names a snapshot that an operator has withdrawn
)

// The layout of a record: seq, ts, the kind, and the words of its data.
const (
	offKind = 16
	offData = 24
	words   = 15

	// ChunkSize is the number of a snapshot's bytes in a record.
	ChunkSize = 8 * words
	// Width is the size of a record.
	Width = offData + ChunkSize
)

// Schema returns that of a stream of snapshots.
var Schema = sync.OnceValue(func() *schema.Schema {
	fields := []schema.Field{{Name: KindField, Kind: schema.U64}}
	for i := range words {
		fields = append(fields, schema.Field{Name: "w" + strconv.Itoa(i), Kind: schema.U64})
	}
	s, _ := schema.New(schema.Nanosecond, fields...) // the fields are valid
	return s
})

// Is reports whether a stream with this schema holds snapshots.
func Is(s *schema.Schema) bool {
	i, ok := s.Index(KindField)
	return ok && s.Offset(i) == offKind && s.Width() >= Width
}

// Kind returns the kind of a record.
func Kind(record []byte) uint64 { return binary.LittleEndian.Uint64(record[offKind:]) }

// AppendDiscard appends the record that withdraws the snapshot with this ID.
func AppendDiscard(rows []byte, ts int64, id uint64) []byte {
	return appendRecord(rows, ts, KindDiscard, binary.LittleEndian.AppendUint64(nil, id))
}

// DecodeDiscard returns the ID in a record of KindDiscard.
func DecodeDiscard(record []byte) uint64 { return binary.LittleEndian.Uint64(record[offData:]) }

// NextOutput returns the sequence number of the next output from the first chunk of a snapshot.
func NextOutput(chunk []byte) uint64 {
	const offNextOutput = 88 // in the file
	return binary.LittleEndian.Uint64(chunk[offData+offNextOutput:])
}

// A Commit is the data of a commit record, in the stored order.
type Commit struct {
	First    uint64 // the sequence number of the first chunk
	Size     uint64 // of the snapshot, in bytes
	KeepFrom uint64 // the first chunk of the oldest snapshot that is still kept
	Version  uint64 // of the program's state
	Next     uint64 // the sequence number of the next input
	// The IDs of the replay's streams. Output is zero if it has none.
	Input, Output [16]byte
	// Order is 1 + the sequence number of the snapshot's first commit record, so a copy keeps its place in the order
	// of writing. It is 0 if the writer did not record that order.
	Order uint64
}

// ID returns the number by which snapshots are named and ordered.
func (c Commit) ID() uint64 {
	if c.Order == 0 {
		return c.End()
	}
	return c.Order - 1
}

// End returns the sequence number after the last chunk, which is that of the commit record.
func (c Commit) End() uint64 { return c.First + (c.Size+ChunkSize-1)/ChunkSize }

func appendRecord(rows []byte, ts int64, kind uint64, data []byte) []byte {
	var record [Width]byte
	schema.PutTime(record[:], ts)
	binary.LittleEndian.PutUint64(record[offKind:], kind)
	copy(record[offData:], data)
	return append(rows, record[:]...)
}

// AppendChunks appends the records for some bytes of a snapshot. Only its last bytes may leave a chunk partly empty.
func AppendChunks(rows []byte, ts int64, data []byte) []byte {
	for chunk := range slices.Chunk(data, ChunkSize) {
		rows = appendRecord(rows, ts, KindChunk, chunk)
	}
	return rows
}

// AppendData is the inverse of AppendChunks, with the zeros that fill the last chunk.
func AppendData(data, rows []byte) []byte {
	for record := range slices.Chunk(rows, Width) {
		data = append(data, record[offData:]...)
	}
	return data
}

// Append appends the commit record.
func (c Commit) Append(rows []byte, ts int64) []byte {
	data, _ := binary.Append(nil, binary.LittleEndian, c) // all fields have a fixed size
	return appendRecord(rows, ts, KindCommit, data)
}

// DecodeCommit reads a commit record. ok is false if it does not directly follow its chunks.
func DecodeCommit(record []byte) (c Commit, ok bool) {
	_, err := binary.Decode(record[offData:], binary.LittleEndian, &c)
	return c, err == nil && c.Size <= math.MaxInt32-ChunkSize && c.First < c.End() && c.End() == schema.Seq(record)
}

// A replay has up to three consumers of its input. The one without a suffix holds what its snapshots need.
const (
	RollbackSuffix = ".rollback" // holds what the previous version needs
	ProgressSuffix = ".progress" // shows how far the state is, and holds nothing

	// HoldAll is the hold of the two that have one.
	HoldAll = math.MaxInt64

	nameMax = 64
)

var notInConsumerName = lazyregexp.New(`[^\w.-]`)

// DefaultConsumer returns the name of the consumer of a replay into the stream or partition output.
func DefaultConsumer(output string) string {
	return "replay-" + notInConsumerName.ReplaceAllString(output, "-")
}

// WithSuffix returns the name of another consumer of the same replay.
func WithSuffix(name, suffix string) string {
	if suffix == "" {
		return name
	}
	return name[:min(len(name), nameMax-len(suffix))] + suffix
}
