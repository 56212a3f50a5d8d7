package client

import (
	"context"
	"net"
	"path/filepath"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// BenchmarkAppend appends over loopback, without waiting for each answer.
func BenchmarkAppend(b *testing.B) {
	root := b.TempDir()
	st, err := stream.Create(filepath.Join(root, "a"), stream.Options{Schema: shapes.FillSchema(),
		Durability: stream.Os})
	if err != nil {
		b.Fatal(err)
	}
	if err := st.Close(); err != nil {
		b.Fatal(err)
	}
	r, err := server.OpenRegistry(root, server.RegistryOptions{})
	if err != nil {
		b.Fatal(err)
	}
	defer r.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	w := server.New(r, server.Options{Access: server.TokenAccess("secret")})
	go func() { _ = w.Serve(l) }()
	defer w.Shutdown(context.Background())
	c, err := Dial(b.Context(), l.Addr().String(), Options{Token: "secret"})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	s, err := c.Store().Open(b.Context(), "a", store.OpenOptions{})
	if err != nil {
		b.Fatal(err)
	}
	const batch = 4096
	recs := rows(s.Schema(), 0, batch)
	b.SetBytes(int64(len(recs)))
	p := must(s.OpenProducer(b.Context(), "", store.ProducerOptions{}))
	for b.Loop() {
		if _, err := p.Send(b.Context(), recs); err != nil {
			b.Fatal(err)
		}
	}
	if err := p.Flush(b.Context()); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(batch*b.N)/b.Elapsed().Seconds(), "records/s")
}
