package query

import (
	"context"
	"encoding/binary"
	"hash/maphash"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/stream"
)

// Most IDs that no group has are new, and a search of the stream for each would take longer than all else. Three tests
// tell that an ID is new, and none of them has to read the older records:
//
//	records                                  test
//	that the stream's index covers           the index lacks the ID
//	with a number that is not indexed        the ID is greater than all stored ones
//	all others, such as the newest           a filter of their IDs lacks the ID
//
// If a program's numbers do not rise, the searches are in vain. The filter then gets the IDs of all records.

const (
	// vainSearchesMax is how many searches may find nothing before the filter gets all numbers.
	vainSearchesMax = 32
	// addedLeast is the number of new IDs from which a filter is filled again, without those that the index has by then.
	addedLeast = 1 << 17
)

// storedIDs tell most new IDs from those that the view has taken.
type storedIDs struct {
	mem    *Budget
	filter idFilter
	older  []olderIDs

	read, added  int // the IDs that the filter has begun with, and has got since
	vainSearches int
	hasNumbers   bool // some test is for the greatest number
}

// olderIDs stand for the values of one field in those records of one partition that the filter lacks.
type olderIDs struct {
	source, field int
	probe         *index.Probe // nil if highest decides
	slot          int          // of the field in the index
	highest       uint64       // in the order of the field's values
	unindexed     *uint64      // a value that no test sees, such as the null; may be nil
}

func (s *storedIDs) add(table int, id []byte) error {
	before := s.filter.bytes
	s.filter.add(hashOfKey(table, id))
	s.added++
	if s.filter.bytes == before {
		return nil
	}
	return s.mem.Reserve(s.filter.bytes - before)
}

func (s *storedIDs) isOutdated() bool {
	if s.added > max(addedLeast, s.read) || (s.hasNumbers && s.vainSearches >= vainSearchesMax) {
		return true
	}
	return slices.ContainsFunc(s.older, func(o olderIDs) bool { return o.probe != nil && o.probe.IsOutdated() })
}

// readStoredIDs collects what mayBeStored needs to know about the IDs in all records that the view has taken.
func (l *LiveOrders) readStoredIDs(ctx context.Context, h *liveHistory) error {
	queries, err := h.queries()
	if err != nil {
		return err
	}
	l.stored.mem.Reset()
	l.stored = storedIDs{mem: l.stored.mem, vainSearches: l.stored.vainSearches}
	for source, q := range queries {
		for partition, v := range q.snapshots() {
			if err := l.readIDsOf(ctx, v, source, partition); err != nil {
				return err
			}
		}
	}
	l.stored.read, l.stored.added = l.stored.added, 0
	return nil
}

// readIDsOf chooses, for each field of IDs in one partition, how mayBeStored finds out whether an ID is stored.
func (l *LiveOrders) readIDsOf(ctx context.Context, v *stream.Snapshot, source, partition int) error {
	s, indexView := l.streams[source], streamAPI.Index(v)
	matcher := indexMatcher{s: v.Schema(), history: v.Versions(), fields: indexView.Fields()}
	end := s.partitions[partition].next
	for field := range s.names {
		n := &s.names[field]
		if !s.linksBy(n) {
			continue
		}
		older := olderIDs{source: source, field: field}
		slot, isIndexed := matcher.slot(n.Index)
		var covered journal.Ranges
		if isIndexed {
			older.slot = slot
			older.probe, covered = indexView.Probe(1 << slot)
			if initial, isOptional := v.Versions().Default(n.Name); isOptional {
				older.unindexed = new(uint64(initial))
			}
		} else if !n.Kind.IsID() && l.stored.vainSearches < vainSearchesMax {
			result, err := From(v).Seqs(0, end).OnMissing(func(*stream.DroppedError) {}).Run(ctx, Max(n.Name))
			if err != nil {
				return err
			}
			if result.Len() > 0 && !result.At(0, 0).IsNull() {
				older.highest = order(result.At(0, 0).num[0], n.Kind.Signed())
			}
			if null, hasNull := s.q.nulls[n.Name]; hasNull {
				older.unindexed = new(uint64(null))
			}
			l.stored.older, l.stored.hasNumbers = append(l.stored.older, older), true
			continue
		}
		if len(covered) > 0 {
			l.stored.older = append(l.stored.older, older)
		}
		saved := l.base.hidden(source, partition) // no index has those
		lacking := journal.Union(append(covered.Gaps(0, uint64(end)), saved...))
		if err := l.filterIDs(ctx, v, s, field, lacking); err != nil {
			return err
		}
	}
	return nil
}

// filterIDs gives the filter the values of a field in some records.
func (l *LiveOrders) filterIDs(ctx context.Context, v *stream.Snapshot, s *liveSource, field int,
	records journal.Ranges) error {
	n := s.names[field]
	fields := s.fields[n.at:][:n.words]
	n.at = 0 // the scan has only this ID
	for _, part := range records {
		q := From(v).Seqs(stream.Seq(part.From), stream.Seq(part.To)).OnMissing(func(*stream.DroppedError) {})
		err := q.eachRows(ctx, fields, func(rows *Rows) error {
			for row := range rows.n {
				if field > 0 && !n.isSet(rows, row) {
					continue
				}
				if err := l.stored.add(n.table, s.idIn(&n, rows, row)); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// mayBeStored reports whether a record that the view has taken may have an ID.
func (l *LiveOrders) mayBeStored(key orderKey) bool {
	if l.stored.filter.has(hashOfKey(key.table, []byte(key.id))) {
		return true
	}
	for _, older := range l.stored.older {
		s := l.streams[older.source]
		if n := &s.names[older.field]; n.table == key.table && older.mayHave(s, n, key.id) {
			return true
		}
	}
	return false
}

func (o olderIDs) mayHave(s *liveSource, n *nameColumn, id string) bool {
	if n.Kind.IsID() {
		var stored [idSizeMax]byte
		if n.PutID(stored[:n.Kind.Size()], []byte(id)) != nil { // it is an ID of a wider field
			return id == ""
		}
		var words [idSizeMax / wordSize]uint64
		for word := range n.words {
			words[word] = binary.LittleEndian.Uint64(stored[word*wordSize:])
		}
		return isZero(words[:n.words]) || o.probe.MayHave(index.Hash(o.slot, words[:n.words]...))
	}
	code, isKnown := codeOfID(s.strings, n.Name, id)
	switch {
	case !isKnown:
		return false
	case o.unindexed != nil && code == *o.unindexed:
		return true
	case o.probe != nil:
		return o.probe.MayHave(index.Hash(o.slot, code))
	}
	return order(code, n.Kind.Signed()) <= o.highest
}

// An idFilter is a chain of Bloom filters, each four times the size of the one before, that give a hash four bits of
// one word.
type idFilter struct {
	levels [][]uint64
	room   int // for further hashes in the last level
	bytes  int64
}

const (
	firstFilterWords = 1 << 14
	idsPerWord       = 4 // a full level then takes one of 200 new IDs for a seen one
)

var idSeed = maphash.MakeSeed()

func hashOfKey(table int, id []byte) uint64 {
	return keytable.Hash(maphash.Bytes(idSeed, id) + uint64(table))
}

func bitsOfID(hash uint64) uint64 {
	return 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

func wordOfID(level []uint64, hash uint64) *uint64 { return &level[hash>>24&uint64(len(level)-1)] }

func (f *idFilter) has(hash uint64) bool {
	bits := bitsOfID(hash)
	for _, level := range slices.Backward(f.levels) {
		if *wordOfID(level, hash)&bits == bits {
			return true
		}
	}
	return false
}

// expect adds a level with room for a number of hashes.
func (f *idFilter) expect(count int) {
	words := 1 << bits.Len(uint(count/idsPerWord))
	f.levels, f.room = append(f.levels, make([]uint64, words)), words*idsPerWord
	f.bytes += int64(words) * wordSize
}

func (f *idFilter) add(hash uint64) {
	if f.has(hash) {
		return
	}
	if f.room == 0 {
		f.expect(firstFilterWords*idsPerWord<<(2*len(f.levels)) - 1)
	}
	f.put(hash)
}

// put adds a hash for which the last level has room.
func (f *idFilter) put(hash uint64) {
	*wordOfID(f.levels[len(f.levels)-1], hash) |= bitsOfID(hash)
	f.room--
}
