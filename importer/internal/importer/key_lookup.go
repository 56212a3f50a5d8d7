package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A keyLookup gives --dedupe only those stored keys that the rows may have. It asks the stream for the records that
// share one field of a row's key, which the index or the bounds of segments answer without reading the history. Where
// that cannot be done, or would cost more, it loads all keys and ends.
type keyLookup struct {
	im      *importer
	fields  []schema.Member // a row is looked up by the first that is not empty
	asked   []map[string]bool
	pending [][]any // by field: values that are in asked, but not yet looked up
	list    int     // values in one request
	values  uint64  // how many more are worth looking up
	singles int     // how many more rows may get a request of their own
}

const (
	lookupFrom  = 4096 // stored records
	lookupCost  = 32   // of looking up a value, in stored records that could be loaded instead
	lookupsMin  = 1000
	listRemote  = 10_000
	listLocally = 100_000
)

// loadKeys notes where each partition ends, and prepares im.known for the records before.
func (im *importer) loadKeys(ctx context.Context, k *keys) error {
	im.known = &known{keys: k}
	if err := im.findEnds(ctx); err != nil {
		return err
	}
	stored := uint64(0)
	for _, end := range im.compared {
		stored += uint64(end)
	}
	fields := lookupFields(im.schema, im.o.Preset.Key)
	if stored < lookupFrom || fields == nil || im.o.Preset.IsFIX() {
		return im.scanKeys(ctx, store.ScanRequest{})
	}
	l := &keyLookup{im: im, fields: fields, pending: make([][]any, len(fields)), list: listRemote,
		values: max(stored/lookupCost, lookupsMin)}
	for range fields {
		l.asked = append(l.asked, map[string]bool{})
	}
	if im.direct {
		l.list = listLocally
	}
	if l.indexed(ctx) {
		l.singles = lookupsMin
	} else { // each request may read the whole column
		l.values = min(l.values, uint64(l.list))
	}
	im.lookup = l
	return nil
}

// lookupFields returns the IDs of a key, or else its first field if that is a plain number.
func lookupFields(s *schema.Schema, key []string) (fields []schema.Member) {
	for _, name := range key {
		if m, _ := s.Member(name); m.Kind.IsID() {
			fields = append(fields, m)
		}
	}
	if m, _ := s.Member(key[0]); fields == nil && m.Scale == 0 && !strings.HasSuffix(m.Name, "_ts") {
		return []schema.Member{m}
	}
	return fields
}

// indexed reports whether the index has the fields for all but a few segments.
func (l *keyLookup) indexed(ctx context.Context) bool {
	const few = 16
	all, err := l.im.dest.Describe(ctx)
	return err == nil && !slices.ContainsFunc(all, func(d store.Description) bool {
		return d.Index == nil || d.Index.Records+few*uint64(d.Config.Capacity) < d.Stats.Records ||
			slices.ContainsFunc(l.fields, func(m schema.Member) bool { return !slices.Contains(d.Index.Fields, m.Name) })
	})
}

// prefetch looks up the keys of the inputs that can be read twice, many at a time. l may be nil.
func (l *keyLookup) prefetch(ctx context.Context, inputs []input) error {
	if l == nil {
		return nil
	}
	for _, in := range inputs {
		if !in.Once && !l.noteRows(ctx, in) {
			return l.loadAll(ctx)
		}
	}
	return l.flush(ctx)
}

// noteRows is note for the rows of an input. It leaves errors to the pass that checks them.
func (l *keyLookup) noteRows(ctx context.Context, in input) bool {
	r, err := l.im.open(&in)
	if err != nil {
		return true
	}
	defer r.Close()
	if r.Rejects != nil {
		r.Rejects = io.Discard
	}
	rec := make([]byte, l.im.width)
	for ctx.Err() == nil && r.Next(rec) == nil {
		if _, ok := l.note(rec); !ok {
			return false
		}
	}
	return true
}

// note makes the next flush cover the key of a record. ok is false if only loadAll can.
func (l *keyLookup) note(rec []byte) (added, ok bool) {
	for i, m := range l.fields {
		stored := m.Bytes(rec)
		if m.Kind.IsID() && len(bytes.TrimRight(stored, "\x00")) == 0 {
			continue
		}
		if l.asked[i][string(stored)] {
			break
		}
		value, exact := l.valueOf(m, rec)
		if !exact || l.values == 0 {
			return false, false
		}
		l.values--
		l.asked[i][string(stored)] = true
		l.pending[i] = append(l.pending[i], value)
		return true, true
	}
	return false, true
}

// valueOf returns a field as the parameter of a condition, and whether that means the same bytes.
func (l *keyLookup) valueOf(m schema.Member, rec []byte) (value any, exact bool) {
	if m.Kind.IsID() {
		text, _ := dictionary.Composed(string(m.AppendID(nil, m.Bytes(rec))))
		back := make([]byte, m.Kind.Size())
		return text, m.PutID(back, []byte(text)) == nil && bytes.Equal(back, m.Bytes(rec))
	}
	if m.Kind.Signed() {
		return l.im.schema.Int(rec, m.Index), true
	}
	return l.im.schema.Uint(rec, m.Index), l.im.dict.Len(m.Name) == 0
}

// cover makes sure that im.known has the key of a record if the stream has it. l may be nil.
func (l *keyLookup) cover(ctx context.Context, rec []byte) error {
	if l == nil {
		return nil
	}
	added, ok := l.note(rec)
	if !ok || added && l.singles == 0 {
		return l.loadAll(ctx)
	}
	if !added {
		return nil
	}
	l.singles--
	return l.flush(ctx)
}

func (l *keyLookup) flush(ctx context.Context) error {
	for i, m := range l.fields {
		for values := range slices.Chunk(l.pending[i], l.list) {
			err := l.im.scanKeys(ctx, store.ScanRequest{Where: m.Name + " in ?", Params: []any{values}})
			if _, refused := errors.AsType[*report.ArgumentError](err); refused {
				return l.loadAll(ctx)
			}
			if err != nil {
				return fmt.Errorf("--dedupe reads the stream: %w", err)
			}
		}
		l.pending[i] = nil
	}
	return nil
}

func (l *keyLookup) loadAll(ctx context.Context) error {
	l.im.lookup = nil
	if err := l.im.scanKeys(ctx, store.ScanRequest{}); err != nil {
		return fmt.Errorf("--dedupe reads the whole stream: %w", err)
	}
	return nil
}
