package query

import (
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

// A accumulator is a number kept for each group; aggregates are made of them at the end.
type accumulator struct {
	op   accumulatorOp
	a, b int // columns, or terms of the input

	input int  // 1 + its index in the plan; 0 for stored columns
	count int  // the accumulator that counts the values it has seen
	word  int  // of a value with three
	wide  bool // a minimum or maximum of three words
}

// words returns the accumulator's size in a group's row.
func (x *accumulator) words() int {
	switch {
	case x.wide || x.op == accEarliest || x.op == accLatest:
		return 3
	case x.op == accFirst || x.op == accLast:
		return 2
	}
	return 1
}

type accumulatorOp uint8

const (
	accCount accumulatorOp = iota
	accSum
	accDot   // of a and b
	accMin   // as an order number
	accMax   // as an order number
	accFirst // bits, then the number of the run of records they come from
	accLast
	accEarliest // bits, then the order number of their record's time, then its number
	accLatest
)

// A plan is a query bound to a schema. It is read by all workers.
type plan struct {
	s            *schema.Schema
	where        *tree
	by           []column   // the fields to group by; an ID has the kind that its values need
	keys         []column   // the same with the words of each ID
	cut          *intervals // nil: none
	accumulators []accumulator
	aggs         []boundAgg
	init         []exact.Int // what accumulators begin with
	steps        []step
	direct       directPlan
	cols         []int  // that are read besides the condition's
	mid          [2]int // the fields of midColumn
	midNulls     [2]*int64
	limit        int // groups

	binder     binder
	present    []string // as in Query; aggregates of these need not look for nulls
	inputs     []input
	having     *groupTest // may be nil
	formulas   int        // operations per group
	join       *joinPlan  // may be nil
	spread     bool       // first and last go by time
	general    bool       // all records go through hashAggregation
	uncounted  bool       // the first accumulator only says that the group has records
	width      int        // words of a key
	offsets    []int      // of the accumulators in a group's row
	initialRow []uint64
	mem        *Budget

	division division // of a join
	hasHomes bool     // a group must not have records in two snapshots: see errSpread
	// replay, if not nil, runs a further pass on the records of one shard.
	replay func(pass *plan) error

	keeper *valueKeeper // may be nil
	// watchesKeys makes a division by parts end with errManyKeys if its tables grow large.
	watchesKeys bool

	// In a further pass, visit gets the records with their groups in known.
	visit  visitor
	known  *groups
	stride int // of a pass that takes a sample; else 0
	// In the first pass of runRanked, ranking gets the records, and there are no groups.
	ranking *ranking
}

// oneValue are the accumulators of functions that return a value of their field.
var oneValue = map[fn]accumulatorOp{
	fnMin: accMin, fnMax: accMax, fnFirst: accFirst, fnLast: accLast,
	fnEarliest: accEarliest, fnLatest: accLatest,
}

// moreDigits is how many decimals a quotient is printed with beyond its field's.
const moreDigits = 4

// bindAggs adds what aggs and having need to the plan. Aggregates inside formulas follow aggs.
func (p *plan) bindAggs(aggs []Agg, having Pred) (err error) {
	p.aggs = make([]boundAgg, len(aggs))
	p.accumulators = make([]accumulator, 1, 1+2*len(aggs)) // the first is accCount
	for i, a := range aggs {
		b, err := p.bindAgg(a)
		if err != nil {
			return err
		}
		p.aggs[i] = b
	}
	if having.n != nil {
		p.having, err = p.bindGroupTest(having.n, false)
	}
	return err
}

// complete chooses how the bound accumulators are filled.
func (p *plan) complete() {
	p.width = len(p.keys) + int(bit(p.cut != nil))
	p.general = len(p.inputs) > 0 || p.join != nil
	p.planInit()
	if p.uncounted = p.width > 0 && !slices.ContainsFunc(p.aggs, boundAgg.needsCount); p.uncounted {
		p.initialRow[0] = 1
	}
	if !p.general && len(p.keys) > 0 {
		p.planDirect()
	} else if !p.general {
		p.planSteps()
	}
	p.cols = p.columns()
}

// planInit sets what accumulators begin with.
func (p *plan) planInit() {
	n := len(p.accumulators)
	p.init, p.offsets, p.initialRow = make([]exact.Int, n), make([]int, n), make([]uint64, 0, 3*n)
	for i, x := range p.accumulators {
		switch x.op {
		case accMin:
			p.init[i] = exact.Int{^uint64(0), ^uint64(0), 1<<63 - 1}
		case accMax:
			p.init[i] = exact.Int{0, 0, 1 << 63}
		case accFirst:
			p.init[i] = exact.Int{0, ^uint64(0)}
		case accEarliest:
			p.init[i] = exact.Int{0, ^uint64(0), ^uint64(0)}
		}
		p.offsets[i] = p.width + len(p.initialRow)
		p.initialRow = append(p.initialRow, p.init[i][:x.words()]...)
	}
}

// midOf makes the mean of a price and another field the plan's mid column.
func (p *plan) midOf(price column, other string) (column, error) {
	c, err := lookup(p.s, other, 0)
	if err != nil {
		return c, err
	}
	if price.id < 0 || c.id < 0 || price.scale != c.scale {
		return c, syntax.BadAt(0, "the mean of %s and %s needs two fields with the same decimals", price.name, c.name)
	}
	p.mid = [2]int{price.id, c.id}
	for i, name := range []string{price.name, c.name} {
		if null, ok := p.binder.nulls[name]; ok {
			p.midNulls[i] = &null
		}
	}
	return column{id: midColumn(p.s), name: "mid", kind: schema.I64, scale: c.scale}, nil
}

// accumulator returns the place of x among the accumulators, adding it if it is new.
func (p *plan) accumulator(x accumulator) int {
	for i, y := range p.accumulators {
		if x == y {
			return i
		}
	}
	if x.input > 0 {
		in := &p.inputs[x.input-1]
		in.accumulators = append(in.accumulators, len(p.accumulators))
	}
	p.accumulators = append(p.accumulators, x)
	return len(p.accumulators) - 1
}

// before compares the times, and then the numbers, of two values.
func before(a, b *exact.Int) bool { return a[1] < b[1] || a[1] == b[1] && a[2] < b[2] }

// A step is what is done with a block that needs no grouping. It fills up to two
// accumulators in one pass; -1 is none.
type step struct {
	op   stepOp
	a, b int
	x, y int // accumulators: min and max, dot and sum
}

type stepOp uint8

const (
	stepSum    stepOp = iota // x: the sum of a
	stepDotSum               // x: the sum of a*b, y: of b
	stepMinMax               // x: the smallest of a, y: the largest
	stepFirst
	stepLast
	stepEarliest
	stepLatest
)

func (p *plan) planSteps() {
	done := make([]bool, len(p.accumulators))
	find := func(op accumulatorOp, a int) int {
		for i, x := range p.accumulators {
			if !done[i] && x.op == op && x.a == a {
				done[i] = true
				return i
			}
		}
		return -1
	}
	for i, x := range p.accumulators {
		if x.op == accDot {
			done[i] = true
			p.steps = append(p.steps, step{op: stepDotSum, a: x.a, b: x.b, x: i, y: find(accSum, x.b)})
		}
	}
	for i, x := range p.accumulators {
		if done[i] {
			continue
		}
		switch x.op {
		case accSum:
			p.steps = append(p.steps, step{op: stepSum, a: x.a, x: i, y: -1})
		case accMin, accMax:
			p.steps = append(p.steps, step{op: stepMinMax, a: x.a, x: find(accMin, x.a), y: find(accMax, x.a)})
		case accFirst:
			p.steps = append(p.steps, step{op: stepFirst, a: x.a, x: i, y: -1})
		case accLast:
			p.steps = append(p.steps, step{op: stepLast, a: x.a, x: i, y: -1})
		case accEarliest:
			p.steps = append(p.steps, step{op: stepEarliest, a: x.a, x: i, y: -1})
		case accLatest:
			p.steps = append(p.steps, step{op: stepLatest, a: x.a, x: i, y: -1})
		}
	}
}

// groupColumns returns the columns that determine a record's group and its match.
func (p *plan) groupColumns() []int {
	cols := make([]int, 0, p.width+2*len(p.accumulators))
	for _, k := range p.keys {
		cols = addColumn(cols, k.id)
	}
	if p.cut != nil || p.join != nil {
		cols = addColumn(cols, colTime)
	}
	for i := 0; p.join != nil && i < len(p.join.keys); i++ {
		cols = addColumn(cols, p.join.keys[i].left)
	}
	return cols
}

// columns returns what has to be read besides the condition's columns.
func (p *plan) columns() []int {
	cols := p.groupColumns()
	for _, x := range p.accumulators {
		if x.op == accEarliest || x.op == accLatest {
			cols = addColumn(cols, colTime)
		}
		if x.input == 0 && x.op != accCount {
			cols = addColumn(cols, x.a)
		}
		if x.input == 0 && x.op == accDot {
			cols = addColumn(cols, x.b)
		}
	}
	for _, in := range p.inputs {
		cols = in.terms[1].columns(in.terms[0].columns(cols))
	}
	if slices.Contains(cols, midColumn(p.s)) {
		cols = addColumn(addColumn(cols, p.mid[0]), p.mid[1])
	}
	return cols
}
