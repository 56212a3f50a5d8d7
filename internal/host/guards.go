package host

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/engine/unique"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// Guards keep the producers of an open stream from storing each other's keys. The zero value is ready.
//
// A producer itself checks its own keys, and those below the sequence number at which it opened. A guard checks the
// rest, and the keys that retention has saved. All of its state can be read from the stream again:
//
//   - While a producer is alone and the stream has no record that it does not know, the guard has no table.
//   - Otherwise it reads the records that it lacks into a table, and admits one batch at a time. Admitted batches are
//     appended without the lock, so that they share syncs. One that meets a known hash waits for all of them.
//   - In a cluster, the guard is the leader's. It reads what earlier terms have stored, and a batch is appended in the
//     term in which it was admitted, or not at all.
type Guards struct {
	mu    sync.Mutex
	byKey map[string]*guard // by the original names of the fields
}

// A guard serves the producers whose keys have the same fields.
type guard struct {
	fields string // their original names

	mu         sync.Mutex
	producers  map[*Guarded]struct{}
	table      *unique.Table // nil while a producer is alone
	first, end stream.Seq    // the table has the keys of these records, and of all admitted batches
	term       uint64
	watched    bool // a timer calls releaseKeys
	saved      savedKeys
	refreshed  bool           // saved was, since the chain arrived and since the last look at the records
	unsettled  bool           // a batch that the table lacks may be on its way, or not yet visible
	appending  sync.WaitGroup // of admitted batches; it grows only under mu

	// Appends report here, because the holder of mu may be waiting for them.
	reporting sync.Mutex
	stored    map[stream.Seq]stream.Seq // the end of each admitted batch, by its first record
	failed    []failedBatch
}

type failedBatch struct {
	key  unique.Key
	rows []byte
}

// A Guarded is a producer whose batches a guard checks. One goroutine at a time may use it.
type Guarded struct {
	Guards *Guards
	Rule   unique.Rule
	Log    *slog.Logger // may be nil

	guard  *guard
	key    unique.Key
	stamps bool       // the stream sets ts
	known  stream.Seq // the producer checks the records below
	newest uint64     // batches up to this number are stored
	tabled bool       // the table has the batches that are being appended

	reviewed     bool // takeOverUnsaved has run in reviewedTerm
	reviewedTerm uint64
	loggedDamage bool

	records  guardedRecords // of check, which then allocates nothing
	declared atomic.Bool    // retention saves the keys of its window
}

// Join adds a producer that appends in a version of the stream, and knows the keys below a sequence number.
func (gs *Guards) Join(info stream.Info, version *schema.Schema, r unique.Rule, known stream.Seq) (*Guarded, error) {
	key, err := unique.NewKey(info.Versions(), version, r.Fields)
	if err != nil {
		return nil, err
	}
	g := gs.guardOf(unique.Original(info.Versions(), r.Fields))
	p := &Guarded{Guards: gs, Rule: r, guard: g, key: key, stamps: info.AppendTime && r.Window != 0, known: known}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.producers[p] = struct{}{}
	g.unsettled = true
	if g.table != nil {
		g.table.Keep = g.longestWindow()
	}
	if !g.watched && r.Window != 0 {
		g.watched = true
		unique.WatchIdle(r.Window, version.Unit().PerSecond(), func() bool { return g.releaseKeys(key.Now()) })
	}
	return p, nil
}

// releaseKeys frees the keys that have expired, and reports whether the guard still has a producer.
func (g *guard) releaseKeys(now int64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.table != nil {
		g.table.Release(now)
	}
	g.watched = len(g.producers) > 0
	return g.watched
}

func (gs *Guards) guardOf(key string) *guard {
	gs.mu.Lock()
	defer gs.mu.Unlock()
	if gs.byKey == nil {
		gs.byKey = make(map[string]*guard)
	}
	if gs.byKey[key] == nil {
		gs.byKey[key] = &guard{fields: key, producers: map[*Guarded]struct{}{}, stored: map[stream.Seq]stream.Seq{}}
	}
	return gs.byKey[key]
}

// Leave ends the producer's use of its guard. None of its appends may be running.
func (p *Guarded) Leave() {
	g := p.guard
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.producers, p)
	g.unsettled = true
	if len(g.producers) == 0 {
		g.table = nil
		g.saved.close()
		g.takeReports()
	}
}

func (g *guard) longestWindow() (longest int64) {
	for p := range g.producers {
		if p.Rule.Window == 0 {
			return 0
		}
		longest = max(longest, p.Rule.Window)
	}
	return longest
}

// AppendChain is Writer.AppendChain for the first batches of a chain, at least one, and returns how many those are.
// A batch that may repeat a key gets a *unique.Refusal.
func (p *Guarded) AppendChain(ctx context.Context, w Writer, s Session, chain []Batch) int {
	n, err := p.admit(ctx, w, chain)
	switch {
	case err == nil:
		w.AppendChain(ctx, s, chain[:n])
		p.report(chain[:n])
	case p.isRetry(ctx, w, &chain[0], err):
		for n < len(chain) && p.hasStored(&chain[n]) {
			n++
		}
		w.AppendChain(ctx, s, chain[:n])
	case len(chain) > 1 && errors.Is(chain[0].Err, unique.ErrDuplicate):
		p.screen(ctx, w, chain[1:])
		return len(chain)
	default:
		return 1
	}
	for i := range chain[:n] {
		if b := &chain[i]; b.Err == nil && b.Appended.First == p.known {
			p.known = b.Appended.End
		}
	}
	return n
}

// screen gives their outcomes to the batches behind a refused one, none of which can be stored. Those that repeat a key
// too are refused at once, so that the producer sends only the others again.
func (p *Guarded) screen(ctx context.Context, w Writer, rest []Batch) {
	g := p.guard
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refreshed = false
	batches := make([][]byte, len(rest))
	for i := range rest {
		if p.prepare(rest[i].Rows) == nil {
			batches[i] = rest[i].Rows
		}
	}
	refusals := make([]error, len(rest))
	if g.table != nil {
		g.table.Screen(ctx, &guardedRecords{p: p, w: w}, p.Rule, p.key, batches, refusals)
	}
	for i := range rest {
		rest[i].Err = cmp.Or(refusals[i], p.checkSaved(w, batches[i]))
		if !errors.Is(rest[i].Err, unique.ErrDuplicate) {
			rest[i].Err = wire.ErrAborted
		}
	}
}

// isRetry reports whether a batch that was not admitted is already stored, so that it only repeats itself.
// Otherwise it gives the batch its error.
func (p *Guarded) isRetry(ctx context.Context, w Writer, b *Batch, err error) bool {
	if _, refused := errors.AsType[*unique.Refusal](err); refused && b.Options.Number > 0 {
		batch, failed := w.NewestBatch(ctx, b.Options.Producer)
		if failed != nil {
			err = failed
		}
		p.newest = max(p.newest, batch.Newest)
	}
	if p.hasStored(b) {
		return true
	}
	b.Err = err
	return false
}

func (p *Guarded) hasStored(b *Batch) bool {
	return b.Options.Number > 0 && b.Options.Number <= p.newest
}

var errStored = errors.New("the batch is already stored")

// admit returns how many of the first batches may be appended. Unless it fails, the caller reports their outcomes.
func (p *Guarded) admit(ctx context.Context, w Writer, chain []Batch) (n int, err error) {
	if p.hasStored(&chain[0]) {
		return 0, errStored
	}
	if err := p.declare(ctx, w); err != nil {
		return 0, err
	}
	g := p.guard
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.update(ctx, w, p); err != nil {
		return 0, err
	}
	if n, err = p.check(ctx, w, chain); n == 0 {
		return 0, err
	}
	for i := range chain[:n] {
		chain[i].Term = g.term
	}
	g.appending.Add(1)
	p.tabled = g.table != nil
	return n, nil
}

// check admits batches until one fails.
func (p *Guarded) check(ctx context.Context, w Writer, chain []Batch) (n int, err error) {
	table := p.guard.table
	for ; n < len(chain); n++ {
		rows := chain[n].Rows
		err := p.prepare(rows)
		if err == nil && table != nil {
			p.records = guardedRecords{p: p, w: w, holding: n > 0}
			err = table.Admit(ctx, &p.records, p.Rule, p.key, rows)
		}
		if err != nil {
			return n, err
		}
		if err := p.checkSaved(w, rows); err != nil {
			if table != nil {
				table.Withdraw(p.key, rows)
			}
			return n, err
		}
	}
	return n, nil
}

// prepare makes a batch ready for the check of its keys.
func (p *Guarded) prepare(rows []byte) error {
	if len(rows)%p.key.Schema.Width() != 0 {
		return stream.ErrBatchSize
	}
	if p.stamps {
		p.key.Stamp(rows)
	}
	return nil
}

// update makes the table cover all records that p does not know. It drops the table if nobody needs it.
func (g *guard) update(ctx context.Context, w Writer, p *Guarded) error {
	term, err := w.Term()
	if err != nil {
		return err
	}
	g.takeReports()
	g.refreshed = false
	if g.unsettled || term != g.term {
		if err := g.settle(ctx, w); err != nil {
			return err
		}
		g.term, g.unsettled = term, false
		g.saved.expire()
	}
	if err := p.takeOverUnsaved(w); err != nil {
		return err
	}
	published := w.View().Cursors().Published
	if len(g.producers) == 1 && p.known >= published {
		g.table = nil
		return nil
	}
	if g.table == nil {
		if err := g.settle(ctx, w); err != nil { // the producer's own batches, which another could repeat
			return err
		}
		published = w.View().Cursors().Published
		g.table = unique.NewTable(g.longestWindow())
		g.first, g.end = published, published
	}
	if p.known < g.first {
		if err := g.read(ctx, w, p, p.known, g.first); err != nil {
			return err
		}
		g.first = p.known
	}
	if g.end < published {
		if err := g.read(ctx, w, p, g.end, published); err != nil {
			return err
		}
		g.end = published
	}
	return nil
}

// settle returns when each admitted batch is visible, or never will be.
func (g *guard) settle(ctx context.Context, w Writer) error {
	g.appending.Wait()
	g.takeReports()
	return w.Settle(ctx)
}

// report ends the append of admitted batches.
func (p *Guarded) report(chain []Batch) {
	g := p.guard
	defer g.appending.Done()
	g.reporting.Lock()
	defer g.reporting.Unlock()
	for i := range chain {
		switch b := &chain[i]; {
		case b.Err != nil:
			g.failed = append(g.failed, failedBatch{p.key, append([]byte(nil), b.Rows...)})
		case p.tabled:
			g.stored[b.Appended.First] = b.Appended.End
		}
	}
}

// takeReports spares the table from reading batches that it has admitted. It withdraws those that have failed: if one
// was stored nevertheless, update reads it.
func (g *guard) takeReports() {
	g.reporting.Lock()
	defer g.reporting.Unlock()
	for _, b := range g.failed {
		g.unsettled = true
		if g.table != nil {
			g.table.Withdraw(b.key, b.rows)
		}
	}
	g.failed = nil
	if len(g.stored) == 0 {
		return
	}
	for end, ok := g.stored[g.end]; ok && g.table != nil; end, ok = g.stored[g.end] {
		g.end = end
	}
	for first := range g.stored {
		if first < g.end || g.table == nil {
			delete(g.stored, first)
		}
	}
}
