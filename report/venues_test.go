package report

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

const venueFields = "venue order kind px qty side"

func TestLifecycleOfVenues(t *testing.T) {
	j := newNamedJournal(t, venueFields, "1 7 1 100 10", "2 7 1 100 5", "1 7 12 100 3", "2 7 12 100 1")
	if notes := j.run(t, "lifecycle", Args{"order": "7"}, Options{}).Notes; !strings.Contains(fmt.Sprint(notes),
		"2 orders") {
		t.Errorf("notes %q", notes)
	}
	one := j.run(t, "lifecycle", Args{"order": "7", "where": "venue == 2"}, Options{})
	if wantCells(t, one, 4, 6, "[[5 0] [1 1]]"); len(one.Notes) > 0 {
		t.Errorf("notes %q", one.Notes)
	}
}

// Here only executions name a venue.
func TestBookIgnoringVenues(t *testing.T) {
	j := newNamedJournal(t, venueFields, "0 7 1 100 10", "2 7 12 100 3")
	apart := j.run(t, "book", Args{"save": "1", "partial": "1"}, Options{})
	if wantCells(t, apart, 2, 4, "[[10 100] [ ]]"); !strings.Contains(fmt.Sprint(apart.Notes), "--ignore-venue") {
		t.Errorf("notes %q", apart.Notes)
	}
	together := j.run(t, "book", Args{"ignore_venue": "1", "save": "1"}, Options{})
	wantCells(t, together, 2, 4, "[[7 100]]")
	j.add(t, "3 7 12 100 1")
	wantCells(t, j.run(t, "book", Args{"ignore_venue": "1", "opening": string(together.State)}, Options{}), 2, 4,
		"[[6 100]]")
	for _, args := range []Args{
		{"opening": string(together.State)}, {"ignore_venue": "1", "opening": string(apart.State)},
	} {
		if err := Run(t.Context(), j, Request{"book", args}, new(Table), Options{}); !errors.Is(err, ErrState) {
			t.Errorf("a book that was saved with the other setting: %v", err)
		}
	}
}
