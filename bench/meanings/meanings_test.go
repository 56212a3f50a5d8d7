// Package meanings measures queries on a stream's own sides and kinds against Ledger's codes.
//
//	go test ./meanings -run - -bench . -benchtime 15x
package meanings

import (
	"context"
	"flag"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

var records = flag.Int("records", 10_000_000, "in each stream")

// An encoding says how a stream stores sides and kinds.
type encoding struct {
	name  string
	kind  schema.Kind
	value func(word string, code uint8) string // nil for the standard codes
}

var (
	standard  = encoding{name: "standard", kind: schema.U8}
	encodings = []encoding{
		{"integers", schema.U8, func(_ string, code uint8) string { return strconv.Itoa(50 - int(code)) }},
		{"chars", schema.Char8, func(word string, _ uint8) string { return word }},
	}
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (e encoding) meanings() *schema.Meanings {
	if e.value == nil {
		return nil
	}
	values := map[string]map[string]string{"side": {}, "kind": {}}
	for field, words := range values {
		for code, word := range shapes.NamesOf(field) {
			if word != "" && len(word) <= schema.Char8.Size() {
				words[e.value(word, uint8(code))] = word
			}
		}
	}
	return &schema.Meanings{Values: values}
}

func (e encoding) put(s *schema.Schema, rec []byte, field string, code uint8) {
	m, _ := s.Member(field)
	stored := m.Bytes(rec)
	clear(stored)
	switch {
	case e.value == nil:
		stored[0] = code
	case e.kind.IsID():
		copy(stored, e.value(shapes.NamesOf(field)[code], code))
	default:
		n, _ := strconv.Atoi(e.value("", code))
		stored[0] = byte(n)
	}
}

// snapshot returns orders with random sides, each of which is entered, executed twice and cancelled.
func (e encoding) snapshot(b *testing.B) *stream.Snapshot {
	const batch = 1000
	s, err := schema.New(0, schema.Field{Name: "px", Kind: schema.I64, Scale: 2},
		schema.Field{Name: "qty", Kind: schema.I32}, schema.Field{Name: "order", Kind: schema.U64},
		schema.Field{Name: "account", Kind: schema.U16}, schema.Field{Name: "sym", Kind: schema.U16},
		schema.Field{Name: "kind", Kind: e.kind}, schema.Field{Name: "side", Kind: e.kind})
	check(b, err)
	w, err := stream.Create(filepath.Join(b.TempDir(), "s"),
		stream.Options{Schema: s, Durability: stream.Sealed, Meanings: e.meanings()})
	check(b, err)
	b.Cleanup(func() { check(b, w.Close()) })
	life := []shapes.Kind{shapes.Limit, shapes.Execute, shapes.Execute, shapes.Cancel}
	rng, rows := rand.New(rand.NewPCG(1, 2)), make([]byte, batch*s.Width())
	var side, px, account, sym int64
	for at := range *records {
		step, rec := at%len(life), rows[at%batch*s.Width():]
		if step == 0 {
			side, account, sym = rng.Int64N(2), 1+rng.Int64N(10), 1+rng.Int64N(8)
			px = 10_000 + 100*side + rng.Int64N(50)
		}
		schema.PutTime(rec, int64(at)*1e6)
		for field, v := range []int64{px, []int64{100, 30, 20, 50}[step], int64(1 + at/len(life)), account, sym} {
			check(b, s.PutInt(rec, field, v))
		}
		e.put(s, rec, "kind", uint8(life[step]))
		e.put(s, rec, "side", uint8(side))
		if at%batch == batch-1 {
			_, _, err = w.Append(rows)
			check(b, err)
		}
	}
	check(b, w.Seal())
	v, err := w.Snapshot()
	check(b, err)
	b.Cleanup(func() { check(b, v.Close()) })
	return v
}

var queries = map[string]func(context.Context, *query.Query) error{
	"positions": func(ctx context.Context, q *query.Query) error {
		_, err := q.Positions(ctx, query.PositionOptions{})
		return err
	},
	"book": func(ctx context.Context, q *query.Query) error {
		_, err := q.Books(ctx, query.BookOptions{Records: query.Events})
		return err
	},
	"orders": func(ctx context.Context, q *query.Query) error {
		_, err := query.Orders(ctx, q.MaxMemory(4<<30), nil, query.OrderOptions{Open: true})
		return err
	},
}

// BenchmarkTranslated runs each query on both streams in turns. The target is a ratio of at most 1.15.
func BenchmarkTranslated(b *testing.B) {
	base := standard.snapshot(b)
	for _, e := range encodings {
		own := e.snapshot(b)
		for _, name := range []string{"positions", "book", "orders"} {
			b.Run("values="+e.name+"/query="+name, func(b *testing.B) {
				var took [2]measure.Series
				for b.Loop() {
					for i, v := range []*stream.Snapshot{base, own} {
						start := time.Now()
						check(b, queries[name](b.Context(), query.From(v)))
						took[i] = append(took[i], time.Since(start).Seconds()*1e3)
					}
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(took[0].Median(), "standard-ms")
				b.ReportMetric(measure.Ratios(took[1], took[0]).Median(), "own/standard")
			})
		}
	}
}
