//go:build !duckdb

package main

import (
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"sync"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"example.com/ledger/bench/internal/engine"
	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/bench/internal/source"
	"example.com/ledger/client"
	"example.com/ledger/server"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func init() {
	cells["network"] = func(s spec) (outcome, error) { return appendOver(networks[s.Engine], s) }
}

// A network is a server that is reached over loopback.
type network struct {
	// call appends a batch for one of the callers, and returns when it is answered.
	call func(caller int, recs []byte) error
	// flush, if not nil, waits for the answers that call didn't wait for.
	flush func() error
	close func() error
}

var networks = map[string]func(spec) (network, error){
	netFloor: pingNetwork, netEmbedded: embeddedNetwork, netNumbered: embeddedNetwork,
	netLedger: ledgerNetwork, netLedgerN: ledgerNetwork, netNATS: natsNetwork, netGRPC: grpcNetwork,
	netTail: tailNetwork,
}

// appendOver has callers append for a while, each waiting for its answers.
func appendOver(open func(spec) (network, error), s spec) (o outcome, err error) {
	n, err := open(s)
	if err != nil {
		return o, err
	}
	if _, _, err := callFor(n, s, s.For/5); err != nil { // to warm up
		return o, err
	}
	begun, used := time.Now(), processorTime()
	calls, h, err := callFor(n, s, s.For)
	took := time.Since(begun)
	used = processorTime() - used
	if err = errors.Join(err, n.close()); err != nil {
		return o, err
	}
	o = figuresOf(h)
	o.Figures["records/s"] = float64(calls*s.Batch) / took.Seconds()
	o.Figures["processor"] = float64(used) / float64(calls)
	return o, nil
}

func callFor(n network, s spec, lasts time.Duration) (calls int, all *measure.Hist, err error) {
	var wg sync.WaitGroup
	counts, hists, errs := make([]int, s.Goroutines), make([]*measure.Hist, s.Goroutines),
		make([]error, s.Goroutines)
	end := time.Now().Add(lasts)
	for k := range s.Goroutines {
		wg.Go(func() {
			h, ring := measure.NewHist(), source.NewRing(s.Batch)
			hists[k] = h
			for at := time.Now(); at.Before(end); {
				if errs[k] = n.call(k, ring.Next(s.Batch)); errs[k] != nil {
					return
				}
				next := time.Now()
				h.Add(next.Sub(at))
				at = next
				counts[k]++
			}
		})
	}
	wg.Wait()
	if n.flush != nil {
		err = n.flush()
	}
	all = measure.NewHist()
	for k, h := range hists {
		calls += counts[k]
		all.Merge(h)
	}
	return calls, all, errors.Join(err, errors.Join(errs...))
}

// pingNetwork answers a record with its first bytes; with sync, once it is on disk.
func pingNetwork(s spec) (n network, err error) {
	var disk engine.Engine
	if s.Sync {
		k, err := engine.ByName(engine.FloorFdatasync)
		if err != nil {
			return n, err
		}
		if disk, err = k.Open(s.Dir,
			engine.Options{Sync: true, Goroutines: s.Goroutines, Batch: 1}); err != nil {
			return n, err
		}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return n, err
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for b := make([]byte, source.Width); ; {
					if _, err := io.ReadFull(c, b); err != nil {
						return
					}
					if disk != nil && disk.Append(b) != nil {
						return
					}
					if _, err := c.Write(b); err != nil {
						return
					}
				}
			}()
		}
	}()
	conns := make([]net.Conn, s.Goroutines)
	for i := range conns {
		if conns[i], err = net.Dial("tcp", l.Addr().String()); err != nil {
			return n, err
		}
	}
	n.call = func(k int, recs []byte) error {
		if _, err := conns[k].Write(recs); err != nil {
			return err
		}
		_, err := io.ReadFull(conns[k], recs)
		return err
	}
	n.close = func() error {
		for _, c := range conns {
			_ = c.Close()
		}
		return l.Close()
	}
	return n, nil
}

func durabilityOf(s spec) stream.Durability {
	if s.Sync {
		return stream.Commit
	}
	return stream.Os
}

// embeddedNetwork is the engine without a network.
func embeddedNetwork(s spec) (n network, err error) {
	st, err := stream.Create(filepath.Join(s.Dir, "fills"),
		stream.Options{Schema: shapes.FillSchema(), Durability: durabilityOf(s)})
	if err != nil {
		return n, err
	}
	n.call = func(_ int, recs []byte) error {
		_, _, err := st.Append(recs)
		return err
	}
	if s.Engine == netNumbered {
		number := uint64(0)
		n.call = func(_ int, recs []byte) error {
			number++
			_, _, err := st.AppendOnce(stream.ProducerID{1}, number, recs)
			return err
		}
	}
	n.close = st.Close
	return n, nil
}

// A host is a Ledger server of one stream.
type host struct {
	registry *server.Registry
	server   *server.Server
	address  string
}

func newHost(s spec) (h host, err error) {
	e, err := embeddedNetwork(s)
	if err != nil {
		return h, err
	}
	if err := e.close(); err != nil {
		return h, err
	}
	if h.registry, err = server.OpenRegistry(s.Dir, server.RegistryOptions{}); err != nil {
		return h, err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return h, err
	}
	h.server, h.address = server.New(h.registry, server.Options{Access: server.TokenAccess("bench")}), l.Addr().String()
	go func() { _ = h.server.Serve(l) }()
	return h, nil
}

func (h host) dial(ctx context.Context) (*client.Client, *store.Stream, error) {
	c, err := client.Dial(ctx, h.address, client.Options{Token: "bench"})
	if err != nil {
		return nil, nil, err
	}
	s, err := c.Store().Open(ctx, "fills", store.OpenOptions{Schema: shapes.FillSchema()})
	return c, s, err
}

func (h host) close(clients ...*client.Client) error {
	for _, c := range clients {
		_ = c.Close()
	}
	return errors.Join(h.server.Shutdown(context.Background()), h.registry.Close())
}

// ledgerNetwork is a Ledger server, and its client.
func ledgerNetwork(s spec) (n network, err error) {
	h, err := newHost(s)
	if err != nil {
		return n, err
	}
	ctx := context.Background()
	streams, clients := make([]*store.Stream, s.Goroutines), make([]*client.Client, 0, s.Goroutines)
	for i := range streams {
		if i > 0 && s.Engine == netLedger {
			streams[i] = streams[0]
			continue
		}
		c, opened, err := h.dial(ctx)
		if err != nil {
			return n, err
		}
		clients, streams[i] = append(clients, c), opened
	}
	n.call = func(k int, recs []byte) error {
		_, err := streams[k].Append(ctx, recs)
		return err
	}
	if s.Batch > 1 { // one caller, who doesn't wait
		p, err := streams[0].OpenProducer(ctx, "", store.ProducerOptions{})
		if err != nil {
			return n, err
		}
		n.call = func(_ int, recs []byte) error {
			_, err := p.Send(ctx, recs)
			return err
		}
		n.flush = func() error { return p.Flush(ctx) }
	}
	n.close = func() error { return h.close(clients...) }
	return n, nil
}

// tailNetwork appends in the server's process, and waits until a tail over the network has the
// records.
func tailNetwork(s spec) (n network, err error) {
	h, err := newHost(s)
	if err != nil {
		return n, err
	}
	ctx, stop := context.WithCancel(context.Background())
	owner, err := h.registry.Acquire(ctx, "fills")
	if err != nil {
		stop()
		return n, err
	}
	c, tailed, err := h.dial(ctx)
	if err != nil {
		stop()
		return n, err
	}
	arrived := make(chan stream.Seq, 1)
	go func() {
		defer close(arrived)
		for step, err := range tailed.Scan(ctx, store.ScanRequest{Follow: true}) {
			if err != nil {
				return
			}
			arrived <- step.Cursor[0].Next.Seq
		}
	}()
	n.call = func(_ int, recs []byte) error {
		_, end, err := owner.Append(ctx, recs, stream.AppendOptions{})
		if err != nil {
			return err
		}
		for at := range arrived {
			if at >= end {
				return nil
			}
		}
		return errors.New("the tail has ended")
	}
	n.close = func() error {
		stop()
		owner.Release()
		return h.close(c)
	}
	return n, nil
}

// natsNetwork is a JetStream server with a file store, and its client.
func natsNetwork(s spec) (n network, err error) {
	srv, err := natsserver.NewServer(&natsserver.Options{Host: "127.0.0.1",
		Port: natsserver.RANDOM_PORT, JetStream: true, StoreDir: s.Dir, SyncAlways: s.Sync,
		NoLog: true, NoSigs: true})
	if err != nil {
		return n, err
	}
	srv.Start()
	if !srv.ReadyForConnections(20 * time.Second) {
		return n, errors.New("the server did not start")
	}
	c, err := nats.Connect(srv.ClientURL())
	if err != nil {
		return n, err
	}
	js, err := c.JetStream(nats.MaxWait(20 * time.Second))
	if err != nil {
		return n, err
	}
	if _, err := js.AddStream(&nats.StreamConfig{Name: "fills", Subjects: []string{"fills"},
		Storage: nats.FileStorage}); err != nil {
		return n, err
	}
	n.call = func(_ int, recs []byte) error {
		_, err := js.Publish("fills", recs)
		return err
	}
	n.close = func() error {
		c.Close()
		srv.Shutdown()
		srv.WaitForShutdown()
		return nil
	}
	return n, nil
}
