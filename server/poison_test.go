package server

import (
	"net"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var openOn = streamtest.Open

// A weakDisk is the system's, but the next sync of a journal fails when it is armed.
type weakDisk struct {
	disk.FS
	armed *atomic.Bool
}

type weakFile struct {
	disk.File
	armed *atomic.Bool
}

func (d weakDisk) wrap(f disk.File, err error) (disk.File, error) {
	if err != nil {
		return nil, err
	}
	return weakFile{f, d.armed}, nil
}

func (d weakDisk) OpenRW(path string) (disk.File, error) { return d.wrap(d.FS.OpenRW(path)) }
func (d weakDisk) Create(path string) (disk.File, error) { return d.wrap(d.FS.Create(path)) }

func (f weakFile) DataSync() error {
	if f.armed.CompareAndSwap(true, false) {
		return syscall.EIO
	}
	return f.File.DataSync()
}

// TestPoisonedStream: after a failed sync the server opens the stream again, and a client
// that was appending goes on as if nothing had happened: nothing is lost, nothing is
// there twice.
func TestPoisonedStream(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	root := t.TempDir()
	st, err := stream.Create(filepath.Join(root, "a"),
		stream.Options{Schema: shapes.FillSchema(), Capacity: 4096})
	if err != nil {
		t.Fatal(err)
	}
	if err := st.Close(); err != nil {
		t.Fatal(err)
	}
	r := newRegistry(t, root, RegistryOptions{})
	var armed atomic.Bool
	r.own = func(dir string, o stream.OpenOptions) (*stream.Stream, error) {
		return openOn(weakDisk{disk.OS(), &armed}, dir, o)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := New(r, Options{Access: TokenAccess("secret"), Limits: Limits{HandshakeTimeout: patience,
		DeadTimeout: patience}})
	served := make(chan error, 1)
	go func() { served <- s.Serve(l) }()
	c, err := client.Dial(t.Context(), l.Addr().String(), client.Options{Token: "secret",
		DeadTimeout: patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = c.Close()
		_ = s.Shutdown(t.Context())
		<-served
	})
	a := openStream(t, c, "a")
	const count = 40
	producer := openProducer(t, a, stream.ProducerID{}, store.ProducerOptions{})
	var sent []*store.Pending
	for i := range count {
		if i == count/2 {
			armed.Store(true)
		}
		p, err := producer.Send(t.Context(), rows(a.Schema(), i, 1))
		if err != nil {
			t.Fatal(err)
		}
		if sent = append(sent, p); i%5 == 0 {
			if _, err := p.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i, p := range sent {
		if done, err := p.Wait(t.Context()); err != nil || int(done[0].First) != i {
			t.Fatalf("batch %d: %v, %v", i, done, err)
		}
	}
	if armed.Load() {
		t.Fatal("no sync has failed")
	}
	next := 0
	for rec := range slices.Chunk(allRows(t, a), a.Schema().Width()) {
		if got := schema.Time(rec); got != int64(next) {
			t.Fatalf("record %d is that of batch %d", next, got)
		}
		next++
	}
	if next != count {
		t.Fatalf("%d records, want %d", next, count)
	}
}
