package fix

import (
	"slices"

	"example.com/ledger/importer/internal/hashtable"
)

// An execution is what a day keeps of a record, to recognize it when it is reported again. It has no pointers, so that
// a spill can write it as it is.
type execution struct {
	identity uint64
	ts       int64
	values   uint32 // a hash; it also makes a collision of identities an error rather than a lost fill
	fees     uint32 // a hash of those in one of its records, or 0

	// These tell apart the fills of one identity, and are 0 if they are unknown. A record lacks the last two.
	account uint32
	client  uint32 // a hash
	cumQty  uint32 // a hash
	origin  uint16 // see Memory.originator

	timed    bool // ts is a TransactTime, or may be one
	rebuilt  bool // it comes from a report that may have other tags than the first one
	late     bool // it has fixrecord.Late
	unpriced bool // it has fixrecord.Unpriced
	doubted  bool // it has fixrecord.Duplicate
	stored   bool // the stream has it
	claimed  bool // a report has been taken for this stored record, and has supplied what that lacks
}

// isUnclaimed reports whether nothing is known about an execution but its record.
func (e *execution) isUnclaimed() bool { return e.stored && !e.claimed }

// keys returns the keys under which an execution that shares its identity is listed, the most specific one first.
func (e *execution) keys() [4]uint64 {
	mix := func(key, part uint64) uint64 { return (key ^ key>>29 ^ part) * spread }
	byValues := mix(e.identity, uint64(e.values))
	byCumQty := mix(byValues, uint64(e.cumQty))
	byAll := mix(mix(byCumQty, uint64(e.ts)), uint64(e.account)<<32|uint64(e.client))
	return [...]uint64{mix(byAll, uint64(e.origin)), byCumQty, byValues, e.identity}
}

const (
	chunkExecutions = 1024
	// listedMax is how many executions of one list are examined, which keeps an import linear.
	listedMax = 8
)

// executions has those of one day. Nearly every identity has only one, and costs one entry of a table. But a sender may
// give thousands of fills the same IDs, so the executions of such an identity are also listed by their keys.
type executions struct {
	first  hashtable.Table[int32] // by identity
	lists  map[uint64][]int32
	chunks []*[chunkExecutions]execution
	count  int32
	found  []int32 // scratch
}

func (all *executions) at(i int32) *execution {
	return &all.chunks[i/chunkExecutions][i%chunkExecutions]
}

// oldest returns the first execution of an identity, or nil.
func (all *executions) oldest(identity uint64) *execution {
	if first := all.first.Find(identity); first != nil {
		return all.at(*first)
	}
	return nil
}

// isShared reports whether an identity has several executions.
func (all *executions) isShared(identity uint64) bool { return all.lists[identity] != nil }

func (all *executions) add(e *execution) {
	i := all.count
	if i%chunkExecutions == 0 {
		all.chunks = append(all.chunks, new([chunkExecutions]execution))
	}
	*all.at(i) = *e
	all.count++
	first, there := all.first.Put(e.identity)
	if !there {
		*first = i
		return
	}
	if !all.isShared(e.identity) {
		all.list(*first, nil)
	}
	all.list(i, nil)
}

// list adds an execution to the lists of its keys, except those that have it already.
func (all *executions) list(i int32, listed []uint64) {
	if all.lists == nil {
		all.lists = map[uint64][]int32{}
	}
	for _, key := range all.at(i).keys() {
		if !slices.Contains(listed, key) {
			all.lists[key] = append(all.lists[key], i)
		}
	}
}

// replace changes an execution, but not its identity. candidates removes it from the lists of its old keys.
func (all *executions) replace(i int32, e *execution) {
	old := *all.at(i)
	*all.at(i) = *e
	if all.isShared(e.identity) {
		listed := old.keys()
		all.list(i, listed[:])
	}
}

// candidates returns executions with the identity of e, among them those that resemble it most. The result is valid
// until the next call.
func (all *executions) candidates(e *execution) []int32 {
	first := all.first.Find(e.identity)
	if first == nil {
		return nil
	}
	all.found = append(all.found[:0], *first)
	if !all.isShared(e.identity) {
		return all.found
	}
	asStored := *e
	asStored.cumQty, asStored.origin = 0, 0
	for _, keys := range [][4]uint64{e.keys(), asStored.keys()} {
		for place, key := range keys {
			list := all.lists[key]
			for len(list) > 0 && all.at(list[0]).keys()[place] != key {
				list = list[1:]
				all.lists[key] = list
			}
			all.found = append(all.found, list[:min(len(list), listedMax)]...)
		}
	}
	return all.found
}
