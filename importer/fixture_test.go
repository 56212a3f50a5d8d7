package importer_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var trades = must(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.U64},
	schema.Field{Name: "px", Kind: schema.I64, Scale: 4}, schema.Field{Name: "sym", Kind: schema.U32}))

type route string

const direct, served route = "directory", "server"

// A site is a directory with the stream "s", and two routes to it.
type site struct {
	*testing.T
	root          string
	partitions    int
	first, second route
}

// routePairs returns the orders in which a test uses the routes. The short tier gives one order to streams and the
// other to sets.
func routePairs(partitions int) [][2]route {
	both := [][2]route{{direct, served}, {served, direct}}
	if partitions == 0 {
		return longtest.Short(both[:1], both)
	}
	return longtest.Short(both[1:], both)
}

func everywhere(t *testing.T, capacity int, f func(site)) {
	for _, partitions := range []int{0, 2} {
		for _, routes := range routePairs(partitions) {
			t.Run(fmt.Sprint(partitions, routes), func(t *testing.T) {
				t.Parallel()
				s := site{t, t.TempDir(), partitions, routes[0], routes[1]}
				c := store.Config{Schema: trades, Capacity: capacity, Durability: stream.Os, Partitions: partitions}
				if partitions > 0 {
					c.Key = "sym"
				}
				s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", c)) })
				f(s)
			})
		}
	}
}

func (s site) with(r route, f func(*store.Store)) {
	if r == served {
		registry := must(server.OpenRegistry(s.root, server.RegistryOptions{}))
		defer registry.Close()
		admin, _ := server.TokenAccess("secret").Token("secret")
		f(registry.Store(admin))
		return
	}
	db := must(connect.Open(s.Context(), s.root, connect.Options{}))
	defer db.Close()
	f(db)
}

func (s site) stream(f func(*store.Stream)) {
	s.with(direct, func(db *store.Store) { f(must(db.Open(s.Context(), "s", store.OpenOptions{}))) })
}

// file returns the options that import the trades with IDs in [from, to).
func (s site) file(from, to int) importer.Options {
	text, path := []byte("time,id,px,sym\n"), filepath.Join(s.TempDir(), "trades.csv")
	for id := from; id < to; id++ {
		text = fmt.Appendf(text, "%d,%d,111.25,S%d\n", 1790000000+id, id, id%7)
	}
	must(0, os.WriteFile(path, text, 0o600))
	return importer.Options{Files: []string{path}, Preset: "csv", TimeColumn: "time",
		Map: []string{"sym=sym:text"}, Key: []string{"id", "sym"}}
}

func (s site) try(ctx context.Context, r route, o importer.Options) (report importer.Report, err error) {
	s.with(r, func(db *store.Store) { report, err = importer.Import(ctx, db, "s", o) })
	return report, err
}

func (s site) imports(r route, o importer.Options, appended, existing uint64) {
	s.Helper()
	if got, err := s.try(s.Context(), r, o); err != nil || got.Appended != appended || got.Existing != existing {
		s.Fatalf("%s: %+v, %v; want %d appended and %d existing", r, got, err, appended, existing)
	}
}

// holds checks that the stream has each trade below count once, with its symbol.
func (s site) holds(count int) {
	s.Helper()
	seen := map[uint64]bool{}
	s.stream(func(st *store.Stream) {
		d := must(st.Dictionary(s.Context()))
		for found, err := range st.Scan(s.Context(), store.ScanRequest{}) {
			for record := range slices.Chunk(must(must(found, err).AppendRows(nil)), trades.Width()) {
				id, symbol := trades.Uint(record, 0), d.Entry("sym", trades.Uint(record, 2))
				if seen[id] || symbol.Text != fmt.Sprint("S", id%7) || symbol.PxScale != 2 {
					s.Fatalf("trade %d: repeated %t, symbol %+v", id, seen[id], symbol)
				}
				seen[id] = true
			}
		}
	})
	if len(seen) != count {
		s.Fatalf("%d trades, want %d", len(seen), count)
	}
}
