// Package unique finds repeated keys, for store.ProducerOptions.Unique. Two parties check a batch, each with a Table:
//
//   - The producer knows the keys that were stored when it opened, and its own. So it refuses most repetitions at once,
//     without a request, and at a server of any release.
//   - The writer, which orders the appends of all producers, knows what others have stored since. It also has the
//     keys that retention has saved. See host.Guards.
package unique

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Why a batch is refused. Package store documents them.
var (
	ErrDuplicate = errors.New("ledger: repeated key")
	ErrGone      = errors.New("ledger: records inside the window of Unique are gone")
)

// A Refusal is the outcome of a batch that may repeat a key. The batch has no number, and its producer continues.
type Refusal struct {
	Err    error  // ErrDuplicate or ErrGone
	Record int    // of the batch
	Later  []int  // further records that repeat a key, ascending
	Rows   []byte // the batch; set only for a producer that has already taken it
}

// Repeats returns the Refusal for some records that repeat keys, or nil if there are none.
func Repeats(records []int) error {
	if len(records) == 0 {
		return nil
	}
	return &Refusal{Err: ErrDuplicate, Record: records[0], Later: records[1:]}
}

// Error names the record.
func (r *Refusal) Error() string { return fmt.Sprintf("%v: record %d of the batch", r.Err, r.Record) }

// Unwrap returns Err.
func (r *Refusal) Unwrap() error { return r.Err }

// Never is before all times.
const Never = math.MinInt64

// A Rule is what a producer asks for.
type Rule struct {
	Fields    []string // the ID, or its scope and the ID
	Window    int64    // in the stream's unit; 0 is no limit
	AllowGaps bool
}

// ExpiredBy returns the latest ts whose key a record at ts may use again.
func (r Rule) ExpiredBy(ts int64) int64 {
	if r.Window == 0 || ts < Never+r.Window {
		return Never
	}
	return ts - r.Window
}

// A Key is the place of a rule's fields in one version of a schema.
type Key struct {
	Schema *schema.Schema
	Fields []schema.Member // the last is the ID
}

// NewKey finds the fields in s, which is a version of h, by any name that they have had.
func NewKey(h *schema.History, s *schema.Schema, fields []string) (Key, error) {
	k := Key{Schema: s}
	if len(fields) == 0 || len(fields) > 2 {
		return k, fmt.Errorf("%w: Unique takes one field or two, not %d", stream.ErrOption, len(fields))
	}
	for _, name := range fields {
		m, ok := h.Member(s, name)
		if !ok || m.IsTime() || slices.Contains(k.Fields, m) {
			return k, fmt.Errorf("%w: Unique must name ID or integer fields, each once, and not %.70q",
				stream.ErrOption, name)
		}
		k.Fields = append(k.Fields, m)
	}
	return k, nil
}

// ID returns the field that must not be empty.
func (k Key) ID() schema.Member { return k.Fields[len(k.Fields)-1] }

// present reports whether a record has a key.
func (k Key) present(record []byte) bool {
	id := &k.Fields[len(k.Fields)-1]
	for _, b := range record[id.Offset:][:id.Kind.Size()] {
		if b != 0 {
			return true
		}
	}
	return false
}

// append appends a record's key in a form that is the same in all versions, although integers may be widened.
func (k Key) append(b, record []byte) []byte {
	for i := range k.Fields {
		if f := &k.Fields[i]; f.Kind.IsID() {
			b = append(b, f.Bytes(record)...)
		} else {
			b = binary.LittleEndian.AppendUint64(b, uint64(k.Schema.Int(record, f.Index)))
		}
	}
	return b
}

func (k Key) hash(seed maphash.Seed, record []byte) uint64 {
	if f := &k.Fields[0]; len(k.Fields) == 1 && f.Kind.IsID() {
		return maphash.Bytes(seed, record[f.Offset:][:f.Kind.Size()])
	}
	var buffer [128]byte
	return maphash.Bytes(seed, k.append(buffer[:0], record))
}

// idList returns the IDs of some records as a list for a condition.
func (k Key) idList(rows []byte) string {
	id, list := k.ID(), []byte("[")
	scratch := make([]byte, id.Kind.Size())
	for record := range slices.Chunk(rows, k.Schema.Width()) {
		if !k.present(record) {
			continue
		}
		if len(list) > 1 {
			list = append(list, ',')
		}
		if !id.Kind.IsID() {
			list = id.AppendValue(list, k.Schema.Int(record, id.Index))
			continue
		}
		stored := id.Bytes(record)
		text := id.AppendID(nil, stored)
		if id.PutID(scratch, text) != nil || !slices.Equal(scratch, stored) {
			text = stored // it is not text, so only a literal with all bytes of the field matches it
		}
		list = append(hex.AppendEncode(append(list, "x'"...), text), '\'')
	}
	return string(append(list, ']'))
}

// Now returns the time in the stream's unit.
func (k Key) Now() int64 {
	return time.Now().UnixNano() / (int64(time.Second) / k.Schema.Unit().PerSecond())
}

// Stamp gives records about the time that a stream with AppendTime will, whatever their sender has put there.
func (k Key) Stamp(rows []byte) {
	now := k.Now()
	for record := range slices.Chunk(rows, k.Schema.Width()) {
		schema.PutTime(record, now)
	}
}
