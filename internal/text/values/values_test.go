package values_test

import (
	"errors"
	"math/big"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

func rules(t testing.TB, o values.Options) values.Rules {
	t.Helper()
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "px", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	r, err := o.RulesIn(nil, s)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// check compares a result with want, which is the value or, after "!", a part of the error.
func check(t *testing.T, input, got string, err error, want string) {
	t.Helper()
	part, refused := strings.CutPrefix(want, "!")
	if refused != (err != nil) || refused && !strings.Contains(err.Error(), part) || !refused && got != want {
		t.Errorf("%s: got %s, %v; want %s", input, got, err, want)
	}
}

func TestNumbers(t *testing.T) {
	numbers := func(decimal, thousands string) values.Options {
		return values.Options{Decimal: decimal, Thousands: thousands, Currency: true}
	}
	for _, c := range []struct {
		field string
		o     values.Options
		want  map[string]string
	}{
		{"px:i64:2", values.Options{}, map[string]string{
			"1200.0": "120000", "+5": "500", ".5": "50", "5.": "500", "1e-02": "1", "-1.500": "-150", "1.5E3": "150000",
			"(12.50)": "-1250", "12.50-": "-1250", "\u22123": "-300", "-0": "0", "1.5e12": "150000000000000",
			"0.30000000000000004": "!--round", "$5": "!--currency", "1,5": "!--decimal ,", "1 000": "!--thousands",
			"--1": "!not a", "-1-": "!not a", "(-1)": "!not a", ".": "!not a", "1e": "!not a", "NaN": "!not a",
			"true": "!not a", "1e999": "!not a", "1e30": "!fit", "1.23457E+15": "!--round"}},
		{"px:i64:2", values.Options{Round: true}, map[string]string{
			"0.30000000000000004": "30", "9.999999": "1000", "0.125": "12", "0.135": "14", "-0.1251": "-13",
			"5.5e-17": "0", "1.23457E+15": "123457000000000000"}},
		{"px:i64:2", numbers(",", ""), map[string]string{
			"12,50": "1250", "1.000": "!--thousands .", "5.64": "!separator is", "12,50 €-": "-1250"}},
		{"px:i64:2", numbers(",", "."), map[string]string{"1.000": "100000", "1.234,5": "123450", "1.50": "!groups"}},
		{"px:i64:2", numbers("", ","), map[string]string{
			"($1,012.50)": "-101250", "$(1)": "-100", "-$1": "-100", "1,23,456": "12345600", "0,500": "!groups"}},
		{"trade:u64", values.Options{Round: true}, map[string]string{
			"18446744073709551615": "-1", "77.0": "77", "1e12": "1000000000000", "TRUE": "1", "false": "0", "-1": "!fit",
			"1.23457E+15": "!spreadsheet", "1.2E+11": "!spreadsheet", "1.2345678901234568e+18": "!spreadsheet",
			"9007199254740992.0": "!spreadsheet", "123456789012345.0": "123456789012345"}},
		{"side:u8", values.Options{}, map[string]string{
			"SELL": "1", "Buy": "0", "Sell Short": "1", "BUY_TO_COVER": "0", "2": "2",
			"long": "!one of", "true": "!one of"}},
		{"kind:u8", values.Options{}, map[string]string{"LIMIT": "1", "Post_Only": "11", "-": "!not a"}},
		{"sym:u32", values.Options{}, map[string]string{"700": "700", "0": "0", "0700": "!not a", "1e3": "!not a"}},
	} {
		field, err := schema.ParseField(c.field)
		if err != nil {
			t.Fatal(err)
		}
		p := values.NewParser(field, rules(t, c.o), values.Target{})
		for text, want := range c.want {
			v, err := p.Parse(text, 0)
			check(t, c.field+" "+text, strconv.FormatInt(v, 10), err, want)
		}
	}
}

func TestTimes(t *testing.T) {
	for o, cases := range map[values.Options]map[string]string{
		{}: {
			"2024-03-04 14:30:05+00:00": "2024-03-04T14:30:05Z", "2024-03-04 14:30:05.25": "2024-03-04T14:30:05.25Z",
			"1709562605": "2024-03-04T14:30:05Z", "1709562605250ms": "2024-03-04T14:30:05.25Z",
			"2024-03-04": "2024-03-04T00:00:00Z", "1969-12-31T23:59:59Z": "1969-12-31T23:59:59Z",
			"5": "1970-01-01T00:00:00.005Z", "2024-03-04 09:30:05 -0500 EST": "2024-03-04T14:30:05Z",
			"2024-03-04 09:30:05 EST": "2024-03-04T14:30:05Z", "2024-07-04 09:30:05 EST": "!has EDT",
			"2024-03-04 09:30:05 CST": "!--tz", "01/02/2024 10:00": "!--time-format", "2024-02-30 10:00:00": "!calendar",
			"2024-03-04 14:30:05.0005": "!--round"},
		{Round: true}: {"2024-03-04 14:30:05.9996": "2024-03-04T14:30:06Z",
			"1709562605.1229999": "2024-03-04T14:30:05.123Z"},
		{Zone: "America/Chicago"}: {
			"2024-11-03 01:30:00 CDT": "2024-11-03T06:30:00Z", "2024-11-03 01:30:00 CST": "2024-11-03T07:30:00Z",
			"2024-11-03 01:30:00": "!--fold", "2024-07-01 10:00 CT": "2024-07-01T15:00:00Z",
			"2024-07-01 10:00 EDT": "!has CDT", "2024-07-01": "2024-07-01T05:00:00Z"},
		{Zone: "America/Chicago", Fold: "later"}: {"2024-11-03 01:30:00": "2024-11-03T07:30:00Z"},
		{Zone: "America/Sao_Paulo", TimeFormat: "date"}: {"2018-11-04": "2018-11-04T03:00:00Z",
			"2018-11-04 00:00": "!forward"},
		{Zone: "America/Havana", TimeFormat: "%Y%m%d"}: {"20241103": "2024-11-03T04:00:00Z"},
		{Zone: "Pacific/Apia", TimeFormat: "date"}:     {"2011-12-30": "!skipped"},
	} {
		for text, want := range cases {
			clock, err := values.NewLiveClock("ts", schema.Millisecond, rules(t, o))
			if err != nil {
				t.Fatal(err)
			}
			ts, err := clock.Parse(text, "")
			check(t, text, time.UnixMilli(ts).UTC().Format(time.RFC3339Nano), err, want)
		}
	}
}

func symbols(t testing.TB, learn bool, known ...string) (*values.Parser, *dictionary.Dictionary) {
	t.Helper()
	d := dictionary.New([16]byte{})
	for _, text := range known {
		if _, err := d.Assign("sym", text); err != nil {
			t.Fatal(err)
		}
	}
	field := schema.Field{Name: "sym", Kind: schema.U32}
	return values.NewParser(field, values.Rules{}, values.Target{Dictionary: d, Learn: learn}), d
}

func TestStrings(t *testing.T) {
	for _, c := range []struct {
		known string
		learn bool
		from  values.Origin
		steps string // TEXT=WANT, in order
	}{
		{"0700 9988", false, 0,
			"0700=1,0001=!no,1=!no,0=0,000=!no,1.0=!no,(code 0)=0,(code 9)=9,(code 2)=!9988"},
		{"0700", true, 0, "0001=2,1=3,0=4,000=5,1e3=6,1.0=7,1=3,1.23457E+15=!spreadsheet"},
		{"0", true, values.Listing, "0=0,(string 0)=1,(code 2)=2,A=3,(code 2)=2"},
		{"A B", false, values.Typed, "2=2,0=0,1.5=!no"},
		{"A 700", false, values.Typed, "700=2,1=!quote,0=0"},
		{"A", true, values.Typed, "1=2,0=0"},
	} {
		p, _ := symbols(t, c.learn, strings.Fields(c.known)...)
		for step := range strings.SplitSeq(c.steps, ",") {
			text, want, _ := strings.Cut(step, "=")
			v, err := p.Parse(text, c.from)
			check(t, c.known+": "+text, strconv.FormatInt(v, 10), err, want)
		}
	}
}

func TestAppendedTimesKeepTheirUnit(t *testing.T) {
	const year2000, year2100 = 946_684_800, 4_102_444_800
	for _, nanos := range []int64{1, 1e3, 1e6, 1e9} {
		begin, end := year2000*1e9/nanos, year2100*1e9/nanos
		for _, c := range []struct {
			column []int64
			factor int64
		}{
			{[]int64{end - 1, end, end - 2}, nanos},
			{[]int64{begin, begin - 1, begin / 2, begin + 1}, nanos},
			{[]int64{0, begin, 0, 7, begin}, nanos},
			{[]int64{7, begin - 1, end}, 1},
		} {
			clock, err := values.NewLiveClock("venue_ts", schema.Nanosecond, values.Rules{})
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range c.column {
				want := n
				if n > 7 {
					want *= c.factor
				}
				if got, err := clock.Parse(big.NewInt(n).String(), ""); got != want || err != nil {
					t.Errorf("%d in %v: got %d, %v", n, c.column, got, err)
				}
			}
		}
	}
}

func TestPlainValuesDoNotAllocate(t *testing.T) {
	sym, _ := symbols(t, true, "A", "B")
	px := values.NewParser(schema.Field{Name: "px", Kind: schema.I64, Scale: 8}, values.Rules{}, values.Target{})
	side := values.NewParser(schema.Field{Name: "side", Kind: schema.U8}, values.Rules{}, values.Target{})
	clock, err := values.NewLiveClock("ts", schema.Nanosecond, values.Rules{})
	keep := func(_ int64, failure error) { err = errors.Join(err, failure) }
	n := testing.AllocsPerRun(1000, func() {
		keep(sym.Parse("A", 0))
		keep(sym.Parse("B", 0))
		keep(px.Parse("-61837.63", 0))
		keep(side.Parse("SELL", 0))
		keep(clock.Parse("2024-03-04 14:30:05.123", ""))
		keep(clock.Parse("1723161255342", ""))
	})
	if n > 0 || err != nil {
		t.Errorf("%v allocations, %v", n, err)
	}
}

// FuzzNumber compares with math/big, and the quick parser with the general one.
func FuzzNumber(f *testing.F) {
	for _, text := range []string{"1.50", "-00012", ".5", "5.", "1e-2", "(3)", "255", "92233720368.54775807", "0.995"} {
		f.Add(text, uint8(3), uint8(2), false)
		f.Add(text, uint8(7), uint8(0), true)
	}
	f.Fuzz(func(t *testing.T, text string, kind, scale uint8, round bool) {
		field := schema.Field{Name: "f", Kind: schema.Kind(1 + kind%8), Scale: scale % 19}
		p := values.NewParser(field, values.Rules{Round: round}, values.Target{})
		v, err := p.Parse(text, 0)
		if text == "" || text[0] > '9' {
			return
		}
		if padded, other := p.Parse(text+" ", 0); (err == nil) != (other == nil) || err == nil && padded != v {
			t.Fatalf("%q is %d, %v; with a blank it is %d, %v", text, v, err, padded, other)
		}
		if err != nil {
			return
		}
		want, ok := new(big.Rat).SetString(text)
		if !ok {
			return
		}
		got, _ := new(big.Rat).SetString(string(field.AppendValue(nil, v)))
		limit := new(big.Rat)
		if round {
			limit.SetString("5e-" + strconv.Itoa(int(field.Scale)+1))
		}
		if want.Abs(want.Sub(want, got)).Cmp(limit) > 0 {
			t.Fatalf("%q as %v is %v", text, field, got)
		}
	})
}

// FuzzTime compares with package time, and the quick forms with the general parser.
func FuzzTime(f *testing.F) {
	for _, text := range []string{"2024-03-04T14:30:05.5Z", "2024-11-03 01:30:00 EST", "1709562605123", "2024-03-10"} {
		f.Add(text)
	}
	r := rules(f, values.Options{Zone: "America/New_York"})
	f.Fuzz(func(t *testing.T, text string) {
		clock, err := values.NewLiveClock("ts", schema.Nanosecond, r)
		if err != nil {
			t.Fatal(err)
		}
		ts, err := clock.Parse(text, "")
		if again, other := clock.Parse(text, ""); (err == nil) != (other == nil) || err == nil && again != ts {
			t.Fatalf("%q is %d, %v, and then %d, %v", text, ts, err, again, other)
		}
		if want, other := time.Parse(time.RFC3339Nano, text); err == nil && other == nil && want.UnixNano() != ts {
			t.Fatalf("%q is %d, want %d", text, ts, want.UnixNano())
		}
		if general, other := clock.Parse(text+".0", ""); codetext.IsDigits(text) && other == nil && general != ts {
			t.Fatalf("%q is %d, but %d with a fraction", text, ts, general)
		}
	})
}

// FuzzString checks that a listing keeps any string.
func FuzzString(f *testing.F) {
	for _, text := range []string{"0", "(code 1)", "(string 0)", "(string )", "("} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, d := symbols(t, true)
		code, err := p.Parse(codetext.Escape(text), values.Listing)
		if want, ok := d.Number("sym", text); err == nil && (!ok || uint64(code) != want) {
			t.Fatalf("%q has code %d, want %d", text, code, want)
		}
	})
}
