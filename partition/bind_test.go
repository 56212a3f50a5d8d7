package partition_test

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// trade has the layout of both versions of replacePrice, and the field names of the second.
type trade struct {
	Seq        uint64
	TS         int64
	Sym, Price int64
}

// replacePrice returns a closed set in which price:i64:4 has replaced px:i64:2, and its first version.
func replacePrice(t *testing.T, more ...schema.NewField) (dir string, first *schema.Schema) {
	dir, first = filepath.Join(t.TempDir(), "trades"), evolved.Schema(t, "sym:i64", "px:i64:2")
	s, err := partition.Create(dir, partition.Options{Partitions: 1, Key: "sym", Schema: first})
	evolved.Must(t, err)
	_, err = s.Append([]byte{31: 0})
	evolved.Must(t, err)
	price := schema.NewField{Field: schema.Field{Name: "price", Kind: schema.I64, Scale: 4}}
	_, err = s.AlterSchema(schema.Change{Retire: []string{"px"}, Add: append([]schema.NewField{price}, more...)})
	evolved.Must(t, errors.Join(err, s.Close()))
	return dir, first
}

// firstBatch decodes the first batch of a consumer as trades.
func firstBatch(t *testing.T, r *stream.Reader, version *schema.Schema) error {
	for b, err := range r.Consume(t.Context(), "c", stream.ConsumeOptions{Read: stream.ReadOptions{Schema: version}}) {
		evolved.Must(t, err)
		_, err = stream.Records[trade](nil, b)
		return err
	}
	return nil
}

func TestStructCannotOverrideNamedVersion(t *testing.T) {
	dir, first := replacePrice(t)
	for _, version := range []*schema.Schema{first, nil} {
		errs := map[string]error{}
		s, err := stream.Open(partition.Dir(dir, 0), stream.OpenOptions{Schema: version})
		evolved.Must(t, err)
		_, errs["stream.Bind"] = stream.Bind[trade](s)
		evolved.Must(t, s.Close())

		r, err := stream.OpenReader(partition.Dir(dir, 0))
		evolved.Must(t, err)
		errs["Consume"] = firstBatch(t, r, version)
		if version != nil {
			r, err = r.WithSchema(version)
			evolved.Must(t, err)
			errs["WithSchema"] = firstBatch(t, r, nil)
		}
		evolved.Must(t, r.Close())
		for way, err := range errs {
			if errors.Is(err, stream.ErrSchemaMismatch) != (version != nil) {
				t.Errorf("%s with the version %v: %v", way, version, err)
			}
		}
	}
}

// The struct lacks a field of the named version, and would fit the first one with Price as px.
func TestStructCannotFallBackToAReplacedField(t *testing.T) {
	dir, _ := replacePrice(t, schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}})
	newest := evolved.Schema(t, "sym:i64", "price:i64:4", "fee:i64")
	set, err := partition.Open(dir, partition.OpenOptions{Schema: newest})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, set.Close()) }()
	if _, err := stream.Bind[trade](set.Partition(0)); !errors.Is(err, stream.ErrSchemaMismatch) {
		t.Errorf("got %v, want ErrSchemaMismatch", err)
	}
}

func TestConsumeInNamedVersion(t *testing.T) {
	dir, first := replacePrice(t, schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I64}})
	set, err := partition.Open(dir, partition.OpenOptions{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, set.Close()) }()
	o := partition.ConsumeOptions{Read: stream.ReadOptions{Schema: first}}
	for e, err := range set.Consume(t.Context(), "c", o) {
		if err != nil || len(e.Record) != first.Width() {
			t.Errorf("got %d bytes, want %d: %v", len(e.Record), first.Width(), err)
		}
		break
	}
}

// A handle that names no version leaves the choice to the struct, also if it was opened before the change.
func TestUnnamedHandleBindsToNewVersion(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "trades")
	s, err := stream.Create(dir, stream.Options{Schema: evolved.Schema(t, "sym:i64", "px:i64:2")})
	evolved.Must(t, err)
	evolved.Must(t, s.Close())
	s, err = stream.Open(dir, stream.OpenOptions{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, s.Close()) }()
	price := schema.NewField{Field: schema.Field{Name: "price", Kind: schema.I64, Scale: 4}}
	_, err = s.Alter(stream.Change{Schema: &schema.Change{Retire: []string{"px"}, Add: []schema.NewField{price}}})
	evolved.Must(t, err)
	_, err = stream.Bind[trade](s)
	evolved.Must(t, err)
}
