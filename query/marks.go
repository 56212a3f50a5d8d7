package query

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/stream"
)

// Some searches read a whole stream to find a few records, such as the repeated reports or the records of open orders.
// Whether a record is among them depends only on the records that are linked to it. So what a search has found in a
// prefix of the stream stays right, except for the records that later ones are linked to. Only those are searched
// again.
//
// These marks are bound to the content of their prefix and to the rules of the search. Nothing invalidates them: after
// a restore or a repair, they no longer match. After a drop, the saved records of the base take the place of the dropped
// ones, and are searched like new records. docs/adr/0096-searches-leave-marks.md has the reasons.

// markedLeast is the number of records from which a search takes longer than keeping its marks.
const markedLeast = memo.RecordsLeast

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
	// state, which may be nil, returns further rules. They may change, so the key lacks them.
	state func() (string, error)
	// words are the checksums of further rules, of which there may be more later. A new word, such as a new status,
	// changes the meaning of no earlier record.
	words []uint32
	// bases has what stands for the dropped records of each snapshot. It may be shorter.
	bases []markedBase
	// survivesDrops means that the marks of the remaining records stay right after a drop.
	survivesDrops bool
	// find searches some records, among which are all that are linked to any of them. It returns their marks together
	// with kept, which has the marks of the other records and all those of a leaf.
	find func(among picks, kept []mark) ([]mark, error)
	// changed, which may be nil, returns further records to search again. errUnmarked means all.
	changed func(old *savedMarks) ([]recordPlace, error)
	// mayBegin means that the query would search all records anyway.
	mayBegin bool
	// isFiltered means that the query would search the whole history of some accounts or symbols: see markWish.
	isFiltered bool
	// isRecent means that find concerns only the records since the last drop, and follows the links by itself.
	isRecent bool
}

var errUnmarked = errors.New("query: marks do not apply")

func (q *Query) mayHaveMarks(ctx context.Context) bool {
	use := memo.From(ctx)
	isCompacted := slices.ContainsFunc(q.snapshots(), func(v *stream.Snapshot) bool { return v.Horizon() > 0 })
	return !q.env.isUnmarked && !use.IsOff && !isCompacted && (use.IsEager || q.storedRecords() >= markedLeast)
}

// marks returns the result of a search of all records, by place. If ok is false, the caller searches by itself, and
// then meets any error again.
func (q *Query) marks(ctx context.Context, s markSearch) (_ []mark, ok bool) {
	isCompacted := slices.ContainsFunc(s.snapshots(), func(v *stream.Snapshot) bool { return v.Horizon() > 0 })
	if isCompacted || !q.mayHaveMarks(ctx) {
		return nil, false
	}
	name, err := s.name()
	if err != nil {
		return nil, false
	}
	use, found := memo.From(ctx), markFinder{markSearch: s}
	use.Find(name, found.accept)
	old := found.old
	mayBegin := sync.OnceValue(func() bool { return s.mayBegin || (s.isFiltered && wishFor(ctx, name).isDue(ctx, s)) })
	if found.isCrowded || (old == nil && !mayBegin()) {
		return nil, false
	}
	now, err := found.describe()
	if err != nil {
		return nil, false
	}
	isCurrent := old != nil && old.isOfSameRecords(now)
	switch {
	case isCurrent && s.changed == nil:
		return old.marks, true
	case old != nil:
		now.marks, err = s.continueFrom(ctx, old, now)
	default:
		err = errUnmarked
	}
	if err != nil && ctx.Err() == nil && mayBegin() {
		if !s.isRecent {
			use.Searches.Add(1)
		}
		now.marks, err = s.find(nil, nil)
		now.isCrowded, isCurrent = errors.Is(err, errTooManyLinked), false
		if err == nil && !s.mayBegin {
			wishFor(ctx, name).save(0)
		}
	}
	if err != nil && !now.isCrowded {
		return nil, false
	}
	now.isCrowded = now.isCrowded || len(now.marks) > s.few()
	slices.SortStableFunc(now.marks, func(a, b mark) int { return comparePlaces(a.at, b.at) })
	if !isCurrent {
		use.Save(name, s.streams[0].q.progress(), now.encode())
	}
	return now.marks, err == nil
}

// progress tells newer marks of a stream from older ones.
func (q *Query) progress() (records uint64) {
	for _, v := range q.snapshots() {
		records += uint64(v.End())
	}
	return records
}

// A markFinder chooses among the saved marks of a search.
type markFinder struct {
	markSearch
	now       *savedMarks // nil until it is needed
	old       *savedMarks // that can be continued; may be nil
	isCrowded bool
}

// describe returns marks of no record yet, for all records of the search.
func (f *markFinder) describe() (_ *savedMarks, err error) {
	if f.now == nil {
		if f.now, err = f.describeSealed(); err != nil {
			return nil, err
		}
	}
	for i, v := range f.snapshots() {
		var earlier markedPrefix
		if f.old != nil {
			earlier = f.old.prefixes[i]
		}
		if err := f.now.prefixes[i].complete(v, earlier); err != nil {
			return nil, err
		}
	}
	return f.now, nil
}

// describeSealed returns marks of no record yet, for the sealed segments of the search.
func (s markSearch) describeSealed() (*savedMarks, error) {
	now := &savedMarks{words: slices.Sorted(slices.Values(s.words))}
	for i, v := range s.snapshots() {
		p, err := sealedPrefix(v, s.baseOf(i))
		if err != nil {
			return nil, err
		}
		now.prefixes = append(now.prefixes, p)
	}
	if s.state == nil {
		return now, nil
	}
	state, err := s.state()
	now.state = sha256.Sum256([]byte(state))
	return now, err
}

func (s markSearch) baseOf(snapshot int) markedBase {
	if snapshot >= len(s.bases) {
		return markedBase{}
	}
	return s.bases[snapshot]
}

// accept takes saved marks if they can be continued, or if they show that the search finds too many records.
func (f *markFinder) accept(saved []byte) bool {
	old := decodeMarks(saved, len(f.snapshots()))
	if old == nil || old.isCrowded {
		f.isCrowded = old.isStillCrowded(f.snapshots())
		return f.isCrowded
	}
	if f.now == nil {
		now, err := f.describeSealed()
		if err != nil {
			return false
		}
		f.now = now
	}
	if old.state != f.now.state || !containsAll(f.now.words, old.words) {
		return false
	}
	for i, v := range f.snapshots() {
		had, has := old.prefixes[i], f.now.prefixes[i]
		if !had.beginsIn(v, has) || (has.hasOtherBase(had) && !f.survivesDrops) {
			return false
		}
	}
	f.old = old
	return true
}

// containsAll reports whether a sorted list has each of some words.
func containsAll(sorted, words []uint32) bool {
	return !slices.ContainsFunc(words, func(word uint32) bool {
		_, has := slices.BinarySearch(sorted, word)
		return !has
	})
}

// name names the streams, what their records mean, and the search.
func (s markSearch) name() (memo.Name, error) {
	text := []byte(s.rules)
	for _, linked := range s.streams {
		q := linked.q
		meanings, err := json.Marshal([]any{q.v.Versions(), q.v.Versions().Meanings(), q.env.Roles, q.env.Holds})
		if err != nil {
			return memo.Name{}, err
		}
		text = fmt.Appendln(text, q.s, string(meanings), linked.fields)
		for _, v := range q.snapshots() {
			text = fmt.Appendln(text, v.Position(0).Stream)
		}
	}
	return memo.Name{Key: sha256.Sum256(text), Home: streamAPI.Snapshots().Dir(s.streams[0].q.v)}, nil
}

// continueFrom searches the records that are new or that a new base concerns, and those that are linked to them.
func (s markSearch) continueFrom(ctx context.Context, old, now *savedMarks) ([]mark, error) {
	seeds := picksFrom(old.ends())
	for i, has := range now.prefixes {
		if !has.hasOtherBase(old.prefixes[i]) {
			continue
		}
		if len(placesOf(old.marks, markUnordered)) > 0 { // the cause may have been dropped
			return nil, errUnmarked
		}
		seeds[i] = seeds[i].or(old.forgetDropped(i, has))
		if concerned := s.baseOf(i).concerned; concerned != nil {
			seeds[i] = seeds[i].or(concerned())
		}
	}
	if s.changed != nil {
		changed, err := s.changed(old)
		if err != nil {
			return nil, err
		}
		seeds = seeds.or(picksOf(len(seeds), changed))
	}
	if s.isRecent {
		return s.find(seeds, old.marks)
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
