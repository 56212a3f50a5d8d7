package report

import (
	"context"
	"errors"
	"testing"

	"example.com/ledger/query"
)

func TestFieldHasOneNull(t *testing.T) {
	j := newJournal(t, 4)
	o := Options{Open: func(context.Context, string) (Source, error) { return j, nil }}
	for nulls, refused := range map[string]bool{"px=0,px=1": true, "q.px=0,qty=0,q.px=1": true,
		"px=0,q.px=1,px=0.00": false} {
		err := Run(t.Context(), j, Request{"query", Args{"asof": "q=same", "null": nulls}}, new(Table), o)
		if errors.Is(err, query.ErrInvalid) != refused || err != nil && !refused {
			t.Errorf("%s: %v", nulls, err)
		}
	}
}
