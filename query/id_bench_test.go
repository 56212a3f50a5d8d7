package query

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

const benchIDRecords = 10_000_000

// benchIDs returns fills of four per order, which are a little out of order, and the ID of one order.
func benchIDs(b *testing.B, kind schema.Kind, layout segment.Layout) (*stream.Snapshot, string) {
	s := orPanic(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: kind},
		schema.Field{Name: "qty", Kind: schema.I64}))
	st := orPanic(stream.Create(b.TempDir(), stream.Options{Schema: s, Layout: layout, Durability: stream.Os}))
	id, r, some := s.Members()[0], rand.New(rand.NewPCG(1, 1)), ""
	rows := make([]byte, 10_000*s.Width())
	for n := 0; n < benchIDRecords; n += 10_000 {
		for i := range 10_000 {
			row, order := rows[i*s.Width():], uint64((n+i)/4+r.IntN(1000))
			if kind == schema.UUID {
				words := rand.NewPCG(order, order)
				binary.LittleEndian.PutUint64(id.Bytes(row), words.Uint64())
				binary.LittleEndian.PutUint64(id.Bytes(row)[8:], words.Uint64())
			} else {
				_ = fmt.Appendf(id.Bytes(row)[:0], "DESK-20261012-%010d", order)
			}
			orPanic(0, s.PutBits(row, id.Words, 1+r.Int64N(100)))
		}
		if n == benchIDRecords/2 {
			some = string(id.AppendID(nil, id.Bytes(rows)))
		}
		_, _, err := st.Append(rows)
		orPanic(0, err)
	}
	orPanic(0, st.Seal())
	v := orPanic(st.Snapshot())
	b.Cleanup(func() { orPanic(0, errors.Join(v.Close(), st.Close())) })
	return v, some
}

func BenchmarkIDs(b *testing.B) {
	for _, kind := range []schema.Kind{schema.Char24, schema.UUID} {
		for _, layout := range []segment.Layout{segment.Columns, segment.Packed} {
			b.Run(fmt.Sprint(kind, "/", layout), func(b *testing.B) {
				v, some := benchIDs(b, kind, layout)
				run := func(name string, q *Query, agg Agg) {
					b.Run(name, func(b *testing.B) {
						var text []byte
						for b.Loop() {
							r := orPanic(q.Workers(1).Run(b.Context(), agg))
							for row := range r.Len() {
								text = r.AppendID(text[:0], row, 0)
							}
						}
					})
				}
				run("find", From(v).Where(Eq("id", some)), Sum("qty"))
				run("group", From(v).By("id"), Sum("qty"))
				run("distinct", From(v), Distinct("id"))
			})
		}
	}
}
