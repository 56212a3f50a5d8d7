package life

import (
	"errors"
	"iter"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A setback is a way in which a stream loses what f has done.
type setback struct {
	name, location string
	undo           func(l *life, f func())
}

var whileStopped = []setback{
	{"restore", inDirectory, restoreAround},
	{"restore", onServer, restoreAround},
	{"rollback", onServer, func(l *life, f func()) { l.rollBack(f) }},
	{"power loss", onServer, (*life).loseUnsynced},
}

var setbacks = append(slices.Clip(whileStopped), setback{"restore while serving", onServer, func(l *life, f func()) {
	l.backUp()
	f()
	l.putBack(l.copies[0])
}})

func restoreAround(l *life, f func()) {
	l.backUp()
	f()
	l.stopped(func() { l.putBack(l.copies[0]) })
}

// eachSetback lets bob's code go to carol. before runs while bob has it, and returns what runs afterwards.
func eachSetback(t *testing.T, setbacks []setback, before func(*life) (after func())) {
	for _, s := range setbacks {
		t.Run(s.location+" "+s.name, func(t *testing.T) {
			t.Parallel()
			l := newLife(t, s.location, 0)
			l.append(l.gateway, plainAppend, l.order("alice"), l.order("alice"), l.order(""))
			var after func()
			s.undo(l, func() { after = before(l) })
			l.append(l.other, plainAppend, l.order("carol"))
			after()
			l.compare(l.reader)
			l.compare(l.gateway)
			l.compare(l.newProgram())
		})
	}
}

func TestWritersAfterASetback(t *testing.T) {
	longtest.Slow(t)
	for _, w := range writers {
		t.Run(w.name, func(t *testing.T) {
			eachSetback(t, setbacks, func(l *life) func() {
				l.append(l.gateway, w.append, l.order("bob"))
				l.compare(l.reader)
				return func() { l.append(l.gateway, w.append, l.order("bob"), l.order("alice")) }
			})
		})
	}
}

// Without a lost record, neither a batch number nor a cursor shows that the stream went back.
func TestWritersAfterLosingOnlyAString(t *testing.T) {
	longtest.Slow(t)
	for _, w := range writers {
		t.Run(w.name, func(t *testing.T) {
			eachSetback(t, setbacks, func(l *life) func() {
				l.ok(l.gateway.orders.Encode(l.ctx, nil, []order{l.order("bob")}))
				return func() { l.append(l.gateway, w.append, l.order("bob")) }
			})
		})
	}
}

// follow starts a following scan, and returns a function that waits for its next orders.
func (l *life) follow(p *program, where string) func() ([]order, error) {
	next, stop := iter.Pull2(p.orders.Scan(l.ctx, store.ScanRequest{Where: where, Follow: true, Checkpoints: true}))
	l.Cleanup(stop)
	_, err, _ := next()
	l.check(err)
	return func() ([]order, error) {
		for {
			batch, err, ok := next()
			if !ok || len(batch) > 0 || err != nil && !errors.Is(err, stream.ErrRewound) {
				return batch, err
			}
		}
	}
}

func (l *life) expectNext(next func() ([]order, error), want order) {
	l.Helper()
	if got, err := next(); err != nil || !slices.Equal(got, []order{want}) {
		l.Fatalf("the follower gets %v and %v, want %v", got, err, want)
	}
}

// Under a running server, a follower may find the directory absent, and end with that error.
func TestFiltersAfterASetback(t *testing.T) {
	eachSetback(t, whileStopped, func(l *life) func() {
		lost, later := l.order("bob"), l.order("bob")
		l.append(l.gateway, plainAppend, lost)
		next := l.follow(l.reader, `account == "bob"`)
		l.expectNext(next, lost)
		return func() {
			l.append(l.gateway, plainAppend, later)
			l.expectNext(next, later)
		}
	})
}

func TestFiltersBeforeTheFirstString(t *testing.T) {
	for _, location := range locations {
		t.Run(location, func(t *testing.T) {
			t.Parallel()
			l := newLife(t, location, 0)
			orders := []order{{1, "2", "buy"}, {2, "1", "sell"}, {3, "", ""}}
			matches := map[string]int{`side == "buy"`: 0, `side == "sell"`: 1, `account == "1"`: 1, `account == ""`: 2}
			followers := map[string]func() ([]order, error){}
			for where := range matches {
				l.expect(where, l.reader.orders.Scan(l.ctx, store.ScanRequest{Where: where}), nil)
				followers[where] = l.follow(l.reader, where)
			}
			l.changeSchema() // which must keep the declaration
			l.expect("a filter", l.reader.orders.Scan(l.ctx, store.ScanRequest{Where: `account == "bob"`}), nil)
			l.append(l.gateway, plainAppend, orders...)
			for where, i := range matches {
				l.expectNext(followers[where], orders[i])
			}
		})
	}
}

// Older records show the default of an added field, so a string with that code would appear in all of them.
func TestNoStringGetsADefault(t *testing.T) {
	for _, location := range locations {
		t.Run(location, func(t *testing.T) {
			t.Parallel()
			l := newLife(t, location, 0)
			l.trade()
			s, venue := l.gateway.orders.Stream(), schema.Field{Name: "venue", Kind: schema.U8}
			l.ok(s.Alter(l.ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{{Field: venue, Default: 1}}}}))
			if codes, err := s.Intern(l.ctx, "venue", "", "DARK"); !slices.Equal(codes, []uint64{0, 2}) {
				t.Errorf("got the codes %v and %v, want 0 and 2", codes, err)
			}
		})
	}
}

func TestRestoreUndoesARename(t *testing.T) {
	eachSetback(t, setbacks, func(l *life) func() {
		l.changeSchema()
		return l.trade
	})
}
