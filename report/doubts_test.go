package report

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/query"
)

func TestDoubtsFailAQueryUnlessItIsPartial(t *testing.T) {
	x := &execution{args: Args{}, w: new(Table)}
	if note := x.doubts.cell(); note != "" || x.conclude() != nil {
		t.Fatalf("a row without doubts has the note %q, and the error %v", note, x.conclude())
	}
	if note := x.doubts.cell("no price", doubtf("order %d lacks fills", 7)); note != "no price; order 7 lacks fills" {
		t.Errorf("the note is %q", note)
	}
	x.doubts.cell("no price")
	err := x.conclude()
	if !errors.Is(err, query.ErrIncomplete) || !errors.Is(err, ErrUndecided) {
		t.Fatalf("the error is %v", err)
	}
	if !strings.Contains(err.Error(), "in 2 rows: no price; order 7 lacks fills; the column") {
		t.Errorf("the message is %q", err)
	}
	x.args["partial"] = "true"
	if err := x.conclude(); err != nil {
		t.Errorf("with partial: %v", err)
	}
}

func TestEveryQueryTakesPartial(t *testing.T) {
	for _, d := range Definitions() {
		_, err := Request{Name: d.Name, Args: Args{"partial": "true"}}.Definition()
		if errors.Is(err, ErrUnknownOption) {
			t.Errorf("%s: %v", d.Name, err)
		}
	}
}
