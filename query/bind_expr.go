package query

import (
	"cmp"
	"math/big"
	"slices"
	"time"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
)

// A binder turns expressions into terms.
type binder struct {
	scope   Scope
	nulls   map[string]int64
	parsing bool     // the nulls are not known yet
	joined  []string // the fields of the joined stream that terms use
	work    int      // the operations of all comparisons

	meanings *roles.Resolver // nil unless the stream states some
}

// workMax limits binder.work.
const workMax = 100 * operandsMax

// An amount is the exact value of an expression for a record: num / den × factor.
type amount struct {
	num    *term
	den    *term    // nil for 1; above 0 unless num is null
	factor *big.Rat // above 0
	precision
}

func decimalAmount(t *term, scale uint8) amount {
	return amount{num: t, factor: new(big.Rat).SetFrac(one, pow10(scale)), precision: exactly(scale)}
}

// fieldTerm returns the stored values of a field.
func (b *binder) fieldTerm(f scopedField, name string) *term {
	t := columnTerm(f.column)
	null, ok := b.nulls[name]
	if !ok && f.joined {
		null, ok = b.scope.Join.Right.nulls[f.name]
	}
	if ok {
		t.null, t.nullable = new(null), true
	}
	if f.joined {
		if !slices.Contains(b.joined, f.name) {
			b.joined = append(b.joined, f.name)
		}
		t.op, t.col, t.nullable = xJoined, slices.Index(b.joined, f.name), true
	}
	return t
}

// otherUnit reports whether f is a time of the joined stream that has to be converted.
func (b *binder) otherUnit(f scopedField) bool {
	return f.unit != 0 && f.unit != b.scope.Schema.Unit()
}

func (b *binder) field(t syntax.Token) (amount, error) {
	f, err := b.scope.field(t.Text, t.Pos)
	if err != nil {
		return amount{}, err
	}
	if f.kind.IsID() {
		return amount{}, notNumber(t.Text, f.kind, t.Pos)
	}
	x := decimalAmount(b.fieldTerm(f, t.Text), f.scale)
	if b.otherUnit(f) {
		tick := durationValue(time.Second/time.Duration(f.unit.PerSecond()), b.scope.Schema.Unit())
		x.factor, x.precision = x.factor.Mul(x.factor, tick.Rat()), exactly(f.scale+tick.scale)
	}
	return x, nil
}

func (b *binder) amount(e *expr) (amount, error) {
	switch {
	case e == nil:
		return amount{}, nil
	case e.op == xField:
		return b.field(e.tok)
	}
	x, errA := b.amount(e.a)
	y, errB := b.amount(e.b)
	p, err := precisionOf(e, x.precision, y.precision)
	if err = cmp.Or(errA, errB, err); err != nil {
		return x, err
	}
	switch e.op {
	case xNumber:
		x = decimalAmount(constantTerm(e.value.num), p.scale)
	case xNegate, xAbs, xRecode:
		x.num = newTerm(e.op, x.num, nil)
		x.num.codes = e.codes
	case xRound:
		x = x.rounded(e.digits)
	case '*':
		x = amount{num: product(x.num, y.num), den: product(x.den, y.den), factor: x.factor.Mul(x.factor, y.factor)}
	case '/':
		x = x.dividedBy(y)
	case '&', '|':
		x = decimalAmount(newTerm(e.op, x.rounded(0).num, y.rounded(0).num), 0)
	case xIf:
		x, err = b.choice(e.cond, x, y)
	default:
		left, right, common := align(x, y)
		x = common
		x.num = newTerm(e.op, left, right)
	}
	x.precision = p
	return x, cmp.Or(err, x.num.check(e.tok.Pos), x.den.check(e.tok.Pos))
}

// align returns the numerators of two amounts over a common denominator and factor.
func align(x, y amount) (left, right *term, common amount) {
	ratio := new(big.Rat).Quo(x.factor, y.factor)
	common.den, common.factor = product(x.den, y.den), new(big.Rat).SetInt(ratio.Denom())
	common.factor.Quo(y.factor, common.factor)
	return product(x.num.scaledBy(ratio.Num()), y.den), product(y.num.scaledBy(ratio.Denom()), x.den), common
}

func (x amount) dividedBy(y amount) amount {
	x.num, x.factor = product(x.num, y.den), x.factor.Quo(x.factor, y.factor)
	if y.num.op != xNumber || y.num.k.Sign() == 0 {
		x.num, x.den = product(x.num, newTerm(xSign, y.num, nil)), product(x.den, newTerm(xAbs, y.num, nil))
		return x
	}
	if y.num.k.Sign() < 0 {
		x.num = newTerm(xNegate, x.num, nil)
	}
	x.factor.Quo(x.factor, new(big.Rat).SetInt(y.num.k.Absolute().Big()))
	return x
}

// inSteps returns x in steps of 10^-scale, as num / den. A nil den is 1.
func (x amount) inSteps(scale uint8) (num, den *term) {
	r := new(big.Rat).SetInt(pow10(scale))
	r.Mul(r, x.factor)
	return x.num.scaledBy(r.Num()), x.den.scaledBy(r.Denom())
}

func (x amount) rounded(scale uint8) amount {
	num, den := x.inSteps(scale)
	if den != nil {
		num = newTerm(xRound, num, den)
	}
	return decimalAmount(num, scale)
}

// choice binds if. Denominators are chosen too, so that a zero in the other branch has no effect.
func (b *binder) choice(n *node, x, y amount) (amount, error) {
	before := b.work
	cond, err := n.bind(b, false)
	pick := func(yes, no *term) *term {
		t := newTerm(xIf, cmp.Or(yes, constantTerm(exact.Int{1})), cmp.Or(no, constantTerm(exact.Int{1})))
		t.cond, t.size = cond, t.size+b.work-before
		return t
	}
	yes, no, out := align(amount{num: x.num, factor: x.factor}, amount{num: y.num, factor: y.factor})
	if out.num = pick(yes, no); x.den != nil || y.den != nil {
		out.den = pick(x.den, y.den)
	}
	return out, err
}

// A test compares a term with a constant.
type test struct {
	term  *term
	k     exact.Int
	holds [3]bool // below, at and above k
	null  bool    // the result for null
}

// comparison binds a node that has expressions. Neither it nor its opposite holds for null.
func (b *binder) comparison(n *node, opposite bool) (*tree, error) {
	x, errA := b.amount(n.left)
	y, errB := b.amount(n.right)
	if err := cmp.Or(errA, errB); err != nil {
		return nil, err
	}
	if n.op == opNull && !x.num.nullable && !b.parsing {
		return nil, n.neverNull()
	}
	t := &test{term: x.num, null: n.op == opNull && !opposite}
	for i := range t.holds {
		t.holds[i] = n.op.holds(i-1) != opposite
	}
	if n.op != opNull {
		left, right, _ := align(x, y)
		if t.term, t.k = left, right.k; right.op != xNumber || right.max > wideMax {
			t.term = newTerm('-', left, right)
		}
	}
	b.work += t.term.size
	if err := b.checkWork(n.pos); err != nil {
		return nil, err
	}
	return &tree{op: opTest, test: t}, t.term.check(n.pos)
}

func (b *binder) checkWork(pos int) error {
	if b.work > workMax {
		return syntax.BadAt(pos, "the conditions need more than %d operations per record", workMax)
	}
	return nil
}

func (n *node) neverNull() error {
	return syntax.BadAt(n.pos, "%s is never null here: compare it with the stored value", n.left.format(0))
}
