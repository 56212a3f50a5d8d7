package everywhere

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/cluster"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

var idLayouts = []segment.Layout{segment.Columns, segment.Packed, segment.Rows}

// atEachLocation runs a test on an empty directory, server and cluster.
func atEachLocation(t *testing.T, test func(*testing.T, *store.Store)) {
	for _, kind := range []string{"directory", "server", "cluster"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			location := t.TempDir()
			if kind != "directory" {
				location = serveRoot(t, location, kind == "cluster")
			}
			db := must(connect.Open(t.Context(), location, connect.Options{Client: client.Options{Token: "secret"}}))
			t.Cleanup(func() { check(t, db.Close()) })
			test(t, db)
		})
	}
}

func serveRoot(t *testing.T, root string, replicated bool) (url string) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	o := server.RegistryOptions{Stream: patientWrites}
	if replicated {
		o.Node = must(cluster.Create(root, cluster.Options{Listen: "127.0.0.1:0", Service: l.Addr().String(),
			Logger: slog.New(slog.DiscardHandler)}))
		t.Cleanup(func() { check(t, o.Node.Close()) })
		must(o.Node.Lead(t.Context()))
	}
	registry := must(server.OpenRegistry(root, o))
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		check(t, errors.Join(s.Shutdown(ctx), registry.Close()))
	})
	return "ledger://" + l.Addr().String()
}

func createAndOpen(t *testing.T, db *store.Store, name string, c store.Config) *store.Stream {
	t.Helper()
	check(t, db.Create(t.Context(), name, c))
	return must(db.Open(t.Context(), name, store.OpenOptions{}))
}

// An idModel has the bytes of each record's fields by its time and the field's newest name.
type idModel map[int64]map[string]string

func (m idModel) add(s *schema.Schema, rows []byte) {
	for rec := range slices.Chunk(rows, s.Width()) {
		values := map[string]string{}
		for _, f := range s.Members() {
			values[f.Name] = string(f.Bytes(rec))
		}
		m[schema.Time(rec)] = values
	}
}

func (m idModel) rename(from, to string) {
	for _, values := range m {
		values[to] = values[from]
	}
}

// expect compares all records of a stream with the model. A field that a record never had is zero.
func (m idModel) expect(t *testing.T, s *store.Stream) {
	t.Helper()
	got := idModel{}
	for r, err := range s.Scan(t.Context(), store.ScanRequest{}) {
		check(t, err)
		got.add(s.Schema(), must(r.AppendRows(nil)))
	}
	if len(got) != len(m) {
		t.Fatalf("%d records, want %d", len(got), len(m))
	}
	for ts, values := range got {
		for name, value := range values {
			want := m[ts][name]
			if m[ts] == nil || strings.TrimRight(value, "\x00") != strings.TrimRight(want, "\x00") {
				t.Fatalf("record %d has %s %q, want %q", ts, name, value, want)
			}
		}
	}
	for _, report := range must(s.Verify(t.Context(), nil)) {
		if !report.OK {
			t.Fatalf("verify: %+v", report.Problems)
		}
	}
}

func (m idModel) fill(t *testing.T, s *store.Stream, rng *rand.Rand, n int) {
	t.Helper()
	rows := schematest.IDRows(s.Schema(), rng, len(m), n)
	m.add(s.Schema(), rows)
	for batch := range slices.Chunk(rows, s.BatchMax()*s.Schema().Width()) {
		must(s.Append(t.Context(), batch))
	}
}

// A plain stream gains long names and IDs up to 62 columns, and renames and retires them.
func TestIDsThroughSchemaChanges(t *testing.T) {
	longtest.Slow(t)
	var adding schema.Change
	for _, m := range schematest.Widest().Members()[2:] {
		adding.Add = append(adding.Add, schema.NewField{Field: m.Field})
	}
	changes := []schema.Change{
		{Rename: []schema.Rename{{From: "key", To: schematest.LongName}}},
		{Add: []schema.NewField{{Field: schema.Field{Name: "id", Kind: schema.UUID}}}},
		adding,
		{Rename: []schema.Rename{{From: "id", To: "exchange_order_id"}, {From: "client_order_id", To: "ref"}}},
		{Retire: []string{"ref", "c"}},
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for i, layout := range append(idLayouts, segment.Packed) {
			rng, m, name := rand.New(rand.NewPCG(uint64(i), 49)), idModel{}, fmt.Sprint("s", i)
			c := store.Config{Schema: schematest.Parse("key:u16"), Capacity: longtest.Short(110, 1100), Layout: layout}
			if i == len(idLayouts) {
				c.Partitions, c.Key = 3, "key"
			}
			s := createAndOpen(t, db, name, c)
			for _, change := range changes {
				m.fill(t, s, rng, 1+rng.IntN(longtest.Short(100, 1500)))
				must(s.Alter(t.Context(), stream.Change{Schema: &change}))
				for _, r := range change.Rename {
					m.rename(r.From, r.To)
				}
				s = must(db.Open(t.Context(), name, store.OpenOptions{}))
				s = must(s.WithSchema(s.Schema()))
			}
			m.fill(t, s, rng, longtest.Short(120, 1200))
			m.expect(t, s)
		}
	})
}

func wantRefusal(t *testing.T, err, want error, reason string) {
	t.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), reason) {
		t.Errorf("got error %v, want %v with %q", err, want, reason)
	}
}

func TestIDsAreRefusedWithTheReason(t *testing.T) {
	s := schematest.Parse("n:u32 sym:char16 ref:char24")
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		ctx := t.Context()
		for _, name := range []string{"sym", "sym.1of2"} {
			err := db.Create(ctx, "refused", store.Config{Schema: s, Capacity: 8, Partitions: 2, Key: name})
			wantRefusal(t, err, partition.ErrKey, "sym is char16")
		}
		for c, reason := range map[stream.Compaction]string{
			{Key: "ref"}: "24 bytes", {Key: "sym,n"}: "20 bytes", {Key: "sym.1of2"}: "no field",
			{Key: "n", Tombstone: `sym == "X"`}: "sym is char16", {Key: "n", Tombstone: "sym == 0"}: "sym is char16",
		} {
			err := db.Create(ctx, "refused", store.Config{Schema: s, Capacity: 8, Compaction: c})
			wantRefusal(t, err, stream.ErrOption, reason)
		}
		for i, c := range []store.Config{{Schema: s, Capacity: 8}, {Schema: s, Capacity: 8, Partitions: 2, Key: "n"}} {
			st := createAndOpen(t, db, fmt.Sprint("s", i), c)
			for _, name := range []string{"sym", "sym.1of2"} {
				wantRefusal(t, failure(st.Intern(ctx, name, "X")), stream.ErrOption, "sym is char16")
			}
		}
	})
}

func TestCapacityOfWideRecords(t *testing.T) {
	wide := schematest.Widest()
	tooMany := stream.CapacityMax/wide.Width()*schema.WidthMax + schema.WidthMax
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for i, c := range []store.Config{{Schema: wide}, {Schema: wide, Partitions: 2, Key: "side"}} {
			c.Capacity = tooMany
			wantRefusal(t, db.Create(t.Context(), "refused", c), stream.ErrOption, "records of 512 bytes")
			c.Capacity = 8
			s := createAndOpen(t, db, fmt.Sprint("s", i), c)
			_, err := s.Alter(t.Context(), stream.Change{Capacity: &tooMany})
			wantRefusal(t, err, stream.ErrOption, "512 bytes")
		}
		s := createAndOpen(t, db, "narrow", store.Config{Schema: schematest.Parse("a:char64 b:char64"), Capacity: 8})
		add := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "c", Kind: schema.Char8}}}}
		_, err := s.Alter(t.Context(), stream.Change{Schema: &add, Capacity: new(stream.CapacityMax)})
		wantRefusal(t, err, stream.ErrOption, "records of 152 bytes")
	})
}

func TestCompactionByID(t *testing.T) {
	longtest.Slow(t)
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		for i, key := range []string{"id", "client_order_id", "venue," + schematest.LongName} {
			sch := schematest.Parse("a:char64 b:char64 id:uuid client_order_id:char16 venue:char8 qty:u8 " +
				schematest.LongName + ":u32")
			rng, name := rand.New(rand.NewPCG(uint64(i), 49)), fmt.Sprint("s", i)
			s := createAndOpen(t, db, name, store.Config{Schema: sch, Capacity: 500,
				Compaction: stream.Compaction{Key: key, Manual: true}})
			rows, newest := schematest.IDRows(sch, rng, 0, 900), map[string][]byte{}
			for rec := range slices.Chunk(rows, sch.Width()) {
				var k []byte
				for field := range strings.SplitSeq(key, ",") {
					m, _ := sch.Member(field)
					value := m.Bytes(rec)
					clear(value)
					value[rng.IntN(len(value))] = byte('a' + rng.IntN(3)) // every byte counts
					k = append(k, value...)
				}
				newest[string(k)] = rec
			}
			want := idModel{}
			for _, rec := range newest {
				want.add(sch, rec)
			}
			last := schematest.IDRows(sch, rng, 900, 1) // a pass leaves the newest segment
			want.add(sch, last)
			for _, batch := range [][]byte{rows, last} {
				must(s.Append(t.Context(), bytes.Clone(batch)))
				must(s.Seal(t.Context()))
			}
			must(s.Compact(t.Context()))
			want.expect(t, s)

			first, _, _ := strings.Cut(key, ",")
			rename := schema.Change{Rename: []schema.Rename{{From: first, To: "k"}}}
			must(s.Alter(t.Context(), stream.Change{Schema: &rename}))
			want.rename(first, "k")
			s = must(db.Open(t.Context(), name, store.OpenOptions{}))
			want.expect(t, s)
			_, err := s.Alter(t.Context(), stream.Change{Schema: &schema.Change{Retire: []string{"k"}}})
			wantRefusal(t, err, stream.ErrOption, ": k cannot be retired")
		}
	})
}

func TestLongNameHasDictionaryKeyAndConsumer(t *testing.T) {
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		c := store.Config{Schema: schematest.Widest(), Capacity: 64, Partitions: 2, Key: schematest.LongName}
		s, m := createAndOpen(t, db, "s", c), idModel{}
		codes := must(s.Intern(t.Context(), schematest.LongName, "one", "two"))
		if text, _ := must(s.Dictionary(t.Context())).Text(schematest.LongName, codes[1]); text != "two" {
			t.Errorf("code %d is %q", codes[1], text)
		}
		m.fill(t, s, rand.New(rand.NewPCG(1, 49)), 300)
		m.expect(t, s)
		got := idModel{}
		for r, err := range s.Consume(t.Context(), "risk", store.ConsumeOptions{}) {
			check(t, err)
			got.add(s.Schema(), must(r.AppendRows(nil)))
			if len(got) == len(m) {
				break
			}
		}
		got.expect(t, s)
	})
}

type orderUUID [16]byte

type order struct {
	Seq           uint64
	TS            int64
	Qty           uint32
	_             [4]byte
	ID            orderUUID
	ClientOrderID [24]byte
}

func TestBindIDs(t *testing.T) {
	type unpadded struct {
		Seq           uint64
		TS            int64
		Qty           uint32
		ID            orderUUID
		ClientOrderID [24]byte
	}
	type words struct {
		Seq           uint64
		TS            int64
		Qty           uint32
		ID            [2]uint64
		ClientOrderID [24]byte
	}
	type swapped struct {
		Seq           uint64
		TS            int64
		Qty           uint32
		_             [4]byte
		ClientOrderID [16]byte
		ID            [24]byte
	}
	atEachLocation(t, func(t *testing.T, db *store.Store) {
		c := store.Config{Schema: schematest.Parse("qty:u32 id:uuid client_order_id:char24"), Capacity: 8}
		s := createAndOpen(t, db, "s", c)
		wantRefusal(t, failure(store.Bind[unpadded](s)), stream.ErrSchemaMismatch, "put a field _ [4]byte before ID")
		wantRefusal(t, failure(store.Bind[words](s)), stream.ErrSchemaMismatch, "use [16]byte")
		wantRefusal(t, failure(store.Bind[swapped](s)), stream.ErrSchemaMismatch, "reorder or rename")

		// The new version has the same layout, so only the names tell which one the struct is for.
		replace := schema.Change{Retire: []string{"client_order_id"},
			Add: []schema.NewField{{Field: schema.Field{Name: "execution_id", Kind: schema.Char24}}}}
		must(s.Alter(t.Context(), stream.Change{Schema: &replace}))
		sent := order{Qty: 7, ID: orderUUID{0: 1, 15: 2}}
		copy(sent.ClientOrderID[:], "DESK-20261012-345678")
		s = must(db.Open(t.Context(), "s", store.OpenOptions{}))
		must(must(store.Bind[order](s)).Append(t.Context(), []order{sent}))
		want := idModel{0: {"qty": "\x07", "id": string(sent.ID[:]), "client_order_id": "DESK-20261012-345678"}}
		want.expect(t, must(db.Open(t.Context(), "s", store.OpenOptions{Schema: c.Schema})))
	})
}
