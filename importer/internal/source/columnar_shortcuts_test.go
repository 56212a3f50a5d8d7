package source

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
)

// interesting returns numbers of all sizes, many of them round, plausible times or at the edge of a kind.
func interesting(r *rand.Rand) int64 {
	n := int64(r.Uint64()) >> r.IntN(64)
	switch step := powersOfTen[r.IntN(19)]; r.IntN(4) {
	case 0:
		return n / step * step
	case 1:
		return (int64(1)<<r.IntN(64) + r.Int64N(3) - 1) * (1 - 2*r.Int64N(2))
	case 2:
		return r.Int64N(5e9)*powersOfTen[3*r.IntN(4)] + r.Int64N(2)
	}
	return n
}

func randomColumn(r *rand.Rand, rows int) arrow.Array {
	scale := r.Int32N(24) - 3
	typ := []arrow.DataType{arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Uint64, arrow.PrimitiveTypes.Float64,
		&arrow.Decimal64Type{Precision: 18, Scale: scale}, &arrow.Decimal128Type{Precision: 38, Scale: scale},
		&arrow.TimestampType{Unit: arrow.TimeUnit(r.IntN(4)), TimeZone: []string{"", "UTC"}[r.IntN(2)]}}[r.IntN(6)]
	var data []byte
	for range rows {
		n := interesting(r)
		if typ.ID() == arrow.FLOAT64 {
			n = int64(math.Float64bits(float64(n)/float64(powersOfTen[r.IntN(19)]))) + r.Int64N(4)/3
		}
		if data = binary.LittleEndian.AppendUint64(data, uint64(n)); typ.ID() == arrow.DECIMAL128 {
			data = binary.LittleEndian.AppendUint64(data, uint64(n>>63+r.Int64N(8)/7))
		}
	}
	return array.MakeFromData(array.NewData(typ, rows, []*memory.Buffer{nil, memory.NewBufferBytes(data)}, nil, 0, 0))
}

// Whatever a shortcut converts, the conversion of the value's text gives the same.
func TestShortcutsAgreeWithText(t *testing.T) {
	longtest.Sequential(t)
	const rows = 200
	random := rand.New(rand.NewPCG(1, 2))
	convs := []Conv{Decimal(), Decimal(), Decimal(), Decimal(), Integer()}
	for _, format := range []string{"auto", "auto", "iso", "date", "s", "ms", "us", "ns"} {
		convs = append(convs, Time(walltime.Must(format)))
	}
	zones := []*time.Location{time.UTC, must(time.LoadLocation("America/New_York"))}
	taken := map[arrow.Type]int{}
	for range 1500 {
		values, as := randomColumn(random, rows), convs[random.IntN(len(convs))]
		f := schema.Field{Name: "v", Kind: schema.I64}
		if !as.time && random.IntN(4) > 0 {
			f.Kind, f.Scale = schema.I8+schema.Kind(random.IntN(8)), uint8(random.IntN(1+random.IntN(19)))
		}
		var file bytes.Buffer
		columns := arrow.NewSchema([]arrow.Field{{Name: "v", Type: values.DataType(), Nullable: true}}, nil)
		w := ipc.NewWriter(&file, ipc.WithSchema(columns))
		must(0, w.Write(array.NewRecordBatch(columns, []arrow.Array{values}, rows)))
		must(0, w.Close())
		table := must(newColumnar(&file))
		unit := schema.Nanosecond + schema.Unit(random.IntN(3))
		r := &Reader{in: &File{}, table: table, schema: must(schema.New(unit, f)), env: env{
			dict: dictionary.New([16]byte{}), times: walltime.Options{Unit: unit, Zone: zones[random.IntN(2)]}}}
		r.bindings = []binding{{rule: Rule{To: "v", As: as}, other: -1, same: -1, convert: must(as.bind(&r.env, f))}}
		must(0, r.bindTypes())
		must(table.next())
		for in, row := &table.inputs[0], 0; in.shortcut != nil && row < rows; row++ {
			if !in.exact[row] {
				continue
			}
			taken[values.DataType().ID()]++
			text := must(in.text(row))
			if want, err := r.bindings[0].convert(text, ""); err != nil || want != in.values[row] {
				t.Fatalf("%s of %s as %s into %v: %d, and as text %d, %v", text, values.DataType(), as.about, f,
					in.values[row], want, err)
			}
		}
	}
	for typ, n := range taken {
		if n < 500 || len(taken) != 6 {
			t.Errorf("%d shortcuts for %v, and shortcuts for %d types", n, typ, len(taken))
		}
	}
}
