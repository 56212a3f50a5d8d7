package query

import (
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
)

// A modelValue is an expression's text and its meaning for a T: a record or a group. nil is null.
type modelValue[T any] struct {
	text string
	of   func(T) *big.Rat
}

// A modelTest is a condition in SQL's logic: -1 is false, 0 unknown and 1 true.
type modelTest[T any] struct {
	text string
	of   func(T) int
}

type modeller[T any] struct {
	*rand.Rand
	leaf func() modelValue[T]
}

func pickOne[T any](r *rand.Rand, items ...T) T { return items[r.IntN(len(items))] }

func ratOf(text string) *big.Rat {
	x, _ := new(big.Rat).SetString(text)
	return x
}

// modelField reads a field of allKinds. In field a, 1 is null if withNull is set.
func modelField(name string, withNull bool) modelValue[[]byte] {
	c, _ := lookup(allKinds, name, 0)
	return modelValue[[]byte]{name, func(rec []byte) *big.Rat {
		if x := naiveValue(allKinds, rec, name); !withNull || name != "a" || x.Int64() != 1 {
			return new(big.Rat).SetFrac(x, pow10(c.scale))
		}
		return nil
	}}
}

func modelOperation(format string, x, y *big.Rat) *big.Rat {
	if x == nil || y == nil || y.Sign() == 0 && strings.ContainsAny(format, "/%") {
		return nil
	}
	z := new(big.Rat)
	switch format {
	case "(X + Y)":
		return z.Add(x, y)
	case "(X-Y)":
		return z.Sub(x, y)
	case "(X * Y)":
		return z.Mul(x, y)
	case "(X / Y)":
		return z.Quo(x, y)
	case "round(X / Y, 1)":
		return ratOf(roundHalfEven(z.Quo(x, y), 1))
	case "(- X + abs(Y) * 2)":
		return z.Sub(z.Add(z.Abs(y), z), x)
	case "(X % Y)":
		z.Quo(x, y)
		return z.Sub(x, z.Mul(z.SetInt(new(big.Int).Quo(z.Num(), z.Denom())), y))
	}
	a, b := ratOf(roundHalfEven(x, 0)).Num(), ratOf(roundHalfEven(y, 0)).Num()
	return z.SetInt(a.Or(a.And(a, b), big.NewInt(16)))
}

func (m modeller[T]) valueOrNumber(depth int) modelValue[T] {
	if m.IntN(3) > 0 {
		return m.value(depth)
	}
	text := pickOne(m.Rand, "0", "1", "2", "-3", "0.25", "0.02", "9223372036854775807", "-9223372036854775809")
	return modelValue[T]{text, func(T) *big.Rat { return ratOf(text) }}
}

func (m modeller[T]) value(depth int) modelValue[T] {
	if depth == 0 || m.IntN(4) == 0 {
		return m.leaf()
	}
	x, y := m.value(depth-1), m.valueOrNumber(depth-1)
	if m.IntN(8) == 0 {
		c := m.test(depth - 1)
		return modelValue[T]{fmt.Sprintf("if(%s, %s, %s)", c.text, x.text, y.text), func(at T) *big.Rat {
			if c.of(at) > 0 {
				return x.of(at)
			}
			return y.of(at)
		}}
	}
	format := pickOne(m.Rand, "(X + Y)", "(X-Y)", "(X * Y)", "(X / Y)", "round(X / Y, 1)", "(X % Y)",
		"(- X + abs(Y) * 2)", "(0x10 | round(X) & round(Y))")
	return modelValue[T]{strings.NewReplacer("X", x.text, "Y", y.text).Replace(format),
		func(at T) *big.Rat { return modelOperation(format, x.of(at), y.of(at)) }}
}

func (m modeller[T]) test(depth int) modelTest[T] {
	if depth > 0 && m.IntN(3) == 0 {
		a, b := m.test(depth-1), m.test(depth-1)
		return pickOne(m.Rand,
			modelTest[T]{"!(" + a.text + " && " + b.text + ")", func(at T) int { return -min(a.of(at), b.of(at)) }},
			modelTest[T]{"(" + a.text + " or " + b.text + ")", func(at T) int { return max(a.of(at), b.of(at)) }})
	}
	x, y, sign := m.value(depth), m.valueOrNumber(depth), pickOne(m.Rand, "<", "<=", "==", "<>", ">=", ">")
	return modelTest[T]{x.text + " + 0 " + sign + " " + y.text, func(at T) int {
		a, b := x.of(at), y.of(at)
		if a == nil || b == nil {
			return 0
		}
		return 2*int(bit(strings.Contains(sign, "<=>"[a.Cmp(b)+1:][:1]))) - 1
	}}
}

// A modelSample is a value with the time and the weight of its record.
type modelSample struct{ value, ts, weight *big.Rat }

var modelFunctions = []string{"count(X)", "sum(X)", "avg(X)", "vwap(X, e)", "notional(X, e)", "min(X)", "max(X)",
	"first(X)", "last(X)", "earliest(X)", "latest(X)", "distinct(X)", "median(X)", "quantile(X, 0.93)", "twap(X)"}

func modelAggregate(format string, x modelValue[[]byte]) modelValue[[][]byte] {
	ts, weight := modelField("ts", false), modelField("e", false)
	return modelValue[[][]byte]{strings.Replace(format, "X", x.text, 1), func(recs [][]byte) *big.Rat {
		var s []modelSample
		for _, rec := range recs {
			if v := x.of(rec); v != nil {
				s = append(s, modelSample{v, ts.of(rec), weight.of(rec)})
			}
		}
		return modelFunction(format[:strings.Index(format, "(")], s)
	}}
}

func modelFunction(name string, s []modelSample) *big.Rat {
	switch name {
	case "earliest", "latest", "twap":
		slices.SortStableFunc(s, func(a, b modelSample) int { return a.ts.Cmp(b.ts) })
	case "min", "max", "median", "quantile", "distinct":
		slices.SortFunc(s, func(a, b modelSample) int { return a.value.Cmp(b.value) })
	}
	sum, weights := new(big.Rat), new(big.Rat)
	for i, x := range s {
		switch distance := 100*i - map[string]int{"median": 50, "quantile": 93}[name]*(len(s)-1); name {
		case "vwap", "notional":
		case "twap":
			x.weight = new(big.Rat).Sub(s[min(i+1, len(s)-1)].ts, x.ts)
		case "median", "quantile":
			x.weight = big.NewRat(int64(max(0, 100-max(distance, -distance))), 1)
		default:
			x.weight = big.NewRat(int64(bit(name != "distinct" || i == 0 || s[i-1].value.Cmp(x.value) != 0)), 1)
		}
		sum.Add(sum, new(big.Rat).Mul(x.value, x.weight))
		weights.Add(weights, x.weight)
	}
	switch {
	case name == "count" || name == "distinct":
		return weights
	case name == "sum" || name == "notional":
		return sum
	case len(s) == 0:
		return nil
	case name == "min" || name == "first" || name == "earliest":
		return s[0].value
	case name == "max" || name == "last" || name == "latest" || name == "twap" && weights.Sign() == 0:
		return s[len(s)-1].value
	}
	return modelOperation("(X / Y)", sum, weights)
}
