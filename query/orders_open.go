package query

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"

	"example.com/ledger/shapes"
)

// A list of open orders needs memory only for those. The first pass forgets orders that are closed. What it has left
// are only candidates, because a late report of a forgotten order looks like a new order. The second pass replays the
// records that have their IDs, by the same rule as a list of all orders.

const (
	// generationMost is how many orders begin between two times of forgetting. Those with an event during the last
	// eighth stay, which absorbs most late reports.
	generationMost = 1 << 14
	// candidateBytes is the budget for each candidate, of which both passes together need at most half.
	candidateBytes = 8192
	candidatesMost = 1 << 18
	// searchesMax bounds the scans for the earlier IDs of a candidate. After them, its start counts as missing.
	searchesMax = 8
	soughtBytes = 256 // for an ID in a condition
)

// A forgetting is the state of a pass that forgets orders.
type forgetting struct {
	roomUntil  uint32 // the count of orders at which it forgets again
	isMarked   bool   // the orders have got markIdle for that
	checkAt    uint32 // the count of candidates at which the first pass checks them
	forgotten  int
	candidates *candidates // in the second pass
}

// candidates are orders of the first pass.
type candidates struct {
	firsts map[recordPlace]candidate // by the first record of each
	names  [2]map[string]bool        // the words of their IDs: see orderTable.nameTables
}

type candidate struct {
	number int
	notes  orderNotes // that the records with its IDs do not show
}

// findOpen returns a run that has at least the orders which are not closed.
func (r *orderRun) findOpen(ctx context.Context) (*orderRun, error) {
	first, err := r.pass(ctx, func(f *orderRun) error {
		f.keepsHistory = true
		f.forgetting = &forgetting{roomUntil: f.generation(), checkAt: f.candidatesLimit()}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if first.forgetting.forgotten == 0 && first.fillCounts.strays == 0 { // it has seen all
		return first, nil
	}
	if err := first.forget(func(s *orderState) bool { return !first.isClosed(s) }); err != nil {
		return nil, err
	}
	if first.hasMostlyCandidates() {
		first.mem.Reset()
		return r.pass(ctx, func(f *orderRun) error { return f.silenceGaps() })
	}
	c, counts := first.newCandidates(func(*orderState) bool { return true }), first.fillCounts
	counts.strays += len(first.strays)
	first.mem.Reset()
	for search := 1; ; search++ {
		second, err := r.replayCandidates(ctx, c)
		if err != nil {
			return nil, err
		}
		// One that has ended only in this pass may have got the records of another, whose own IDs would show that.
		mayBeOpen := func(s *orderState) bool {
			_, wasBegun := c.firsts[second.firsts[s.number]]
			return s.isCandidate() && (s.ending == 0 || wasBegun)
		}
		if search == searchesMax || !c.addNames(&second.orderTable, mayBeOpen) {
			for s := range second.all {
				s.isSelected = s.isSelected && s.isCandidate()
			}
			second.strays, second.fillCounts = nil, counts
			return second, nil
		}
		second.mem.Reset()
	}
}

func (r *orderRun) generation() uint32 {
	return uint32(min(max(r.mem.Limit()/(2*candidateBytes), 1), generationMost))
}

func (r *orderRun) candidatesLimit() uint32 {
	return uint32(min(r.mem.Limit()/candidateBytes, candidatesMost))
}

// hasMostlyCandidates reports whether a search for the IDs of the orders would cost more than keeping all.
func (r *orderRun) hasMostlyCandidates() bool { return int(r.count) > r.forgetting.forgotten }

func (s *orderState) isCandidate() bool { return s.more != nil && len(s.more.events) > 0 }

// markIdle begins the time in which an order must have an event to stay, if room is needed soon.
func (r *orderRun) markIdle() {
	f := r.forgetting
	if f == nil || f.isMarked || r.count+r.generation()/8 < f.roomUntil {
		return
	}
	for s := range r.all {
		s.notes |= markIdle
	}
	f.isMarked = true
}

// makeRoom lets a pass forget orders. No event may be at hand, apart from the waiting fills.
func (r *orderRun) makeRoom(ctx context.Context) error {
	f := r.forgetting
	if f == nil || !f.isMarked || r.count < f.roomUntil {
		r.markIdle()
		return nil
	}
	if err := r.retryStrays(ctx); err != nil {
		return err
	}
	var err error
	if f.candidates != nil {
		err = r.forgetNamesakes(f.candidates)
	} else {
		err = r.forgetClosed(ctx)
	}
	f.roomUntil, f.isMarked = r.count+max(r.generation(), r.count/4), false
	return err
}

// forgetClosed forgets the closed orders that have had no event since they were marked.
func (r *orderRun) forgetClosed(ctx context.Context) error {
	f, idle := r.forgetting, uint32(0)
	r.fillCounts.strays += len(r.strays)
	r.strays = r.strays[:0]
	err := r.forget(func(s *orderState) bool {
		if s.notes&markIdle == 0 {
			return true
		}
		if r.isClosed(s) {
			return false
		}
		idle++
		return true
	})
	if err != nil || idle < f.checkAt || r.hasMostlyCandidates() {
		return err
	}
	before := r.count
	err = r.forgetLateReports(ctx)
	f.checkAt = max(f.checkAt, 2*(idle-(before-r.count)))
	return err
}

// forgetLateReports forgets the candidates that belong to closed orders, so that they do not accumulate.
func (r *orderRun) forgetLateReports(ctx context.Context) error {
	isIdle := func(s *orderState) bool { return s.notes&markIdle != 0 }
	check, err := r.prepared.replayCandidates(ctx, r.newCandidates(isIdle))
	defer check.mem.Reset()
	if err != nil {
		return err
	}
	isLate := make([]bool, r.count+1)
	for s := range check.all {
		if !s.isCandidate() || !check.isClosed(s) {
			continue
		}
		for _, number := range s.more.events {
			// One that began the order stays, or its further reports would become candidates.
			isLate[number] = r.firsts[number] != check.firsts[s.number]
		}
	}
	return r.forget(func(s *orderState) bool { return !isLate[s.number] })
}

// forgetNamesakes forgets the orders that had the ID of a candidate on other days, once no record can reach them by it.
func (r *orderRun) forgetNamesakes(c *candidates) error {
	isReached := make([]bool, r.count+1)
	r.eachOwnedName(func(table int, id nameID, s *orderState) {
		isReached[s.number] = isReached[s.number] || c.names[table][r.nameTables()[table].keyOf(id)]
	})
	for _, owner := range r.shared {
		s, day := r.resolve(owner)
		isReached[s.number] = isReached[s.number] || day == r.today
	}
	return r.forget(func(s *orderState) bool { return isReached[s.number] || s.isCandidate() })
}

// forget keeps only some orders, and numbers them again.
func (r *orderRun) forget(keep func(*orderState) bool) error {
	before := r.count
	err := r.keepOnly(keep, r.waiting, r.strays)
	r.forgetting.forgotten += int(before - r.count)
	return err
}

// isClosed reports whether an order would be closed if the records ended here.
func (r *orderRun) isClosed(s *orderState) bool {
	if r.isReports && s.more == nil && s.isOver() && s.notes&(noteUnclear|noteOtherLeaves) == 0 {
		return true
	}
	r.preview.state = *s
	if s.more != nil {
		r.preview.more = *s.more
		r.preview.state.more = &r.preview.more
	}
	r.settle(&r.preview.state, r.today)
	_, open := r.statusOf(&r.preview.state)
	return open == 0
}

func (r *orderRun) newCandidates(isWanted func(*orderState) bool) *candidates {
	c := &candidates{firsts: map[recordPlace]candidate{}, names: [2]map[string]bool{{}, {}}}
	for s := range r.all {
		if isWanted(s) {
			c.firsts[r.firsts[s.number]] = candidate{int(s.number), s.notes & noteNamesake}
		}
	}
	c.addNames(&r.orderTable, isWanted)
	return c
}

// addNames adds all IDs of some orders, and reports whether one is new.
func (c *candidates) addNames(t *orderTable, isWanted func(*orderState) bool) bool {
	before, tables := len(c.names[0])+len(c.names[1]), t.nameTables()
	add := func(table int, id nameID, s *orderState) {
		if id != 0 && isWanted(s) {
			c.names[table][tables[table].keyOf(id)] = true
		}
	}
	t.eachOwnedName(add)
	for s := range t.all {
		s.eachName(func(table int, id *nameID) { add(table, *id, s) })
	}
	return len(c.names[0])+len(c.names[1]) > before
}

// replayCandidates is the second pass.
func (r *orderRun) replayCandidates(ctx context.Context, c *candidates) (*orderRun, error) {
	return r.pass(ctx, func(f *orderRun) error {
		f.keepsHistory, f.knowsRivals = true, true
		f.forgetting = &forgetting{roomUntil: f.generation(), candidates: c}
		if err := f.mem.Reserve(int64(len(c.names[0])+len(c.names[1])) * soughtBytes); err != nil {
			return err
		}
		named := f.own.naming(c)
		if f.fills != nil {
			ofFills, err := f.fillsOf(ctx, c, named)
			if err != nil {
				return err
			}
			f.fills.q.Where(ofFills)
		}
		f.own.q.Where(f.withClears(named))
		return f.silenceGaps()
	})
}

// silenceGaps is for a later pass, because the first has reported the dropped records.
func (r *orderRun) silenceGaps() error {
	r.own.onMissing = nil
	if r.fills != nil {
		r.fills.onMissing = nil
	}
	return nil
}

// withClears extends a condition to the records that cancel all orders of a book.
func (r *orderRun) withClears(p Pred) Pred {
	if r.isReports || !r.hasKinds {
		return p
	}
	return Or(p, oneOf(r.own.kind.Codes, uint8(shapes.Clear)))
}

// fillsOf returns the condition for the fills of the candidates, given that for their own records.
func (r *orderRun) fillsOf(ctx context.Context, c *candidates, named Pred) (Pred, error) {
	if r.bySeq {
		return seqsOfOrder(ctx, r.q, named, r.fills.q.s, r.o.FillFields)
	}
	return r.fills.naming(c), nil
}

// naming returns the condition that a record has the ID of a candidate.
func (s *orderSource) naming(c *candidates) Pred {
	var terms []Pred
	for i := range s.names {
		n := &s.names[i]
		if n.words == 0 {
			continue
		}
		keys := slices.Collect(maps.Keys(c.names[n.table]))
		if n.Kind.IsID() {
			terms = append(terms, In(n.Name, s.textsOf(n, keys)...))
			continue
		}
		codes := s.codesOf(n, keys)
		if isOrder := i == 0; !isOrder { // 0 is no ID there
			codes = slices.DeleteFunc(codes, func(code uint64) bool { return code == 0 })
		}
		terms = append(terms, inStored(n.Name, n.Kind.Signed(), codes))
	}
	return Or(terms...)
}

// textsOf returns the IDs, of those with some keys, that a field can hold.
func (s *orderSource) textsOf(n *nameColumn, keys []string) (texts []string) {
	field := s.run.nameTables()[n.table].field
	for _, key := range keys {
		var stored [idSizeMax]byte
		copy(stored[:], key)
		if text := string(field.AppendID(nil, stored[:field.Kind.Size()])); fitsID(n.Member, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// codesOf is textsOf for a number. It reverses orderSource.recoded.
func (s *orderSource) codesOf(n *nameColumn, keys []string) (codes []uint64) {
	field, theirs := s.run.nameTables()[n.table].field.Name, s.run.own.strings
	for _, key := range keys {
		code := binary.LittleEndian.Uint64([]byte(key))
		if !s.recodes(n.Name, field) {
			codes = append(codes, code)
			continue
		}
		text, hasText := "", false
		if hasStrings(theirs, field) {
			text, hasText = theirs.Text(field, code)
		}
		if !hasText {
			text = strconv.FormatUint(code, 10)
		}
		if own, found := codeOfID(s.strings, n.Name, text); found {
			code = own
		}
		codes = append(codes, code)
	}
	return codes
}

// inStored is In for the bits that a field stores.
func inStored(field string, isSigned bool, values []uint64) Pred {
	if !isSigned {
		return In(field, values...)
	}
	signed := make([]int64, len(values))
	for i, v := range values {
		signed[i] = int64(v)
	}
	return In(field, signed...)
}
