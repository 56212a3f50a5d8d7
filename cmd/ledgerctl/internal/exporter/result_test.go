package exporter_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/parquet-go/parquet-go"

	"example.com/ledger/cmd/ledgerctl/internal/exporter"
	"example.com/ledger/internal/text/listing"
)

// writeResult returns the file of some rows, whose cells are separated by "|".
func writeResult(t *testing.T, f exporter.Format, columns []listing.Column, rows ...string) (*bytes.Reader, error) {
	t.Helper()
	var file bytes.Buffer
	w, err := exporter.NewResult(&file, f, columns)
	if err != nil {
		t.Fatal(err)
	}
	for _, cells := range rows {
		var row listing.Row
		for cell := range strings.SplitSeq(cells, "|") {
			row.Text(cell)
		}
		if err := w.Write(&row); err != nil {
			t.Fatal(err)
		}
	}
	err = w.Close()
	return bytes.NewReader(file.Bytes()), err
}

func TestResultTypes(t *testing.T) {
	for _, c := range []struct {
		kind           listing.Kind
		declared, cell string
		want           string
	}{
		{listing.Text, "", "0700", "utf8 0700"},
		{listing.Bool, "", "true", "bool true"},
		{listing.Number, "", "-7", "int64 -7"},
		{listing.Exact, "u64:0", "18446744073709551615", "uint64 18446744073709551615"},
		{listing.Exact, "", "18446744073709551615", "decimal(38, 0) 18446744073709551615"},
		{listing.Exact, "decimal:0", "7", "int64 7"},
		{listing.Exact, "i64:4", "-0.05", "decimal(38, 4) -0.05"},
		{listing.Exact, "decimal:2", "12345678901234567890.123456789", "decimal(38, 9) 12345678901234567890.123456789"},
		{listing.Exact, "", strings.Repeat("9", 39), "utf8 " + strings.Repeat("9", 39)},
		{listing.Exact, "", "0700.HK", "utf8 0700.HK"},
		{listing.Time, "", "2026-10-12T09:30:00.123-04:00", "timestamp[ms, tz=UTC] 2026-10-12T13:30:00.123Z"},
		{listing.Time, "ns", "2026-10-12T09:30:00.123456789Z", "timestamp[ns, tz=UTC] 2026-10-12T09:30:00.123456789Z"},
	} {
		columns := []listing.Column{{Name: "x", Kind: c.kind, Type: c.declared, Null: true}}
		file, err := writeResult(t, exporter.Arrow, columns, c.cell, "")
		if err != nil {
			t.Fatal(err)
		}
		r, err := ipc.NewFileReader(file)
		if err != nil {
			t.Fatal(err)
		}
		batch, err := r.RecordBatch(0)
		if err != nil {
			t.Fatal(err)
		}
		column := batch.Column(0)
		if got := fmt.Sprint(column.DataType(), " ", column.ValueStr(0)); got != c.want || !column.IsNull(1) {
			t.Errorf("%q is %s, want %s; the empty cell is %s", c.cell, got, c.want, column.ValueStr(1))
		}
	}
}

func TestResultRefusesATimeThatDoesNotFit(t *testing.T) {
	columns := []listing.Column{{Name: "ts", Kind: listing.Time, Type: "ns"}}
	if _, err := writeResult(t, exporter.Parquet, columns, "2500-01-01T00:00:00.000000000Z"); err == nil {
		t.Error("the year 2500 was written in nanoseconds")
	}
}

func TestResultAsParquet(t *testing.T) {
	columns := []listing.Column{{Name: "sym"}, {Name: "px", Kind: listing.Exact}, {Name: "count", Kind: listing.Number}}
	rows := append(slices.Repeat([]string{"ACME|1|1"}, 70_000), "BOLT|-0.02|") // more than one batch
	file, err := writeResult(t, exporter.Parquet, columns, rows...)
	if err != nil {
		t.Fatal(err)
	}
	r := parquet.NewReader(file)
	if err := r.SeekToRow(70_000); err != nil {
		t.Fatal(err)
	}
	read := make([]parquet.Row, 2)
	if n, err := r.ReadRows(read); n != 1 {
		t.Fatalf("read %d rows: %v", n, err)
	}
	minusTwo := append(bytes.Repeat([]byte{0xff}, 15), 0xfe)
	if last := read[0]; last[0].String() != "BOLT" || !bytes.Equal(last[1].Bytes(), minusTwo) || !last[2].IsNull() {
		t.Errorf("the last row is %+v", last)
	}
}
