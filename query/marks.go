package query

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/stream"
)

// Some searches read a whole stream to find a few records, such as the repeated reports or the records of open orders.
// Whether a record is among them depends only on the records that are linked to it. So what a search has found in a
// prefix of the stream stays right, except for the records that later ones are linked to. Only those are searched
// again.
//
// These marks are bound to the content of their prefix and to the rules of the search. Nothing invalidates them: after
// a restore, a repair or a drop, they no longer match. docs/adr/0096-searches-leave-marks.md has the reasons.

// markedLeast is the number of records from which a search takes longer than keeping its marks.
const markedLeast = 1 << 16

// A mark is a record that a search has found. Only its place has a meaning outside the search.
type mark struct {
	at     recordPlace
	kind   markKind
	other  recordPlace
	amount int64
}

type markKind uint8

// The kinds of marks.
const (
	markFound     markKind = iota
	markDoubted            // the first record of an order whose fills disagree with its totals
	markBust               // other is the fill, and amount is what is left of it
	markAmended            // an amendment, or its fill
	markUnordered          // of no record: the reports are not stored by time
)

// A markSearch is a search whose result is worth keeping.
type markSearch struct {
	links
	// rules has all that find depends on, besides the records, the schemas and the meanings.
	rules string
	// state, which may be nil, returns further rules. They change often or take time, so the key lacks them.
	state func() (string, error)
	// find searches some records, among which are all that are linked to any of them. It returns their marks together
	// with kept, which has the marks of the other records and all those of a leaf.
	find func(among picks, kept []mark) ([]mark, error)
	// changed, which may be nil, returns further records to search again. errUnmarked means all.
	changed func(old *savedMarks) ([]recordPlace, error)
	// mayBegin means that the query would search all records anyway.
	mayBegin bool
}

var errUnmarked = errors.New("query: marks do not apply")

// markUse says where the marks of a query are. The zero value is for the memo of the process.
type markUse struct {
	memo    *memo.Memo
	isOff   bool
	isEager bool // small streams are marked too
}

func (q *Query) mayHaveMarks() bool {
	return !q.env.marks.isOff && (q.storedRecords() >= markedLeast || q.env.marks.isEager)
}

// marks returns the result of a search of all records, by place. If ok is false, the caller searches by itself, and
// then meets any error again.
func (q *Query) marks(ctx context.Context, s markSearch) (_ []mark, ok bool) {
	snapshots := s.snapshots()
	isCompacted := slices.ContainsFunc(snapshots, func(v *stream.Snapshot) bool { return v.Horizon() > 0 })
	if isCompacted || !q.mayHaveMarks() {
		return nil, false
	}
	kept := cmp.Or(q.env.marks.memo, &memo.Process)
	key, err := s.key()
	old := decodeMarks(kept.Load(key), len(snapshots))
	if err != nil || (old == nil && !s.mayBegin) || old.isStillCrowded(snapshots) {
		return nil, false
	}
	now, isOldValid, err := s.describe(old)
	switch {
	case err != nil:
		return nil, false
	case isOldValid && slices.Equal(old.prefixes, now.prefixes) && s.changed == nil:
		return old.marks, true
	case isOldValid:
		now.marks, err = s.continueFrom(ctx, old)
	default:
		err = errUnmarked
	}
	if err != nil && s.mayBegin && ctx.Err() == nil {
		now.marks, err = s.find(nil, nil)
		now.isCrowded = errors.Is(err, errTooManyLinked)
	}
	if err != nil && !now.isCrowded {
		return nil, false
	}
	now.isCrowded = now.isCrowded || len(now.marks) > s.few()
	slices.SortStableFunc(now.marks, func(a, b mark) int { return comparePlaces(a.at, b.at) })
	if !isOldValid || !slices.Equal(old.prefixes, now.prefixes) {
		kept.Save(key, now.encode())
	}
	return now.marks, err == nil
}

// describe returns marks of no record yet, and reports whether those of old, which may be nil, can be continued.
func (s markSearch) describe(old *savedMarks) (now *savedMarks, isOldValid bool, err error) {
	now, isOldValid, err = describePrefixes(s.snapshots(), old)
	if err != nil || s.state == nil {
		return now, isOldValid, err
	}
	state, err := s.state()
	now.state = sha256.Sum256([]byte(state))
	return now, isOldValid && old.state == now.state, err
}

// key names the streams, what their records mean, and the search.
func (s markSearch) key() (memo.Key, error) {
	text := []byte(s.rules)
	for _, linked := range s.streams {
		q := linked.q
		meanings, err := json.Marshal([]any{q.v.Versions(), q.v.Versions().Meanings(), q.env.Roles, q.env.Holds})
		if err != nil {
			return memo.Key{}, err
		}
		text = fmt.Appendln(text, q.s, string(meanings), linked.fields)
		for _, v := range q.snapshots() {
			text = fmt.Appendln(text, v.Position(0).Stream)
		}
	}
	return sha256.Sum256(text), nil
}

// continueFrom searches the records that are new, or are linked to a new one.
func (s markSearch) continueFrom(ctx context.Context, old *savedMarks) ([]mark, error) {
	seeds := picksFrom(old.ends())
	if s.changed != nil {
		changed, err := s.changed(old)
		if err != nil {
			return nil, err
		}
		seeds = seeds.or(picksOf(len(seeds), changed))
	}
	touched, err := s.to(ctx, seeds, s.few())
	if err != nil {
		return nil, err
	}
	if touched.isEmpty() {
		return old.marks, nil
	}
	firstLeaf := len(s.streams[0].q.snapshots())
	kept := slices.DeleteFunc(old.marks, func(m mark) bool {
		return m.kind != markUnordered && m.at.stream < firstLeaf && touched.has(m.at)
	})
	return s.find(touched, kept)
}

// marksOf returns a mark of one kind for each record.
func marksOf(places []recordPlace, kind markKind) []mark {
	marks := make([]mark, len(places))
	for i, at := range places {
		marks[i] = mark{at: at, kind: kind}
	}
	return marks
}

// placesOf returns the records with a mark of one kind.
func placesOf(marks []mark, kind markKind) (places []recordPlace) {
	for _, m := range marks {
		if m.kind == kind {
			places = append(places, m.at)
		}
	}
	return places
}
