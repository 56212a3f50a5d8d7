package report

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

// A rewoundJournal has other records under the ID of an earlier stream.
type rewoundJournal struct {
	*namedJournal
	id [16]byte
}

func (j rewoundJournal) View(ctx context.Context) (*View, error) {
	v, err := j.namedJournal.View(ctx)
	v.ID = j.id
	return v, err
}

func TestSavedPositionsAreChecked(t *testing.T) {
	j := newNamedJournal(t, accountFields, "1 2 17 1 0 5", "1 2 4 2 0 5")
	state := j.run(t, "positions", Args{"save": "1"}, Options{}).State
	var indented bytes.Buffer
	if err := json.Indent(&indented, state, "", "  "); err != nil {
		t.Fatal(err)
	}
	wantCells(t, j.run(t, "positions", Args{"opening": indented.String()}, Options{}), 0, 2, "[[1 21] [2 -21]]")

	refused := func(source Source, state, want string) {
		t.Helper()
		err := Run(t.Context(), source, Request{"positions", Args{"opening": state}}, new(Table), Options{})
		if !errors.Is(err, ErrState) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", state, err, want)
		}
	}
	refused(j, strings.Replace(string(state), `"seq":2`, `"seq":1`, 1), "corrupt")
	refused(j, strings.Replace(string(state), `"realised":"0"`, `"realised":"8"`, 1), "corrupt")
	other := newNamedJournal(t, accountFields, "1 2 17 1 0 5", "1 2 9 3 0 5", "1 2 1 4 0 5")
	refused(rewoundJournal{other, j.Info().ID}, string(state), "record 1 has changed")
}
