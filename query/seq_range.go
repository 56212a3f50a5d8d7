package query

import (
	"math"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A SeqRange is what a condition says about sequence numbers.
type SeqRange struct {
	// From and To are the numbers [From, To) outside of which the condition holds for no record.
	From, To stream.Seq
	// IsBounded reports whether the condition, or one of its alternatives, limits seq at either end.
	IsBounded bool
	// Start is the lowest number that such an alternative may accept.
	Start stream.Seq
}

var allSeqs = SeqRange{To: math.MaxUint64}

// Seqs returns the bounds that p sets on seq.
func (p Pred) Seqs() SeqRange { return p.node().seqs() }

func (n *node) seqs() SeqRange {
	switch {
	case n.bound != nil:
		return allSeqs
	case n.op == opAnd:
		return seqsOfAll(n.kids)
	case n.op == opOr:
		return seqsOfAny(n.kids)
	case n.op == opNot && n.kids[0].calculatesWithSeq():
		return n.kids[0].seqs()
	case n.op == opNot:
		if outside, ok := n.kids[0].opposite(); ok {
			return outside.seqs()
		}
		return allSeqs
	case n.calculatesWithSeq(): // the range is unknown, so it may reach back to the first record
		return boundedSeqs(0, math.MaxUint64)
	case n.field != "seq":
		return allSeqs
	}
	lowest, highest := stream.Seq(math.MaxUint64), stream.Seq(0)
	for _, value := range n.vals {
		bound, _ := value.bind(column{id: colSeq, name: "seq", kind: schema.U64}) // the query reports an error
		seq := stream.Seq(min(bound.order, math.MaxUint64-1))
		if bound.out < 0 {
			seq = 0
		} else if bound.out > 0 {
			seq = math.MaxUint64 - 1
		}
		lowest, highest = min(lowest, seq), max(highest, seq)
	}
	switch n.op {
	case opLt:
		return boundedSeqs(0, highest)
	case opLe:
		return boundedSeqs(0, highest+1)
	case opGt:
		return boundedSeqs(lowest+1, math.MaxUint64)
	case opGe:
		return boundedSeqs(lowest, math.MaxUint64)
	case opEq, opIn, opBetween:
		return boundedSeqs(lowest, highest+1)
	}
	return allSeqs
}

// calculatesWithSeq reports whether n compares arithmetic on seq alone, as seq + 1 < 10 does. A remainder or a mask
// takes a sample, and limits no range.
func (n *node) calculatesWithSeq() bool {
	if n.left == nil || n.op == opNe || n.op == opNull || n.left.takesSample() || n.right.takesSample() {
		return false
	}
	return slices.Equal(Pred{n}.Fields(), []string{"seq"})
}

func (e *expr) takesSample() bool {
	return e != nil && (e.op == '%' || e.op == '&' || e.a.takesSample() || e.b.takesSample())
}

func boundedSeqs(from, to stream.Seq) SeqRange {
	return SeqRange{From: from, To: to, IsBounded: true, Start: from}
}

func seqsOfAll(kids []*node) SeqRange {
	all := SeqRange{To: math.MaxUint64, Start: math.MaxUint64}
	for _, kid := range kids {
		own := kid.seqs()
		all.From, all.To = max(all.From, own.From), min(all.To, own.To)
		if own.IsBounded {
			all.IsBounded, all.Start = true, min(all.Start, own.Start)
		}
	}
	all.Start = max(all.Start, all.From)
	return all
}

func seqsOfAny(kids []*node) SeqRange {
	union := SeqRange{From: math.MaxUint64, Start: math.MaxUint64}
	for _, kid := range kids {
		own := kid.seqs()
		union.From, union.To = min(union.From, own.From), max(union.To, own.To)
		if own.IsBounded {
			union.IsBounded, union.Start = true, min(union.Start, own.Start)
		}
	}
	return union
}
