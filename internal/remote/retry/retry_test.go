package retry_test

import (
	"errors"
	"testing"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/retry"
	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// record returns one record of s with the given values in its fields.
func record(t *testing.T, s *store.Stream, values ...int64) []byte {
	t.Helper()
	rows := make([]byte, s.Schema().Width())
	for i, v := range values {
		evolved.Must(t, s.Schema().PutInt(rows, i, v))
	}
	return rows
}

func TestAppendTriesEveryVersionThatHoldsTheValues(t *testing.T) {
	ctx := t.Context()
	db, err := connect.Open(ctx, t.TempDir(), connect.Options{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, db.Close()) }()
	evolved.Must(t, db.Create(ctx, "s", store.Config{Schema: evolved.Schema(t, "a:i32", "b:i32")}))
	first, err := db.Open(ctx, "s", store.OpenOptions{})
	evolved.Must(t, err)
	o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 1}
	_, err = first.AppendWith(ctx, record(t, first, 1, 2), o)
	evolved.Must(t, err)

	fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I16}, Default: 7}
	_, err = first.Alter(ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}})
	evolved.Must(t, err)
	second, err := first.WithSchema(first.Versions().Newest().Stored)
	evolved.Must(t, err)

	done, err := retry.Append(ctx, db, second, codeguard.Rows{Bytes: record(t, second, 1, 2, 7)}, o)
	if err != nil || done[0].First != 0 || done[0].End != 1 {
		t.Errorf("the same values: %+v, %v", done, err)
	}
	// Version 1 would lose the fee, and then look like the first attempt.
	other := codeguard.Rows{Bytes: record(t, second, 1, 2, 8)}
	if _, err := retry.Append(ctx, db, second, other, o); !errors.Is(err, stream.ErrProducer) {
		t.Errorf("another fee: %v", err)
	}

	// The first attempt had a version that the handle of the retry does not know.
	stale, err := db.Open(ctx, "s", store.OpenOptions{Schema: second.Schema()})
	evolved.Must(t, err)
	widen := schema.Change{Widen: []schema.Field{{Name: "a", Kind: schema.I64}}}
	_, err = first.Alter(ctx, stream.Change{Schema: &widen})
	evolved.Must(t, err)
	third, err := first.WithSchema(first.Versions().Newest().Stored)
	evolved.Must(t, err)
	o.Number = 2
	_, err = third.AppendWith(ctx, record(t, third, 3, 4, 5), o)
	evolved.Must(t, err)
	done, err = retry.Append(ctx, db, stale, codeguard.Rows{Bytes: record(t, stale, 3, 4, 5)}, o)
	if err != nil || done[0].First != 1 || done[0].End != 2 {
		t.Errorf("a newer version: %+v, %v", done, err)
	}
}
