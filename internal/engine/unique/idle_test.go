package unique

import (
	"encoding/binary"
	"errors"
	"testing"

	"example.com/ledger/schema"
)

func TestQuietTableFreesItsKeys(t *testing.T) {
	const window, busy = 1000, 3 * generationLeast
	sch, _ := schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64})
	rule := Rule{Fields: []string{"id"}, Window: window}
	key, _ := NewKey(schema.NewHistory(sch), sch, rule.Fields)
	for _, trickles := range []bool{true, false} {
		table, stored := NewTable(window), &storedRows{key: key}
		admit := func(id uint64, ts int64) error {
			record := make([]byte, sch.Width())
			schema.PutTime(record, ts)
			binary.LittleEndian.PutUint64(record[key.ID().Offset:], id)
			err := table.Admit(t.Context(), stored, rule, key, record)
			if err == nil {
				stored.rows = append(stored.rows, record...)
			}
			return err
		}
		for id := range uint64(busy) {
			if err := admit(1+id, 1); err != nil {
				t.Fatal(err)
			}
		}
		for range 2 {
			table.Release(window / 2)
		}
		if table.Len() != busy {
			t.Fatalf("%d keys are left inside their window", table.Len())
		}
		for turn := int64(1); turn <= 5; turn++ {
			if !trickles {
				table.Release(turn * 2 * window)
			} else if err := admit(busy+uint64(turn), turn*2*window); err != nil {
				t.Fatal(err)
			}
		}
		if table.Len() > 5 {
			t.Errorf("with appends %v: %d keys are left after five windows", trickles, table.Len())
		}
		if err := admit(7, 2); !errors.Is(err, ErrDuplicate) {
			t.Errorf("a late repeat of a forgotten key gives %v", err)
		}
	}
}
