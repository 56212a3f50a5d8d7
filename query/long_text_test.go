package query

import (
	"strings"
	"testing"

	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/shapes"
)

// waitingTexts has no strings, and says so only after wait has returned.
type waitingTexts struct{ wait func() }

func (w waitingTexts) Has(string) bool {
	w.wait()
	return false
}

func (waitingTexts) Number(string, string) (uint64, bool) { return 0, false }

func TestWaitingDictionaryStopsNoOtherCondition(t *testing.T) {
	longtest.Slow(t)
	s, list := shapes.TradeSchema(), "qty in ["+strings.Repeat("1,", syntax.LongText)+"2]"
	parsed := false
	other := func() {
		if !parsed {
			_, err := Scope{Schema: s}.ParseWhere(list)
			parsed = err == nil
		}
	}
	_, err := Scope{Schema: s, Texts: waitingTexts{other}}.ParseWhere(`side == "buy" && ` + list)
	if err != nil || !parsed {
		t.Errorf("the error is %v, and the other condition was parsed: %v", err, parsed)
	}
}
