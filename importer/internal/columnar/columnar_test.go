package columnar

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/internal/testkit/arrowparquet"
	"example.com/ledger/internal/testkit/longtest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func open(file []byte) (*Reader, error) {
	switch in := bytes.NewReader(file); {
	case bytes.HasPrefix(file, []byte("PAR1")):
		return OpenParquet(in, in.Size())
	case bytes.HasPrefix(file, []byte("ARROW1")):
		return OpenArrowFile(in, in.Size())
	default:
		return OpenArrowStream(in)
	}
}

// readRows returns up to about 50,000 rows of the supported columns, except the one named skip.
func readRows(file []byte, skip string) (rows []string, err error) {
	r, err := open(file)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var columns []int
	for i, c := range r.Columns {
		if c.Type != Unsupported && c.Name != skip {
			columns = append(columns, i)
		}
	}
	vectors := must(r.Select(columns, int64(len(file))))
	for len(rows) < 50_000 {
		next := r.source.next // without the guard, so that a panic fails the test
		if _, usesLibrary := r.source.(*parquetSource); usesLibrary {
			next = r.Next
		}
		n, err := next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		for row := range n {
			cells := make([]string, len(columns))
			for i, index := range columns {
				cells[i], _ = r.Columns[index].Text(vectors[i], row, new([]byte)) // an invalid value is empty
			}
			rows = append(rows, strings.Join(cells, "|"))
		}
	}
	return rows, nil
}

// randomBatch returns columns with nulls and runs, and the rows as readRows returns them.
func randomBatch(seed uint64, n int) (arrow.RecordBatch, []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	var fields []arrow.Field
	for i, t := range []arrow.DataType{arrow.PrimitiveTypes.Int64, arrow.PrimitiveTypes.Int32,
		arrow.BinaryTypes.String, &arrow.FixedSizeBinaryType{ByteWidth: 3}, arrow.FixedWidthTypes.Boolean} {
		fields = append(fields, arrow.Field{Name: string(rune('a' + i)), Type: t, Nullable: i > 0})
	}
	b := array.NewRecordBuilder(memory.DefaultAllocator, arrow.NewSchema(fields, nil))
	var rows []string
	for row, v := 0, int64(0); row < n; row++ {
		if row%200 < 150 {
			v = int64(random.Uint64()) >> (row / 64 % 64)
		}
		cells := []string{fmt.Sprint(v), fmt.Sprint(int32(v)), fmt.Sprint("SYM", v%1000), fmt.Sprintf("%03d", uint8(v)),
			fmt.Sprint(v%2 == 0)}
		for i, f := range b.Fields() {
			if fixed, ok := f.(*array.FixedSizeBinaryBuilder); i > 0 && (random.IntN(9) == 0 || row/700 == i) {
				f.AppendNull()
				cells[i] = ""
			} else if ok {
				fixed.Append([]byte(cells[i]))
			} else {
				must(0, f.AppendValueFromString(cells[i]))
			}
		}
		rows = append(rows, strings.Join(cells, "|"))
	}
	return b.NewRecordBatch(), rows
}

type batchWriter interface {
	Write(arrow.RecordBatch) error
	Close() error
}

func write(out *bytes.Buffer, w batchWriter, batches ...arrow.RecordBatch) []byte {
	for _, b := range batches {
		must(0, w.Write(b))
	}
	must(0, w.Close())
	return out.Bytes()
}

func asStream(option ipc.Option, batches ...arrow.RecordBatch) []byte {
	out := new(bytes.Buffer)
	return write(out, ipc.NewWriter(out, ipc.WithSchema(batches[0].Schema()), option), batches...)
}

// arrowVariants writes a batch as an Arrow stream and as an Arrow file, with every compression.
func arrowVariants(b arrow.RecordBatch) (files [][]byte) {
	first, rest := b.NewSlice(0, 5), b.NewSlice(5, b.NumRows())
	for _, option := range []ipc.Option{ipc.WithDictionaryDeltas(false), ipc.WithLZ4(), ipc.WithZstd()} {
		out := new(bytes.Buffer)
		files = append(files, asStream(option, first, rest),
			write(out, must(ipc.NewFileWriter(out, ipc.WithSchema(b.Schema()), option)), first, rest))
	}
	return files
}

func TestEncodings(t *testing.T) {
	b, want := randomBatch(1, 6001)
	check := func(t *testing.T, files [][]byte) {
		for i, file := range files {
			if got, err := readRows(file, ""); err != nil || !slices.Equal(got, want) {
				t.Errorf("variant %d: %d rows differ, %v", i, len(got), err)
			}
			if _, err := readRows(file[:len(file)-20], ""); !errors.Is(err, ErrDamaged) {
				t.Errorf("variant %d without its end: %v", i, err)
			}
		}
	}
	t.Run("arrow", func(t *testing.T) { check(t, arrowVariants(b)) })
	t.Run("parquet", func(t *testing.T) { check(t, arrowparquet.Variants(t, b)) })
}

func batchOf(columns ...arrow.Array) arrow.RecordBatch {
	var fields []arrow.Field
	for i, c := range columns {
		fields = append(fields, arrow.Field{Name: string(rune('a' + i)), Type: c.DataType(), Nullable: true})
	}
	return array.NewRecordBatch(arrow.NewSchema(fields, nil), columns, int64(columns[0].Len()))
}

func arrayOf(t arrow.DataType, values string) arrow.Array {
	a, _, err := array.FromJSON(memory.DefaultAllocator, t, strings.NewReader(values))
	return must(a, err)
}

// indirect returns batches with dictionaries that grow and change, views, runs and a struct.
func indirect() (batches []arrow.RecordBatch) {
	text, int32s := arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int32
	for _, entries := range []string{`["x"]`, `["x","y"]`, `["z"]`} {
		d := arrayOf(text, entries)
		batches = append(batches, batchOf(
			array.NewDictionaryArray(&arrow.DictionaryType{IndexType: int32s, ValueType: text},
				arrayOf(int32s, fmt.Sprintf("[%d,null]", d.Len()-1)), d),
			arrayOf(arrow.BinaryTypes.StringView, `[null,"more than twelve"]`),
			array.NewRunEndEncodedArray(arrayOf(int32s, "[2]"), arrayOf(text, `["r"]`), 2, 0),
			arrayOf(arrow.StructOf(arrow.Field{Name: "m", Type: int32s}), `[{"m":1},null]`)))
	}
	return batches
}

func TestDictionaryDeltasAndReplacements(t *testing.T) {
	got, err := readRows(asStream(ipc.WithDictionaryDeltas(true), indirect()...), "")
	const second = "|more than twelve|r|"
	if err != nil || !slices.Equal(got, []string{"x||r|1", second, "y||r|1", second, "z||r|1", second}) {
		t.Errorf("%q, %v", got, err)
	}
}

// FuzzRead: any input gives rows, ErrDamaged or ErrLimit.
func FuzzRead(f *testing.F) {
	b, _ := randomBatch(2, 20)
	files := arrowVariants(b)
	if arrowparquet.Available {
		files = append(files, arrowparquet.Variants(f, b)...)
	}
	for _, file := range files {
		f.Add(file)
	}
	f.Add(asStream(ipc.WithDictionaryDeltas(true), indirect()...))
	f.Fuzz(func(t *testing.T, file []byte) {
		if _, err := readRows(file, ""); err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrLimit) {
			t.Fatal(err)
		}
	})
}

// Changing any byte of a file is harmless to the reader.
func TestEveryByteChanged(t *testing.T) {
	b, _ := randomBatch(2, 20)
	check := func(t *testing.T, files ...[]byte) {
		for _, file := range files {
			for at := 0; at < len(file); at += longtest.Short(7, 1) {
				changed := bytes.Clone(file)
				changed[at] ^= 0x41 << (at % 2)
				_, err := readRows(changed, "")
				if err != nil && !errors.Is(err, ErrDamaged) && !errors.Is(err, ErrLimit) {
					t.Fatalf("byte %d: %v", at, err)
				}
			}
		}
	}
	t.Run("arrow", func(t *testing.T) {
		check(t, arrowVariants(b)[1], asStream(ipc.WithDictionaryDeltas(true), indirect()...))
	})
	t.Run("parquet", func(t *testing.T) {
		all := arrowparquet.Variants(t, b)
		check(t, all[0], all[2], all[7])
	})
}
