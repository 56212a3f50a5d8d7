package everywhere

import (
	"strings"
	"testing"
	"time"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type firstFill[Side any] struct {
	TS   time.Time
	Sym  uint32
	Side Side
	Px   int64
	Qty  int64
}

// positionAfterFirstFill appends one purchase to a stream that declares no sides.
func positionAfterFirstFill[Side any](f *fixture, name string, buy Side) string {
	c := store.Config{Capacity: 64, Durability: stream.Os, Partitions: f.Partitions()}
	if c.Partitions > 0 {
		c.Key = "sym"
	}
	c.Schema = must(schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U32},
		schema.Field{Name: "side", Kind: schema.U8}, schema.Field{Name: "px", Kind: schema.I64},
		schema.Field{Name: "qty", Kind: schema.I64}))
	must(0, f.db.Create(f.ctx, name, c))
	s := must(f.db.Open(f.ctx, name, store.OpenOptions{Write: true}))
	must(must(store.BindByName[firstFill[Side]](s)).Append(f.ctx, []firstFill[Side]{{liveStart, 1, buy, 10, 70}}))
	table, err := s.Query(f.ctx, "positions", nil)
	if err != nil {
		return err.Error()
	}
	return strings.Join(table.Rows[0], ",")
}

func TestFirstNamedSideDeclaresTheSides(t *testing.T) {
	everywhere(t, 64, []int{0, 2}, func(t *testing.T, f *fixture) {
		if got := positionAfterFirstFill(f, "named", shapes.Buy); !strings.HasPrefix(got, "0,1,70,") {
			t.Errorf("a named side gives %s", got)
		}
		if got := positionAfterFirstFill(f, "bare", uint8(1)); !strings.Contains(got, "does not state which values") {
			t.Errorf("a bare number gives %s", got)
		}
	})
}
