package store_test

import (
	"strings"
	"testing"

	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

func TestEveryCallExplainsATagWithoutAName(t *testing.T) {
	type named struct {
		TS int64
		ID string `ledger:",char24"`
	}
	type text struct {
		TS int64
		ID string `ledger:"char24"`
	}
	type array struct {
		TS int64
		ID [24]byte `ledger:"char24"`
	}
	const remedy = `ledger:",char24"`
	var notes []string
	db := must(local.Open(t.TempDir(), local.Options{OnNote: func(note string) { notes = append(notes, note) }}))
	t.Cleanup(func() { must(0, db.Close()) })
	s := must(store.Ensure[named](t.Context(), db, "s", store.Config{})).Stream()

	wantRefusal(t, ensureError[text](t, db), schema.ErrSchema, remedy)
	wantRefusal(t, ensureError[array](t, db), stream.ErrSchemaMismatch, remedy)
	_, err := store.BindByName[text](s)
	wantRefusal(t, err, schema.ErrSchema, remedy)
	_, err = store.BindPartial[array](s)
	wantRefusal(t, err, stream.ErrSchemaMismatch, remedy)
	_, err = store.Query[text](t.Context(), s, "latest", report.Args{"by": "id"})
	wantRefusal(t, err, stream.ErrSchemaMismatch, remedy)

	// An array needs no kind, so its tag is a valid name.
	must(store.Ensure[array](t.Context(), db, "new", store.Config{}))
	if len(notes) != 1 || !strings.Contains(notes[0], remedy) {
		t.Errorf("the notes are %q", notes)
	}
}
