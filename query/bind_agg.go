package query

import (
	"cmp"
	"slices"
	"strconv"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
)

// An input is one or two terms that accumulators read. Records where either is null are skipped.
type input struct {
	terms        [2]*term
	accumulators []int
}

// A boundAgg is an aggregate and the accumulators that it is computed from.
type boundAgg struct {
	Agg
	precision
	col     Column
	count   int       // the accumulator that counts its values
	from    [3]int    // its other accumulators
	signed  bool      // of a value in one word
	wide    bool      // the value has three words
	divisor exact.Int // a constant that the value is divided by; 0 for none

	argument *term // what a record adds to it, before divisor

	formula *formula
	term    *term    // of an aggregate that needs further passes
	level   rational // of a quantile
	values  []Value  // the result of those passes, by group

	words []*term // of an ID whose different values are counted
	id    []int   // the accumulators of the words, if the value is an ID
}

// An operand is a bound argument: term / divisor, in steps of 10^-scale.
type operand struct {
	term       *term
	divisor    *term  // a constant, or nil
	field      column // if the operand is just that
	joinedTime bool   // it is just a time of the joined stream, which term has in this stream's unit
	precision
}

func (p *plan) operand(a *Agg, name string, e *expr, pos int) (operand, error) {
	joinedTime := false
	if e == nil {
		f, err := p.binder.scope.field(name, pos)
		if err != nil {
			return operand{}, err
		}
		if f.kind.IsID() {
			return operand{}, notNumber(name, f.kind, pos)
		}
		joinedTime = f.joined && f.unit != 0
		if !p.binder.otherUnit(f) {
			t := p.binder.fieldTerm(f, name)
			if slices.Contains(p.present, name) {
				t.null, t.nullable = nil, false
			}
			return operand{t, nil, f.column, joinedTime, exactly(f.scale)}, nil
		}
		e = fieldExpr(name, pos)
	}
	x, err := p.binder.amount(e)
	if err != nil {
		return operand{}, err
	}
	o := operand{joinedTime: joinedTime, precision: x.precision}
	o.term, o.divisor = x.inSteps(o.scale)
	for a.fn == fnStddev && o.divisor != nil && o.scale < o.digits { // its root is rounded, so divide first
		o.scale++
		o.term, o.divisor = x.inSteps(o.scale)
	}
	if o.divisor != nil && (x.den != nil || a.fn == fnStddev || !o.divisor.narrow()) {
		return o, syntax.BadAt(pos, "%s of this quotient cannot be exact: divide aggregates instead, "+
			"or write round(%s, 8)", fnNames[a.fn], name)
	}
	return o, o.term.check(pos)
}

func (p *plan) operands(a *Agg) (x, y operand, err error) {
	x, err = p.operand(a, a.a, a.x, a.posA)
	if err == nil && a.mid != "" {
		var sum column
		if sum, err = p.midOf(x.field, a.mid); err == nil {
			x = operand{columnTerm(sum), constantTerm(exact.Int{2}), column{}, false, precision{x.scale, x.scale + 1}}
		}
	}
	if err == nil && a.fn.fields() == 2 {
		y, err = p.operand(a, a.b, a.y, a.posB)
	}
	return x, y, err
}

// source returns an accumulator that reads x and y, which may be nil. Its op is not set.
func (p *plan) source(x, y *term) accumulator {
	if x.stored() && (y == nil || y.stored()) {
		return accumulator{a: x.col, b: cmp.Or(y, x).col}
	}
	at := slices.IndexFunc(p.inputs, func(in input) bool { return in.terms[0].equal(x) && in.terms[1].equal(y) })
	if at < 0 {
		at, p.inputs = len(p.inputs), append(p.inputs, input{terms: [2]*term{x, y}})
	}
	s := accumulator{input: at + 1, b: int(bit(y != nil))}
	if x.nullable || y != nil && y.nullable {
		s.count = p.accumulator(accumulator{op: accCount, input: s.input})
	}
	return s
}

// as returns s with an operation on one of its operands.
func (s accumulator) as(op accumulatorOp, operand int) accumulator {
	if s.op, s.a = op, operand; op != accDot {
		s.b = 0
	}
	return s
}

func (p *plan) bindAgg(a Agg) (b boundAgg, err error) {
	b = boundAgg{Agg: a, col: Column{Name: a.String()}}
	if p.spread && a.fn == fnFirst {
		b.fn = fnEarliest
	} else if p.spread && a.fn == fnLast {
		b.fn = fnLatest
	}
	f, isID := p.binder.scope.id(a.a)
	switch {
	case a.fn == fnFormula:
		if b.formula, err = p.bindFormula(a.x); err == nil {
			b.precision = b.formula.precision
		}
	case isID:
		err = p.bindIDAgg(&b, f)
	case a.fn != fnCount || a.a != "":
		var x, y operand
		if x, y, err = p.operands(&a); err == nil {
			err = p.bindFunction(&b, x, y)
		}
	}
	b.col.Scale = b.digits
	return b, err
}

// bindFunction adds the accumulators of an aggregate with arguments.
func (p *plan) bindFunction(b *boundAgg, x, y operand) (err error) {
	b.argument = product(x.term, y.term)
	total := accSum
	adds := b.fn == fnSum || b.fn == fnAvg
	if adds {
		x.term = x.term.factored()
	}
	if adds && x.term.op == '*' {
		total, x.term, y.term = accDot, x.term.a, x.term.b
	}
	s := p.source(x.term, y.term)
	b.count, b.precision = s.count, x.precision
	b.signed, b.wide = s.input > 0 || x.term.kind.Signed(), s.input > 0 && !x.term.narrow()
	switch b.fn {
	case fnCount:
	case fnSum, fnAvg:
		b.from[0] = p.accumulator(s.as(total, s.a))
	case fnVWAP, fnStddev:
		b.from[0], b.from[1] = p.accumulator(s.as(accDot, s.a)), p.accumulator(s.as(accSum, s.b))
	case fnNotional:
		b.from[0], x.divisor = p.accumulator(s.as(accDot, s.a)), product(x.divisor, y.divisor)
		b.precision, err = precisionOf(&expr{op: '*', tok: syntax.Token{Pos: b.pos}}, x.precision, y.precision)
	case fnDistinct, fnMedian, fnQuantile, fnTWAP:
		s.wide, b.term = b.wide, x.term
		b.from[0], b.from[1] = p.accumulator(s.as(accMin, s.a)), p.accumulator(s.as(accMax, s.a))
		b.level, err = b.quantileLevel()
	default:
		b.col.Kind, b.col.Time = x.field.kind, x.field.id == colTime || x.joinedTime
		s.wide = b.wide && (b.fn == fnMin || b.fn == fnMax)
		for ; s.word == 0 || b.wide && !s.wide && s.word < len(b.from); s.word++ {
			b.from[s.word] = p.accumulator(s.as(oneValue[b.fn], s.a))
		}
	}
	switch b.fn {
	case fnCount, fnDistinct:
		b.precision, x.divisor = precision{}, nil
	case fnAvg, fnVWAP, fnStddev, fnMedian, fnQuantile, fnTWAP:
		b.precision = b.averaged()
	}
	if x.divisor != nil {
		b.divisor = x.divisor.k
	}
	if b.fn == fnVWAP && x.divisor != nil && y.term.max*x.divisor.max > addendMax {
		return syntax.BadAt(b.pos, "this could need more than 191 bits: divide the result instead")
	}
	return err
}

// levelDecimals limits the decimals of a quantile's level.
const levelDecimals = 9

func (a *Agg) quantileLevel() (rational, error) {
	if a.fn != fnQuantile {
		return rational{exact.Int{1}, exact.Int{2}}, nil
	}
	v, err := ParseValue(a.b)
	if err != nil || !v.set || v.scale > levelDecimals || v.num.Sign() < 0 ||
		v.num.Cmp(exact.PowersOfTen[v.scale]) > 0 {
		return rational{}, syntax.BadAt(a.posB,
			"the level of a quantile is from 0 to 1 with at most %d decimals, not %s",
			levelDecimals, strconv.Quote(a.b))
	}
	return rational{v.num, exact.PowersOfTen[v.scale]}, nil
}

func (a boundAgg) needsCount() bool {
	return a.count == 0 && (a.fn == fnCount || a.fn == fnAvg || a.fn == fnStddev || a.term != nil)
}

// value returns the aggregate of a group. It is not for formulas.
func (a *boundAgg) value(g *groups, id uint32) (v Value) {
	count := exact.Int{g.words(id, a.count)[0]}
	switch {
	case a.fn == fnCount:
		return intValue(count, 0)
	case a.term != nil:
		v = a.values[id]
	case a.fn == fnSum || a.fn == fnNotional:
		v = intValue(g.total(id, a.from[0]), a.scale)
	case a.fn == fnAvg:
		v = quotient(g.total(id, a.from[0]), count, a.scale, a.digits)
	case a.fn == fnVWAP:
		v = quotient(g.total(id, a.from[0]), g.total(id, a.from[1]), a.scale, a.digits)
	case a.fn == fnStddev:
		v = deviation(count, g.total(id, a.from[1]), g.total(id, a.from[0]), a.scale, a.digits)
	case count[0] == 0 || a.id != nil:
		return Value{scale: a.scale, digits: a.digits}
	case a.fn == fnMin || a.fn == fnMax:
		v = intValue(a.extreme(g, id, 0), a.scale)
	case a.wide:
		v = intValue(exact.Int{g.words(id, a.from[0])[0], g.words(id, a.from[1])[0], g.words(id, a.from[2])[0]},
			a.scale)
	default:
		v = intValue(exact.FromBits(g.words(id, a.from[0])[0], a.signed), a.scale)
	}
	if v.set && (v.digits < a.digits || a.divisor[0]|a.divisor[1] != 0) {
		v.den, v.digits = cmp.Or(v.den, exact.Int{1}).Times(cmp.Or(a.divisor, exact.Int{1})), a.digits
	}
	return v
}

// extreme returns the value of a.from[i], which is a minimum or a maximum.
func (a *boundAgg) extreme(g *groups, id uint32, i int) exact.Int {
	w := g.words(id, a.from[i])
	if a.wide {
		return exact.Int(w)
	}
	return exact.FromBits(order(w[0], a.signed), a.signed)
}
