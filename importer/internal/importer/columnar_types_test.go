package importer

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/extensions"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/testkit/arrowparquet"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func orFail[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

type (
	flags    = importing.Flags
	spelling = values.Options
)

// importContent imports one file into dir, or into a new directory for "".
func importContent(t *testing.T, dir string, s source.Settings, content []byte) (string, Report, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	s.Preset = cmp.Or(s.Preset, "parquet")
	o := orFail(Resolve(&s, []string{path}, nil))
	o.Dir, o.Stream = cmp.Or(dir, filepath.Join(t.TempDir(), "s")), stream.Options{Durability: stream.Os, Capacity: 64}
	r, err := Import(t.Context(), o)
	return o.Dir, r, err
}

func arrayOf(t arrow.DataType, values string) arrow.Array {
	a, _, err := array.FromJSON(memory.DefaultAllocator, t, strings.NewReader(values))
	return orFail(a, err)
}

// rawArray returns an array of one value of up to eight bytes.
func rawArray(t arrow.DataType, bits int64) arrow.Array {
	data := memory.NewBufferBytes(binary.LittleEndian.AppendUint64(nil, uint64(bits)))
	return array.MakeFromData(array.NewData(t, 1, []*memory.Buffer{nil, data}, nil, 0, 0))
}

// batchOf puts a column before ts, so that a wrong count of its buffers shows in the times.
func batchOf(name string, a arrow.Array) arrow.RecordBatch {
	ts := arrayOf(arrow.FixedWidthTypes.Timestamp_ms, "["+strings.Repeat(",1700000000000", a.Len())[1:]+"]")
	s := arrow.NewSchema([]arrow.Field{{Name: name, Type: a.DataType(), Nullable: true},
		{Name: "ts", Type: ts.DataType()}, {Name: "n", Type: arrow.PrimitiveTypes.Int8}}, nil)
	n := arrayOf(arrow.PrimitiveTypes.Int8, "["+strings.Repeat(",0", a.Len())[1:]+"]")
	return array.NewRecordBatch(s, []arrow.Array{a, ts, n}, int64(a.Len()))
}

func writeBatch(w interface {
	Write(arrow.RecordBatch) error
	Close() error
}, b arrow.RecordBatch) {
	orFail(0, cmp.Or(w.Write(b), w.Close()))
}

func arrowFile(b arrow.RecordBatch) []byte {
	var out bytes.Buffer
	writeBatch(orFail(ipc.NewFileWriter(&out, ipc.WithSchema(b.Schema()))), b)
	return out.Bytes()
}

// outcome returns the values of a field, "not kept", or "error: " and the message.
func outcome(t *testing.T, dir string, s source.Settings, field string, content []byte) string {
	dir, r, err := importContent(t, dir, s, content)
	if err != nil {
		return "error: " + err.Error()
	}
	var values []string
	for _, rec := range records(t, dir) {
		values = append(values, rec.get(field))
		if schema.Time(rec.rec) != 1700000000*rec.s.Unit().PerSecond() {
			t.Errorf("the time is %d", schema.Time(rec.rec))
		}
	}
	if slices.ContainsFunc(r.Unused, func(name string) bool { return strings.HasPrefix(name, field) }) {
		return "not kept"
	}
	return strings.Join(values, " ")
}

type typeCase struct {
	name      string // of the column and the field; "" is v
	values    arrow.Array
	flags     source.Settings
	want      string // after "error: ", a part of the message
	arrowOnly bool
}

func typeCases() []typeCase {
	ints, fixed, text := arrow.PrimitiveTypes, arrow.FixedWidthTypes, arrow.BinaryTypes.String
	mapped := func(m string) source.Settings { return source.Settings{Maps: []string{m}} }
	decimal := func(precision, scale int32, values string) arrow.Array {
		return arrayOf(&arrow.Decimal128Type{Precision: precision, Scale: scale}, values)
	}
	double := func(f float64) arrow.Array { return rawArray(ints.Float64, int64(math.Float64bits(f))) }
	stamp := func(unit arrow.TimeUnit, zone string, n int64) arrow.Array {
		return rawArray(&arrow.TimestampType{Unit: unit, TimeZone: zone}, n)
	}
	member := arrow.Field{Name: "a", Type: ints.Int32, Nullable: true}
	nested := arrayOf(arrow.StructOf(member), `[{"a":1},{"a":null},null]`)
	const id, long = "01020304-0506-0708-090a-0b0c0d0e0f10", "longer-than-twelve"
	return []typeCase{
		{values: arrayOf(fixed.Boolean, `[true,false]`), want: "1 0"},
		{name: "side", values: arrayOf(fixed.Boolean, `[true]`), want: "error: {true=buy,false=sell}"},
		{name: "side", values: arrayOf(fixed.Boolean, `[true]`), flags: mapped("side=side:{true=sell}"), want: "1"},
		{values: arrayOf(ints.Int8, `[-128,127]`), want: "-128 127"},
		{values: arrayOf(ints.Int16, `[-32768]`), want: "-32768"},
		{values: arrayOf(ints.Int32, `[-2147483648]`), want: "-2147483648"},
		{values: rawArray(ints.Int64, math.MinInt64), want: "-9223372036854775808"},
		{values: arrayOf(ints.Uint8, `[255]`), want: "255"},
		{values: arrayOf(ints.Uint16, `[65535]`), want: "65535"},
		{values: arrayOf(ints.Uint32, `[4294967295]`), want: "4294967295"},
		{values: rawArray(ints.Uint64, -1), want: "18446744073709551615"},
		{values: rawArray(ints.Uint64, -1), flags: mapped("v=v"), want: "error: --map"},
		{values: arrayOf(ints.Int32, `[1,null]`), want: "error: row 2, column v"},
		{values: arrayOf(ints.Int32, `[null,1]`), flags: source.Settings{Flags: flags{Empty: []string{"v=7"}}}, want: "7 1"},

		{values: rawArray(&arrow.Decimal32Type{Precision: 9, Scale: 2}, -5), want: "-0.05", arrowOnly: true},
		{values: rawArray(&arrow.Decimal64Type{Precision: 18, Scale: -2}, -5), want: "-500", arrowOnly: true},
		{values: decimal(20, 8, `["-37.63"]`), want: "-37.63000000"},
		{values: decimal(20, 0, `["18446744073709551615"]`), want: "18446744073709551615"},
		{values: decimal(20, 0, `["1","-1"]`), want: "1 -1"},
		{values: decimal(38, 0, `["-9223372036854775809"]`), want: "error: row 1"},
		{values: decimal(38, 20, `["-0.5"]`), want: "-0.500000000000000000"},
		{values: arrayOf(&arrow.Decimal256Type{Precision: 70, Scale: 30}, `["-12.5"]`), flags: mapped("v=v:1"),
			want: "-12.5"},
		{name: "px", values: decimal(38, 18, `["100.25"]`), want: "error: row 1"},
		{name: "px", values: decimal(38, 18, `["100.25"]`), flags: source.Settings{Flags: flags{PxScale: new(uint8(2))}},
			want: "100.25"},
		{values: decimal(38, 18, `["1.125"]`), want: "1.125",
			flags: source.Settings{Maps: []string{"v=v:3"}, Values: spelling{Numbers: source.Numbers{Decimal: ",", Thousands: "."}}}},

		{values: double(0.1), want: "error: --map"},
		{name: "qty", values: double(0.1), want: "error: --qty-scale"},
		{name: "qty", values: double(-0.1), flags: source.Settings{Flags: flags{QtyScale: new(uint8(1))}}, want: "-0.1"},
		{values: double(0.30000000000000004), flags: mapped("v=v:8"), want: "error: row 1"},
		{values: double(1234567890123456789), flags: mapped("v=v"), want: "error: lost its last digits"},
		{values: double(math.NaN()), flags: mapped("v=v"), want: "error: NaN"},
		{values: double(math.Inf(-1)), flags: mapped("v=v"), want: "error: -Inf"},
		{values: arrayOf(ints.Float32, `[0.1,123456792]`), flags: mapped("v=v:1"), want: "0.1 123456792.0"},
		{values: rawArray(fixed.Float16, 0xd641), flags: mapped("v=v:4"), want: "-100.0625"},
		{values: rawArray(fixed.Float16, 0x0100), flags: mapped("v=v:16"), want: "0.0000152587890625"},
		{values: rawArray(fixed.Float16, 0x7c00), flags: mapped("v=v"), want: "error: Inf"},

		{values: stamp(arrow.Second, "Asia/Tokyo", 1), want: "1000000000"},
		{values: stamp(arrow.Millisecond, "", 1700000000001), want: "1700000000001000000"},
		{values: stamp(arrow.Microsecond, "", 1e15), flags: source.Settings{Values: spelling{Zone: "Asia/Tokyo"}},
			want: "999967600000000000"},
		{values: stamp(arrow.Nanosecond, "UTC", 1e18+1), flags: mapped("v=v"), want: "1000000000000000001"},
		{values: stamp(arrow.Nanosecond, "UTC", 1e18+1), flags: source.Settings{Flags: flags{Unit: new(schema.Microsecond)}},
			want: "error: finer"},
		{values: stamp(arrow.Millisecond, "UTC", math.MaxInt64), want: "error: outside"},
		{values: rawArray(fixed.Date32, 2), want: "172800000000000"},
		{name: "v_ts", values: rawArray(fixed.Date64, 86400e3), want: "86400000000000"},
		{values: rawArray(fixed.Date32, math.MaxInt32), want: "error: outside"},
		{values: rawArray(fixed.Time32s, 3), want: "3000000000"},
		{values: rawArray(fixed.Time32ms, 3), want: "3000000"},
		{values: rawArray(fixed.Time64us, 3000), flags: source.Settings{Flags: flags{Unit: new(schema.Millisecond)}},
			want: "3"},
		{values: rawArray(fixed.Time64ns, 86400e9), want: "error: not a time of day"},
		{values: rawArray(fixed.Duration_ms, -3), want: "-3", arrowOnly: true},

		{values: arrayOf(text, `["0700","0","1"]`), want: "0700 0 1"},
		{name: "side", values: arrayOf(text, `["SELL","Buy"]`), want: "1 0"},
		{name: "px", values: arrayOf(text, `["1.5"]`), want: "error: --px-scale"},
		{name: "px", values: arrayOf(text, `["1.5"]`), flags: source.Settings{Flags: flags{PxScale: new(uint8(2))}},
			want: "1.50"},
		{values: arrayOf(arrow.BinaryTypes.LargeString, `["a","b"]`), want: "a b"},
		{values: arrayOf(arrow.BinaryTypes.Binary, `["QUFQTA=="]`), want: "AAPL"},
		{values: arrayOf(arrow.BinaryTypes.Binary, `["/w=="]`), want: "error: UTF-8"},
		{values: arrayOf(arrow.BinaryTypes.LargeBinary, `["QUFQTA=="]`), want: "AAPL"},
		{values: arrayOf(&arrow.FixedSizeBinaryType{ByteWidth: 4}, `["QUFQTA=="]`), want: "AAPL"},
		{values: arrayOf(arrow.BinaryTypes.StringView, `["a","`+long+`"]`), want: "a " + long, arrowOnly: true},
		{values: arrayOf(arrow.BinaryTypes.BinaryView, `["QUFQTA=="]`), want: "AAPL", arrowOnly: true},
		{values: arrayOf(extensions.NewUUIDType(), `["`+id+`"]`), want: id},
		{values: array.NewExtensionArrayWithStorage(orFail(extensions.NewJSONType(text)), arrayOf(text, `["{}"]`)),
			want: "{}"},
		{values: array.NewExtensionArrayWithStorage(extensions.NewBool8Type(), arrayOf(ints.Int8, `[0,5]`)),
			want: "0 1", arrowOnly: true},
		{values: arrayOf(&arrow.DictionaryType{IndexType: ints.Uint8, ValueType: text}, `["b",null,"a","b"]`),
			flags: source.Settings{Flags: flags{Empty: []string{"v=c"}}}, want: "b c a b"},
		{values: array.NewRunEndEncodedArray(arrayOf(ints.Int16, `[2,3,4]`), arrayOf(ints.Int64, `[5,null,6]`), 4, 0),
			flags: source.Settings{Flags: flags{Empty: []string{"v=1"}}}, want: "5 5 1 6", arrowOnly: true},

		{values: array.NewNull(1), want: "not kept"},
		{values: nested, want: "not kept"},
		{name: "s", values: nested, flags: source.Settings{Maps: []string{"s=s.a"}, Flags: flags{Empty: []string{"s=9"}}},
			want: "1 9 9"},
		{values: arrayOf(arrow.ListOf(text), `[["a"]]`), want: "not kept"},
		{values: arrayOf(arrow.ListOf(text), `[["a"]]`), flags: mapped("v=v"), want: "error: the type list"},
		{values: arrayOf(arrow.FixedSizeListOf(1, ints.Int8), `[[1]]`), want: "not kept"},
		{values: arrayOf(arrow.MapOf(text, text), `[[{"key":"a","value":"b"}]]`), want: "not kept"},
		{values: arrayOf(arrow.LargeListOf(arrow.BinaryTypes.StringView), `[["`+long+`"]]`), want: "not kept",
			arrowOnly: true},
		{values: arrayOf(arrow.ListViewOf(text), `[["a"]]`), want: "not kept", arrowOnly: true},
		{values: arrayOf(arrow.LargeListViewOf(text), `[["a"]]`), want: "not kept", arrowOnly: true},
		{values: arrayOf(arrow.DenseUnionOf([]arrow.Field{member}, []arrow.UnionTypeCode{0}), `[[0,1]]`),
			want: "not kept", arrowOnly: true},
		{values: arrayOf(arrow.SparseUnionOf([]arrow.Field{member}, []arrow.UnionTypeCode{0}), `[[0,1]]`),
			want: "not kept", arrowOnly: true},
		{values: rawArray(fixed.MonthInterval, 1), want: "not kept", arrowOnly: true},
		{values: rawArray(fixed.DayTimeInterval, 1), want: "not kept", arrowOnly: true},
		{values: arrayOf(fixed.MonthDayNanoInterval, `[{"months":1}]`), want: "not kept", arrowOnly: true},
		{values: array.NewExtensionArrayWithStorage(extensions.NewOpaqueType(text, "a", "b"), arrayOf(text, `["a"]`)),
			want: "not kept", arrowOnly: true},
	}
}

// TestColumnTypes covers the table of types in docs/binary-formats.md. Package columnar tests the
// Parquet annotations that Arrow's writer does not produce.
func TestColumnTypes(t *testing.T) {
	for i, c := range typeCases() {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			longtest.OneIn(t, 5)
			t.Parallel()
			name := cmp.Or(c.name, "v")
			b := batchOf(name, c.values)
			files := map[string][]byte{"arrow": arrowFile(b)}
			if !c.arrowOnly && arrowparquet.Available {
				files["parquet"] = arrowparquet.Write(t, b)
			}
			for format, content := range files {
				got := outcome(t, "", c.flags, name, content)
				part, refused := strings.CutPrefix(c.want, "error: ")
				if got != c.want && (!refused || !strings.HasPrefix(got, "error: ") || !strings.Contains(got, part)) {
					t.Errorf("%s as %s: %s, want %s", c.values.DataType(), format, got, c.want)
				}
			}
		})
	}
}

func TestColumnsIntoExistingStream(t *testing.T) {
	file := func(name string, typ arrow.DataType, values string) []byte {
		return arrowparquet.Write(t, batchOf(name, arrayOf(typ, values)))
	}
	dir, _, err := importContent(t, "", source.Settings{}, file("sym", arrow.BinaryTypes.String, `["0700"]`))
	if got := outcome(t, dir, source.Settings{}, "sym", file("sym", arrow.PrimitiveTypes.Int64, `[1]`)); got != "0700 1" {
		t.Errorf("a ticker stored as an integer: %s, %v", got, err)
	}
	got := outcome(t, dir, source.Settings{Maps: []string{"sym=id"}}, "sym", file("id", arrow.PrimitiveTypes.Int64, `[1]`))
	if !strings.Contains(got, "sym=id:text") {
		t.Errorf("integers mapped to a field of strings: %s", got)
	}
	prices := file("px", arrow.PrimitiveTypes.Float64, `[1.5]`)
	dir, _, err = importContent(t, "", source.Settings{PxScale: new(uint8(2))}, prices)
	if got := outcome(t, dir, source.Settings{}, "px", file("px", arrow.BinaryTypes.String, `["2.5"]`)); got != "1.50 2.50" {
		t.Errorf("a price stored as a string: %s, %v", got, err)
	}
	got = outcome(t, dir, source.Settings{PxScale: new(uint8(3))}, "px", prices)
	if !strings.Contains(got, "already exists") {
		t.Errorf("another scale: %s", got)
	}
}
