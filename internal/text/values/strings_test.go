package values_test

import (
	"errors"
	"io"
	"testing"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// remote is a dictionary that counts its lookups, and finds nothing if it has an error.
type remote struct {
	size, lookups int
	text          string // of every code
	err           error
}

func (r *remote) Len(string) int                        { return r.size }
func (r *remote) Err() error                            { return r.err }
func (r *remote) Assign(string, string) (uint64, error) { return 0, r.err }

func (r *remote) Number(string, string) (uint64, bool) {
	r.lookups++
	return 0, false
}

func (r *remote) Text(string, uint64) (string, bool) {
	r.lookups++
	return r.text, r.text != ""
}

func (r *remote) parser(learn bool) *values.Parser {
	field := schema.Field{Name: "sym", Kind: schema.U32}
	return values.NewParser(field, values.Rules{}, values.Target{Dictionary: r, Learn: learn})
}

func TestFailedLookupIsNoUnknownString(t *testing.T) {
	d := &remote{size: 9, err: io.ErrUnexpectedEOF}
	for text, from := range map[string]values.Origin{"A": 0, "0": 0, "(code 2)": 0, "3": values.Typed} {
		for _, learn := range []bool{false, true} {
			_, err := d.parser(learn).Parse(text, from)
			if _, ok := errors.AsType[*values.LookupError](err); !ok || !errors.Is(err, d.err) {
				t.Errorf("%s: %v", text, err)
			}
		}
	}
}

func TestUnquotedNumberTakesFewLookups(t *testing.T) {
	const fewestRemote = 2049 // wirecall.BriefMax + 1; importing it would compile store and report again
	for _, size := range []int{fewestRemote, 1_000_000} {
		d := &remote{size: size, text: "order-1"}
		if code, err := d.parser(false).Parse("7", values.Typed); code != 7 || err != nil || d.lookups > 20 {
			t.Errorf("%d strings: code %d, %v, after %d lookups", size, code, err, d.lookups)
		}
	}
}

func TestCounterStaysInTheStreamsUnit(t *testing.T) {
	clock, err := values.NewLiveClock("ts", schema.Nanosecond, values.Rules{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text string
		want int64
	}{{"20240304099999", 20240304099999}, {"20240304100000", 20240304100000}} { // the second looks like a date
		if ts, err := clock.Parse(c.text, ""); ts != c.want || err != nil {
			t.Errorf("%s is %d, %v", c.text, ts, err)
		}
	}
}
