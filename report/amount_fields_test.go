package report

import (
	"strings"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestMissingAmountsHaveARemedy(t *testing.T) {
	for fields, want := range map[string]string{
		"price:i64 quantity:i64": "--rename price=px; ledgerctl alter STREAM --rename quantity=qty",
		"px:i64 size:i64":        "--rename size=qty",
		"rate:i64 qty:i64":       "--rename FIELD=px",
	} {
		source := fill(t, fields+" account:u32 order:u32 kind:u8 side:u8", []int64{10, 5, 7, 1, 1, 0})
		for _, request := range []Request{{"positions", nil}, {"lifecycle", Args{"order": "1"}}, {"book", nil}} {
			err := Run(t.Context(), source, request, &Table{}, Options{})
			if err == nil || !strings.HasSuffix(err.Error(), "ledgerctl alter STREAM "+want) {
				t.Errorf("%v of %s: %v", request, fields, err)
			}
		}
	}
}

// A name cannot be used twice, so the remedy must not be a renaming that the stream would refuse.
func TestRemedyForAmountsAfterARenaming(t *testing.T) {
	const others = " account:u32 order:u32 kind:u8 side:u8"
	const usable = `(the schema "ns px:i64 qty:i64` + others + `")`
	for _, c := range []struct {
		fields, from, to string
		useNewest        bool
		want             string
	}{
		{"price:i64 qty:i64", "price", "px", false, "schema version 2 " + usable},
		{"px:i64 qty:i64", "qty", "size", true, "schema version 1 " + usable},
		{"price:i64 size:i64", "price", "px", false, "record: ledgerctl alter STREAM --rename size=qty"},
	} {
		source := fill(t, c.fields+others, []int64{10, 5, 7, 1, 1, 0})
		change := schema.Change{Rename: []schema.Rename{{From: c.from, To: c.to}}}
		info, err := source.Alter(stream.Change{Schema: &change})
		if err == nil && c.useNewest {
			source.Stream, err = source.WithSchema(info.Schema)
		}
		if err != nil {
			t.Fatal(err)
		}
		for _, request := range []Request{{"positions", nil}, {"lifecycle", Args{"order": "1"}}, {"book", nil}} {
			err := Run(t.Context(), source, request, &Table{}, Options{})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v of %s: %v", request, c.fields, err)
			}
		}
	}
}
