package cluster

import (
	"iter"
	"slices"
	"sync"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A catalog is the streams by name, for appends.
type catalog struct {
	mu     sync.RWMutex
	byName map[string]*listed
}

// A listed stream is what callers have to know of it. It doesn't change.
type listed struct {
	name     string
	set      [16]byte // the ID of its partition set, or zero
	number   uint32
	id       [16]byte
	batchMax int
	versions *schema.History
	policy   retention.Policy
	tier     state.Tier

	compaction stream.Compaction
	evidence   state.Evidence

	// retaining is held while the policy changes or drops are logged. All listings of a stream share it, and it comes
	// before the locks of keepers.
	retaining turnLock
	// carrying is held while kept.json is replaced. It is shared likewise, and comes after retaining.
	carrying turnLock
}

func (c *catalog) add(streams ...*state.Stream) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byName = make(map[string]*listed)
	}
	for _, st := range streams {
		retaining, carrying := make(turnLock, 1), make(turnLock, 1)
		if old := c.byName[st.Name]; old != nil {
			retaining, carrying = old.retaining, old.carrying
		}
		c.byName[st.Name] = &listed{name: st.Name, set: setID(st), number: st.Number, id: st.StreamID(),
			batchMax: st.BatchMax(), versions: st.Versions(), policy: st.Retention, tier: st.Tier, compaction: st.Compaction,
			evidence: st.Evidence, retaining: retaining, carrying: carrying}
	}
}

func (c *catalog) remove(st *state.Stream) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byName, st.Name)
}

// all returns the streams in no particular order.
func (c *catalog) all() []*listed {
	return c.where(func(*listed) bool { return true })
}

// where returns the streams for which f holds, in no particular order. f runs under mu.
func (c *catalog) where(f func(*listed) bool) (found []*listed) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, l := range c.byName {
		if f(l) {
			found = append(found, l)
		}
	}
	return found
}

// numbers returns the numbers of all streams, ascending.
func (c *catalog) numbers() (all []uint32) {
	for _, l := range c.all() {
		all = append(all, l.number)
	}
	slices.Sort(all)
	return all
}

// tiered returns the streams that have a bucket.
func (c *catalog) tiered() []*listed {
	return c.where(func(l *listed) bool { return l.tier.Settings != "" })
}

// withEvidence returns the streams that have tamper evidence.
func (c *catalog) withEvidence() []*listed {
	return c.where(func(l *listed) bool { return l.evidence.Enabled })
}

// names returns the names of streams, sorted.
func (c *catalog) names(numbers []uint32) (names []string) {
	for _, l := range c.where(func(l *listed) bool { return slices.Contains(numbers, l.number) }) {
		names = append(names, l.name)
	}
	slices.Sort(names)
	return names
}

func (c *catalog) find(name string) *listed {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.byName[name]
}

// lookup is find that returns the first partition for the name of a set.
func (c *catalog) lookup(name string) *listed {
	if l := c.find(name); l != nil {
		return l
	}
	return c.find(partition.Name(name, 0))
}

// group yields the stream with that name, or the partitions of the set with that name, including
// those that are added during the loop.
func (c *catalog) group(name string) iter.Seq[*listed] {
	return func(yield func(*listed) bool) {
		first := c.lookup(name)
		if first == nil || !yield(first) || first.name == name {
			return
		}
		for i := 1; ; i++ {
			if l := c.find(partition.Name(name, i)); l == nil || l.set != first.set || !yield(l) {
				return
			}
		}
	}
}

// setID returns the ID of a stream's set, or zero.
func setID(st *state.Stream) (id [16]byte) {
	if x := st.Set(); x != nil {
		id = x.Layout().ID
	}
	return id
}
