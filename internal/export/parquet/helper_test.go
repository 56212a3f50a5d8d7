package parquet

import (
	"bytes"
	"math/big"
	"testing"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"

	"example.com/ledger/internal/testkit/arrowparquet"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// every has a field of each kind, without and with a scale.
func every(t testing.TB, u schema.Unit) *schema.Schema {
	s, err := schema.New(u,
		schema.Field{Name: "a", Kind: schema.I8},
		schema.Field{Name: "b", Kind: schema.U8},
		schema.Field{Name: "c", Kind: schema.I16},
		schema.Field{Name: "d", Kind: schema.U16},
		schema.Field{Name: "e", Kind: schema.I32},
		schema.Field{Name: "f", Kind: schema.U32},
		schema.Field{Name: "g", Kind: schema.I64},
		schema.Field{Name: "h", Kind: schema.U64},
		schema.Field{Name: "i", Kind: schema.I8, Scale: 5},
		schema.Field{Name: "j", Kind: schema.U16, Scale: 1},
		schema.Field{Name: "k", Kind: schema.I32, Scale: 2},
		schema.Field{Name: "l", Kind: schema.I64, Scale: 18},
		schema.Field{Name: "m", Kind: schema.U64, Scale: 9},
	)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// records makes n records numbered from first on, with values from the whole range of
// each kind, of which there are `different` ones, and times that go back.
func records(s *schema.Schema, first uint64, n, different int) []byte {
	b := make([]byte, n*s.Width())
	for i := range n {
		rec := b[i*s.Width() : (i+1)*s.Width()]
		seq := first + uint64(i)
		x := (seq%uint64(different) + 1) * 0x9E3779B97F4A7C15
		schema.PutSeq(rec, seq)
		schema.PutTime(rec, 1_790_000_000_000_000_000+int64(seq)*1000-int64(x%3)*1500)
		for f := range s.NumFields() {
			for j := range s.Field(f).Kind.Size() {
				rec[s.Offset(f)+j] = byte(x >> (8 * j))
			}
			x = x*6364136223846793005 + 1442695040888963407
		}
	}
	return b
}

// write gives a Writer the records in blocks, every second one by positions.
func write(t testing.TB, s *schema.Schema, recs []byte, o Options) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := NewWriter(&b, s, o)
	if err != nil {
		t.Fatal(err)
	}
	const block = 7001
	for at, n := 0, 0; at < len(recs); n++ {
		part := recs[at:min(at+block*s.Width(), len(recs))]
		g := segment.FromRows(s, schema.Seq(part), part)
		var all []uint32
		if n%2 == 1 {
			for i := range g.Len() {
				all = append(all, uint32(i))
			}
		}
		if err := w.Write(g, all); err != nil {
			t.Fatal(err)
		}
		at += len(part)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// table reads a file with Arrow's reader, which has nothing in common with the writer.
func table(t testing.TB, b []byte) apache.Table {
	t.Helper()
	return arrowparquet.Read(t, b)
}

// want returns the value of a column as an unscaled integer: columns are seq, ts,
// and the fields.
func want(s *schema.Schema, rec []byte, column int) *big.Int {
	switch {
	case column == 0:
		return new(big.Int).SetUint64(schema.Seq(rec))
	case column == 1:
		return big.NewInt(schema.Time(rec))
	case s.Field(column-2).Kind == schema.U64:
		return new(big.Int).SetUint64(s.Uint(rec, column-2))
	}
	return big.NewInt(s.Int(rec, column-2))
}

// number returns a value of an Arrow array as an unscaled integer.
func number(t testing.TB, a apache.Array, i int) *big.Int {
	t.Helper()
	switch a := a.(type) {
	case *array.Int8:
		return big.NewInt(int64(a.Value(i)))
	case *array.Uint8:
		return big.NewInt(int64(a.Value(i)))
	case *array.Int16:
		return big.NewInt(int64(a.Value(i)))
	case *array.Uint16:
		return big.NewInt(int64(a.Value(i)))
	case *array.Int32:
		return big.NewInt(int64(a.Value(i)))
	case *array.Uint32:
		return big.NewInt(int64(a.Value(i)))
	case *array.Int64:
		return big.NewInt(a.Value(i))
	case *array.Uint64:
		return new(big.Int).SetUint64(a.Value(i))
	case *array.Timestamp:
		return big.NewInt(int64(a.Value(i)))
	case *array.Decimal128:
		// Its own BigInt takes the low half for one word, which has 32 bits on some machines.
		hi := new(big.Int).Lsh(big.NewInt(a.Value(i).HighBits()), 64)
		return hi.Add(hi, new(big.Int).SetUint64(a.Value(i).LowBits()))
	}
	t.Fatalf("array of %v", a.DataType())
	return nil
}
