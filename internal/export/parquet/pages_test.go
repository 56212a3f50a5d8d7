package parquet

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"example.com/ledger/schema"
)

// writeColumn writes a file with one column whose null is 0.
func writeColumn(t *testing.T, rows int, texts []string, value func(row int) int64) *parquet.File {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.I64})
	recs := make([]byte, rows*s.Width())
	for i := 0; i < rows && err == nil; i++ {
		err = s.PutInt(recs[i*s.Width():], 0, value(i))
	}
	b := write(t, s, recs, Options{Columns: []string{"n"}, Nulls: map[string]int64{"n": 0},
		Texts: map[string][]string{"n": texts}})
	f, unreadable := parquet.OpenFile(bytes.NewReader(b), int64(len(b)))
	if err = errors.Join(err, unreadable); err != nil {
		t.Fatal(err)
	}
	return f
}

func TestPageIndex(t *testing.T) {
	f := writeColumn(t, 2*pageRecords+10, []string{"z", "m", "a"}, func(row int) int64 {
		return [][2]int64{{1, 2}, {0, 0}, {0, 3}}[row/pageRecords][row%2]
	})
	index, stats := f.ColumnIndexes()[0], f.Metadata().RowGroups[0].Columns[0].MetaData.Statistics
	bounds := bytes.Join(append(append(index.MinValues, index.MaxValues...), stats.MinValue, stats.MaxValue), nil)
	if string(bounds) != "mazaaz" || !index.NullPages[1] || index.NullCounts[2] != 5 ||
		index.BoundaryOrder != format.Unordered || stats.NullCount != pageRecords+5 {
		t.Errorf("got %+v and %+v", index, stats)
	}
	rows, got := f.RowGroups()[0].Rows(), make([]parquet.Row, 2)
	if err := rows.SeekToRow(2*pageRecords + 1); err != nil {
		t.Fatal(err)
	}
	n, err := rows.ReadRows(got)
	if n != 2 || err != nil && !errors.Is(err, io.EOF) || got[0][0].String() != "a" || !got[1][0].IsNull() {
		t.Errorf("got %v, %v", got, err)
	}
	if err := rows.Close(); err != nil {
		t.Error(err)
	}
}

func TestEncodingFollowsValues(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	f := writeColumn(t, groupRecords+2*integerEntriesMax, nil, func(row int) int64 {
		if row < groupRecords {
			return random.Int64N(5) * 1001
		}
		return int64(row)
	})
	for i, group := range f.Metadata().RowGroups {
		if indexed := group.Columns[0].MetaData.DictionaryPageOffset > 0; indexed != (i == 0) {
			t.Errorf("row group %d has a dictionary: %v", i, indexed)
		}
	}
}
