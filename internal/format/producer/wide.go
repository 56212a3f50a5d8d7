package producer

import "slices"

// A producer may leave only as many batches unanswered as the stream remembers, and a cluster's commit takes
// milliseconds. So a few producers that fill their windows get wide ones, however many others there are.
const (
	// WideWindow is how many answers are remembered for those producers.
	WideWindow = 8192
	wideMax    = 8
	// wideIdle records of others must follow a producer's last batch before it loses its place. At any rate that
	// takes longer than a reconnect.
	wideIdle = 1 << 24
)

// SetWide names the producers with wide windows. They are not in the table's file. The list must not change.
func (t *Table) SetWide(ids []ID) { t.wide = ids }

// Widen gives a known producer a wide window if there is a place, and returns all that have one.
func (t *Table) Widen(id ID) []ID {
	if slices.Contains(t.wide, id) {
		return t.wide
	}
	p := t.by[id]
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
