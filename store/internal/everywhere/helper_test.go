package everywhere

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

type tick struct {
	Seq uint64
	TS  int64
	Key uint32
	N   uint32
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got error %v, want %v", err, want)
	}
}

func failure[T any](_ T, err error) error { return err }

var tickSchema = must(schema.New(schema.Nanosecond,
	schema.Field{Name: "key", Kind: schema.U32}, schema.Field{Name: "n", Kind: schema.U32}))

// A fixture is the stream "s" in a store.
type fixture struct {
	*store.Stream
	ticks store.Typed[tick]
	db    *store.Store
	root  string
	ctx   context.Context // ends a test that would otherwise hang
}

func newFixture(t *testing.T, served bool, partitions, capacity int) *fixture {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	f := &fixture{root: t.TempDir(), ctx: ctx}
	location := f.root
	if served {
		registry := must(server.OpenRegistry(f.root, server.RegistryOptions{Stream: patientWrites}))
		s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		go func() { _ = s.Serve(l) }() // a failure shows in the requests
		t.Cleanup(func() { check(t, errors.Join(s.Shutdown(ctx), registry.Close())) })
		location = "ledger://" + l.Addr().String()
	}
	f.db = must(connect.Open(ctx, location, connect.Options{Client: client.Options{Token: "secret"}}))
	t.Cleanup(func() { check(t, f.db.Close()) })
	c := store.Config{Schema: tickSchema, Capacity: capacity, Durability: stream.Os, Partitions: partitions}
	if partitions > 0 {
		c.Key = "key"
	}
	check(t, f.db.Create(ctx, "s", c))
	f.Stream = f.open("s")
	f.ticks = must(store.Bind[tick](f.Stream))
	return f
}

func (f *fixture) open(name string) *store.Stream {
	return must(f.db.Open(f.ctx, name, store.OpenOptions{}))
}

// everywhere runs a test in a directory and on a server, with each of the partition counts.
func everywhere(t *testing.T, capacity int, partitions []int, test func(*testing.T, *fixture)) {
	for _, location := range []string{"directory", "server"} {
		for _, n := range partitions {
			t.Run(fmt.Sprint(location, n), func(t *testing.T) {
				t.Parallel()
				test(t, newFixture(t, location == "server", n, capacity))
			})
		}
	}
}

// fill appends the records with N from first up to end, whose time is N.
func (f *fixture) fill(first, end int) {
	var all []tick
	for n := first; n < end; n++ {
		all = append(all, tick{TS: int64(n), Key: uint32(n % 23), N: uint32(n)})
	}
	for batch := range slices.Chunk(all, f.BatchMax()) {
		must(f.ticks.Append(f.ctx, batch))
	}
}

// patientWrites keeps a server from taking a busy machine for a stalled disk.
var patientWrites = stream.OpenOptions{WriteStallTimeout: poll.Patience}
