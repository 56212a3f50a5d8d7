package printing

import (
	"bytes"
	"encoding/csv"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

func TestRecordsMatchSingleValues(t *testing.T) {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	fields := []schema.Field{{Name: "note", Kind: schema.U16}, {Name: "venue_ts", Kind: schema.I64}}
	for i, scale := range []uint8{0, 0, 1, 2, 7, 8, 8, 9, 18} {
		kind := []schema.Kind{schema.I64, schema.U64}[i%2]
		fields = append(fields, schema.Field{Name: "f" + strconv.Itoa(i), Kind: kind, Scale: scale})
	}
	s, err := schema.New(schema.Millisecond, fields...)
	check(err)
	d, texts := dictionary.New([16]byte{}), []string{"A", strings.Repeat("long", 15), `a,"b"`}
	for _, text := range texts {
		_, err := d.Assign("note", text)
		check(err)
	}
	random, rows := rand.New(rand.NewPCG(5, 5)), make([]byte, 3000*s.Width())
	var at []uint32
	var want [][]string
	for n := range 3000 {
		line := []string{strconv.Itoa(n), "1970-01-01T00:00:00.000Z"}
		for i, f := range fields {
			v := int64(random.Uint64()) >> random.IntN(64)
			if i == 0 {
				v = random.Int64N(100)
			}
			check(s.PutBits(rows[n*s.Width():], i, v))
			switch {
			case i == 0 && v >= 1 && v <= 3:
				line = append(line, texts[v-1])
			case i == 0 && v != 0:
				line = append(line, "(code "+strconv.FormatInt(v, 10)+")")
			case i == 1 && v != 0:
				line = append(line, string(units.AppendTime(nil, v, s.Unit())))
			case i == 2 && v == -1:
				line = append(line, "")
			default:
				line = append(line, string(f.AppendValue(nil, v)))
			}
		}
		if n < 1500 || n%2 == 0 {
			at, want = append(at, uint32(n)), append(want, line)
		}
	}
	p, err := NewRecords(s, RecordOptions{Nulls: []string{"f0=-1"}})
	check(err)
	p.SetDictionary(d)
	var out bytes.Buffer
	check(p.Print(segment.FromRows(s, 0, rows), at, nil, listing.New(&out, listing.CSV, p.Head())))
	got, err := csv.NewReader(&out).ReadAll()
	if check(err); len(got) != 1+len(want) {
		t.Fatalf("got %d lines, want %d", len(got), 1+len(want))
	}
	for i, line := range want {
		if !slices.Equal(got[i+1], line) {
			t.Fatalf("got %q, want %q", got[i+1], line)
		}
	}
}
