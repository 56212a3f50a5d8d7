package sim

import (
	"fmt"
	"slices"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
)

// A shelf is a stream's files as far as their shape goes: where its records end, and where the
// segments do. It outlives the process, and is ahead of the checkpoint: what is replayed must
// not change it again.
type shelf struct {
	end  uint64
	ends []uint64 // of sealed segments

	capacity int    // records of a segment
	fetched  uint64 // in sealed files of another node: a power cut takes none of them
}

const capacity = 8 // of a segment of new streams

func (s *shelf) begin() uint64 {
	if len(s.ends) == 0 {
		return 0
	}
	return s.ends[len(s.ends)-1]
}

// append takes the records up to end, as far as they aren't there.
func (s *shelf) append(end uint64) {
	for s.end < end {
		if s.end++; s.end == s.begin()+uint64(s.capacity) {
			s.ends = append(s.ends, s.end)
		}
	}
}

// seal ends the active segment at a record, unless the stream has gone on from there.
func (s *shelf) seal(at uint64, b bug) {
	if s.end > at && b != shapeReplayed {
		return
	}
	if s.end > s.begin() {
		s.ends = append(s.ends, s.end)
	}
}

// alter gives the stream the capacity that the log has at a record, and ends the active segment. One
// that has gone on in a segment beyond it has its capacity from another node.
func (s *shelf) alter(capacity int, at uint64) {
	if s.capacity != capacity && (s.end <= at || s.end == s.begin()) {
		s.seal(s.end, noBug)
		s.capacity = capacity
	}
}

// cut leaves the records up to end after a power loss.
func (s *shelf) cut(end uint64) {
	s.end = end
	for len(s.ends) > 0 && s.ends[len(s.ends)-1] > end {
		s.ends = s.ends[:len(s.ends)-1]
	}
}

// reshape gives streams the capacities that the log has. A checkpoint comes first: a restart would end
// segments elsewhere otherwise.
func (n *node) reshape() {
	if !slices.ContainsFunc(n.state.Streams(), func(st *state.Stream) bool {
		return n.shelves[st.Number-1].capacity != st.Capacity
	}) {
		return
	}
	if n.w.bug != alteredEarly {
		b, err := n.state.Encode()
		if err == nil {
			err = disk.Replace(n.disk.FS(), checkpointFile, disk.Content(b))
		}
		if err != nil {
			n.die(fmt.Sprintf("checkpoint: %v", err))
			return
		}
		n.w.encoded(n, n.state.Index, b)
		n.saved = n.state.Index
	}
	for i, st := range n.state.Streams() {
		n.shelves[i].alter(st.Capacity, st.Next)
	}
}

// shaped checks that all nodes' sealed segments end at the same records.
func (w *world) shaped(n *node, stream uint32) {
	ends, all := n.shelves[stream].ends, &w.truth.ends[stream]
	known := (*all)[:min(len(*all), len(ends))]
	if !slices.Equal(known, ends[:len(known)]) {
		w.fail("node %d has segments of stream %d that end at %v, another node at %v", n.id, stream+1, ends, *all)
	}
	*all = append(*all, ends[len(known):]...)
}

// fetch brings the files to where a checkpoint counts on them, from another node's.
func (s *shelf) fetch(from *shelf, want *state.Stream) {
	if s.end < want.Next {
		*s = shelf{end: from.end, ends: slices.Clone(from.ends), capacity: want.Capacity}
		s.cut(want.Next)
		s.fetched = s.begin()
	}
	if s.end == want.Sealed && want.Sealed == want.Next {
		s.seal(s.end, noBug)
	}
}
