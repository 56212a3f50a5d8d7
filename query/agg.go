package query

import "strconv"

// An Agg is one number that a query makes of many records. The zero Agg counts.
type Agg struct {
	fn   fn
	a, b string // fields
	mid  string // a second price: a is the mean of both
	name string // set by As
	pos  int    // in the text it was parsed from
	posA int
	posB int
	x, y *expr // if a or b is the text of an expression
}

type fn uint8

const (
	fnCount fn = iota
	fnSum
	fnMin
	fnMax
	fnFirst
	fnLast
	fnAvg
	fnVWAP
	fnNotional
	fnEarliest
	fnLatest
	fnStddev
	fnDistinct
	fnMedian
	fnQuantile // b is the level
	fnTWAP
	fnFormula // x is arithmetic on aggregates
)

var fnNames = [...]string{
	"count", "sum", "min", "max", "first", "last", "avg", "vwap", "notional",
	"earliest", "latest", "stddev", "distinct", "median", "quantile", "twap",
}

// fields returns how many fields the function takes.
func (f fn) fields() int {
	switch f {
	case fnCount:
		return 0
	case fnVWAP, fnNotional:
		return 2
	}
	return 1
}

// Count counts the records.
func Count() Agg { return Agg{} }

// Sum adds up a field, exactly. The sum of nothing is 0.
func Sum(field string) Agg { return Agg{fn: fnSum, a: field} }

// Min finds the smallest value of a field; null if there are no records.
func Min(field string) Agg { return Agg{fn: fnMin, a: field} }

// Max finds the largest value of a field; null if there are no records.
func Max(field string) Agg { return Agg{fn: fnMax, a: field} }

// First takes a field of the record with the lowest number; null if there is none.
func First(field string) Agg { return Agg{fn: fnFirst, a: field} }

// Last takes a field of the record with the highest number; null if there is none.
func Last(field string) Agg { return Agg{fn: fnLast, a: field} }

// Earliest takes a field of the record with the smallest ts, the first of several by
// number; null if there is none.
func Earliest(field string) Agg { return Agg{fn: fnEarliest, a: field} }

// Latest takes a field of the record with the largest ts, the last of several by
// number; null if there is none.
func Latest(field string) Agg { return Agg{fn: fnLatest, a: field} }

// Stddev is the standard deviation of a sample: the root of the squares' sum over
// n − 1, as SQL's stddev. It is rounded once, and null for less than two records.
func Stddev(field string) Agg { return Agg{fn: fnStddev, a: field} }

// Distinct counts the different values of a field, exactly.
func Distinct(field string) Agg { return Agg{fn: fnDistinct, a: field} }

// Median is Quantile at 0.5.
func Median(field string) Agg { return Agg{fn: fnMedian, a: field} }

// Quantile is the exact quantile of a field, interpolated linearly as in SQL's percentile_cont.
// The level is from 0 to 1, with at most 9 decimals.
func Quantile(field string, level float64) Agg {
	return Agg{fn: fnQuantile, a: field, b: strconv.FormatFloat(level, 'f', -1, 64)}
}

// TWAP weights each value with the time until the group's next one, in the order of ts. If all
// records have one time, it is the last value.
func TWAP(field string) Agg { return Agg{fn: fnTWAP, a: field} }

// Avg divides the sum of a field by the count: exactly, rounded when printed.
func Avg(field string) Agg { return Agg{fn: fnAvg, a: field} }

// VWAP is the average price weighted with the quantity: the sum of their products
// divided by the sum of the quantities. It is exact, rounded when printed, and
// null if the quantities add up to 0.
func VWAP(price, quantity string) Agg { return Agg{fn: fnVWAP, a: price, b: quantity} }

// Notional adds up the products of price and quantity, exactly. Its scale is the
// sum of theirs.
func Notional(price, quantity string) Agg { return Agg{fn: fnNotional, a: price, b: quantity} }

// As names the result's column; else it is what String returns.
func (a Agg) As(name string) Agg {
	a.name = name
	return a
}

// String returns the column's name: "vwap(px,qty)", or what As said.
func (a Agg) String() string {
	if a.name != "" {
		return a.name
	}
	switch {
	case a.fn == fnFormula:
		return a.a
	case a.fn == fnCount && a.a == "":
		return "count"
	case a.fn.fields() == 2 || a.fn == fnQuantile:
		return fnNames[a.fn] + "(" + a.a + "," + a.b + ")"
	}
	return fnNames[a.fn] + "(" + a.a + ")"
}

// Counts reports whether the aggregate is a number of records.
func (a Agg) Counts() bool { return a.fn == fnCount }

// Factors returns the fields whose value, sum or sum of products the aggregate is. It returns
// nothing for counts, averages and arithmetic.
func (a Agg) Factors() []string {
	switch {
	case a.x != nil || a.y != nil:
	case a.fn == fnNotional:
		return []string{a.a, a.b}
	case a.fn == fnSum || oneValue[a.fn] != 0:
		return []string{a.a}
	}
	return nil
}
