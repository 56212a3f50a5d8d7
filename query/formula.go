package query

import (
	"fmt"
	"math/big"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/syntax"
)

// ErrOverflow means that an exact result has too many digits. It wraps ErrInvalid.
var ErrOverflow = fmt.Errorf("%w: the exact value has too many digits", ErrInvalid)

// A rational is num / den. den is above 0, or 0 for null. Both have at most exact.BitsMax bits.
type rational struct{ num, den exact.Int }

func (r *rational) isNull() bool { return r.den[0]|r.den[1]|r.den[2] == 0 }

func (r *rational) big() *big.Rat { return new(big.Rat).SetFrac(r.num.Big(), r.den.Big()) }

func (r *rational) compare(o *rational) int {
	switch {
	case r.den == o.den:
		return r.num.Cmp(o.num)
	case exact.ProductFits(&r.num, &o.den) && exact.ProductFits(&o.num, &r.den):
		return r.num.Times(o.den).Cmp(o.num.Times(r.den))
	}
	return r.big().Cmp(o.big())
}

// A formula is an expression or a condition that is bound to the groups of a query.
type formula struct {
	op   operator
	a, b *formula
	k    rational // of xNumber
	// index is the aggregate of xAggregate, or the key of xField.
	index int
	null  *int64 // the value of that key that means null
	codes translation
	cond  *groupTest
	precision
}

// A groupTest is a bound GroupFilter without negations.
type groupTest struct {
	op          op
	opposite    bool
	left, right *formula
	kids        []*groupTest
}

func (p *plan) bindFormula(e *expr) (f *formula, err error) {
	if e == nil {
		return &formula{op: xNumber, k: rational{den: exact.Int{1}}}, nil
	}
	f = &formula{op: e.op, codes: e.codes}
	switch e.op {
	case xAggregate:
		a, err := p.bindAgg(*e.agg)
		if a.id != nil {
			return nil, notNumber(a.String(), a.col.Kind, e.tok.Pos)
		}
		p.aggs = append(p.aggs, a)
		f.index, f.precision = len(p.aggs)-1, a.precision
		p.refineRoot(f, a.scale+rootDigits)
		return f, err
	case xField:
		keys := p.keyColumns()
		if f.index = slices.IndexFunc(keys, func(c Column) bool { return c.Name == e.tok.Text }); f.index < 0 {
			return nil, syntax.BadAt(e.tok.Pos, "%s is neither grouped by nor inside an aggregate", e.tok.Text)
		}
		if kind := keys[f.index].Kind; kind.IsID() {
			return nil, notNumber(e.tok.Text, kind, e.tok.Pos)
		}
		f.precision = exactly(keys[f.index].Scale)
		if null, ok := p.binder.nulls[e.tok.Text]; ok {
			f.null = &null
		}
		return f, nil
	case xNumber:
		f.k = rational{e.value.num, exact.PowersOfTen[e.value.scale]}
	case xIf:
		f.cond, err = p.bindGroupTest(e.cond, false)
	}
	if err == nil {
		f.a, f.b, err = p.bindFormulas(e.a, e.b)
	}
	if err == nil {
		f.precision, err = precisionOf(e, f.a.precision, f.b.precision)
	}
	if err == nil && e.op == xRound {
		p.refineRoot(f.a, e.digits)
	}
	return f, err
}

// rootDigits is how many decimals more than its argument a standard deviation has as an operand.
// It cannot be exact, and further digits would make products overflow.
const rootDigits = 12

// refineRoot makes f have at least that many decimals, if it is a standard deviation.
func (p *plan) refineRoot(f *formula, digits uint8) {
	if f.op == xAggregate && p.aggs[f.index].fn == fnStddev {
		p.aggs[f.index].digits = max(p.aggs[f.index].digits, digits)
	}
}

func (p *plan) bindFormulas(x, y *expr) (a, b *formula, err error) {
	if p.formulas++; p.formulas > 10*operandsMax {
		return nil, nil, syntax.BadAt(0, "more than %d operations per group", 10*operandsMax)
	}
	if a, err = p.bindFormula(x); err == nil {
		b, err = p.bindFormula(y)
	}
	return a, b, err
}

func (p *plan) bindGroupTest(n *node, opposite bool) (t *groupTest, err error) {
	if n.op == opNot {
		return p.bindGroupTest(n.kids[0], !opposite)
	}
	t = &groupTest{op: n.op, opposite: opposite, kids: make([]*groupTest, len(n.kids))}
	if n.left != nil {
		t.left, t.right, err = p.bindFormulas(n.left, n.right)
	}
	switch {
	case err != nil || n.left == nil || n.left.op != xField:
	case n.op == opNull && t.left.null == nil:
		err = n.neverNull()
	case (n.op == opEq || n.op == opNe) && p.isNullOf(t.left, t.right): // as in a condition on records
		t.left.null = nil
	}
	for i := 0; i < len(n.kids) && err == nil; i++ {
		t.kids[i], err = p.bindGroupTest(n.kids[i], opposite)
	}
	return t, err
}

// isNullOf reports whether a formula is the number that stands for null in a key.
func (p *plan) isNullOf(key, number *formula) bool {
	if key.null == nil || number.op != xNumber {
		return false
	}
	c := p.keyColumns()[key.index]
	null := rational{exact.FromBits(uint64(*key.null), c.Kind.Signed()), exact.PowersOfTen[c.Scale]}
	return null.compare(&number.k) == 0
}

// A calculation evaluates formulas for one group.
type calculation struct {
	r        *Result
	group    uint32
	overflow bool
}

func (c *calculation) holds(t *groupTest) bool {
	if t.left == nil {
		decisive := (t.op == opOr) != t.opposite
		return slices.ContainsFunc(t.kids, func(k *groupTest) bool { return c.holds(k) == decisive }) == decisive
	}
	a, b := c.eval(t.left), c.eval(t.right)
	if t.op == opNull {
		return a.isNull() != t.opposite
	}
	return !a.isNull() && !b.isNull() && t.op.holds(a.compare(&b)) != t.opposite
}

// aggregate returns the value of the plan's aggregate k.
func (c *calculation) aggregate(k int) Value {
	a := &c.r.p.aggs[k]
	if a.fn != fnFormula {
		return a.value(c.r.g, c.group)
	}
	x := c.shifted(c.eval(a.formula), a.scale)
	switch {
	case x.isNull():
		return Value{scale: a.scale, digits: a.digits}
	case a.digits == a.scale:
		return intValue(x.num.Rounded(x.den), a.scale)
	}
	return quotient(x.num, x.den, a.scale, a.digits)
}

func (c *calculation) shifted(x rational, decimals uint8) rational {
	return c.operate('*', x, rational{exact.PowersOfTen[decimals], exact.Int{1}})
}

func (c *calculation) exact(v Value) rational {
	switch {
	case !v.set:
		return rational{}
	case v.den == exact.Int{}:
		return rational{v.num, exact.PowersOfTen[v.scale]}
	}
	return c.operate('*', rational{v.num, v.den}, rational{exact.Int{1}, exact.PowersOfTen[v.scale]})
}

func (c *calculation) eval(f *formula) rational {
	switch f.op {
	case xNumber:
		return f.k
	case xAggregate:
		return c.exact(c.aggregate(f.index))
	case xField:
		if f.null != nil && int64(c.r.g.table.Key(c.group)[c.r.p.keyWord(f.index)]) == *f.null {
			return rational{}
		}
		return c.exact(c.r.key(c.group, f.index))
	case xIf:
		if c.holds(f.cond) {
			return c.eval(f.a)
		}
		return c.eval(f.b)
	}
	x := c.eval(f.a)
	switch f.op {
	case xRecode:
		x.num[0] = f.codes.of(x.num[0])
	case xNegate, xAbs:
		x.num, _ = f.op.apply(x.num, x.num)
	case xRound:
		if x = c.shifted(x, f.scale); !x.isNull() {
			x = rational{x.num.Rounded(x.den), exact.PowersOfTen[f.scale]}
		}
	default:
		x = c.operate(f.op, x, c.eval(f.b))
	}
	return x
}

func (c *calculation) operate(o operator, x, y rational) rational {
	if x.isNull() || y.isNull() || (o == '/' || o == '%') && y.num.Sign() == 0 {
		return rational{}
	}
	if o == '/' && x.den == y.den { // as for two sums with the same decimals
		if y.num.Sign() < 0 {
			return rational{x.num.Neg(), y.num.Neg()}
		}
		return rational{x.num, y.num}
	}
	if o == '/' {
		o, y = '*', rational{y.den.Times(exact.Of(int64(y.num.Sign()))), y.num.Absolute()}
	}
	switch {
	case !exact.ProductFits(&x.den, &y.den):
	case o == '*' && exact.ProductFits(&x.num, &y.num):
		return rational{x.num.Times(y.num), x.den.Times(y.den)}
	case o != '*' && exact.ProductFits(&x.num, &y.den) && exact.ProductFits(&y.num, &x.den):
		num, _ := o.apply(x.num.Times(y.den), y.num.Times(x.den))
		return rational{num, x.den.Times(y.den)}
	}
	return c.reduced(o, x.big(), y.big())
}

// reduced is operate for results that fit only in lowest terms, if at all.
func (c *calculation) reduced(o operator, x, y *big.Rat) rational {
	switch o {
	case '+':
		x.Add(x, y)
	case '-':
		x.Sub(x, y)
	case '*':
		x.Mul(x, y)
	default:
		c.overflow = true
	}
	if c.overflow = c.overflow || max(x.Num().BitLen(), x.Denom().BitLen()) > exact.BitsMax; c.overflow {
		return rational{}
	}
	return rational{exact.FromBig(x.Num()), exact.FromBig(x.Denom())}
}
