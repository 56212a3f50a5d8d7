package query

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/schema"
)

func TestFillParameters(t *testing.T) {
	got, err := Fill(`a=='?'&&b in?&&c==?&&ts<?&&d>?`, []any{-1, 0.25, "x"}, `'"`, time.Unix(0, 0).UTC(), time.Second)
	want := `a=='?'&&b in [-1,0.25,'x'] &&c== x'2722' &&ts< '1970-01-01T00:00:00Z' &&d> 1000000000ns `
	if got != want || err != nil {
		t.Errorf("%s, %v", got, err)
	}
	for _, params := range [][]any{{}, {1, 2}, {nil}, {math.NaN()}, {[]byte("a")}, {[][]int{{1}}}, {(*time.Time)(nil)}} {
		if got, err := Fill("a == ?", params...); !errors.Is(err, ErrInvalid) {
			t.Errorf("%v: %s, %v", params, got, err)
		}
	}
	if got := ResolveTimes("ts > x'31306d' && a == 1", schema.Nanosecond); !strings.HasSuffix(got, `ns" && a == 1`) {
		t.Error(got)
	}
}

func FuzzParameterIsOneValue(f *testing.F) {
	for _, seed := range []string{"", `\`, `' || a != "`, "?", "\xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		text, _ := Fill("x?", value)
		toks, err := syntax.Lex(text)
		if err != nil || len(toks) != 3 || toks[1].Kind != syntax.String || toks[1].Text != value {
			t.Errorf("%s: %v, %v", text, toks, err)
		}
	})
}
