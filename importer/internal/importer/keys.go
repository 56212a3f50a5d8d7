package importer

import (
	"example.com/ledger/schema"
)

// A key is what no two records share: a number, and the values of the other fields that
// tell numbers of one kind from those of another, such as the symbol.
type key struct {
	id   uint64
	rest [keyFields - 1]uint64
}

// keyFields is how many fields a key has at most.
const keyFields = 4

// keys is a set of the keys of records.
type keys struct {
	s      *schema.Schema
	fields []int // the number first
	sets   map[[keyFields - 1]uint64]*idSet
	last   *idSet // that of the record before, whose rest was
	rest   [keyFields - 1]uint64
}

// newKeys returns nil where the fields are no key of that schema.
func newKeys(s *schema.Schema, names []string) *keys {
	if len(names) == 0 || len(names) > keyFields {
		return nil
	}
	k := &keys{s: s, sets: map[[keyFields - 1]uint64]*idSet{}}
	for _, name := range names {
		i, ok := s.Index(name)
		if !ok {
			return nil // without all of it, it is no key
		}
		k.fields = append(k.fields, i)
	}
	return k
}

func (k *keys) of(rec []byte) key {
	id := key{id: k.s.Uint(rec, k.fields[0])}
	for i, f := range k.fields[1:] {
		id.rest[i] = k.s.Uint(rec, f)
	}
	return id
}

// add notes the key of a record, and reports whether it was there.
func (k *keys) add(rec []byte) bool {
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
	return k.last.add(k.s.Uint(rec, k.fields[0]))
}

// has reports whether the key of a record is there.
func (k *keys) has(rec []byte) bool {
	id := k.of(rec)
	return k.sets[id.rest].has(id.id)
}
