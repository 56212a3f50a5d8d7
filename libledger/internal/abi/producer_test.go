package abi

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"

	"example.com/ledger/server"
	"example.com/ledger/store"
)

// A heldListener has connections that write nothing while it is locked.
type heldListener struct {
	net.Listener
	sync.RWMutex
}

type heldConn struct {
	net.Conn
	held *heldListener
}

func (l *heldListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return heldConn{c, l}, err
}

func (c heldConn) Write(b []byte) (int, error) {
	c.held.RLock()
	defer c.held.RUnlock()
	return c.Conn.Write(b)
}

// A waitingContext tells when its user begins to wait.
type waitingContext struct {
	context.Context
	waits func()
}

func (c waitingContext) Done() <-chan struct{} {
	c.waits()
	return c.Context.Done()
}

// serveTrades is openTrades on a server.
func serveTrades(t *testing.T) (db, s Handle, l *heldListener) {
	db, _, dir := openTrades(t, "notes=keep")
	must(0, Close(db))
	registry := must(server.OpenRegistry(dir, server.RegistryOptions{}))
	serving := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l = &heldListener{Listener: must(net.Listen("tcp", "127.0.0.1:0"))}
	go func() { _ = serving.Serve(l) }() // a failure shows in the requests
	db = must(Open("ledger://"+l.Addr().String(), []string{"token=secret", "notes=keep"}))
	t.Cleanup(func() { must(0, errors.Join(Close(db), serving.Shutdown(context.Background()), registry.Close())) })
	return db, must(Ensure(db, "trades", tradeLayout, nil)), l
}

func TestEveryRunningFlushReturnsARefusal(t *testing.T) {
	_, s, responses := serveTrades(t)
	h, _, err := Producer(s, "gateway", []string{"unique=trade", "window=1h"})
	p, rows := must(lookup[*openProducer](must(h, err))), rowsOf([]trade{{TS: 1, Trade: 7}})
	must(Append(s, rows, nil))
	responses.Lock()
	must(Send(h, rows))
	var flushes sync.WaitGroup
	for range 4 {
		begun := make(chan struct{})
		p.ctx = waitingContext{p.ctx, sync.OnceFunc(func() { close(begun) })}
		flushes.Go(func() {
			if err := Flush(h, -1); !errors.Is(err, store.ErrDuplicate) {
				t.Errorf("got %v", err)
			}
		})
		<-begun
	}
	responses.Unlock()
	flushes.Wait()
	must(0, Flush(h, -1))
}
