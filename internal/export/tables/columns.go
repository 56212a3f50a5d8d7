package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	parquetgo "github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/schema"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
)

// AllNanos reports whether the files of streams with the schema s have the columns of parquet.Options.AllNanos.
// It is false if s needs none, or if files without them exist: all files of a table have the same columns.
func AllNanos(ctx context.Context, s *schema.Schema, tiers ...*tier.Tier) (bool, error) {
	name := displacedColumn(s)
	if name == "" {
		return false, nil
	}
	for _, t := range tiers {
		list, _, _, err := t.Tables(ctx)
		if err != nil && !errors.Is(err, tier.ErrNone) {
			return false, err
		}
		for _, b := range list {
			f, err := openTable(ctx, t, b)
			if errors.Is(err, bucket.ErrNotFound) {
				continue // Update needs the answer to write it again
			}
			if err != nil {
				return false, err
			}
			if _, ok := f.Schema().Lookup(name); !ok {
				return false, nil
			}
			break
		}
	}
	return true, nil
}

// displacedColumn returns the first column that parquet.Options.AllNanos adds, or "".
func displacedColumn(s *schema.Schema) string {
	for _, f := range append([]schema.Field{{Name: "ts"}}, s.Fields()...) {
		name, displaced := parquet.NanosName(s, f.Name)
		if displaced && s.Unit() == schema.Nanosecond && (f.Name == "ts" || f.IsTime()) {
			return name
		}
	}
	return ""
}

// nullsAsNumbers returns the fields with a null whose column has none in the oldest file.
func nullsAsNumbers(ctx context.Context, t *tier.Tier, nulls map[string]int64) (fields []string) {
	if len(nulls) == 0 {
		return nil
	}
	list, _, _, err := t.Tables(ctx)
	if err != nil || len(list) == 0 { // it is for a warning, and the run has just read the list
		return nil
	}
	f, err := openTable(ctx, t, list[0])
	if err != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(nulls)) {
		if column, ok := f.Schema().Lookup(name); ok && column.Node.Required() {
			fields = append(fields, name)
		}
	}
	return fields
}

// Rows returns the number of records in a table of t. It is less than the table's range if that has gaps.
func Rows(ctx context.Context, t *tier.Tier, b tier.Table) (int64, error) {
	f, err := openTable(ctx, t, b)
	if err != nil {
		return 0, err
	}
	return f.NumRows(), nil
}

// openTable reads a table's footer.
func openTable(ctx context.Context, t *tier.Tier, b tier.Table) (*parquetgo.File, error) {
	o := t.Objects(dataFolder)
	f, err := parquetgo.OpenFile(objectReader{ctx, o, b.Key()}, b.Size, parquetgo.SkipPageIndex(true),
		parquetgo.SkipBloomFilters(true))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.URL(b.Key()), err)
	}
	return f, nil
}

type objectReader struct {
	ctx     context.Context
	objects *tier.Objects
	key     string
}

func (r objectReader) ReadAt(b []byte, off int64) (int, error) {
	got, err := r.objects.Get(r.ctx, r.key, off, int64(len(b)))
	if err == nil && len(got) < len(b) {
		err = io.EOF
	}
	return copy(b, got), err
}
