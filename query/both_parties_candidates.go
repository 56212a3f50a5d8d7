package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// Most journals have each trade once, or nearly so. This file finds the few records that may be of a pair, for less
// than the search for pairs would cost.

// candidates returns at least the records of all pairs. It returns nil if those are many, or after an error.
func (s *pairSearch) candidates(ctx context.Context) picks {
	trade := s.q.role(roles.Trade)
	c, _ := lookupAny(s.q.s, trade.Name, 0)
	field := linkField{Member: trade, words: wordCount(s.q.survey(always).usedKind(c))}
	if marked := s.markedCandidates(ctx, field); marked != nil {
		return marked
	}
	linked, _ := s.collide(ctx, links{[]linkedStream{{q: s.q, fields: []linkField{field}}}, s.q.budget})
	return linked
}

// markedCandidates is candidates by the marks of the stored records, or nil.
func (s *pairSearch) markedCandidates(ctx context.Context, trade linkField) picks {
	p, err := s.q.recordPlan()
	if err != nil || s.start.ts != math.MinInt64 || s.start.seq != 0 {
		return nil
	}
	var ofFill []int
	for _, role := range []string{roles.Trade, roles.Price, roles.Quantity, roles.Kind, "flags"} {
		ofFill = append(ofFill, s.q.columnsOf(s.q.role(role))...)
	}
	search := markSearch{links: links{[]linkedStream{newLinkedStream(s.q, trade)}, s.q.budget},
		rules: "pairs", survivesDrops: true} // a drop only ends pairs
	search.state = func() (string, error) { return fmt.Sprint(s.side.Values), nil }
	others := slices.DeleteFunc(p.where.columns(nil), func(id int) bool { return slices.Contains(ofFill, id) })
	search.mayBegin = s.q.selectsAllBy(p.where.on(others))
	search.find = func(among picks, kept []mark) ([]mark, error) {
		l := search.among(among)
		linked, err := l.streams[0].q.newPairSearch(nil).collide(ctx, l)
		return append(kept, marksOf(linked.places(), markFound)...), err
	}
	marks, ok := s.q.marks(ctx, search)
	if !ok {
		return nil
	}
	var corrected []recordPlace // which may be of a pair only by their new values
	for i, v := range s.q.snapshots() {
		for _, edit := range s.q.edits[v] {
			if edit.rec != nil {
				corrected = append(corrected, recordPlace{i, edit.seq})
			}
		}
	}
	n := len(s.q.snapshots())
	linked, _ := search.to(ctx, picksOf(n, corrected), search.few())
	return linked.or(picksOf(n, placesOf(marks, markFound)))
}

// collide returns the records that are linked to a record that may have met the other side of its trade.
func (s *pairSearch) collide(ctx context.Context, l links) (picks, error) {
	isUnique, err := s.idsRise(ctx)
	var seconds []recordPlace
	if err == nil && !isUnique {
		seconds, err = s.findCollisions(ctx)
	}
	if err != nil {
		return nil, err
	}
	return l.to(ctx, picksOf(len(s.q.snapshots()), seconds), l.few())
}

// idsRise reports whether the numbers of each symbol's trades only rise, as in most journals of one party. That takes a
// tenth of the time of run.
func (s *pairSearch) idsRise(ctx context.Context) (bool, error) {
	trade, symbol := s.q.role(roles.Trade), s.q.role(roles.Symbol)
	if trade.Kind.IsID() || symbol.Kind.IsID() {
		return false, nil
	}
	var last []uint64 // by symbol
	for rows, err := range s.q.storedRows(ctx, trade.Name, cmp.Or(symbol.Name, trade.Name)) {
		if err != nil {
			return false, err
		}
		symbols := rows.keyWords(1)
		if symbol.Name == "" {
			symbols = make([]uint64, rows.n)
		}
		for i, id := range rows.keyWords(0) {
			at := symbols[i]
			if at > math.MaxUint16 {
				return false, nil
			}
			if at >= uint64(len(last)) {
				last = append(last, make([]uint64, int(at)+1-len(last))...)
			}
			if id <= last[at] {
				return false, nil
			}
			last[at] = id
		}
	}
	return true, nil
}

// findCollisions returns the records that have the hash of an earlier one of the other side. That takes a fraction of
// the time and the memory of run.
func (s *pairSearch) findCollisions(ctx context.Context) (found []recordPlace, _ error) {
	trades := 0
	err := s.q.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		trades += rows.n
		return nil
	})
	if err != nil || trades > math.MaxInt32/2 {
		return nil, cmp.Or(err, errTooManyLinked)
	}
	mem := s.q.budget.Step()
	defer mem.Reset()
	seen, err := budget.MakeDense[uint32](mem, 2*trades)
	if err != nil {
		return nil, err
	}
	defer budget.Free(mem, seen)
	fields := slices.Clone(s.fields)
	leaveUnread(fields, slices.Concat([]int{1}, s.account, s.order)...)
	var scratch []uint64
	read := 0
	err = s.q.eachRows(ctx, fields, func(rows *Rows) error {
		read += rows.n
		if read > trades || len(found) > max(read/linkedShare, linkedLeast) {
			return errTooManyLinked
		}
		hashes := sized(&scratch, rows.n)
		clear(hashes)
		for _, place := range s.key {
			mixColumn(hashes, rows.vals[place])
		}
		sideTable(seen).add(hashes, s.sidesOf(rows), func(i int) {
			found = append(found, recordPlace{rows.Stream(i), rows.Seq(i)})
		})
		return nil
	})
	return found, err
}

// sideTable is a hash table that never grows, and so needs only four bytes for a trade: 30 bits of its hash that do not
// choose the slot, and below them a bit for each side. An empty slot is 0.
type sideTable []uint32

// add adds some records, and calls meets for each that may have met its other side. The table must not become full.
func (m sideTable) add(hashes []uint64, sides []int64, meets func(i int)) {
	const bothSides, ahead = 1<<shapes.Buy | 1<<shapes.Sell, 16
	home := func(hash uint64) int { return int(hash >> 32 * uint64(len(m)) >> 32) }
	for i, hash := range hashes {
		if i+ahead < len(hashes) {
			prefetch.Line(uintptr(unsafe.Pointer(&m[home(hashes[i+ahead])])))
		}
		if uint64(sides[i]) > uint64(shapes.Sell) {
			continue
		}
		at, tag := home(hash), uint32(hash)&^bothSides
		for m[at] != 0 && m[at]&^bothSides != tag {
			at++
			if at == len(m) {
				at = 0
			}
		}
		m[at] |= tag | 1<<uint64(sides[i])
		if m[at]&bothSides == bothSides {
			meets(i)
		}
	}
}

// mixColumn adds a word to each hash.
func mixColumn(hashes []uint64, column []int64) {
	for i, word := range column[:len(hashes)] {
		hashes[i] = keytable.Hash(hashes[i] ^ uint64(word))
	}
}
