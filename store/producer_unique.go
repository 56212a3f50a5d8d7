package store

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"slices"
	"time"

	"example.com/ledger/internal/keytable"
	"example.com/ledger/internal/wait"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// ErrDuplicate means that a batch repeats a key: see ProducerOptions.Unique. No record of it was taken, and the
// producer continues.
var ErrDuplicate = errors.New("ledger: repeated key")

// A lookup in the stream's index takes far longer than a Send. So a producer keeps the hashes of the window's keys,
// and asks the stream only about a key whose hash it knows, or whose window reaches back beyond those. The stream
// has the last word, so a hash may stay after its batch was refused, or after its window has ended.

// generationKeys bounds each of the two tables of hashes, at about 30 bytes for a key.
const generationKeys = 2 << 20

// lookupKeys is the number of keys in one request.
const lookupKeys = 4096

// A keyGeneration has the hashes of some consecutive records.
type keyGeneration struct {
	hashes           *keytable.Table
	earliest, latest int64
}

func newKeyGeneration() keyGeneration {
	return keyGeneration{hashes: keytable.New(1, nil, query.NewBudget(nil, math.MaxInt32)), earliest: math.MaxInt64,
		latest: math.MinInt64}
}

type uniqueKeys struct {
	s      *Stream
	field  schema.Member
	window int64 // in the stream's unit; 0 is no limit
	seed   maphash.Seed
	stamps bool // there is a window, and the stream sets ts

	newer, older keyGeneration
	forgotten    int64 // records with a ts up to this may be in neither

	hashes [1][]uint64 // these two are of the current batch
	ids    []uint32
}

// newUniqueKeys returns nil if the options ask for no check.
func (s *Stream) newUniqueKeys(o ProducerOptions) (*uniqueKeys, error) {
	field, ok := s.Schema().Member(o.Unique)
	switch {
	case o.Unique == "" && o.Window == 0:
		return nil, nil
	case !ok || field.IsTime() || o.Window < 0:
		return nil, fmt.Errorf("%w: Unique must name an ID or integer field of %s, and Window cannot be negative",
			stream.ErrOption, s.Name())
	}
	tick := time.Second / time.Duration(s.Schema().Unit().PerSecond())
	window := int64(o.Window / tick)
	if o.Window%tick != 0 {
		window++
	}
	return &uniqueKeys{s: s, field: field, window: window, seed: maphash.MakeSeed(), newer: newKeyGeneration(),
		older: newKeyGeneration(), forgotten: math.MinInt64}, nil
}

// stamp gives records about the time that a stream with AppendTime will, whatever their sender has put there.
func (u *uniqueKeys) stamp(rows []byte) {
	now := time.Now().UnixNano() / (int64(time.Second) / u.s.Schema().Unit().PerSecond())
	for record := range slices.Chunk(rows, u.s.Schema().Width()) {
		schema.PutTime(record, now)
	}
}

// expiredBy returns the latest ts whose key a record at ts may use again.
func (u *uniqueKeys) expiredBy(ts int64) int64 {
	if u.window == 0 || ts < math.MinInt64+u.window {
		return math.MinInt64
	}
	return ts - u.window
}

// eachStored calls visit with the rows of a scan. It sees all that was acknowledged, and passes over gaps.
func (u *uniqueKeys) eachStored(ctx context.Context, r ScanRequest, visit func(rows []byte) error) error {
	r.OnNote = noNotes
	var rows []byte
	for step, err := range u.s.Scan(wait.Linearizable(ctx), r) {
		if errors.Is(err, stream.ErrDropped) && !errors.Is(err, stream.ErrTiered) && step.Cursor != nil {
			continue
		}
		if err == nil {
			rows, err = step.AppendRows(rows[:0])
		}
		if err == nil && len(rows) > 0 {
			err = visit(rows)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// load remembers the window that ends with the last record, if it fits.
func (u *uniqueKeys) load(ctx context.Context) error {
	d, err := u.s.DictionaryOnDemand(ctx)
	if err != nil {
		return err
	}
	if d.Has(u.field.Name) {
		return fmt.Errorf("%w: %s holds dictionary strings; store a unique key as an ID", stream.ErrOption, u.field.Name)
	}
	if u.window != 0 {
		described, err := u.s.log().Describe(ctx)
		if err != nil {
			return err
		}
		u.stamps = described.Config.AppendTime
	}
	var since *int64
	err = u.eachStored(ctx, ScanRequest{Reverse: true, Limit: 1}, func(last []byte) error {
		u.forgotten = math.MaxInt64
		since = new(u.expiredBy(schema.Time(last)) + 1)
		return nil
	})
	if err != nil || since == nil || u.window == 0 {
		return err
	}
	loaded := 0
	err = u.eachStored(ctx, ScanRequest{Since: since, Reverse: true, Limit: generationKeys}, func(rows []byte) error {
		loaded += len(rows) / u.s.Schema().Width()
		_, err := u.remember(rows)
		return err
	})
	if loaded < generationKeys {
		u.forgotten = *since - 1
	}
	return err
}

// remember adds the hashes of some records, and reports whether one was known or is there twice.
func (u *uniqueKeys) remember(rows []byte) (known bool, _ error) {
	g := &u.newer
	u.hashes[0] = u.hashes[0][:0]
	for record := range slices.Chunk(rows, u.s.Schema().Width()) {
		if key := u.keyOf(record); key != nil {
			ts := schema.Time(record)
			g.earliest, g.latest = min(g.earliest, ts), max(g.latest, ts)
			u.hashes[0] = append(u.hashes[0], maphash.Bytes(u.seed, key))
		}
	}
	n, before := len(u.hashes[0]), g.hashes.Len()
	u.ids = slices.Grow(u.ids[:0], n)[:n]
	if err := g.hashes.Insert(u.hashes[:], u.ids); err != nil {
		return false, err
	}
	if known = g.hashes.Len() < before+n; known || u.older.hashes.Len() == 0 {
		return known, nil
	}
	u.older.hashes.Lookup(u.hashes[:], u.ids)
	return slices.ContainsFunc(u.ids, func(id uint32) bool { return id != keytable.Absent }), nil
}

// keyOf returns nil if a record has no key.
func (u *uniqueKeys) keyOf(record []byte) []byte {
	key := record[u.field.Offset:][:u.field.Kind.Size()]
	if !slices.ContainsFunc(key, func(b byte) bool { return b != 0 }) {
		return nil
	}
	return key
}

// check fails with ErrDuplicate. drain waits until the earlier batches are stored, so that a lookup sees them.
func (u *uniqueKeys) check(ctx context.Context, rows []byte, drain func(context.Context) error) error {
	if u.stamps {
		u.stamp(rows)
	}
	spansWindow := u.newer.earliest <= u.expiredBy(u.newer.latest)
	if n := u.newer.hashes.Len(); n >= generationKeys || n >= lookupKeys && spansWindow {
		if err := drain(ctx); err != nil {
			return err
		}
		u.forgotten = max(u.forgotten, u.older.latest)
		u.older, u.newer = u.newer, newKeyGeneration()
	}
	known, err := u.remember(rows)
	if err == nil && known {
		err = drain(ctx)
	}
	if err != nil {
		return err
	}
	earliest := int64(math.MaxInt64)
	for record := range slices.Chunk(rows, u.s.Schema().Width()) {
		earliest = min(earliest, schema.Time(record))
	}
	if !known && u.expiredBy(earliest) >= u.forgotten {
		return nil
	}
	return u.lookUp(ctx, rows, u.expiredBy(earliest))
}

// lookUp compares the keys of a batch with each other, and with the stored records after a time.
func (u *uniqueKeys) lookUp(ctx context.Context, rows []byte, after int64) error {
	width := u.s.Schema().Width()
	var keys []string
	for record := range slices.Chunk(rows, width) {
		if u.keyOf(record) != nil {
			keys = append(keys, u.text(record))
		}
	}
	latest := map[string]int64{}
	use := func(record []byte) {
		key, ts := u.text(record), schema.Time(record)
		if last, used := latest[key]; !used || ts > last {
			latest[key] = ts
		}
	}
	for some := range slices.Chunk(keys, lookupKeys) {
		r := ScanRequest{Since: &after, Where: u.field.Name + " in ?", Params: []any{some}}
		err := u.eachStored(ctx, r, func(stored []byte) error {
			for record := range slices.Chunk(stored, width) {
				use(record)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	for i := range len(rows) / width {
		record := rows[i*width:]
		last, used := latest[u.text(record)]
		if used && u.keyOf(record) != nil && last > u.expiredBy(schema.Time(record)) {
			return fmt.Errorf("%w: record %d of the batch has the %s %q", ErrDuplicate, i, u.field.Name, u.text(record))
		}
		use(record)
	}
	return nil
}

func (u *uniqueKeys) text(record []byte) string {
	if u.field.Kind.IsID() {
		return string(u.field.AppendID(nil, u.field.Bytes(record)))
	}
	return string(u.field.AppendValue(nil, u.s.Schema().Int(record, u.field.Index)))
}
