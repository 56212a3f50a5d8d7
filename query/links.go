package query

import (
	"context"
	"errors"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// What a record means for its order or its trade depends only on the records that a chain of equal IDs links to it. So
// a search that concerns a few records can find those through the index, and leave out all others.

const (
	// linkedShare is the inverse of the share of all records up to which that is faster than a search of all.
	linkedShare = 8
	// linkedLeast is a number of records that is few in any stream.
	linkedLeast = 1024
	// linkRoundsMax limits the scans for further records. Each follows one more replacement of an order.
	linkRoundsMax = 16
)

var errTooManyLinked = errors.New("query: too many records are linked")

// A linkField is a field with IDs, or seq.
type linkField struct {
	schema.Member
	words      int  // that any record uses
	space      int  // equal values of the fields of one space are one ID
	linksEmpty bool // 0 is an ID like any other

	// These are nil, except for seq beside saved records. Other streams name such a record by the number that it had.
	original func(present uint64) uint64
	present  func(original uint64) (_ uint64, ok bool)
}

var seqMember = schema.Member{Name: "seq", Kind: schema.U64}

// A linkedStream is a stream or a set whose records links may reach.
type linkedStream struct {
	q      *Query // of all those records
	fields []linkField
	// isLeaf means that a chain ends at its records. A trade names two orders, and neither depends on the other.
	isLeaf bool
}

// links finds the linked records of some streams. Its picks have the snapshots of all streams in turn.
type links struct {
	streams []linkedStream
	mem     *Budget
}

// newLinkedStream skips dropped records, which the caller's own query reports.
func newLinkedStream(q *Query, fields ...linkField) linkedStream {
	all := q.bare(q.snapshots()...).Workers(q.workers).Within(q.budget).OnMissing(func(*stream.DroppedError) {})
	return linkedStream{q: all, fields: fields}
}

func (l links) snapshots() (all []*stream.Snapshot) {
	for _, s := range l.streams {
		all = append(all, s.q.snapshots()...)
	}
	return all
}

// few returns the most records that are worth picking.
func (l links) few() int {
	records := int64(0)
	for _, s := range l.streams {
		records += s.q.storedRecords()
	}
	return int(min(max(records/linkedShare, linkedLeast), math.MaxInt32))
}

// among returns links that reach only some records.
func (l links) among(p picks) links {
	l.streams = slices.Clone(l.streams)
	first := 0
	for i := range l.streams {
		q := new(*l.streams[i].q)
		l.streams[i].q = q.pick(p, first)
		first += len(q.snapshots())
	}
	return l
}

// to returns some records, and all that are linked to them. It fails if those are more than most.
func (l links) to(ctx context.Context, seeds picks, most int) (picks, error) {
	if seeds.isEmpty() {
		return seeds, nil
	}
	return l.follow(ctx, l.among(seeds).streams, most)
}

// toSelected is to for the records of the first stream for which a condition holds.
func (l links) toSelected(ctx context.Context, where Pred, most int) (picks, error) {
	seeds := l.streams[0]
	seeds.q = new(*seeds.q).Where(where)
	return l.follow(ctx, []linkedStream{seeds}, most)
}

func (l links) follow(ctx context.Context, seeds []linkedStream, most int) (picks, error) {
	w := l.newWalk(most)
	defer w.mem.Reset()
	first := 0
	for _, s := range seeds {
		if err := w.read(ctx, s, first, true); err != nil {
			return nil, err
		}
		first += len(s.q.snapshots())
	}
	for range linkRoundsMax {
		fresh := w.takeFresh()
		if fresh == nil {
			return picksOf(len(l.snapshots()), w.found), nil
		}
		first = 0
		for _, s := range l.streams {
			s.q = new(*s.q).Where(hasFreshID(s.fields, fresh))
			if err := w.read(ctx, s, first, !s.isLeaf); err != nil {
				return nil, err
			}
			first += len(s.q.snapshots())
		}
	}
	return nil, errTooManyLinked
}

// A linkWalk has what one call of follow has reached.
type linkWalk struct {
	mem    *Budget
	most   int
	found  []recordPlace // some of them twice
	spaces []idSpace
}

// An idSpace has the IDs of one space, in the order in which they were found.
type idSpace struct {
	table  *keytable.Table
	words  int
	sought int // the IDs whose records were searched for
}

func (l links) newWalk(most int) *linkWalk {
	w := &linkWalk{mem: l.mem.Step(), most: most}
	for _, s := range l.streams {
		for _, f := range s.fields {
			for len(w.spaces) <= f.space {
				w.spaces = append(w.spaces, idSpace{words: 1})
			}
			w.spaces[f.space].words = max(w.spaces[f.space].words, f.words)
		}
	}
	for i := range w.spaces {
		w.spaces[i].table = keytable.New(w.spaces[i].words, nil, w.mem)
	}
	return w
}

// read adds the records of s. first is the place of its first snapshot.
func (w *linkWalk) read(ctx context.Context, s linkedStream, first int, addsIDs bool) error {
	fields := []string{"seq"}
	if addsIDs {
		for _, f := range s.fields {
			fields = append(fields, f.storedNames(s.q.s)...)
		}
	}
	return s.q.eachRows(ctx, fields, func(rows *Rows) error {
		for i := range rows.n {
			if err := budget.Append(w.mem, &w.found, recordPlace{first + rows.Stream(i), rows.Seq(i)}); err != nil {
				return err
			}
		}
		if len(w.found)/2 > w.most { // the seeds are found a second time
			return errTooManyLinked
		}
		at := 1
		for i := 0; addsIDs && i < len(s.fields); i++ {
			if err := w.addIDs(s.fields[i], rows, at); err != nil {
				return err
			}
			at += s.fields[i].words
		}
		return nil
	})
}

func (f linkField) storedNames(s *schema.Schema) []string {
	if !f.Kind.IsID() {
		return []string{f.Name}
	}
	var names []string
	for word := range f.words {
		names = append(names, s.Field(f.Index+word).Name)
	}
	return names
}

// addIDs adds the IDs of a field, whose words are the columns from at on.
func (w *linkWalk) addIDs(f linkField, rows *Rows, at int) error {
	space := &w.spaces[f.space]
	keys := make([][]uint64, space.words)
	for i := range rows.n {
		isEmpty := !slices.ContainsFunc(rows.vals[at:at+f.words], func(word []int64) bool { return word[i] != 0 })
		if isEmpty && !f.linksEmpty {
			continue
		}
		for word := range keys {
			value := int64(0)
			if word < f.words {
				value = rows.vals[at+word][i]
			}
			if f.original != nil {
				value = int64(f.original(uint64(value)))
			}
			keys[word] = append(keys[word], uint64(value))
		}
	}
	if len(keys[0]) == 0 {
		return nil
	}
	return space.table.Insert(keys, make([]uint32, len(keys[0])))
}

// takeFresh returns, by space, the IDs that were found since the last call. It returns nil if there is none.
func (w *linkWalk) takeFresh() (fresh [][][]uint64) {
	for i := range w.spaces {
		space := &w.spaces[i]
		for ; space.sought < space.table.Len(); space.sought++ {
			if fresh == nil {
				fresh = make([][][]uint64, len(w.spaces))
			}
			fresh[i] = append(fresh[i], slices.Clone(space.table.Key(uint32(space.sought))))
		}
	}
	return fresh
}

// hasFreshID holds for the records in which a field has one of the IDs of its space.
func hasFreshID(fields []linkField, fresh [][][]uint64) Pred {
	var terms []Pred
	for _, f := range fields {
		var ids [][]uint64
		for _, id := range fresh[f.space] {
			if isZero(id[f.words:]) && (f.linksEmpty || !isZero(id)) {
				ids = append(ids, id[:f.words])
			}
		}
		if ids != nil {
			terms = append(terms, f.hasOneOf(ids))
		}
	}
	return Or(terms...)
}

func (f linkField) hasOneOf(ids [][]uint64) Pred {
	if !f.Kind.IsID() {
		var values []uint64
		for _, id := range ids {
			value, ok := id[0], true
			if f.present != nil {
				value, ok = f.present(value)
			}
			if ok {
				values = append(values, value)
			}
		}
		return inStored(f.Name, f.Kind.Signed(), values)
	}
	for i, id := range ids {
		ids[i] = append(slices.Clip(id), make([]uint64, wordCount(f.Kind)-len(id))...)
	}
	return idIn(f.Index, ids, false).pred()
}

// inStored returns an In predicate for raw field values, which it converts to int64 if the field is signed.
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
