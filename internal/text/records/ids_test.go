package records_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/schema"
)

// readIDs returns the IDs of the input's records, separated by bars.
func readIDs(s *schema.Schema, input string, o records.Options) (string, error) {
	var ids []string
	src, err := records.New(strings.NewReader(input), s, o)
	for rec := make([]byte, s.Width()); err == nil; {
		err = src.Next(rec)
		for _, m := range s.Members() {
			if err == nil && m.Kind.IsID() {
				ids = append(ids, string(m.AppendID(nil, m.Bytes(rec))))
			}
		}
	}
	if err == io.EOF {
		err = nil
	}
	return strings.Join(ids, "|"), err
}

func TestReadIDs(t *testing.T) {
	const head, uuid = "ts,id,qty,client_order_id,sym\n", "123e4567-e89b-12d3-a456-426614174000"
	for _, c := range []struct{ input, want, refusal string }{
		{input: head + "1s," + strings.ToUpper(uuid) + ",1,0001,0\n2s,,1,,\n", want: uuid + "|0001|0|||"},
		{input: head + "1s,,1,'=1+1,e\u0301\n", want: "|=1+1|\u00e9"},
		{input: `{"ts":"1s","id":null,"qty":1,"client_order_id":12345678901234567890123,"sym":0}`,
			want: "|12345678901234567890123|0"},
		{input: head + "1s,,1,,123456789\n", refusal: `line 2: bad ID: sym: "123456789" has 9 bytes`},
		{input: head + "1s,123,1,,\n", refusal: `line 2: bad ID: id: "123" is not a UUID`},
		{input: head + "1s,,1,1.23457E+11,\n", refusal: "a spreadsheet has rounded"},
		{input: head + "1s,,1,A,B\n2s,,1,A,B,\n", refusal: "line 3: 6 cells"}, // a stray comma has moved an ID
		{input: `{"ts":"1s","id":null,"qty":1,"sym":""}`, refusal: "no value for client_order_id"},
		{input: `{"ts":"1s","id.hi":1}`, refusal: "it has ts, id, qty, client_order_id, sym"},
		{input: "ts,id,qty,sym,sym\n", refusal: "sym appears twice"},
	} {
		got, err := readIDs(schematest.WithIDs(t), c.input, records.Options{})
		if c.refusal == "" && (err != nil || got != c.want) || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%q: got %q, %v; want %q%s", c.input, got, err, c.want, c.refusal)
		}
		if strings.Contains(c.refusal, "bad ID") && !errors.Is(err, schema.ErrID) {
			t.Errorf("%q: %v is not ErrID", c.input, err)
		}
	}
}

// TestMissingColumnOfWideSchema omits each field of a schema that has more columns than a 32-bit mask.
func TestMissingColumnOfWideSchema(t *testing.T) {
	var fields []schema.Field
	names := []string{"ts"}
	for i := range 13 {
		f := schema.Field{Name: fmt.Sprint("f", i), Kind: schema.Char64}
		if i >= 7 {
			f.Kind = schema.U8
		}
		fields, names = append(fields, f), append(names, f.Name)
	}
	s, err := schema.New(0, fields...)
	if err != nil || s.NumFields() != schema.ColumnsMax {
		t.Fatal(s, err)
	}
	csv := func(names []string) string {
		return strings.Join(names, ",") + "\n1s" + strings.Repeat(",1", len(names)-1) + "\n"
	}
	if _, err := readIDs(s, csv(names), records.Options{}); err != nil {
		t.Fatal(err)
	}
	for i := 1; i < len(names); i++ {
		_, err := readIDs(s, csv(slices.Delete(slices.Clone(names), i, i+1)), records.Options{})
		if missing, ok := errors.AsType[*records.MissingError](err); !ok || missing.Fields != names[i] {
			t.Errorf("without %s: %v", names[i], err)
		}
	}
}

func TestIDsDoNotAllocate(t *testing.T) {
	const line = "1790000000000000,123e4567-e89b-12d3-a456-426614174000,1,DESK-20261012-345678,AAPL\n"
	s := schematest.WithIDs(t)
	input := "ts,id,qty,client_order_id,sym\n" + strings.Repeat(line, 200)
	src, err := records.New(strings.NewReader(input), s, records.Options{})
	if err != nil {
		t.Fatal(err)
	}
	rec := make([]byte, s.Width())
	allocations := testing.AllocsPerRun(100, func() {
		if err := src.Next(rec); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations per record", allocations)
	}
}
