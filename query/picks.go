package query

import (
	"cmp"
	"math"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// picks are some records of each of several snapshots, by their sequence numbers. A condition cannot express that,
// because it is the same for all partitions. nil stands for all records.
type picks []set

// picksOf returns some records of n snapshots. It sorts places.
func picksOf(n int, places []recordPlace) picks {
	slices.SortFunc(places, comparePlaces)
	p := make(picks, n)
	for _, at := range places {
		seq, spans := uint64(at.seq), p[at.stream]
		if last := len(spans) - 1; last >= 0 && seq <= spans[last].hi+1 {
			spans[last].hi = seq
		} else {
			p[at.stream] = append(spans, span{seq, seq})
		}
	}
	return p
}

// picksFrom returns the records from a sequence number of each snapshot on.
func picksFrom(firsts []stream.Seq) picks {
	p := make(picks, len(firsts))
	for i, first := range firsts {
		p[i] = set{{uint64(first), math.MaxUint64}}
	}
	return p
}

func (p picks) has(at recordPlace) bool { return p == nil || p[at.stream].has(uint64(at.seq)) }

func (p picks) isEmpty() bool {
	return p != nil && !slices.ContainsFunc(p, func(seqs set) bool { return len(seqs) > 0 })
}

// or returns the records that are in either.
func (p picks) or(other picks) picks {
	if p == nil || other == nil {
		return nil
	}
	both := make(picks, len(p))
	for i := range p {
		both[i] = p[i].or(other[i])
	}
	return both
}

// and returns the records that are in both. p must not be nil.
func (p picks) and(other picks) picks {
	both := slices.Clone(p)
	for i := range other {
		both[i] = p[i].and(other[i])
	}
	return both
}

// places lists the records. Their number must be finite.
func (p picks) places() (places []recordPlace) {
	for i, spans := range p {
		for _, s := range spans {
			for seq := s.lo; seq <= s.hi; seq++ {
				places = append(places, recordPlace{i, stream.Seq(seq)})
			}
		}
	}
	return places
}

// pick narrows q to some records. Its own snapshots are those of p from first on.
func (q *Query) pick(p picks, first int) *Query {
	switch {
	case p == nil:
	case q.several == nil:
		q.Where(hasSeqIn(p[first]))
	default:
		q.picked = append(slices.Clip(q.picked), p[first:])
	}
	return q
}

func hasSeqIn(seqs set) Pred { return leaf(colSeq, schema.U64, seqs).pred() }

// bare returns a query of all records of some snapshots, with the meanings that q has.
func (q *Query) bare(snapshots ...*stream.Snapshot) *Query {
	all := From(snapshots...).withNames(q.env.Names)
	all.env.Roles, all.env.Holds = q.env.Roles, q.env.Holds
	return all
}

func comparePlaces(a, b recordPlace) int {
	return cmp.Or(cmp.Compare(a.stream, b.stream), cmp.Compare(a.seq, b.seq))
}

// selectsAllBy reports whether a condition is absent, or only bounds seq by the end of the query's records.
func (q *Query) selectsAllBy(where *tree) bool {
	if where.op != opIn || where.col != colSeq {
		return where == always
	}
	return !slices.ContainsFunc(q.snapshots(), func(v *stream.Snapshot) bool {
		return v.End() > 0 && where.set.against(span{uint64(v.Oldest()), uint64(v.End() - 1)}) != all
	})
}
