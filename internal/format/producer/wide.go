package producer

import "slices"

// A producer may leave only as many batches unanswered as the stream remembers, and a sync or a commit is slow.
// So a few producers that fill their windows get wide ones, however many others there are.
const (
	// WideWindow is how many answers are remembered for those producers.
	WideWindow = 8192
	wideMax    = 8
	// widensFrom is the size of a group that shows its producer to be limited by its window. Every client sends as many.
	widensFrom = 256
	// wideIdle records of others must follow a producer's last batch before it loses its place. At any rate that
	// takes longer than a reconnect.
	wideIdle = 1 << 24
)

// Widens reports whether a group of so many batches earns a wide window. In a cluster, a wide group must fit into one
// command, which has two segments at most. Elsewhere, each seal writes the window, which must be the smaller part.
func Widens(batches, capacity int) bool { return batches >= widensFrom && capacity >= 4*WideWindow }

// Wide returns the producers with wide windows. The list does not change.
func (t *Table) Wide() []ID { return t.wide }

// WideInFile returns those that Decode finds again, because they have more answers than any other window.
func (t *Table) WideInFile() []ID {
	return slices.DeleteFunc(slices.Clone(t.wide), func(id ID) bool {
		return t.by[id] == nil || len(t.by[id].batches) <= WindowMax
	})
}

// SetWide names the producers with wide windows. The list must not change.
func (t *Table) SetWide(ids []ID) { t.wide = ids }

// Widen gives a known producer a wide window if there is a place, and returns all that have one.
func (t *Table) Widen(id ID) []ID {
	p := t.by[id]
	if p == nil || slices.Contains(t.wide, id) {
		return t.wide
	}
	t.wide = slices.DeleteFunc(slices.Clone(t.wide), func(other ID) bool {
		return t.by[other] == nil || t.by[other].last+wideIdle < p.last
	})
	if len(t.wide) < wideMax {
		// A table that was read from its file lacks the older ones, and must give the same answers.
		p.batches = p.batches[max(0, len(p.batches)-t.window()):]
		t.wide = append(t.wide, id)
	}
	return t.wide
}

func (t *Table) windowFor(id ID) int {
	if slices.Contains(t.wide, id) {
		return WideWindow
	}
	return t.window()
}
