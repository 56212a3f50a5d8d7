package producer

import "math"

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
