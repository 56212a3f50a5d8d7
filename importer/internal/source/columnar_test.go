package source

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"

	"example.com/ledger/importer/internal/columnar"
)

// cellsOf reads a columnar file to its end: the names, and the rows with | between cells.
func cellsOf(b []byte) (names []string, rows []string, err error) {
	t, err := newColumnar(bytes.NewReader(b))
	if err != nil {
		return nil, nil, err
	}
	defer t.Close()
	for i, c := range t.fields {
		if c.Type != columnar.Unsupported {
			t.textual = append(t.textual, i)
		}
	}
	if err := t.selectColumns(t.textual, 0); err != nil {
		return nil, nil, err
	}
	for {
		cells, err := t.next()
		if err == io.EOF {
			return t.columns(), rows, nil
		}
		if err != nil {
			return nil, nil, err
		}
		rows = append(rows, strings.Join(cells, "|"))
	}
}

// TestParquetTypes: values of all types that other programs write become the texts that
// a CSV file would have.
func TestParquetTypes(t *testing.T) {
	type inner struct {
		P float64 `parquet:"p"`
	}
	type row struct {
		Flag   bool             `parquet:"flag"`
		Small  int8             `parquet:"small"`
		Big    uint64           `parquet:"big"`
		F32    float32          `parquet:"f32"`
		Price  int64            `parquet:"price,decimal(2:18)"`
		Wide   [16]byte         `parquet:"wide,decimal(3:38)"`
		Text   *string          `parquet:"text,optional"`
		Zoned  time.Time        `parquet:"zoned,timestamp(microsecond)"`
		Local  int64            `parquet:"local,timestamp(millisecond:local)"`
		Day    int32            `parquet:"day,date"`
		Old    deprecated.Int96 `parquet:"old"`
		ID     [16]byte         `parquet:"id,uuid"`
		Inner  inner            `parquet:"inner"`
		Levels []int64          `parquet:"levels"`
	}
	text, at := "ä,b", time.Date(2026, 10, 12, 9, 30, 0, 250_000_000, time.UTC)
	minus := [16]byte(bytes.Repeat([]byte{0xff}, 16))
	one := row{
		Flag: true, Small: -5, Big: 1<<64 - 1, F32: 0.1, Price: -123, Wide: minus, Text: &text,
		Zoned: at, Local: at.UnixMilli(), Day: int32(at.Unix() / 86400),
		Old: deprecated.Int96{500, 0, 2440589}, ID: [16]byte{1, 15: 2}, Inner: inner{1e-8},
		Levels: []int64{1, 2},
	}
	two := one
	two.Text = nil
	var b bytes.Buffer
	if err := parquet.Write(&b, []row{one, two}); err != nil {
		t.Fatal(err)
	}
	names, rows, err := cellsOf(b.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(names, " "); got !=
		"flag small big f32 price wide text zoned local day old id inner.p levels" {
		t.Errorf("columns %s", got)
	}
	want := "true|-5|18446744073709551615|0.1|-1.23|-0.001|ä,b|2026-10-12T09:30:00.25Z|" +
		"2026-10-12T09:30:00.25|2026-10-12|1970-01-02T00:00:00.0000005|" +
		"01000000-0000-0000-0000-000000000002|0.00000001|"
	if !slices.Equal(rows, []string{want, strings.Replace(want, text, "", 1)}) {
		t.Errorf("rows\n%s\nwant\n%s", strings.Join(rows, "\n"), want)
	}
}

// FuzzParquet: damaged files are errors, or other rows, never a panic.
func FuzzParquet(f *testing.F) {
	for _, name := range []string{"duckdb.parquet", "polars.parquet"} {
		b, err := os.ReadFile(filepath.Join("../../../cmd/ledgerctl/internal/cli", "testdata", name))
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
		for i := 4; i < len(b); i += 41 {
			c := bytes.Clone(b)
			c[i] ^= 0x41
			f.Add(c)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if bytes.HasPrefix(b, []byte("PAR1")) {
			_, _, _ = cellsOf(b)
		}
	})
}
