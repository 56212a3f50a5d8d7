package abi

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A slowObject closes as its function says.
type slowObject struct {
	node
	closing func() error
}

func (*slowObject) kind() string   { return "object" }
func (o *slowObject) close() error { return o.closing() }

func TestClosingTakesOneTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		var flushed atomic.Int32
		afterProducers := func() error {
			if flushed.Load() != 6 {
				t.Error("a parent closes before its producers")
			}
			return nil
		}
		flush := func() error {
			time.Sleep(timeout)
			flushed.Add(1)
			return context.DeadlineExceeded
		}
		db := &slowObject{node{notes: new(notes)}, afterProducers}
		db.ctx, db.cancel = context.WithCancel(t.Context())
		must(register(db))
		for range 2 {
			s := &slowObject{db.newNode(), afterProducers}
			must(register(s))
			for range 3 {
				must(register(&slowObject{s.newNode(), flush}))
			}
		}
		began := time.Now()
		err := Close(db.handle)
		if took := time.Since(began); took != timeout || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v after %v", err, took)
		}
	})
}

func TestPollersLeaveGoItsProcessors(t *testing.T) {
	_, s, _ := openTrades(t, "notes=keep")
	pollers.mu.Lock()
	own := runtime.GOMAXPROCS(0) - pollers.added
	pollers.mu.Unlock()
	reader := must(Scan(s, []string{"follow=true"}))
	producer, _, err := Producer(s, "gateway", nil)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 * pollersMax {
		_, err := Next(reader, rowsOf(make([]trade, 1)), nil, 0)
		wantCode(t, err, "TIMEOUT")
		_ = Flush(producer, 0) // only its effect on the processors counts
	}
	if added := runtime.GOMAXPROCS(0) - own; added < 2 || added == pollersMax {
		t.Errorf("two polled handles have added %d processors", added)
	}
}
