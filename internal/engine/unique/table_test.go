package unique

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
)

// storedRows is a stream whose retention keeps the records from first on.
type storedRows struct {
	key   Key
	rows  []byte
	first int // in bytes
}

func (*storedRows) Settle(context.Context) error { return nil }

func (s *storedRows) Find(_ context.Context, _ int64, _ string, visit func(Key, []byte)) (uint64, error) {
	visit(s.key, s.rows[s.first:])
	return uint64(s.first), nil
}

func (s *storedRows) Has(_ context.Context, _, latest int64) (bool, error) {
	return s.first < len(s.rows) && schema.Time(s.rows[s.first:]) <= latest, nil
}

func (s *storedRows) GoneUntil(context.Context, int64) (int64, error) {
	return schema.Time(s.rows[s.first-s.key.Schema.Width():]), nil
}

// Retention keeps far less than the window, and the table passes through several generations.
func TestTableAgainstModel(t *testing.T) {
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64})
	if err != nil {
		t.Fatal(err)
	}
	rule, random := Rule{Fields: []string{"id"}, Window: 6000}, rand.New(rand.NewPCG(82, 1))
	key, err := NewKey(schema.NewHistory(sch), sch, rule.Fields)
	if err != nil {
		t.Fatal(err)
	}
	table, stored, used, refused := NewTable(rule.Window), &storedRows{key: key}, map[uint64]int64{}, 0
	for ts := int64(1); ts < 30000; ts++ {
		id, record := uint64(ts), make([]byte, sch.Width())
		if random.IntN(20) == 0 {
			id = uint64(max(1, ts-random.Int64N(2*rule.Window)))
		}
		schema.PutTime(record, ts)
		binary.LittleEndian.PutUint64(record[key.ID().Offset:], id)
		err := table.Admit(t.Context(), stored, rule, key, record)
		repeated := used[id] != 0 && used[id] > ts-rule.Window
		if repeated != errors.Is(err, ErrDuplicate) || (err != nil && !repeated) {
			t.Fatalf("key %d at %d, last used at %d: %v", id, ts, used[id], err)
		}
		if repeated {
			refused++
			continue
		}
		used[id], stored.rows = ts, append(stored.rows, record...)
		stored.first = max(0, len(stored.rows)-50*sch.Width())
	}
	if refused == 0 || table.forgotten == Never {
		t.Errorf("%d refusals, and forgotten up to %d: the test shows nothing", refused, table.forgotten)
	}
}
