package importer

import (
	"hash/maphash"
	"math"

	"github.com/RoaringBitmap/roaring/v2/roaring64"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/schema"
)

// A key is what no two records share: a number, and the values of the other fields that
// tell numbers of one kind from those of another, such as the symbol.
type key struct {
	id   uint64
	rest [keyFields - 1]uint64
}

// keyFields is how many fields a key has at most. An ID is one.
const keyFields = 4

// keys is a set of the keys of records.
type keys struct {
	s      *schema.Schema
	fields []int // the number first
	sets   map[[keyFields - 1]uint64]*idSet
	last   *idSet // that of the record before, whose rest was
	rest   [keyFields - 1]uint64

	tuples *tuples // holds the keys instead of sets if one of the fields is an ID
}

// newKeys returns nil where the fields are no key of that schema.
func newKeys(s *schema.Schema, names []string) *keys {
	if len(names) == 0 || len(names) > keyFields {
		return nil
	}
	k := &keys{s: s, sets: map[[keyFields - 1]uint64]*idSet{}}
	var idWords []int
	for _, name := range names {
		m, ok := s.Member(name)
		if !ok {
			return nil // without all of it, it is no key
		}
		for word := range m.Words {
			k.fields = append(k.fields, m.Index+word)
			if m.Kind.IsID() {
				idWords = append(idWords, m.Index+word)
			}
		}
	}
	if idWords != nil {
		k.tuples = newTuples(s, k.fields, idWords)
	}
	return k
}

// identify reports whether a record has a key. It has none if k is nil, or if all IDs of its key are empty:
// orders that were never filled do not share an execution ID.
func (k *keys) identify(rec []byte) bool {
	return k != nil && (k.tuples == nil || k.tuples.hasID(rec))
}

func (k *keys) of(rec []byte) key {
	id := key{id: k.s.Uint(rec, k.fields[0])}
	for i, f := range k.fields[1:] {
		id.rest[i] = k.s.Uint(rec, f)
	}
	return id
}

// hashWithTime returns a hash of a record's time and key.
func (k *keys) hashWithTime(seed maphash.Seed, rec []byte) uint64 {
	h := maphash.Comparable(seed, schema.Time(rec))
	for _, f := range k.fields {
		h = maphash.Comparable(seed, [2]uint64{h, k.s.Uint(rec, f)})
	}
	return h
}

// add notes the key of a record, and reports whether it was there.
func (k *keys) add(rec []byte) (bool, error) {
	if k.tuples != nil {
		return k.tuples.add(rec)
	}
	same := k.last != nil
	for i, f := range k.fields[1:] {
		v := k.s.Uint(rec, f)
		same, k.rest[i] = same && v == k.rest[i], v
	}
	if !same {
		if k.last = k.sets[k.rest]; k.last == nil {
			k.last = new(idSet)
			k.sets[k.rest] = k.last
		}
	}
	return k.last.add(k.s.Uint(rec, k.fields[0])), nil
}

// has reports whether the key of a record is there.
func (k *keys) has(rec []byte) bool {
	if k.tuples != nil {
		return k.tuples.has(rec)
	}
	id := k.of(rec)
	return k.sets[id.rest].has(id.id)
}

// tuples is a set of keys that contain IDs. The words of an ID are neither dense nor repeated, so a set
// of numbers for each prefix would need one set per key.
type tuples struct {
	s       *schema.Schema
	fields  []int
	idWords []int // those of fields that belong to IDs
	table   keytable.Single
	key     []uint64 // scratch

	// values belongs to the key that add saw last. The deduper keeps a hash of the record there, which
	// saves it the cache miss of a table of its own. It starts as 0.
	values *uint64
}

func newTuples(s *schema.Schema, fields, idWords []int) *tuples {
	table := keytable.NewSingle(len(fields), []uint64{0}, budget.New(nil, math.MaxInt64))
	return &tuples{s: s, fields: fields, idWords: idWords, table: table, key: make([]uint64, len(fields))}
}

func (t *tuples) hasID(rec []byte) bool {
	for _, f := range t.idWords {
		if t.s.Uint(rec, f) != 0 {
			return true
		}
	}
	return false
}

func (t *tuples) keyOf(rec []byte) []uint64 {
	for i, f := range t.fields {
		t.key[i] = t.s.Uint(rec, f)
	}
	return t.key
}

// add notes the key of a record that has one, and reports whether it was there.
func (t *tuples) add(rec []byte) (bool, error) {
	if !t.hasID(rec) {
		return false, nil
	}
	value, found, err := t.table.Insert(t.keyOf(rec))
	if err != nil {
		return false, err
	}
	t.values = &value[0]
	return found, nil
}

func (t *tuples) has(rec []byte) bool {
	_, found := t.table.Find(t.keyOf(rec))
	return found
}

// expecting returns a function that starts to look up a record's key if the ID field f is all of it, and otherwise nil.
func (k *keys) expecting(f schema.Member) func(rec []byte) {
	if k == nil || len(k.fields) != f.Words || k.fields[0] != f.Index {
		return nil
	}
	return func(rec []byte) { k.tuples.table.Expect(k.tuples.keyOf(rec)) }
}

// An idSet is a set of numbers that mostly come one after another, as a venue's ids of
// trades do. It takes about two bits for each number that is near others.
type idSet struct {
	bits roaring64.Bitmap
	// The newest run of numbers, all above those in bits; none if first is above last.
	first, last uint64
	any         bool
}

// add puts a number into the set, and reports whether it was there.
func (s *idSet) add(id uint64) bool {
	switch {
	case !s.any:
		s.any, s.first, s.last = true, id, id
	case id > s.last:
		if id != s.last+1 {
			s.keep()
			s.first = id
		}
		s.last = id
	case id >= s.first:
		return true
	default:
		return !s.bits.CheckedAdd(id)
	}
	return false
}

// has reports whether a number is in the set.
func (s *idSet) has(id uint64) bool {
	return s != nil && s.any && id <= s.last && (id >= s.first || s.bits.Contains(id))
}

// keep puts the newest run into bits.
func (s *idSet) keep() {
	s.bits.AddRange(s.first, s.last) // without the last, whose successor may not exist
	s.bits.Add(s.last)
}
