// Package life tests a stream's long life through package store, with handles that stay open.
//
// The model is a slice of orders, which have strings and no codes. An operation changes the stream and the model, and
// then all readers must agree with the model. To add one, write a method of life and list it in operations.
package life

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type order struct {
	TS      int64  // unique, and rising
	Account string `ledger:"account,dict=u16"`
	Side    string `ledger:"side,dict=u8"`
}

// A state is what the stream must have. A restore replaces it as a whole.
type state struct {
	orders  []order // by sequence number
	first   int     // retention or an expiry has dropped those before
	changes int     // of the schema
	bucket  string  // its directory, or ""
}

// A life is a stream, its model, and the programs that use it.
type life struct {
	*site
	state
	rand     *rand.Rand
	clock    int64
	accounts []string // all that were ever used, also those that a restore has taken back
	compress bool     // new uploads
	copies   []streamCopy

	uncatalogued bool // the catalogue of the bucket is damaged

	gateway, other *program // in a directory they are one, because it has one writer
	reader         *program // in a directory it stays open while the writer is stopped
}

// A program is a connection with its handles.
type program struct {
	db       *store.Store
	orders   store.Typed[order]
	producer *store.Producer[order]
	wentBack int // how many appends may fail, because the stream has gone back
}

func newLife(t *testing.T, location string, seed int) *life {
	l := &life{site: newSite(t, location), rand: rand.New(rand.NewPCG(uint64(seed), 0))}
	l.reader = l.newProgram()
	l.gateway = l.newProgram()
	l.other = l.gateway
	if location != inDirectory {
		l.other = l.newProgram()
	}
	return l
}

func (l *life) newProgram() *program {
	db := l.connect()
	orders, err := store.Ensure[order](l.ctx, db, streamName, store.Config{Capacity: 8})
	l.check(err)
	return &program{db: db, orders: orders}
}

func TestLongLife(t *testing.T) {
	longtest.Slow(t)
	for _, location := range locations {
		for seed := range longtest.Pick(1, 3, 10) {
			t.Run(fmt.Sprint(location, seed), func(t *testing.T) {
				if location == inCluster {
					longtest.Slow(t)
				}
				t.Parallel()
				l := newLife(t, location, seed)
				for range longtest.Pick(1, 2, 5) { // each round tries every operation, in another order
					for _, i := range l.rand.Perm(len(operations)) {
						l.step(operations[i])
						if l.rand.IntN(4) == 0 {
							l.step(operation{"correct a policy", standalone, (*life).correctPolicy})
						}
					}
				}
				l.compare(l.newProgram())
				l.verify()
			})
		}
	}
}

// step runs an operation, and the trading that would reveal an outdated code.
func (l *life) step(op operation) {
	if !op.applies(l) {
		return
	}
	l.Logf("%s, with %d orders", op.name, len(l.orders))
	op.run(l)
	l.trade()
	l.compare(l.reader)
	l.compare(l.gateway)
}

func (l *life) order(account string) order {
	l.clock++
	return order{TS: l.clock, Account: account, Side: []string{"sell", "buy", ""}[l.clock%3]}
}

func (l *life) newAccount() string {
	l.accounts = append(l.accounts, fmt.Sprint("account ", len(l.accounts)))
	return l.accounts[len(l.accounts)-1]
}

// trade gives the next code to a new account, and then lets the gateway use some recent accounts.
func (l *life) trade() {
	l.append(l.other, plainAppend, l.order(l.newAccount()))
	var batch []order
	for _, account := range l.accounts[max(0, len(l.accounts)-2-l.rand.IntN(4)):] {
		batch = append(batch, l.order(account))
	}
	l.append(l.gateway, writers[l.rand.IntN(len(writers))].append, batch...)
}

// An appendFunc is one way to append.
type appendFunc func(*life, *program, []order) error

var writers = []struct {
	name   string
	append appendFunc
}{
	{"Append", plainAppend},
	{"AppendWith", numberedAppend},
	{"Producer", producerAppend},
}

func plainAppend(l *life, p *program, batch []order) error {
	_, err := p.orders.Append(l.ctx, batch)
	return err
}

func numberedAppend(l *life, p *program, batch []order) error {
	o := stream.AppendOptions{Number: 1, NewProducer: true}
	copy(o.Producer[:], fmt.Sprint(batch[0].TS))
	_, err := p.orders.AppendWith(l.ctx, batch, o)
	return err
}

func producerAppend(l *life, p *program, batch []order) (err error) {
	if p.producer == nil {
		p.producer, err = p.orders.OpenProducer(l.ctx, "gateway", store.ProducerOptions{Takeover: true})
		l.check(err)
	}
	if _, err = p.producer.Append(l.ctx, batch); err != nil {
		_ = p.producer.Close() // it repeats the error
		p.producer = nil
	}
	return err
}

// append stores a batch. After the stream went back, the first attempt may say so instead.
func (l *life) append(p *program, write appendFunc, batch ...order) {
	l.Helper()
	err := write(l, p, batch)
	told := errors.Is(err, stream.ErrRewound) || errors.Is(err, stream.ErrProducerUnknown) ||
		errors.Is(err, stream.ErrProducer) // a backup from before an earlier restore may have more of its batches
	if told && p.wentBack > 0 {
		p.wentBack--
		err = write(l, p, batch)
	}
	l.check(err)
	l.orders = append(l.orders, batch...)
}

// compare reads the stream in each way.
func (l *life) compare(p *program) {
	l.Helper()
	want := l.orders[l.first:]
	l.expect("a scan", p.orders.Scan(l.ctx, store.ScanRequest{}), want)
	if len(want) == 0 {
		return
	}
	one := want[l.rand.IntN(len(want))]
	where := fmt.Sprintf("account == %q", one.Account)
	l.expect(where, p.orders.Scan(l.ctx, store.ScanRequest{Where: where}),
		slices.DeleteFunc(slices.Clone(want), func(o order) bool { return o.Account != one.Account }))
}

func (l *life) expect(what string, batches iter.Seq2[[]order, error], want []order) {
	l.Helper()
	var got []order
	for batch, err := range batches {
		l.check(l.unlessExpired(err))
		got = append(got, batch...)
	}
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			l.Fatalf("%s returns %+v, want %+v", what, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		l.Fatalf("%s returns %d orders, want %d", what, len(got), len(want))
	}
}

func (l *life) verify() {
	reports, err := l.gateway.orders.Stream().Verify(l.ctx, func(_, _ int64) {})
	l.check(err)
	if !reports[0].OK {
		l.Fatalf("verify finds %v", reports[0].Problems)
	}
}
