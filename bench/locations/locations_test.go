// Package locations compares the same work at different locations, in alternating runs:
//
//	go test ./locations -run - -bench . -benchtime 21x
package locations

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/venue"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// A meter counts the bytes of all its connections, in both directions.
type meter struct {
	net.Listener
	bytes atomic.Int64
}

type meteredConn struct {
	net.Conn
	m *meter
}

func (m *meter) Accept() (net.Conn, error) {
	c, err := m.Listener.Accept()
	return meteredConn{c, m}, err
}

func (c meteredConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.m.bytes.Add(int64(n))
	return n, err
}

func (c meteredConn) Write(p []byte) (int, error) {
	c.m.bytes.Add(int64(len(p)))
	return c.Conn.Write(p)
}

// writeFills stores 5 million fills of 500 symbols.
func writeFills(ctx context.Context, root string) {
	db := must(connect.Open(ctx, root, connect.Options{}))
	must(0, db.Create(ctx, "fills", store.Config{Schema: shapes.FillSchema(), Durability: stream.Os}))
	s := must(db.Open(ctx, "fills", store.OpenOptions{}))
	symbols, batch := make([]string, 500), make([]shapes.Fill, 5000)
	for i := range symbols {
		symbols[i] = fmt.Sprint("S", i)
	}
	must(s.Intern(ctx, "sym", symbols...))
	for n := range 5_000_000 {
		batch[n%5000] = shapes.Fill{TS: int64(n), Px: int32(10_000 + n%997), Qty: int32(1 + n%89),
			Sym: uint16(1 + n%500)}
		if n%5000 == 4999 {
			must(must(store.Bind[shapes.Fill](s)).Append(ctx, batch))
		}
	}
	must(0, db.Close())
}

// BenchmarkCommands times whole ledgerctl processes on a directory and on its server.
func BenchmarkCommands(b *testing.B) {
	root, tool := b.TempDir(), must(venue.Tool(b.Context(), b.TempDir()))
	writeFills(b.Context(), root)
	registry := must(server.OpenRegistry(root, server.RegistryOptions{}))
	s := server.New(registry, server.Options{Access: server.NoAuth()})
	l := &meter{Listener: must(net.Listen("tcp", "127.0.0.1:0"))}
	go func() { _ = s.Serve(l) }() // a failure shows in the commands
	defer func() { must(0, errors.Join(s.Shutdown(context.Background()), registry.Close())) }()
	locations := [2]string{root + "/fills", "ledger://" + l.Addr().String() + "/fills"}
	for _, c := range []struct{ name, line string }{
		{"vwap", "query --select vwap(px,qty)"},
		{"vwap-of-symbol", `query --select vwap(px,qty) --where sym=="S3"`},
		{"dump-of-symbol", `dump --where sym=="S3"`},
		{"dump-million", "dump --limit 1000000"},
	} {
		b.Run(c.name, func(b *testing.B) {
			var times [2]measure.Series
			for l.bytes.Store(0); b.Loop(); {
				var outputs [2][]byte
				for i, location := range locations {
					began := time.Now()
					outputs[i] = must(exec.Command(tool, append(strings.Fields(c.line), location)...).Output())
					times[i] = append(times[i], time.Since(began).Seconds()*1000)
				}
				if !bytes.Equal(outputs[0], outputs[1]) {
					b.Fatal("the outputs differ")
				}
			}
			b.ReportMetric(times[0].Median(), "local-ms")
			b.ReportMetric(measure.Ratios(times[1], times[0]).Median(), "remote/local")
			b.ReportMetric(float64(l.bytes.Load())/float64(b.N), "wire-bytes")
		})
	}
}
