package fix

import (
	"math/bits"
	"slices"

	"example.com/ledger/importer/internal/hashtable"
	"example.com/ledger/internal/format/fixrecord"
)

// A trade is what a day keeps of a fill, to recognize a copy under other IDs. It has no pointers, so that a spill can
// write it as it is.
type trade struct {
	lot, exec, order uint64 // hashes; lot covers the symbol, side, price and quantity, and order is 0 for none
	amounts          uint64 // lot without the symbol
	ts               int64
	session, account uint32
	symbol           uint32
	client, cumQty   uint32 // as in an execution
	idStart          uint32 // in trades.ids: the ExecID of the fill that counts, whose copies have the same place
	idSize           uint8
	form             form
	copies           uint8 // a bit for each form in which it has been copied
	isCopy           bool
	isMarked         bool // its stored record has fixrecord.Duplicate
}

// sharesChannel reports whether two trades have the same session, message type and order.
func (t *trade) sharesChannel(o *trade) bool {
	return t.session == o.session && t.order == o.order && t.form.isCapture() == o.form.isCapture()
}

// A form is a way to report a fill.
type form uint8

const (
	plainForm form = iota
	captureForm
	ownIDForm // a trade capture report without an ExecID
	statusForm
	stoppedForm
	routedForm // passed on in another session; only in trade.copies
)

func formOf(flags uint64) form { return form(bits.Len64(flags & formFlags / fixrecord.Capture)) }

func (f form) isCapture() bool { return f == captureForm || f == ownIDForm }

const (
	chunkTrades = 1024
	// stepsMax is how many candidates one search examines, which keeps an import linear.
	stepsMax = 64
)

// trades has the fills of a day. Adding one only appends it. An index is built when a search first needs it, which
// never happens on a day with one session and one form.
type trades struct {
	chunks   []*[chunkTrades]trade
	count    int32
	ids      []byte
	forms    uint8 // a bit for each
	sessions []uint32
	counting []uint32 // the sessions with a trade that is no copy
	indexes  [searchKinds][routedForm + 1]tradeIndex
	gaveUp   bool // the last search has ended at stepsMax
}

// A search says what the candidates have in common with a trade, beside the lot.
type search uint8

const (
	byExec search = iota
	byExecAndTime
	byOrder   // and form
	byClient  // and form
	byTime    // and form
	bySession // and form
	byMinute  // and session and form
	byForm
	byMoment // the same seconds, in any time zone
	byTimeInAnySymbol
	byExecInAnySymbol
	byTimeWithPaired // and form
	searchKinds
)

// A tradeIndex has a list of trades for each key, oldest first. A link is the number of a trade plus 1.
type tradeIndex struct {
	lists hashtable.Table[struct{ first, last int32 }]
	next  []int32
}

func (s search) key(t *trade, perSecond int64) uint64 {
	var part uint64
	switch s {
	case byExec:
		return t.lot ^ t.exec
	case byExecAndTime:
		return (t.lot ^ t.exec) + uint64(t.ts)*spread
	case byTimeInAnySymbol:
		return t.amounts + uint64(t.ts)*spread
	case byExecInAnySymbol:
		return t.amounts ^ t.exec
	case byMoment:
		return t.lot + uint64(t.ts/perSecond%3600/4)*spread
	case byOrder:
		part = t.order
	case byClient:
		part = uint64(t.client)
	case byTime, byTimeWithPaired:
		part = uint64(t.ts)
	case bySession:
		part = uint64(t.session)
	case byMinute:
		part = uint64(t.session)<<32 + uint64(t.ts/perSecond/60)
	}
	return t.lot + bits.RotateLeft64(part*spread, 32) + uint64(t.form)*spread
}

func (s search) skipsPaired() bool {
	return s != byExec && s != byExecAndTime && s != byExecInAnySymbol && s != byTimeWithPaired
}

func (all *trades) at(i int32) *trade { return &all.chunks[i/chunkTrades][i%chunkTrades] }

func (all *trades) id(t *trade) []byte { return all.ids[t.idStart:][:t.idSize] }

func (all *trades) has(f form) bool { return all.forms&(1<<f) != 0 }

func (all *trades) add(t trade, id []byte) {
	if cap(all.ids)-len(all.ids) < len(id) {
		all.ids = slices.Grow(all.ids, len(all.ids)+len(id))
	}
	t.idStart, t.idSize = uint32(len(all.ids)), uint8(len(id))
	all.ids = append(all.ids, id...)
	all.addWithID(&t)
}

// addWithID adds a trade whose ID is in ids already.
func (all *trades) addWithID(t *trade) {
	if all.count%chunkTrades == 0 {
		all.chunks = append(all.chunks, new([chunkTrades]trade))
	}
	*all.at(all.count) = *t
	all.count++
	all.forms |= 1 << t.form
	if !slices.Contains(all.sessions, t.session) {
		all.sessions = append(all.sessions, t.session)
	}
	if !t.isCopy && !slices.Contains(all.counting, t.session) {
		all.counting = append(all.counting, t.session)
	}
}

// uniform reports whether all trades have the session and the form of t.
func (all *trades) uniform(t *trade) bool {
	return all.count == 0 || all.forms == 1<<t.form && len(all.sessions) == 1 && all.sessions[0] == t.session
}

// find returns the oldest trade with the key of like that accept takes, or nil. A fill has one copy in each form, so
// most searches pass over the fills that have theirs in the form as.
func (all *trades) find(s search, like trade, as form, perSecond int64, accept func(*trade) bool) *trade {
	index := &all.indexes[s][as]
	for i := int32(len(index.next)); i < all.count; i++ {
		index.next = append(index.next, 0)
		list, _ := index.lists.Put(s.key(all.at(i), perSecond))
		if list.first == 0 {
			list.first = i + 1
		} else {
			index.next[list.last-1] = i + 1
		}
		list.last = i + 1
	}
	list := index.lists.Find(s.key(&like, perSecond))
	all.gaveUp = false
	if list == nil {
		return nil
	}
	for link, steps := list.first, 0; link != 0; link = index.next[link-1] {
		if steps == stepsMax {
			all.gaveUp = true
			break
		}
		t := all.at(link - 1)
		taken := s.skipsPaired() && (t.isCopy || t.copies&(1<<as) != 0)
		switch {
		case taken && link == list.first:
			list.first = index.next[link-1]
		case !taken && accept(t):
			return t
		default:
			steps++
		}
	}
	return nil
}

// prefetch overlaps the cache miss of a search byExec with that for the identity.
func (all *trades) prefetch(hashed *hashes) {
	all.indexes[byExec][0].lists.Prefetch(hashed.lot ^ hashed.exec)
}
