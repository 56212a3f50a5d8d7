package sim

import (
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/core"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/schema"
)

// firstWidth is that of the records in the first version: number, time and one field.
const firstWidth = 24

// firstLevel is the format level of the genesis.
func (w *world) firstLevel() uint32 {
	if w.evolving {
		return state.LevelGroups
	}
	return 0
}

// changeSchema proposes a change. There are few names, so that some changes are retries and some are refused.
func (w *world) changeSchema(n *node, stream uint32) []core.Proposal {
	name := fmt.Sprint("f", w.rng.IntN(8))
	c := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: name, Kind: schema.U32}, Default: 7}}}
	switch w.rng.IntN(6) {
	case 0:
		c = schema.Change{Widen: []schema.Field{{Name: name, Kind: schema.I64}}}
	case 1:
		c = schema.Change{Retire: []string{name}}
	}
	body := encode(w, state.NewSchema{Change: c})
	return []core.Proposal{{Data: w.entry(n, command.Command{Kind: command.AlterSchema, Stream: stream, Body: body})}}
}

// changed checks that each version starts at the same record on all nodes, and ends the segment there.
func (w *world) changed(n *node, o state.Outcome) {
	if o.Err != nil || o.Again {
		return
	}
	h, known := o.Stream.Versions(), &w.truth.starts[o.Stream.Number-1]
	var starts []uint64
	for v := 2; v <= h.Len(); v++ {
		starts = append(starts, h.Version(v).From)
	}
	if len(starts) > len(*known) {
		*known = append(*known, o.Stream.Next)
		w.stats.versions++
	}
	if !slices.Equal(starts, (*known)[:min(len(starts), len(*known))]) {
		w.fail("node %d has schema versions from %v, another node from %v", n.id, starts, *known)
	}
	n.shelves[o.Stream.Number-1].seal(o.Stream.Next, w.bug)
}

// chooseVersion gives the client's next batch one of the versions that a node knows.
func (c *client) chooseVersion(n *node) {
	c.version, c.width = command.Version{}, firstWidth
	if streams := n.state.Streams(); c.w.evolving && len(streams) > 0 {
		st := streams[c.stream-1]
		c.version = command.Version{Index: uint8(c.w.rng.IntN(st.Versions().Len())), Stored: c.w.chance(0.5)}
		c.width = uint64(st.SchemaOf(c.version).Width())
	}
}
