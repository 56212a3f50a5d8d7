package life

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/replay"
	"example.com/ledger/store"
)

// The life of a service: two instances replay orders into fills, and act on an outside system. The model is the slice
// of orders. After each operation, exactly one instance must act on the next order, with the model's state, and the
// fills must be the model's. To add an operation, list it in serviceOperations.

const (
	fillsName     = "fills"
	snapshotsName = "book"
)

var serviceStreams = []string{snapshotsName, fillsName, streamName}

type fill struct {
	TS      int64
	Account string `ledger:"account,dict=u16"`
	Number  int64  // of the account's orders so far
}

// A book counts each account's orders, and fills those that have a side.
type book struct{ Orders map[string]int64 }

func newBook() *book { return &book{Orders: map[string]int64{}} }

func (b *book) Apply(o *order, out []fill) []fill {
	b.Orders[o.Account]++
	if o.Side == "" {
		return out
	}
	return append(out, fill{o.TS, o.Account, b.Orders[o.Account]})
}

func (b *book) MarshalBinary() ([]byte, error) { return json.Marshal(b) }
func (b *book) UnmarshalBinary(j []byte) error { return json.Unmarshal(j, b) }

func modelOf(orders []order) (state string, fills []fill) {
	b := newBook()
	for _, o := range orders {
		fills = b.Apply(&o, fills)
	}
	return fmt.Sprint(b.Orders), fills
}

// handles are a program's streams.
type handles struct {
	db        *store.Store
	orders    store.Typed[order]
	fills     store.Typed[fill]
	snapshots *store.Stream
}

// An instance is one run of the service.
type instance struct {
	cancel context.CancelFunc
	done   chan struct{}
	err    error
	killed bool // its next step fails, so that it writes no last snapshot; guarded by service.mu
}

// An action is what the outside system has received.
type action struct {
	by    *instance
	state string
	replay.Progress
}

type service struct {
	*site
	rand      *rand.Rand
	orders    []order
	version   uint32
	gateway   handles
	programs  [2]handles // in a directory they are the gateway's, because it has one writer
	instances [2]*instance
	bucket    string // its URL, or ""

	mu      sync.Mutex
	actions []action // since the last restore
}

func TestLongLifeOfAService(t *testing.T) {
	longtest.Slow(t)
	for _, location := range locations {
		for seed := range longtest.Pick(1, 1, 5) {
			t.Run(fmt.Sprint(location, seed), func(t *testing.T) {
				if location == inCluster {
					longtest.Slow(t)
				}
				t.Parallel()
				s := &service{site: newSite(t, location), rand: rand.New(rand.NewPCG(uint64(seed), 1))}
				s.open()
				defer s.stopInstances()
				s.compare()
				for range longtest.Pick(1, 2, 4) {
					for _, i := range s.rand.Perm(len(serviceOperations)) {
						s.Logf("%s, with %d orders", serviceOperations[i].name, len(s.orders))
						serviceOperations[i].run(s)
						s.compare()
					}
				}
			})
		}
	}
}

func (s *service) handlesOf(db *store.Store) (h handles) {
	var err error
	h.db = db
	h.orders, err = store.Ensure[order](s.ctx, db, streamName, store.Config{Capacity: 16})
	s.check(err)
	h.fills, err = store.Ensure[fill](s.ctx, db, fillsName, store.Config{Capacity: 16})
	s.check(err)
	h.snapshots, err = replay.EnsureSnapshots(s.ctx, db, snapshotsName)
	s.check(err)
	return h
}

func (s *service) open() {
	s.gateway = s.handlesOf(s.connect())
	for i := range s.programs {
		s.programs[i] = s.gateway
		if s.location != inDirectory {
			s.programs[i] = s.handlesOf(s.connect())
		}
	}
}

func keepState(_ uint32, state []byte) ([]byte, error) { return state, nil }

func (s *service) options(h handles) replay.Options {
	return replay.Options{Snapshots: h.snapshots, Every: 7, Version: s.version, Convert: keepState, Logger: quiet}
}

var errKilled = errors.New("killed")

// supervise starts the instances that are not running, as a process manager does.
func (s *service) supervise() {
	for i, in := range s.instances {
		if in != nil {
			select {
			case <-in.done:
				s.checkEnd(in)
			default:
				continue
			}
		}
		s.instances[i] = s.startInstance(s.programs[i])
	}
}

func (s *service) startInstance(h handles) *instance {
	ctx, cancel := context.WithCancel(s.ctx)
	in, state, o := &instance{cancel: cancel, done: make(chan struct{})}, newBook(), s.options(h)
	o.Follow, o.Standby = true, true
	o.OnStep = func(p replay.Progress) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if in.killed {
			return errKilled
		}
		s.actions = append(s.actions, action{in, fmt.Sprint(state.Orders), p})
		return nil
	}
	go func() {
		defer close(in.done)
		in.err = replay.Run(ctx, h.orders, h.fills, state, o)
	}()
	return in
}

func (s *service) checkEnd(in *instance) {
	s.Helper()
	in.cancel()
	expected := []error{context.Canceled, errKilled, replay.ErrReplaced}
	if !slices.ContainsFunc(expected, func(err error) bool { return errors.Is(in.err, err) }) {
		s.Errorf("an instance has ended with %v", in.err)
		s.instances = [2]*instance{}
		s.FailNow()
	}
}

func (s *service) stopInstances() {
	running := s.instances
	s.instances = [2]*instance{}
	for _, in := range running {
		if in != nil {
			in.cancel()
		}
	}
	for _, in := range running {
		if in != nil {
			<-in.done
			s.checkEnd(in)
		}
	}
}

// trade appends orders. With side "", they make no fills.
func (s *service) trade(n int, side string) {
	batch := make([]order, n)
	for i := range batch {
		ts := len(s.orders) + i + 1
		batch[i] = order{TS: int64(ts), Account: fmt.Sprint("account ", s.rand.IntN(2+ts/20)), Side: side}
	}
	s.ok(s.gateway.orders.Append(follow.Patient(s.ctx), batch))
	s.orders = append(s.orders, batch...)
}

// catchUp waits until an instance has acted on all orders, and returns the actions so far.
func (s *service) catchUp() (actions []action) {
	poll.Until(s.T, "an instance acts on the last order", func() bool {
		s.supervise()
		s.mu.Lock()
		defer s.mu.Unlock()
		actions = slices.Clone(s.actions)
		return len(actions) > 0 && int(actions[len(actions)-1].Input) == len(s.orders)
	})
	return actions
}

func (s *service) compare() {
	s.Helper()
	s.trade(1+s.rand.IntN(9), "buy")
	actions := s.catchUp()
	for i, a := range actions {
		if want, _ := modelOf(s.orders[:a.Input]); a.state != want {
			s.Fatalf("at input %d an instance has acted with the state %s, want %s", a.Input, a.state, want)
		}
		if i == 0 {
			continue
		}
		if before := actions[i-1]; a.Takeover < before.Takeover || (a.Takeover == before.Takeover) != (a.by == before.by) {
			s.Fatalf("the action %+v follows %+v", a, before)
		}
	}
	s.compareFills(s.gateway, s.orders)
}

// compareFills compares the fills that retention has left.
func (s *service) compareFills(h handles, orders []order) {
	s.Helper()
	var got []fill
	ctx := follow.Patient(s.ctx)
	first, err := h.fills.Stream().Locate(ctx, store.Start{})
	s.check(err)
	for batch, err := range h.fills.Scan(ctx, store.ScanRequest{}) {
		s.check(err)
		got = append(got, batch...)
	}
	if _, want := modelOf(orders); !slices.Equal(got, want[first:]) {
		s.Fatalf("the fills from %d on are %v, want %v", first, got, want[first:])
	}
}
