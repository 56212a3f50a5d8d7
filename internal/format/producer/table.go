package producer

import (
	"errors"
	"math"
	"slices"
)

// What a Table remembers.
const (
	// ProducersMax is how many producers are remembered. Beyond it the one whose
	// newest batch is the oldest is forgotten.
	ProducersMax = 4096
	// WindowMax is how many answers are remembered for a producer at most, and
	// windowMin at least; answersMax is for all of them together, between the two.
	WindowMax  = 1024
	windowMin  = 16
	answersMax = 32768
)

// Why a numbered batch is not appended.
var (
	ErrMismatch = errors.New("ledger: the batch number was already used for a different batch")
	ErrWindow   = errors.New("ledger: the batch number was already used, and its result has left the " +
		"deduplication window")
	ErrGap     = errors.New("ledger: the batch number is out of sequence")
	ErrUnknown = errors.New("ledger: unknown or expired producer")
)

// A Table has the newest batches of each producer. It is not safe for concurrent
// use. The zero Table is empty.
type Table struct {
	by        map[ID]*state
	forgotten filter
	begun     map[ID]struct{} // new ones that the filter takes for forgotten
	saved     uint64          // batches that begin below are in the file that it was read from
	changed   bool            // since it was read, or Saved
	held      func(ID) bool   // see Protect; may be nil
	wide      []ID            // see SetWide
}

// A state is what is known of one producer.
type state struct {
	newest  uint64  // its highest number
	last    uint64  // sequence number of its newest batch, for the choice of who is forgotten
	batches []Batch // the newest ones, by number; all are at most newest. Not all are in the window
}

// Empty reports whether the table has never had a producer.
func (t *Table) Empty() bool { return len(t.by) == 0 && t.forgotten == nil }

// Newest returns a producer's newest number and its answer, which is the zero
// Batch where it is no longer known. ok is false for a producer that is not known.
func (t *Table) Newest(id ID) (number uint64, b Batch, ok bool) {
	p := t.by[id]
	if p == nil {
		return 0, Batch{}, false
	}
	if n := len(p.batches); n > 0 && p.batches[n-1].Number == p.newest {
		b = p.batches[n-1]
	}
	return p.newest, b, true
}

// Forgotten reports whether a producer is unknown, but may have stored batches.
func (t *Table) Forgotten(id ID) bool { return t.by[id] == nil && t.forgotten.has(id) }

// Begin lets a producer begin that has never sent a batch, also where the filter takes it for a
// forgotten one. It isn't saved: before the producer's first batch it may be needed again.
func (t *Table) Begin(id ID) {
	if t.by[id] != nil || !t.forgotten.has(id) {
		return
	}
	if t.begun == nil || len(t.begun) == ProducersMax {
		t.begun = make(map[ID]struct{})
	}
	t.begun[id] = struct{}{}
}

// Check looks a batch up by its producer's number; its First is not used. If it
// was appended before, again is true and old is the answer. With neither that nor
// an error it is the producer's next batch. newest is the producer's newest number.
func (t *Table) Check(e Entry) (old Batch, again bool, newest uint64, err error) {
	p := t.by[e.ID]
	if p == nil {
		if _, begun := t.begun[e.ID]; e.Number != 1 || !begun && t.forgotten.has(e.ID) {
			return Batch{}, false, 0, ErrUnknown
		}
		return Batch{}, false, 0, nil
	}
	switch {
	case e.Number == p.newest+1:
		return Batch{}, false, p.newest, nil
	case e.Number > p.newest:
		return Batch{}, false, p.newest, ErrGap
	}
	i, found := slices.BinarySearchFunc(p.batches, e.Number, func(b Batch, n uint64) int {
		if b.Number < n {
			return -1
		}
		return int(min(1, b.Number-n))
	})
	switch {
	case !found || i < len(p.batches)-t.windowFor(e.ID):
		return Batch{}, false, p.newest, ErrWindow
	case p.batches[i].Sum != e.Sum || p.batches[i].Count != e.Count:
		return p.batches[i], false, p.newest, ErrMismatch
	}
	return p.batches[i], true, p.newest, nil
}

// Add remembers a batch that was appended. Batches are added in the order of their
// sequence numbers.
func (t *Table) Add(e Entry) {
	p := t.by[e.ID]
	if e.Number == 0 || p != nil && e.Number <= p.newest {
		return // a number is never used twice: this one is there
	}
	if p == nil {
		if t.by == nil {
			t.by = make(map[ID]*state)
		}
		t.makeRoom()
		p = new(state)
		t.by[e.ID] = p
		delete(t.begun, e.ID)
	}
	t.changed = true
	p.add(&e.Batch, t.windowFor(e.ID))
}

func (p *state) add(b *Batch, window int) {
	p.newest, p.last = b.Number, b.First
	p.batches = append(p.batches, *b)
	if len(p.batches) > 2*window { // so that few appends move the others
		p.batches = append(p.batches[:0], p.batches[len(p.batches)-window:]...)
	}
}

// AddAll is Add for each entry. It looks a producer up once for its consecutive batches.
func (t *Table) AddAll(entries []Entry) {
	for i := 0; i < len(entries); {
		id := entries[i].ID
		t.Add(entries[i])
		i++
		if i == len(entries) {
			break
		}
		p, window := t.by[id], t.windowFor(id)
		for ; p != nil && i < len(entries) && entries[i].ID == id && entries[i].Number > p.newest; i++ {
			p.add(&entries[i].Batch, window)
			t.changed = true
		}
	}
}

// Clone returns a table that remembers the same.
func (t *Table) Clone() *Table {
	c := &Table{by: make(map[ID]*state, len(t.by)), forgotten: slices.Clone(t.forgotten),
		saved: t.saved, changed: t.changed, wide: t.wide}
	for id, p := range t.by {
		c.by[id] = &state{newest: p.newest, last: p.last, batches: slices.Clone(p.batches)}
	}
	return c
}

// window is how many answers are remembered for each producer.
func (t *Table) window() int { return windowOf(len(t.by)) }

// newcomers are the producers that may begin while another one reconnects.
const newcomers = 16

// LastingWindow is how many batches a producer may leave unanswered. Each new producer can shrink the window, so one
// that used all of that would lose the answers to its oldest batches.
func (t *Table) LastingWindow() int { return windowOf(len(t.by) + newcomers) }

func windowOf(producers int) int { return min(WindowMax, max(windowMin, answersMax/max(1, producers))) }

func (t *Table) forget(id ID) {
	delete(t.by, id)
	t.forgotten.add(id)
}

// Replay adds the batches of extension frames that are not in the table yet. gone
// reports whether a batch's records were lost or cut.
func (t *Table) Replay(entries []Entry, gone func(Batch) bool) {
	var fresh []Entry
	for _, e := range entries {
		if e.First >= t.saved && e.Count > 0 && e.End() > e.First && !gone(e.Batch) {
			fresh = append(fresh, e)
		}
	}
	slices.SortStableFunc(fresh, func(a, b Entry) int {
		switch {
		case a.First < b.First:
			return -1
		case a.First > b.First:
			return 1
		}
		return 0
	})
	for _, e := range fresh {
		t.Add(e)
	}
}

// Cut takes back the newest batches of each producer whose records are gone, so
// that they may be appended again. A producer of whom none is left that is known
// to be there is forgotten: which number was its newest can't be told. Records from
// next on are new ones, whatever was saved.
func (t *Table) Cut(next uint64, gone func(Batch) bool) {
	if t.saved > next {
		t.saved, t.changed = next, true
	}
	for id, p := range t.by {
		n := len(p.batches)
		for n > 0 && gone(p.batches[n-1]) {
			n--
			p.newest = p.batches[n].Number - 1
		}
		switch {
		case n == len(p.batches):
			continue
		case n == 0 && p.newest > 0:
			t.forget(id)
		case n == 0:
			delete(t.by, id)
		default:
			p.batches, p.last = p.batches[:n], p.batches[n-1].First
		}
		t.changed = true
	}
}

// Resum gives each batch that is remembered another checksum: records have another form.
// Of batches for which ok is false only the producer's newest number is kept.
func (t *Table) Resum(of func(Batch) (sum uint64, ok bool)) {
	for _, p := range t.by {
		kept := p.batches[:0]
		for _, b := range p.batches {
			if sum, ok := of(b); ok {
				b.Sum = sum
				kept = append(kept, b)
			}
		}
		p.batches = kept
	}
}

// ForgetAll makes every producer that is not known one that was forgotten: for a
// table that was lost.
func (t *Table) ForgetAll() {
	t.forgotten.fill()
	t.changed = true
}

// Ends returns the sequence number after each producer's newest batch, in no particular order.
func (t *Table) Ends() (ends []uint64) {
	for id := range t.by {
		if _, b, _ := t.Newest(id); b.Count > 0 {
			ends = append(ends, b.End())
		}
	}
	return ends
}

// HeldMax is how many producers a table grows to while those that it would forget are held.
const HeldMax = 4 * ProducersMax

// Protect keeps the table from forgetting producers for which held reports true.
func (t *Table) Protect(held func(ID) bool) { t.held = held }

// Touch treats a producer as if it had appended at sequence number seq, so that it is forgotten last.
func (t *Table) Touch(id ID, seq uint64) {
	if p := t.by[id]; p != nil {
		p.last = max(p.last, seq)
	}
}

// makeRoom is called before a producer is added. A table that has grown beyond the limit shrinks by
// one producer each time.
func (t *Table) makeRoom() {
	for range 2 {
		if len(t.by) < ProducersMax {
			return
		}
		oldest, ok := t.oldest(t.held)
		if !ok && len(t.by) >= HeldMax {
			oldest, ok = t.oldest(nil)
		}
		if !ok {
			return
		}
		t.forget(oldest)
	}
}

// oldest returns the least recently active producer that is not held.
func (t *Table) oldest(held func(ID) bool) (oldest ID, found bool) {
	last := uint64(math.MaxUint64)
	for id, p := range t.by {
		older := !found || p.last < last || p.last == last && compareIDs(id, oldest) < 0
		if older && (held == nil || !held(id)) {
			oldest, last, found = id, p.last, true
		}
	}
	return oldest, found
}
