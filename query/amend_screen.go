package query

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/stream"
)

// Reading one record checks all of its columns, and on a busy day each segment has an amendment. Most of them concern
// no fill of a narrow query, which their ref and the fields of the condition show. A screen reads only those. It
// compares nothing but IDs, so what passes it is examined as if there were no screen.
//
// A new process verifies each column that it reads. Without a screen, one account's positions and one symbol's candles
// take it a seventh longer, and a small account's sum half as long again.

const (
	// screenedMax bounds the amendments that a screen holds.
	screenedMax = 4 * examinedAtOnce
	// screenSample is the number of amendments after which a screen can tell that it lets too many pass.
	screenSample = 64
)

var errUnscreened = errors.New("the screen saves nothing")

// A screen makes the choices of scopeBatch and amendmentBatch, but more generously.
type screen struct {
	*scopeBatch
	seen            int
	passed          map[recordPlace]bool
	inside, outside heldAmendments // the others, by whether they are in the scope
}

// heldAmendments pass a screen only if they name a record that matters.
type heldAmendments struct {
	byRef   map[string][]recordPlace
	refs    []*chainLink // a partial record with each ref
	lengths []int        // of the refs that may be the end of an exec
}

func (h *heldAmendments) add(ref string, at recordPlace, rec []byte) {
	if h.byRef == nil {
		h.byRef = map[string][]recordPlace{}
	}
	if h.byRef[ref] == nil {
		h.refs = append(h.refs, &chainLink{rec: slices.Clone(rec)})
	}
	h.byRef[ref] = append(h.byRef[ref], at)
	if len(ref) >= shortRefMin && !slices.Contains(h.lengths, len(ref)) {
		h.lengths = append(h.lengths, len(ref))
	}
}

// screenAmendments returns the amendments of some parts that may concern the query, or nil if all must be examined.
func (b *scopeBatch) screenAmendments(ctx context.Context, lists [][]part) (map[recordPlace]bool, error) {
	if b.q.watched != nil {
		return nil, nil
	}
	s := &screen{scopeBatch: b, passed: map[recordPlace]bool{}}
	fields := s.fieldsOf(b.filter.t.columns(b.q.columnsOf(b.roles.ref)))
	for i, list := range lists {
		threads := b.q.following(b.amongAmendments()).opening(fields)
		err := eachFlaggedIn(ctx, b.q.s, list, threads, s.reader(i, fields, s.add))
		if errors.Is(err, errUnscreened) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	if !s.pays() {
		return nil, nil
	}
	b.passedOver = len(s.inside.refs) > 0
	if err := s.passReferrers(ctx, &s.inside, b.filter.t); err != nil {
		return nil, err
	}
	// Such an amendment may link a later correction, which the query selects, to a fill that it does not.
	return s.passed, s.passReferrers(ctx, &s.outside, b.scope)
}

// fieldsOf returns the list for a fieldReader that reads all words of the fields that have one of some columns.
func (s *screen) fieldsOf(columns []int) []int {
	fields := []int{colTime}
	for _, id := range columns {
		if id >= 0 && !slices.Contains(fields, id) {
			fields = append(fields, s.q.columnsOf(s.q.s.MemberOf(id))...)
		}
	}
	return fields
}

func (s *screen) reader(snapshot int, fields []int, visit func(at recordPlace, rec []byte) error) rowReader {
	records, rec := &fieldReader{fields: fields}, make([]byte, s.q.s.Width())
	return func(b *block, row int) error {
		if err := records.record(rec, b, row); err != nil {
			return err
		}
		return visit(recordPlace{snapshot, stream.Seq(b.g.SeqAt(row))}, rec)
	}
}

func (s *screen) pays() bool { return s.seen-len(s.passed) > passedPerKept*len(s.passed) }

// add lets an amendment pass because of its own values, or holds it.
func (s *screen) add(at recordPlace, rec []byte) error {
	isWide := s.seen >= screenSample && !s.pays()
	if isWide || s.seen == screenedMax {
		return errUnscreened
	}
	s.seen++
	switch {
	case !s.filter.match(s.scope, rec):
		s.outside.add(textOf(s.roles.ref, rec), at, rec)
	case s.values.t == always || s.hasWantedValues(rec):
		s.passed[at] = true
	default:
		s.inside.add(textOf(s.roles.ref, rec), at, rec)
	}
	return nil
}

// passReferrers lets the amendments pass that may name a copy, or a record for which named holds, in any of the ways of
// executionRoles.references.
func (s *screen) passReferrers(ctx context.Context, held *heldAmendments, named *tree) error {
	if len(held.refs) == 0 {
		return nil
	}
	pass := func(ref string) {
		for _, at := range held.byRef[ref] {
			s.passed[at] = true
		}
		delete(held.byRef, ref)
	}
	r, where := s.roles, Or(named.pred(), s.copies())
	anyRecord := func(_, _ *chainLink) bool { return true }
	ways := []reference{
		{from: r.ref, to: r.exec, accepts: anyRecord},
		{from: r.ref, to: r.ref, accepts: anyRecord, within: r.captured},
	}
	err := s.eachReferredBy(ctx, ways, held.refs, where, func(l, _ *chainLink) { pass(textOf(r.ref, l.rec)) })
	if err != nil {
		return err
	}
	passEndings := func(_ recordPlace, rec []byte) error {
		exec := textOf(r.exec, rec)
		for _, length := range held.lengths {
			pass(exec[max(0, len(exec)-length):])
		}
		return nil
	}
	fields := s.fieldsOf([]int{r.exec.Index})
	return s.eachRow(ctx, And(where, r.longerThanRefs(held.refs)), fields, nil, func(snapshot int) rowReader {
		return s.reader(snapshot, fields, passEndings)
	})
}

// amongPassed narrows the parts of a snapshot, and their reader, to the amendments that have passed a screen.
func amongPassed(passed map[recordPlace]bool, snapshot int, list []part, read rowReader) ([]part, rowReader) {
	var seqs []stream.Seq
	for at := range passed {
		if at.stream == snapshot {
			seqs = append(seqs, at.seq)
		}
	}
	slices.Sort(seqs)
	list = slices.DeleteFunc(list, func(p part) bool {
		i, _ := slices.BinarySearch(seqs, p.First)
		return i == len(seqs) || seqs[i] >= p.End
	})
	return list, func(b *block, row int) error {
		if !passed[recordPlace{snapshot, stream.Seq(b.g.SeqAt(row))}] {
			return nil
		}
		return read(b, row)
	}
}
