package query

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"weak"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// Every query of a stream searches for the same few amendments, and for the IDs that they name. The process remembers
// in which rows of each sealed file they are, and later searches test only those rows.
//
// A finding belongs to an open segment.File, whose records never change. A restore, a repair, a compaction and a new
// stream all open other Files, so nothing has to be invalidated. The first query only notes what it asks for, because
// a process that runs one query would gain nothing.

const (
	// findingsMax bounds the memory of all findings. Beyond it they are forgotten together.
	findingsMax = 16 << 20
	// findingBytes is charged for an ID, and for a file besides its rows. topicBytes covers a schema too.
	findingBytes = 256
	topicBytes   = 16 << 10
)

var findings struct {
	sync.Mutex
	topics map[topicKey]*topic
	bytes  int
	askers atomic.Uint64 // numbers the queries
}

type topicKey struct {
	s     *schema.Schema
	field string
}

// A topic is the search for a growing set of IDs in a field, or for the amendments in flags. findings guards it.
type topic struct {
	topicKey
	version int            // rises with the set
	since   map[string]int // the first version that has an ID
	asker   uint64         // the query that caused the version
	where   *tree          // of the version; nil until it is needed
	files   map[weak.Pointer[segment.File]]finding
}

type finding struct {
	preselection
	version int
}

// A lead says where the records of a search can be: in the rows that a topic has found since a version.
type lead struct {
	*topic
	least  int
	ids    int   // that the search has
	within *tree // holds for all those records
}

// leadFor returns the lead for some IDs of a field, or for amendments if the field is flags. It is false unless
// other queries have asked for all of them.
func (a *amender) leadFor(field string, ids []string) (lead, bool) {
	if a.asker == 0 {
		a.asker = findings.askers.Add(1)
	}
	key := topicKey{a.q.s, field}
	if len(ids) > findingsMax/findingBytes/4 {
		return lead{topic: &topic{topicKey: key}}, false
	}
	findings.Lock()
	defer findings.Unlock()
	if findings.topics == nil || findings.bytes+len(ids)*findingBytes > findingsMax {
		findings.topics, findings.bytes = map[topicKey]*topic{}, 0
	}
	t := findings.topics[key]
	if t == nil {
		t = &topic{topicKey: key, asker: a.asker, since: map[string]int{}}
		t.files = map[weak.Pointer[segment.File]]finding{}
		findings.topics[key] = t
		findings.bytes += topicBytes
	}
	l := lead{topic: t, ids: len(ids), within: always}
	for _, id := range ids {
		if t.since[id] == 0 {
			t.version++
			t.since[id], t.asker, t.where = t.version, a.asker, nil
			findings.bytes += findingBytes
		}
		l.least = max(l.least, t.since[id])
	}
	return l, t.asker != a.asker
}

// amongAmendments returns the leads of a search that wants only amendments, or nil.
func (a *amender) amongAmendments() []lead {
	if l, known := a.leadFor("flags", nil); known {
		return []lead{l}
	}
	return nil
}

// recall returns the finding for a file. If there is none, it returns the version and the condition to make one.
func (l lead) recall(file weak.Pointer[segment.File]) (_ finding, search *tree) {
	findings.Lock()
	defer findings.Unlock()
	if f, known := l.files[file]; known && f.version >= l.least {
		return f, nil
	}
	return finding{version: l.version}, l.bind()
}

// condition returns one that holds for the IDs of the lead. If they are most of the topic's, it is the one of the
// topic, which is bound already.
func (l lead) condition(ids []string) Pred {
	findings.Lock()
	defer findings.Unlock()
	if l.where == nil || 2*len(ids) < len(l.since) {
		return In(l.field, ids...)
	}
	return l.where.pred()
}

// beatIndex reports whether the leads have more IDs to look up than a snapshot is likely to have segments.
func beatIndex(leads []lead, v *stream.Snapshot) bool {
	const recordsPerID = 1 << 15
	return len(leads) > 0 && len(v.Tiered()) == 0 && int64(v.End()-v.Oldest()) < int64(leads[0].ids)*recordsPerID
}

// bind returns the topic's condition, or else one that rules out nothing.
func (t *topic) bind() *tree {
	if t.where != nil {
		return t.where
	}
	wanted, err := ParseWhere(t.s, fmt.Sprintf("flags & %d != 0", amendmentBits))
	if len(t.since) > 0 {
		wanted, err = In(t.field, slices.Collect(maps.Keys(t.since))...), nil
	}
	where, errBind := bindStored(t.s, wanted)
	if err != nil || errBind != nil {
		return always
	}
	t.where = where
	return where
}

// rowsIn returns the lead's rows in the part that a cursor has acquired, which is a whole file.
func (l lead) rowsIn(c *cursor, file weak.Pointer[segment.File]) preselection {
	f, search := l.recall(file)
	if search == nil {
		return f.preselection
	}
	w := workerPool.Get().(*worker)
	defer w.finish()
	w.cursor.reset(c.ctx, l.s, search)
	f.known = !w.enter(c.part)
	if !f.known {
		f.preselection = w.preselect(c.part, nil, nil)
	}
	findings.Lock()
	defer findings.Unlock()
	if findings.bytes <= findingsMax {
		if _, replaces := l.files[file]; !replaces {
			findings.bytes += findingBytes
		}
		findings.bytes += 4 * (cap(f.rows) - cap(l.files[file].rows))
		l.files[file] = f
	}
	return f.preselection
}

// follow returns the rows of the acquired part that one of the leads has.
func (c *cursor) follow(leads []lead) (all preselection) {
	file := c.g.File()
	isWholeFile := file != nil && uint64(c.g.Len()) == file.Header().Count
	if !isWholeFile || len(leads) == 0 {
		return all
	}
	for _, l := range leads {
		if l.within.under(c.knownOf) == never {
			continue
		}
		found := l.rowsIn(c, weak.Make(file))
		if !found.known {
			return found
		}
		all.rows = append(all.rows, found.rows...)
	}
	slices.Sort(all.rows)
	return preselection{rows: slices.Compact(all.rows), known: true}
}

// selectAmong returns those of some rows of the acquired part for which the condition holds. It may fault.
func (c *cursor) selectAmong(rows []uint32) ([]uint32, error) {
	if len(rows) == 0 {
		return nil, nil
	}
	if err := c.b.open(c.g, c.left.columns(nil)); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, func(row uint32) bool {
		c.b.load(int(row), int(row)+1)
		return isZero(c.b.eval(c.left))
	}), nil
}
