package parquet

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// TestValues: a library that has nothing in common with the one that writes finds every
// value of every kind, by dictionary and without, in each unit.
func TestValues(t *testing.T) {
	const first = 5
	n := longtest.Short(2000, 10_000)
	for _, c := range []struct {
		unit      schema.Unit
		different int
		types     string
	}{
		{schema.Nanosecond, 100, "uint64 timestamp[ns, tz=UTC] int8 uint8 int16 uint16 int32 uint32 " +
			"int64 uint64 decimal(5, 5) decimal(5, 1) decimal(10, 2) decimal(19, 18) decimal(20, 9)"},
		{schema.Microsecond, n, ""},
		{schema.Millisecond, 3, ""},
	} {
		t.Run(fmt.Sprint(c.unit, c.different), func(t *testing.T) {
			s := every(t, c.unit)
			recs := records(s, first, n, c.different)
			all := table(t, write(t, s, recs, Options{}))
			defer all.Release()
			var types []string
			for column := range int(all.NumCols()) {
				types = append(types, all.Schema().Field(column).Type.String())
				row := 0
				for _, chunk := range all.Column(column).Data().Chunks() {
					for i := range chunk.Len() {
						got, want := number(t, chunk, i), want(s, recs[row*s.Width():], column)
						if got.Cmp(want) != 0 {
							t.Fatalf("row %d, column %d: %v, want %v", row, column, got, want)
						}
						row++
					}
				}
				if row != n {
					t.Errorf("column %d has %d rows, want %d", column, row, n)
				}
			}
			if got := strings.Join(types, " "); c.types != "" && got != c.types {
				t.Errorf("types\n%s\nwant\n%s", got, c.types)
			}
		})
	}
}

// TestTextsAndNulls: numbers are the texts that they stand for, and what stands for none
// is null, whatever the type.
func TestTextsAndNulls(t *testing.T) {
	s := every(t, schema.Nanosecond)
	recs := records(s, 0, 1000, 10)
	for i := range 1000 {
		rec := recs[i*s.Width():]
		if err := errors.Join(s.PutUint(rec, 1, uint64(i%4)), s.PutInt(rec, 11, int64(i%5)-2)); err != nil {
			t.Fatal(err)
		}
	}
	all := table(t, write(t, s, recs, Options{Columns: []string{"l", "b", "seq"},
		Texts: map[string][]string{"b": {"one", "two"}}, Nulls: map[string]int64{"l": -1, "b": 0}}))
	defer all.Release()
	l, b := all.Column(0).Data().Chunk(0), all.Column(1).Data().Chunk(0).(*array.String)
	for i := range 1000 {
		if null := i%5 == 1; l.IsNull(i) != null {
			t.Errorf("row %d of l is null: %v", i, l.IsNull(i))
		} else if !null && number(t, l, i).Int64() != int64(i%5)-2 {
			t.Errorf("row %d of l is %v", i, number(t, l, i))
		}
		text := []string{"", "one", "two", "3"}[i%4]
		if b.IsNull(i) != (text == "") || !b.IsNull(i) && b.Value(i) != text {
			t.Errorf("row %d of b is %q, null %v", i, b.Value(i), b.IsNull(i))
		}
	}
}

// TestSameBytes: equal records make an equal file, in row groups that are said to be
// sorted, with the stream's schema. The bytes are the same on every system: the sum pins
// them for this version of the library.
func TestSameBytes(t *testing.T) {
	s := every(t, schema.Nanosecond)
	recs := records(s, 7, groupRecords+1000, 1000)
	b := write(t, s, recs, Options{Columns: []string{"ts", "seq", "k"}})
	if again := write(t, s, recs, Options{Columns: []string{"ts", "seq", "k"}}); !bytes.Equal(b, again) {
		t.Error("the same records made another file")
	}
	f, err := parquet.OpenFile(bytes.NewReader(b), int64(len(b)))
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := f.Lookup(MetadataKey); text != s.String() {
		t.Errorf("the schema is %q", text)
	}
	if n := len(f.RowGroups()); n != 2 {
		t.Errorf("%d row groups, want 2", n)
	}
	for _, group := range f.RowGroups() {
		by := group.SortingColumns()
		if len(by) != 1 || by[0].Path()[0] != "seq" || by[0].Descending() {
			t.Errorf("sorted by %v", by)
		}
	}
	sum := sha256.Sum256(write(t, s, recs[:5000*s.Width()], Options{}))
	if got := hex.EncodeToString(sum[:8]); got != "333be6b0ff829474" {
		t.Errorf("the file's bytes have changed: %s", got)
	}
}

func TestEmpty(t *testing.T) {
	s := every(t, schema.Nanosecond)
	all := table(t, write(t, s, nil, Options{}))
	defer all.Release()
	if all.NumRows() != 0 || int(all.NumCols()) != 2+s.NumFields() {
		t.Errorf("%d rows of %d columns", all.NumRows(), all.NumCols())
	}
}

func TestRefuses(t *testing.T) {
	s := every(t, schema.Nanosecond)
	for _, names := range [][]string{{"x"}, {"a", "a"}} {
		if _, err := NewWriter(nil, s, Options{Columns: names}); !errors.Is(err, segment.ErrField) {
			t.Errorf("%q: %v", names, err)
		}
	}
	full := errors.New("full")
	w, err := NewWriter(failing{full}, s, Options{})
	if err != nil {
		t.Fatal(err)
	}
	recs := records(s, 0, 10, 10)
	if err := w.Write(segment.FromRows(s, 0, recs), nil); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := w.Close(); !errors.Is(err, full) {
			t.Errorf("Close: %v", err)
		}
	}
}

// failing is a full disk.
type failing struct{ err error }

func (f failing) Write([]byte) (int, error) { return 0, f.err }

func TestFileDoesNotDependOnWorkers(t *testing.T) {
	s := every(t, schema.Nanosecond)
	recs := records(s, 7, 30_000, 1000)
	want := write(t, s, recs, Options{})
	for _, workers := range []int{2, 16} {
		if !bytes.Equal(write(t, s, recs, Options{Workers: workers}), want) {
			t.Errorf("%d workers made another file than one", workers)
		}
	}
}
