package stream_test

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func schemaOf(t *testing.T, names string) *schema.Schema {
	t.Helper()
	var fields []schema.Field
	for name := range strings.FieldsSeq(names) {
		fields = append(fields, schema.Field{Name: name, Kind: schema.I64})
	}
	s, err := schema.New(0, fields...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

type qtyPx struct {
	Seq         uint64
	TS, Qty, Px int64
}

func TestBindFieldNames(t *testing.T) {
	type camel struct {
		N                  uint64
		When, BidPx, AskPX int64
	}
	type times struct {
		Seq         uint64
		VenueTS, TS int64
	}
	type levels struct {
		Seq           uint64
		TS, L1_2, L12 int64
	}
	type tagged struct {
		Seq uint64
		TS  int64
		Px  int64 `json:"qty"`
		Qty int64 `json:"px"`
	}
	type nested struct{ Record qtyPx }
	for _, c := range []struct {
		check        func(*schema.Schema) error
		fields, want string
	}{
		{stream.CheckType[qtyPx], "qty px", ""},
		{stream.CheckType[qtyPx], "size price", ""},
		{stream.CheckType[qtyPx], "px qty", "Qty is in the position of px, but qty is at offset 24"},
		{stream.CheckType[qtyPx], "px size", "Px is in the position of size"},
		{stream.CheckType[camel], "bid_px ask_px", ""},
		{stream.CheckType[camel], "bid_px bidpx", ""},
		{stream.CheckType[camel], "ask_px bid_px", "AskPX is in the position of bid_px"},
		{stream.CheckType[times], "venue_ts", "VenueTS is in the position of ts"},
		{stream.CheckType[times], "sent", ".TS is in the position of sent"},
		{stream.CheckType[levels], "l1_2 l12", ""},
		{stream.CheckType[levels], "l12 l1_2", "L1_2 is in the position of l12"},
		{stream.CheckType[tagged], "px qty", ""},
		{stream.CheckType[tagged], "qty px", "Px is in the position of qty"},
		{stream.CheckType[nested], "qty px", "has no field for qty"},
	} {
		err := c.check(schemaOf(t, c.fields))
		if c.want == "" && err != nil ||
			c.want != "" && (!errors.Is(err, stream.ErrSchemaMismatch) || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("schema %q: got %v, want %q", c.fields, err, c.want)
		}
	}
}

func TestBindRefusesSwappedFields(t *testing.T) {
	sch := schemaOf(t, "px qty")
	s, err := stream.Create(filepath.Join(t.TempDir(), "s"), stream.Options{Schema: sch, Capacity: 8})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	record := make([]byte, sch.Width())
	if _, _, err := s.Append(record); err != nil {
		t.Fatal(err)
	}
	var errs [3]error
	_, errs[0] = stream.Bind[qtyPx](s)
	_, errs[1] = stream.RecordOf[qtyPx](sch, record)
	for b, _ := range s.Tail(t.Context(), 0) {
		_, errs[2] = stream.Records[qtyPx](nil, b)
		break
	}
	for i, name := range []string{"Bind", "RecordOf", "Records"} {
		if !errors.Is(errs[i], stream.ErrSchemaMismatch) {
			t.Errorf("%s: got %v, want ErrSchemaMismatch", name, errs[i])
		}
	}
}
