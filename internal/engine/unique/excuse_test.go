package unique

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"example.com/ledger/schema"
)

// A droppingStream has the records from a ts on, and counts its lookups.
type droppingStream struct {
	oldest, gone int64
	lookups      int
}

func (*droppingStream) Settle(context.Context) error { return nil }

func (s *droppingStream) Find(context.Context, int64, string, func(Key, []byte)) (uint64, error) {
	s.lookups++
	return 1, nil
}

func (s *droppingStream) Has(_ context.Context, _, latest int64) (bool, error) {
	return s.oldest <= latest, nil
}

func (s *droppingStream) GoneUntil(context.Context, int64) (int64, error) { return s.gone, nil }

func TestDroppedRecordsNeedNoLookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		layout, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64})
		if err != nil {
			t.Fatal(err)
		}
		key, rule := Key{Schema: layout, Fields: layout.Members()}, Rule{Window: 1000}
		table, s, id := NewTable(rule.Window), &droppingStream{gone: Never}, uint64(0)
		admit := func() error {
			record := make([]byte, layout.Width())
			schema.PutTime(record, 500)
			id++
			return errors.Join(layout.PutUint(record, 0, id), table.Admit(t.Context(), s, rule, key, record))
		}
		const batches = 2 * excuseAfter
		for _, c := range []struct {
			forgotten, oldest int64
			lookups           int
		}{{100, 100, batches}, {100, 101, excuseAfter - 1}, {200, 201, 0}, {300, 201, batches}, {300, 301, 0}} {
			table.Skip(c.forgotten)
			s.oldest, s.lookups = c.oldest, 0
			for range batches {
				if err := admit(); err != nil {
					t.Fatal(err)
				}
			}
			if s.lookups != c.lookups {
				t.Errorf("%+v: %d lookups", c, s.lookups)
			}
		}
		excused, searching, bypassing := table, NewTable(rule.Window), NewTable(rule.Window)
		searching.Skip(100)
		bypassing.Bypass(Never)
		for name, each := range map[string]*Table{"excused": excused, "searching": searching, "bypassing": bypassing} {
			table, s.gone = each, Never
			before := admit()
			s.gone = 50
			if err := admit(); before != nil || !errors.Is(err, ErrGone) {
				t.Errorf("%s: %v before the keys expire, and %v directly after", name, before, err)
			}
		}
	})
}
