package schemachange

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

func succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parseSchema(t testing.TB, fields ...string) *schema.Schema {
	t.Helper()
	var all []schema.Field
	for _, text := range fields {
		f, err := schema.ParseField(text)
		succeed(t, err)
		all = append(all, f)
	}
	s, err := schema.New(0, all...)
	succeed(t, err)
	return s
}

func readRows(snap *stream.Snapshot, from, to int) ([]byte, error) {
	var rows []byte
	for b, err := range snap.Range(stream.Seq(from), stream.Seq(to)) {
		if err == nil {
			rows, err = b.Rows(rows)
		}
		if err != nil {
			return nil, err
		}
	}
	return rows, nil
}

// expectRows compares the result of reading the records [from, to) with the model.
func expectRows(t *testing.T, m *schematest.Model, v schematest.View, from, to int, got []byte, err error) {
	t.Helper()
	want, fits := m.Rows(v, from, to)
	if !fits && !errors.Is(err, stream.ErrSchemaChanged) || fits && (err != nil || !bytes.Equal(got, want)) {
		t.Fatalf("records [%d, %d) as %v: fit %v, error %v\n got %x\nwant %x", from, to, v.Schema, fits, err, got, want)
	}
}

// checkSnapshot reads a snapshot of version v by range, by record, by column and by query.
func checkSnapshot(t *testing.T, rng *rand.Rand, m *schematest.Model, v schematest.View, snap *stream.Snapshot) {
	t.Helper()
	if int(snap.End()) != m.Len() || !snap.Schema().Equal(v.Schema) {
		t.Fatalf("%d records as %v, want %d as %v", snap.End(), snap.Schema(), m.Len(), v.Schema)
	}
	got, err := readRows(snap, 0, m.Len())
	expectRows(t, m, v, 0, m.Len(), got, err)
	if m.Len() == 0 {
		return
	}
	for range 5 {
		from := rng.IntN(m.Len())
		got, err := snap.Get(nil, stream.Seq(from))
		expectRows(t, m, v, from, from+1, got, err)
		to := min(m.Len(), from+rng.IntN(40))
		got, err = readRows(snap, from, to)
		expectRows(t, m, v, from, to, got, err)
	}
	if want, fits := m.Rows(v, 0, m.Len()); fits {
		field := rng.IntN(v.Schema.NumFields())
		checkColumn(t, snap, field, want)
		checkCount(t, snap, field, want)
	}
}

func checkColumn(t *testing.T, snap *stream.Snapshot, field int, want []byte) {
	t.Helper()
	s := snap.Schema()
	kind := s.Field(field).Kind
	for p, err := range snap.Parts(0, snap.End()) {
		succeed(t, err)
		g, err := p.Acquire()
		succeed(t, err)
		values, err := g.Values(field)
		succeed(t, err)
		copied := make([]byte, g.Len()*kind.Size(), 8+g.Len()*kind.Size())
		values.Copy(copied, 0)
		lo, hi, bounded := p.Bounds(field)
		for i := range g.Len() {
			x := s.Int(want[(int(p.First)+i)*s.Width():], field)
			if values.At(i) != x || kind.Int(copied[i*kind.Size():]) != x || bounded && uint64(x-lo) > uint64(hi-lo) {
				t.Fatalf("%v of record %d: %d in [%d, %d], want %d", s.Field(field), int(p.First)+i, values.At(i), lo, hi, x)
			}
		}
		p.Release()
	}
}

func checkCount(t *testing.T, snap *stream.Snapshot, field int, rows []byte) {
	t.Helper()
	s := snap.Schema()
	f, want := s.Field(field), 0
	for ; len(rows) > 0; rows = rows[s.Width():] {
		if v := s.Int(rows, field); 0 <= v && v <= 50 {
			want++
		}
	}
	filter, err := query.ParseWhere(s, fmt.Sprintf("%s >= 0 and %[1]s <= %s", f.Name, f.AppendValue(nil, 50)))
	succeed(t, err)
	got, err := query.From(snap).Where(filter).Run(context.Background(), query.Count())
	succeed(t, err)
	if n, _ := got.At(0, 0).Int64(); int(n) != want {
		t.Fatalf("count by %v: %d, want %d", f, n, want)
	}
}

// schemaRun applies random steps to a stream and to its model.
type schemaRun struct {
	t       *testing.T
	rng     *rand.Rand
	m       *schematest.Model
	dir     string
	s       *stream.Stream
	readers []*stream.Reader // each was opened when its version was the newest
	small   bool
}

func (r *schemaRun) view() schematest.View { return r.m.Views[r.rng.IntN(len(r.m.Views))] }

func (r *schemaRun) openReader() {
	reader, err := stream.OpenReader(r.dir)
	succeed(r.t, err)
	r.t.Cleanup(func() { succeed(r.t, reader.Close()) })
	r.readers = append(r.readers, reader)
}

func (r *schemaRun) check(v schematest.View, snap *stream.Snapshot, err error) {
	r.t.Helper()
	succeed(r.t, err)
	checkSnapshot(r.t, r.rng, r.m, v, snap)
	succeed(r.t, snap.Close())
}

func (r *schemaRun) step(capacity int) {
	switch dice, v := r.rng.IntN(20), r.view(); {
	case dice < 9:
		s, err := r.s.WithSchema(v.Schema)
		succeed(r.t, err)
		rows := r.m.RandomRows(r.rng, v, 1+r.rng.IntN(capacity), r.small)
		_, _, err = s.Append(rows)
		succeed(r.t, err)
	case dice < 12:
		c := stream.Change{Schema: new(r.m.RandomChange(r.rng)), Layout: new(segment.Layout(r.rng.IntN(3)))}
		info, err := r.s.Alter(c)
		succeed(r.t, err)
		if !info.Schema.Equal(r.m.Newest().Schema) || int(info.History.Newest().From) != r.m.Len() {
			r.t.Fatalf("%v from %d after %+v", info.Schema, info.History.Newest().From, *c.Schema)
		}
		r.openReader()
	case dice < 13:
		succeed(r.t, r.s.Close())
		var err error
		r.s, err = stream.Open(r.dir, stream.OpenOptions{Schema: v.Schema})
		succeed(r.t, err)
		if report := r.s.Report(); len(report.SetAside)+len(report.Lost) > 0 {
			r.t.Fatalf("%+v", report)
		}
	case dice < 14:
		_, err := stream.Backup(context.Background(), r.dir, r.dir+"-copy")
		succeed(r.t, err)
		reader, err := stream.OpenReaderWith(r.dir+"-copy", stream.ReadOptions{Schema: v.Schema})
		succeed(r.t, err)
		snap, err := reader.Snapshot()
		r.check(v, snap, err)
		succeed(r.t, reader.Close())
	case dice < 17:
		snap, err := r.s.SnapshotWith(stream.ReadOptions{Schema: v.Schema})
		r.check(v, snap, err)
	default:
		i := r.rng.IntN(len(r.readers))
		snap, err := r.readers[i].Snapshot()
		r.check(r.m.Views[i], snap, err)
	}
}

// Random chains of changes, with appends and reads in every version, equal the model.
func TestSchemaChangesAgainstModel(t *testing.T) {
	for seed := range longtest.Pick[uint64](3, 6, 12) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			first := parseSchema(t, "a:i8", "b:u16:2", "c:i32", "d:u8")
			r := &schemaRun{t: t, rng: rand.New(rand.NewPCG(seed, 34)), m: schematest.New(first),
				dir: filepath.Join(t.TempDir(), "s"), small: seed%2 == 0}
			capacity, steps := 24, 60
			if seed < 2 {
				capacity, steps = 2500, 30 // several packed blocks
			}
			var err error
			r.s, err = stream.Create(r.dir, stream.Options{Schema: first, Capacity: capacity,
				Durability: stream.Durability(seed % 3), OnEvent: func(e stream.Event) {
					if e.Kind == stream.EventQuarantined {
						t.Error(e.Err)
					}
				}})
			succeed(t, err)
			defer func() { succeed(t, r.s.Close()) }()
			r.openReader()
			for range steps {
				r.step(capacity)
			}
		})
	}
}
