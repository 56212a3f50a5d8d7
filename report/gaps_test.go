package report

import (
	"errors"
	"testing"
)

func TestGapsDoNotPassWithoutNumbers(t *testing.T) {
	j := newNamedJournal(t, "venue_seq trade number", "0 a5 1", "0 a9 2")
	if got := j.run(t, "gaps", Args{"field": "number"}, Options{}); len(got.Notes)+len(got.Rows) > 0 {
		t.Errorf("a complete sequence: %v", got)
	}
	for _, args := range []Args{nil, {"field": "trade"}, {"by": "trade,trade"}, {"by": "ts"}} {
		err := Run(t.Context(), j, Request{"gaps", args}, new(Table), Options{})
		if !errors.As(err, new(*ArgumentError)) {
			t.Errorf("%v: %v", args, err)
		}
	}
}
